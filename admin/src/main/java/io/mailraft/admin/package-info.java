/**
 * Admin API and monitoring of a node.
 *
 * <h2>Purpose</h2>
 *
 * Each gRPC service has a class in this package, like {@code ClusterService} or {@code
 * QueueAdminService}; the service {@code Traffic} is in {@code traffic}. The packages {@code
 * diagnose} and {@code document} implement the larger calls. {@code http} serves all calls as JSON,
 * and {@code console} the web console. {@code server} opens the HTTP and admin ports. {@code
 * metrics}, {@code log} and {@code watchdog} observe the node.
 *
 * <p>{@link io.mailraft.admin.AdminModule} creates and starts the parts of the admin API.
 *
 * <h2>Invariants</h2>
 *
 * Only {@code ChangeMessage} and operations on selections change deliveries. A cluster document is
 * validated completely before it is proposed, including open deliveries of removed zones. It
 * replaces only the version that its author has seen. {@code VerifyState} writes one checksum
 * record to the log of each group. {@code Route} uses the same router and header parser as the
 * listeners.
 *
 * <h2>Threads</h2>
 *
 * Armeria receives calls on its event loops and runs them on its blocking executor.
 *
 * <h2>Failure</h2>
 *
 * Errors are gRPC statuses with a description, without a stack trace.
 *
 * <h2>Security</h2>
 *
 * On the admin port, clients need the node's token ({@code AdminToken}), and author names in
 * requests are not authenticated. On the HTTP listener, clients need an account. {@code
 * AccessInterceptor} checks that it has the role of the method, and makes it the author.
 *
 * <h2>Known limits</h2>
 *
 * {@code VerifyState} reads the complete state of every replica. {@code Route} uses the settings
 * that this node has applied, which can be slightly old. Mail that arrives for a zone while the
 * zone is removed is not part of the check. Without a reroute, it stays queued until the zone
 * exists again or a later document reroutes it.
 */
@NullMarked
package io.mailraft.admin;

import org.jspecify.annotations.NullMarked;
