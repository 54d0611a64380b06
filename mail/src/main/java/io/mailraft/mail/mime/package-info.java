/**
 * Header fields and transfer encodings (RFC 2045, RFC 2046), as bytes and streamed. {@link
 * io.mailraft.mail.mime.SevenBitConverter} converts messages for hosts that do not accept them as
 * they are.
 */
@NullMarked
package io.mailraft.mail.mime;

import org.jspecify.annotations.NullMarked;
