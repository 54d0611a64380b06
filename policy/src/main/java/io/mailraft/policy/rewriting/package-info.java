/**
 * Changes of accepted mail by the rules of the cluster document (section {@code rewriting}).
 *
 * <h2>Purpose</h2>
 *
 * The classes implement the hooks of {@link io.mailraft.plugin}: {@link
 * io.mailraft.policy.rewriting.AddressRewriting} replaces addresses, {@link
 * io.mailraft.policy.rewriting.HeaderRules} changes header fields, {@link
 * io.mailraft.policy.rewriting.BlindCopies} adds copies, and {@link
 * io.mailraft.policy.rewriting.Footer} changes the body. {@link
 * io.mailraft.policy.rewriting.SrsRecipients} sends bounces of forwarded mail to the original
 * sender.
 *
 * <h2>Invariants</h2>
 *
 * Bytes that no rule concerns stay the same. Signed and encrypted parts are never changed.
 *
 * <h2>Threads</h2>
 *
 * Hooks run on the thread that accepts the message. They never block.
 *
 * <h2>Failure</h2>
 *
 * Text that does not have the expected syntax stays unchanged.
 *
 * <h2>Known limits</h2>
 *
 * A condition applies to the message as a whole: one recipient that matches is enough.
 */
@NullMarked
package io.mailraft.policy.rewriting;

import org.jspecify.annotations.NullMarked;
