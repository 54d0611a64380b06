/** Checks that precede each HTTP call: authentication, sessions, Host and Origin. */
@NullMarked
package io.mailraft.ingress.http;

import org.jspecify.annotations.NullMarked;
