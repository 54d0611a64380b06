/**
 * HTTP listener and gRPC admin listener of a node.
 *
 * <h2>Purpose</h2>
 *
 * {@link io.mailraft.admin.server.HttpServers} opens the HTTP listener ({@code HttpListener}) and
 * the admin listener ({@code AdminListener}), both with Armeria. The HTTP listener serves {@code
 * /healthz}, {@code /readyz} and {@code /metrics} itself. The modules {@code ingress}, {@code
 * feedback} and {@code admin} register all other calls. {@code JsonErrorHandler} gives errors of
 * the server the same format as errors of the calls.
 *
 * <h2>Invariants</h2>
 *
 * {@code /readyz} returns 200 only while the node can accept mail: it has joined the cluster, every
 * group has a known leader, and the disk is not full, slow or hung.
 *
 * <h2>Threads</h2>
 *
 * Requests run on Armeria's event loops. Calls that block run on virtual threads.
 *
 * <h2>Failure</h2>
 *
 * If a port cannot be bound, the start fails with a message that names the address.
 *
 * <h2>Security</h2>
 *
 * Beyond loopback, the HTTP listener requires an allow list or accounts. The admin listener is
 * restricted to loopback. It accepts only gRPC over HTTP/2, which browsers cannot send without TLS,
 * and requires the node's token ({@code AdminToken}).
 *
 * <p>The allow list and a limit per client apply to connections ({@code ConnectionAdmission}).
 * Ambiguous HTTP/1 requests ({@code FramingCheck}) and requests from web pages of other sites
 * ({@code OriginCheck}) are rejected. Clients without an account must use an address or a name of
 * this machine as Host ({@code LocalHostGuard}).
 *
 * <p>If accounts are required, every call except {@code /healthz} and {@code /readyz} needs Basic
 * or Bearer authentication, over TLS unless the listener allows plaintext. If an allow list is set
 * too, {@code /metrics} and the reasons in {@code /readyz} need no account. {@code X-Forwarded-For}
 * is used only from the configured proxies.
 *
 * <p>Calls access the queue through {@code QueueAccess}, which enforces the rights of each client.
 * The code that reads a request body enforces its size and time limits. {@code HeapBudget} limits
 * the heap that JSON, header sections and recipients use, for each request and in total.
 *
 * <h2>Known limits</h2>
 *
 * The listener serves either HTTPS or HTTP, not both.
 */
@NullMarked
package io.mailraft.admin.server;

import org.jspecify.annotations.NullMarked;
