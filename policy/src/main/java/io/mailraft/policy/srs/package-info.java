/**
 * Envelope senders of forwarded mail (Sender Rewriting Scheme, SRS).
 *
 * <h2>Purpose</h2>
 *
 * A forwarder that keeps the envelope sender fails SPF, because the sender's domain does not list
 * its addresses. {@link io.mailraft.policy.srs.SrsSenders} replaces the sender with an address of
 * the cluster that contains the original one, and turns the recipients of bounces back.
 *
 * <h2>Invariants</h2>
 *
 * The queue stores the original sender. Only MAIL commands contain the new one. Mail to an address
 * of the scheme is accepted only if its hash is valid, so that nobody can relay mail with it.
 *
 * <h2>Threads</h2>
 *
 * One thread reads the keys. All methods can be called on event loops.
 *
 * <h2>Failure</h2>
 *
 * While this node cannot read the keys, forwarded mail is deferred, and bounces are refused with a
 * temporary error.
 *
 * <h2>Security</h2>
 *
 * Who guesses a hash can send mail to one address for three weeks. So hashes have 10 characters,
 * and {@link io.mailraft.policy.srs.ForgeryLimiter} limits guesses. The 4 characters of other
 * implementations are valid only with {@code acceptShortHashes}.
 *
 * <h2>Known limits</h2>
 *
 * A sender whose new local part would be longer than 64 characters stays as it is.
 */
@NullMarked
package io.mailraft.policy.srs;

import org.jspecify.annotations.NullMarked;
