/**
 * Calls that are compatible with the API of Mailgun, below {@code /v3}.
 *
 * <h2>Purpose</h2>
 *
 * Applications that are written for Mailgun use Mailraft by another base URL. The classes convert
 * forms, events and errors. Submission, history and rights are those of the calls below {@code
 * /v1}.
 *
 * <h2>Threads</h2>
 *
 * Each request runs on a virtual thread, and so does each message of a batch.
 *
 * <h2>Known limits</h2>
 *
 * Tracking, stored templates, mailing lists and routes are not supported.
 */
@NullMarked
package io.mailraft.ingress.http.mailgun;

import org.jspecify.annotations.NullMarked;
