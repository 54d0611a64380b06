/**
 * Authentication of clients, secrets, DKIM keys, and the admission of nodes.
 *
 * <p>{@link io.mailraft.security.SecurityModule} creates and starts the parts of this module.
 */
@NullMarked
package io.mailraft.security;

import org.jspecify.annotations.NullMarked;
