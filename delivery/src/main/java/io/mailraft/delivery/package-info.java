/**
 * Outbound SMTP delivery. The engine takes claims and reports exactly one outcome for each.
 *
 * <h2>Purpose</h2>
 *
 * {@link io.mailraft.delivery.engine.DeliveryEngine} takes {@link io.mailraft.delivery.Claim}s,
 * finds the route of each (the zone's fixed next hop, or an MX lookup by RFC 5321 5.1), groups
 * recipients of one message at one site into transactions, and sends them over pooled connections.
 * This package has the interfaces that the rest of the node implements: {@link
 * io.mailraft.delivery.MessageContentReader}, {@link io.mailraft.delivery.ContentConverter}, {@link
 * io.mailraft.delivery.LeaseCheck}, {@link io.mailraft.delivery.SendPermits}, {@link
 * io.mailraft.delivery.OutcomeSink}.
 *
 * <p>The implementation is in these packages:
 *
 * <ul>
 *   <li>{@code route}: where a message goes, and from which address.
 *   <li>{@code dns}: lookups, and whether DNSSEC has authenticated them.
 *   <li>{@code proxy}: connections through a proxy that owns the source address.
 *   <li>{@code tls}: which TLS a host needs, and checks of certificates.
 *   <li>{@code content}: the last changes of a message: conversions by {@code mail.mime},
 *       signatures by {@code dkim}.
 *   <li>{@code smtp}: one connection to one host. It knows no zones.
 *   <li>{@code reach}: which receivers the nodes reach, and whether this node is sick.
 *   <li>{@code schedule}: which claims use which connection, and when.
 *   <li>{@code outcome}: whether a delivery ends, and when it is retried.
 *   <li>{@code status}: what the engine reports about its work.
 * </ul>
 *
 * <h2>Invariants</h2>
 *
 * <ul>
 *   <li>Each claim has exactly one outcome, also when the engine stops. A second outcome is ignored
 *       and logged as an error.
 *   <li>I5: the lease is checked before each connection, before MAIL and before the final dot. The
 *       final dot is written only after all content has left the process. If the lease has expired,
 *       the final dot is not written and the claim returns to the queue.
 *   <li>I6: a delivery is reported before anything else happens with the host's 250. A final dot
 *       without a reply is deferred as "in doubt".
 *   <li>I9: at most two chunks of a message are read ahead of the socket.
 *   <li>A zone has at most the connections that its assignment allows. Connections that are being
 *       opened or closed count, and those of a removed zone with the same name. The test
 *       connections, which carry no mail, do not count.
 * </ul>
 *
 * <h2>Threads</h2>
 *
 * A connection belongs to one Netty event loop, and so does the check of a proxy. Event loops must
 * never block. The state of a zone is guarded by one lock, which is taken once or twice per
 * transaction; nothing blocks under it. Virtual threads read message content, query name servers
 * over TCP, and fetch MTA-STS policies. Outcomes are reported on event loops, or by the caller of
 * {@code offer} or {@code zones}, never under a lock.
 *
 * <h2>Failure</h2>
 *
 * In a transaction, 4yz defers after one other host of the site was tried, and 5yz bounces. A
 * refusal before the first transaction says nothing about a message: the next host is tried, and
 * without one the mail is deferred, whatever the code. Mail bounces only if every host answers the
 * connection with 521 (RFC 7504).
 *
 * <p>Network errors defer, after the site's other hosts and addresses were tried: 4.4.1 (no
 * connection), 4.4.2 (connection lost, timeout), 4.4.3 (DNS), 4.5.0 (not SMTP). A host that cannot
 * be reached, or leaves a command unanswered, is tried last for a minute. If no host has answered,
 * other nodes try before the delivery is deferred. Without a free socket, claims wait for up to 30
 * seconds and then return to the queue. Content that cannot be read, or has another size than the
 * envelope says, is never sent in part.
 *
 * <p>Limits on recipients per transaction and messages per connection are learned from replies.
 * Recipients that were refused because of such a limit are sent again at once.
 *
 * <h2>Security</h2>
 *
 * Replies are limited in line length, lines and time. They are kept as printable text of at most 1
 * KB. Addresses with control characters never become commands. MX records cannot lead to loopback,
 * unspecified or multicast addresses, or back to this cluster. TLS is opportunistic unless the
 * operator, DANE or MTA-STS requires more. If opportunistic TLS fails, only later attempts use
 * clear text.
 *
 * <h2>Known limits</h2>
 *
 * 8-bit characters in header fields are sent unchanged to all hosts. If more sites have sends of a
 * slow rate at the same moment than the zone has connections, some of those sends are not used.
 */
@NullMarked
package io.mailraft.delivery;

import org.jspecify.annotations.NullMarked;
