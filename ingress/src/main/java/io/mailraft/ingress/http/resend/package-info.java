/**
 * Calls that are compatible with the API of Resend, below {@code /resend}.
 *
 * <h2>Purpose</h2>
 *
 * Applications that can only send with Resend's client libraries use Mailraft by another base URL.
 * {@code ResendFields} converts the fields of a request, {@code ResendErrors} the errors. All else
 * is shared with the calls below {@code /v1}.
 *
 * <h2>Threads</h2>
 *
 * Each request runs on a virtual thread.
 *
 * <h2>Known limits</h2>
 *
 * Templates, topics, React components of the server and attachments by URL are not supported.
 */
@NullMarked
package io.mailraft.ingress.http.resend;

import org.jspecify.annotations.NullMarked;
