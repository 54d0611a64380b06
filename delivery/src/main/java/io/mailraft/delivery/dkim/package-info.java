/**
 * DKIM signatures (RFC 6376, RFC 8463): canonicalization, body hash, signatures and key records.
 *
 * <p>Pure functions on bytes: no I/O, no settings, no clock. {@link io.mailraft.mail.dkim.BodyHash}
 * is computed while content is streamed. {@link io.mailraft.delivery.dkim.DkimSigner} then signs
 * the header section. Keys are never part of a text or an exception.
 */
@NullMarked
package io.mailraft.delivery.dkim;

import org.jspecify.annotations.NullMarked;
