/** Calls for sender domains and their DKIM keys: those of the admin API, and those of accounts. */
@NullMarked
package io.mailraft.admin.domain;

import org.jspecify.annotations.NullMarked;
