/** Authentication of clients, secrets, DKIM keys, and the admission of nodes. */
@NullMarked
package io.mailraft.security;

import org.jspecify.annotations.NullMarked;
