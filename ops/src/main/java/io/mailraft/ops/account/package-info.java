/** Commands for accounts, quotas, keys, secrets and the audit log. */
@NullMarked
package io.mailraft.ops.account;

import org.jspecify.annotations.NullMarked;
