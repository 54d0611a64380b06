/**
 * Submission of messages by HTTP.
 *
 * <h2>Purpose</h2>
 *
 * {@link io.mailraft.ingress.http.submission.StreamedSubmission} receives a raw message as a stream
 * and normalizes its line ends. {@link io.mailraft.ingress.http.submission.DraftSubmitter} submits
 * messages that are described in JSON. {@link io.mailraft.ingress.http.submission.ApiClient} is the
 * client of a request.
 *
 * <h2>Invariants</h2>
 *
 * A success reply follows the commit (I1). A submission that is closed without a commit leaves
 * nothing visible (I3). Memory does not grow with the size of a message (I9).
 *
 * <h2>Threads</h2>
 *
 * A submission belongs to the virtual thread of its request, which blocks while the queue applies
 * back-pressure.
 *
 * <h2>Failure</h2>
 *
 * Invalid messages throw {@code InputException}. Exceptions of the queue are passed on.
 *
 * <h2>Security</h2>
 *
 * Received fields are counted to detect mail loops. Bcc and X-Sending-Zone are removed. User names
 * and origins are accepted from trusted clients only.
 *
 * <h2>Known limits</h2>
 *
 * The limits are in the section {@code http} of the settings.
 */
@NullMarked
package io.mailraft.ingress.http.submission;

import org.jspecify.annotations.NullMarked;
