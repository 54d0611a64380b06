package io.mailraft.mail.mime;

/**
 * What a body may contain when it is sent.
 *
 * @param eightBit whether 8-bit characters are allowed
 * @param longLines whether lines may exceed 998 octets (RFC 5321 4.5.3.1.6)
 */
public record BodyLimits(boolean eightBit, boolean longLines) {}
