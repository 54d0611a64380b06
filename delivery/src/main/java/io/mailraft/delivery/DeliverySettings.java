package io.mailraft.delivery;

import io.mailraft.config.node.DeliveryConfig;
import io.mailraft.config.node.DnsConfig;
import java.net.InetAddress;
import java.time.InstantSource;
import java.util.List;

/**
 * Settings of a {@code DeliveryEngine} that do not change while it runs.
 *
 * @param delivery timeouts, retries and limits
 * @param dns name servers
 * @param localAddresses addresses that this node may send from; if all are loopback, the system
 *     chooses the source address of connections to other hosts
 * @param helo name in EHLO and in the Received header
 * @param loopbackMx whether MX records may lead to loopback addresses; for tests only, because the
 *     owner of any domain could then have mail sent to services of this machine
 * @param tls certificate authorities, MTA-STS policies and secrets
 * @param returnPaths envelope senders that identify deliveries
 * @param clock time of the cluster
 */
public record DeliverySettings(
    DeliveryConfig delivery,
    DnsConfig dns,
    List<InetAddress> localAddresses,
    String helo,
    boolean loopbackMx,
    TlsSettings tls,
    ReturnPaths returnPaths,
    InstantSource clock) {

  public DeliverySettings {
    localAddresses = List.copyOf(localAddresses);
  }
}
