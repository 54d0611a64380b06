/**
 * Blocking request handlers on top of Armeria.
 *
 * <h2>Purpose</h2>
 *
 * {@link io.mailraft.http.server.BlockingCalls} runs each request on its own virtual thread as an
 * {@link io.mailraft.http.server.HttpCall}. The request body is an {@link java.io.InputStream}; the
 * response is JSON or a stream. The application maps exceptions to errors.
 *
 * <h2>Invariants</h2>
 *
 * Each request gets exactly one response. Bodies are read no faster than the handler consumes them,
 * and responses are written no faster than the client reads them (I9). A response that cannot be
 * completed ends visibly: the stream is reset, or the connection is closed early.
 *
 * <h2>Threads</h2>
 *
 * Armeria's event loops transfer the blocks. A call belongs to one virtual thread.
 *
 * <h2>Failure</h2>
 *
 * Errors are {@code {"error": ..., "code": ...}}: 400 and 413 for invalid requests, 429 or 503 with
 * Retry-After for temporary conditions, 500 for internal errors, which are logged. If the client
 * disconnects or stalls, reading throws an exception.
 *
 * <h2>Security</h2>
 *
 * The number of concurrent requests is limited, and one client (an account, or else a network) can
 * use half of it ({@link io.mailraft.runtime.limit.KeyedPermits}). A lower share would reject the
 * usual single application on an idle node. Responses contain no text of unexpected exceptions.
 */
@NullMarked
package io.mailraft.http.server;

import org.jspecify.annotations.NullMarked;
