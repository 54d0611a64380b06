/**
 * Syntax of mail, without connections and without the queue: header sections, addresses, MIME and
 * SMTP. The package {@code spool} stores a message while it is received.
 */
@NullMarked
package io.mailraft.mail;

import org.jspecify.annotations.NullMarked;
