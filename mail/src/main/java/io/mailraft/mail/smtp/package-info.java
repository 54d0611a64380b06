/** Paths, replies and DSN parameters of SMTP (RFC 5321, RFC 3461). */
@NullMarked
package io.mailraft.mail.smtp;

import org.jspecify.annotations.NullMarked;
