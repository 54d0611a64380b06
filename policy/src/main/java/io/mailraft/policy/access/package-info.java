/** Authenticator, message hook and certificates that the listeners of a node share. */
@NullMarked
package io.mailraft.policy.access;

import org.jspecify.annotations.NullMarked;
