package io.mailraft.queue.recovery;

import static com.google.common.base.Preconditions.checkArgument;
import static java.util.Objects.requireNonNull;

import io.mailraft.config.value.HostNames;
import io.mailraft.config.value.HostPort;
import io.mailraft.queue.model.QueueSettings;
import io.mailraft.queue.replica.NodeReplicas;
import io.mailraft.replication.raft.auth.PeerCertificates;
import io.mailraft.replication.raft.member.CurrentMembers;
import java.io.IOException;
import java.net.InetAddress;
import java.security.cert.X509Certificate;
import java.time.InstantSource;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Change of the Raft addresses that a stopped node uses. Needs neither a majority nor a network.
 */
public final class AddressChange {
  private AddressChange() {}

  /**
   * Stores new addresses. No process may use the data directory.
   *
   * @param changed addresses by node name
   * @param warnings gets what the operator must do in addition
   * @return the addresses of all members, sorted by name
   * @throws IllegalArgumentException if a node is unknown, or an address cannot be used; nothing is
   *     changed then
   */
  public static Map<String, HostPort> apply(
      QueueSettings settings,
      Map<String, HostPort> changed,
      InstantSource clock,
      Consumer<String> warnings)
      throws IOException {
    String self = settings.node().id();
    try (CurrentMembers members = NodeReplicas.members(settings)) {
      Map<String, HostPort> before = members.addresses();
      Map<String, HostPort> after = new TreeMap<>(before);
      after.putAll(changed);
      changed.forEach((node, address) -> {
        checkArgument(
            before.containsKey(node),
            "unknown node %s; the nodes are %s",
            node,
            String.join(", ", before.keySet()));
        checkArgument(
            Collections.frequency(after.values(), address) == 1,
            "two nodes would have the address %s; name all nodes that move",
            address);
        checkArgument(
            HostNames.literal(address.host()).filter(InetAddress::isAnyLocalAddress).isEmpty(),
            "other nodes cannot connect to %s; to listen on all addresses, set cluster.listen",
            address);
        checkArgument(
            address.isLoopback() || settings.cluster().tls().isPresent(),
            "%s is beyond loopback, where connections between nodes need TLS; set cluster.tls, or run \"mailraft node token --address\" on a single running node",
            address);
      });
      settings
          .cluster()
          .tls()
          .filter(files -> !files.issued() && changed.containsKey(self))
          .ifPresent(files -> {
            X509Certificate certificate = PeerCertificates.open(files).certificate();
            String host = requireNonNull(after.get(self)).host();
            String oldHost = requireNonNull(before.get(self)).host();
            checkArgument(
                PeerCertificates.isFor(certificate, host),
                "%s is not valid for %s; first install a certificate for the old and the new host",
                files.certificate(),
                host);
            if (!PeerCertificates.isFor(certificate, oldHost)) {
              warnings.accept(
                  "the certificate is not valid for "
                      + oldHost
                      + ", so each other node accepts this one only after the same command");
            }
          });
      members.move(self, changed, clock.millis());
      return after;
    }
  }
}
