/** Changes and removals of accounts, with their effects on domains, mail and other state. */
@NullMarked
package io.mailraft.admin.account;

import org.jspecify.annotations.NullMarked;
