/**
 * Calls that are compatible with the API of Amazon SES: version 1 at {@code POST /}, and version 2
 * below {@code /v2/email}.
 *
 * <h2>Purpose</h2>
 *
 * Applications that use an AWS SDK send through Mailraft by another endpoint. The classes convert
 * requests and errors. Submission, quotas and rights are those of the calls below {@code /v1}.
 *
 * <h2>Threads</h2>
 *
 * Each request runs on a virtual thread.
 *
 * <h2>Known limits</h2>
 *
 * Tracking, stored templates, contact lists, identities and SNS are not supported.
 */
@NullMarked
package io.mailraft.ingress.http.ses;

import org.jspecify.annotations.NullMarked;
