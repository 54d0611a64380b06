/**
 * HTTP API below {@code /v1}, by which applications send mail.
 *
 * <h2>Purpose</h2>
 *
 * {@link io.mailraft.ingress.http.v1.V1Api} registers the calls. {@code MessagesEndpoint} accepts
 * one message, {@code BatchEndpoint} many. Both submit with {@code MessageSubmitter}. {@code
 * MessageOperationEndpoints} cancels, reschedules and retries accepted messages. {@link
 * io.mailraft.ingress.http.v1.ProblemDetails} is the format of all errors. {@code
 * docs/send/send-api.md} has an example of each call, {@code openapi.json} the schemas.
 *
 * <h2>Invariants</h2>
 *
 * The response 202 follows the commit of the message (I1). A request with an Idempotency-Key
 * creates one message, even if the client repeats it on other nodes within 24 hours. Every repeated
 * request gets the response of the first. Merged messages pass the same checks as others, so no
 * value can add a header field.
 *
 * <h2>Threads</h2>
 *
 * Each call runs on the virtual thread of its request. The messages of a batch run on further
 * virtual threads.
 *
 * <h2>Failure</h2>
 *
 * All errors are problem documents (RFC 9457). Each message of a batch has its own result.
 *
 * <h2>Security</h2>
 *
 * Idempotency keys are scoped to the account. Templates can read only the fields of their data: no
 * files, no methods. Their size, depth, steps and output are limited. Batches and their results are
 * spooled to files, and the memory of a batch is reserved before it is used. The page at {@code
 * /docs} loads nothing from other hosts, which its Content-Security-Policy enforces.
 *
 * <h2>Known limits</h2>
 *
 * The shard of a key depends on the number of shards. While nodes restart with a changed number, a
 * request and its repetition can both be stored if they arrive almost at the same time.
 */
@NullMarked
package io.mailraft.ingress.http.v1;

import org.jspecify.annotations.NullMarked;
