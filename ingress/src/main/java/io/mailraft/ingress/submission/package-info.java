/**
 * Submission of messages from a listener to the queue.
 *
 * <h2>Purpose</h2>
 *
 * {@link io.mailraft.ingress.submission.IncomingMessage} receives the content of one message as a
 * stream, chooses a zone for each recipient, charges quotas, and commits the message. {@link
 * io.mailraft.ingress.submission.SubmissionContext} is shared by all messages of a listener. The
 * listener provides the client ({@link io.mailraft.ingress.submission.ClientInfo}), the envelope
 * ({@link io.mailraft.ingress.submission.ClientEnvelope}) and options such as tags ({@link
 * io.mailraft.ingress.submission.SubmissionOptions}).
 *
 * <p>{@link io.mailraft.ingress.submission.MessageLog} writes the log lines about messages.
 *
 * <h2>Invariants</h2>
 *
 * {@code submit} returns after the commit (I1). A message that is closed before leaves nothing
 * visible (I3). Memory does not grow with the size of a message (I9). Quotas are charged once,
 * right before the commit. Requests with the same idempotency key run one at a time on each node.
 *
 * <h2>Threads</h2>
 *
 * A message belongs to one thread, which blocks while the queue applies back-pressure. Contexts and
 * budgets are thread-safe.
 *
 * <h2>Failure</h2>
 *
 * Invalid content throws {@link io.mailraft.ingress.submission.InvalidContentException}. Exceptions
 * of the queue are passed on, and the listener translates them for its client. If the heap budget
 * is used up, clients get 451 4.3.2 or HTTP 503.
 *
 * <h2>Security</h2>
 *
 * Size, header section and number of Received fields are limited. X-Sending-Zone is removed, and
 * used only if the client is trusted. A client gets at most half of the heap budget. Spool files
 * have no name, so that they vanish with the process.
 *
 * <h2>Known limits</h2>
 *
 * If a request is repeated at another node before the first one has reached the shard's leader,
 * both are charged to the quota.
 *
 * <p>The heap use of objects is estimated. Measured for SMTP sessions (JDK 25, 1,000 sessions,
 * after a full collection): 17 KiB when silent, 19 KiB after EHLO, 30 KiB with TLS, 63 KiB with
 * TLS, a recipient and content. A client that also fills all buffers of TLS reaches 199 KiB.
 */
@NullMarked
package io.mailraft.ingress.submission;

import org.jspecify.annotations.NullMarked;
