/** Lexical layer of field values: tokens, quoted strings and encoded words (RFC 5322, RFC 2047). */
@NullMarked
package io.mailraft.mail.syntax;

import org.jspecify.annotations.NullMarked;
