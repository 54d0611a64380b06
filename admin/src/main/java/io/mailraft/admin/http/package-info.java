/**
 * Admin API as JSON below {@code /v1/admin}, for clients with an account.
 *
 * <h2>Purpose</h2>
 *
 * {@link io.mailraft.admin.http.AdminJsonApi} serves each method of the gRPC services that has the
 * option {@code google.api.http}. Armeria converts between the two. {@code
 * io.mailraft.admin.http.AdminOpenApi} describes the calls with the comments of the protobuf files.
 *
 * <h2>Invariants</h2>
 *
 * A request without an account never reaches a service. The services check its role.
 *
 * <h2>Threads</h2>
 *
 * Requests arrive on event loops. The services run on the blocking executor of the listener.
 *
 * <h2>Failure</h2>
 *
 * Errors are problem documents, like all errors below {@code /v1}.
 *
 * <h2>Known limits</h2>
 *
 * Calls with streams exist only in gRPC. A request needs about four times its size in memory, which
 * is reserved from the heap budget of all requests.
 */
@NullMarked
package io.mailraft.admin.http;

import org.jspecify.annotations.NullMarked;
