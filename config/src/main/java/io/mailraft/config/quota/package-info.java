/** Quotas of accounts and sender domains. */
@NullMarked
package io.mailraft.config.quota;

import org.jspecify.annotations.NullMarked;
