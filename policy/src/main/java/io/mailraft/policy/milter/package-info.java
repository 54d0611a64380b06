/**
 * Client for milters: programs that check and change mail for MTAs.
 *
 * <h2>Purpose</h2>
 *
 * {@link io.mailraft.policy.milter.MilterSession} sends a message to a milter in the protocol of
 * Sendmail, and returns its {@link io.mailraft.policy.milter.MilterReply}. Changes of the message
 * go to {@link io.mailraft.policy.milter.MilterChanges}.
 *
 * <h2>Invariants</h2>
 *
 * A milter gets the header section as the client sent it, and the macros that Postfix and Sendmail
 * define.
 *
 * <h2>Threads</h2>
 *
 * A session blocks its thread. The caller limits its time by an interrupt, which closes the
 * connection.
 *
 * <h2>Failure</h2>
 *
 * If a milter is unavailable or violates the protocol, the session throws an {@link
 * java.io.IOException}. There is no result then, even if changes have been received.
 *
 * <h2>Security</h2>
 *
 * The size of packets and the number of changes are limited. The protocol has no encryption.
 *
 * <h2>Known limits</h2>
 *
 * A session has one message, and begins after its end. To refuse a single recipient, a milter gets
 * its envelope in a session of its own before. {@code SMFIR_PROGRESS} does not extend the caller's
 * time.
 */
@NullMarked
package io.mailraft.policy.milter;

import org.jspecify.annotations.NullMarked;
