/** Accounts of the cluster and of the users file, with their passwords, API keys and limits. */
@NullMarked
package io.mailraft.security.account;

import org.jspecify.annotations.NullMarked;
