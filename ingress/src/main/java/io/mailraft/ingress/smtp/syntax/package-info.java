/** Syntax of SMTP commands, replies and message content (RFC 5321). */
@NullMarked
package io.mailraft.ingress.smtp.syntax;

import org.jspecify.annotations.NullMarked;
