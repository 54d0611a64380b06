/**
 * Logging of a node: formats, and the output of the message log.
 *
 * <h2>Purpose</h2>
 *
 * {@code LoggingSetup} applies the settings once, at the start of the process. The message log has
 * a line for each accepted message and each attempt, with the message id, as keys and values;
 * {@link io.mailraft.ingress.submission.MessageLog} creates these lines. {@code TextEncoder} and
 * {@code JsonEncoder} are the two formats.
 *
 * <h2>Invariants</h2>
 *
 * One line is one event: control characters are escaped. The message log never contains message
 * content, passwords or keys, because its methods do not receive them.
 *
 * <h2>Threads</h2>
 *
 * One thread formats and writes the message log from a bounded queue ({@code BoundedAppender}).
 * Other lines have a second queue and thread. The thread that logs such a line waits until it is
 * written, unless the output has been blocked for a second.
 *
 * <h2>Failure</h2>
 *
 * If a queue is full, lines are dropped and counted, so that mail does not wait for the log. A
 * crash loses the queued lines.
 *
 * <h2>Security</h2>
 *
 * Replies and addresses are untrusted. They are escaped, and truncated to {@code
 * LogEscaper.VALUE_CHARS_MAX} characters.
 *
 * <h2>Known limits</h2>
 *
 * With {@code -Dlogback.configurationFile}, that file determines the formats, and the message log
 * goes to the appenders of its root logger. Other lines wait for these appenders without a limit.
 */
@NullMarked
package io.mailraft.node.log;

import org.jspecify.annotations.NullMarked;
