/**
 * Content checks: other programs inspect messages before they are queued.
 *
 * <h2>Purpose</h2>
 *
 * {@link io.mailraft.policy.scan.ContentChecks} creates a hook for each check of the cluster
 * document. A {@link io.mailraft.policy.scan.Scanner} sends the message to rspamd or a milter. The
 * hook applies the result, and the changes that the scanner has requested in {@link
 * io.mailraft.policy.scan.MessageEdits}.
 *
 * <h2>Invariants</h2>
 *
 * A message is changed only after the complete and valid reply of a scanner, and never in a dry
 * run.
 *
 * <h2>Threads</h2>
 *
 * Hooks run on the threads of the hook runtime, which also limits their time and number.
 *
 * <h2>Failure</h2>
 *
 * Each failure of a scanner is an exception. The hook runtime then defers the message, or lets it
 * pass, as the cluster document says.
 *
 * <h2>Security</h2>
 *
 * Replies are limited in size. Texts of a scanner reach clients as printable ASCII only.
 *
 * <h2>Known limits</h2>
 *
 * Each message has its own connection to a milter.
 */
@NullMarked
package io.mailraft.policy.scan;

import org.jspecify.annotations.NullMarked;
