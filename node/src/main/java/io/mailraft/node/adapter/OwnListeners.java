package io.mailraft.node.adapter;

import io.mailraft.api.log.NodeAddresses;
import io.mailraft.config.MailraftConfig;
import io.mailraft.config.value.HostPort;
import io.mailraft.config.value.PublicAddress;
import io.mailraft.delivery.ClusterListeners;
import io.mailraft.delivery.ClusterListeners.Listener;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lookup of the addresses of the cluster's SMTP listeners. Resolves host names, so it may block.
 */
public final class OwnListeners {
  private static final Logger LOG = LoggerFactory.getLogger(OwnListeners.class);

  private OwnListeners() {}

  /**
   * Returns the listeners of all nodes.
   *
   * @param peers Raft address of each node by its id
   * @param nodes addresses that each node has announced, by node id
   */
  public static ClusterListeners of(
      MailraftConfig config, Map<String, HostPort> peers, Map<String, NodeAddresses> nodes) {
    List<Listener> all = new ArrayList<>();
    config.smtp().stream()
        .flatMap(listener -> listener.publicAddresses().stream())
        .map(OwnListeners::listener)
        .forEach(all::add);
    nodes.forEach((id, announced) -> {
      for (String text : announced.getSmtpList()) {
        HostPort listen = HostPort.parse(text);
        String origin = "smtp.listen " + listen + " of node " + id;
        for (InetAddress address : addresses(config, peers, id, announced, listen)) {
          all.add(new Listener(address, OptionalInt.of(listen.port()), origin));
        }
      }
    });
    return new ClusterListeners(all);
  }

  private static Listener listener(PublicAddress address) {
    return new Listener(
        address.address(),
        address.port(),
        "smtp.publicAddresses " + address.address().getHostAddress());
  }

  private static Set<InetAddress> addresses(
      MailraftConfig config,
      Map<String, HostPort> peers,
      String id,
      NodeAddresses announced,
      HostPort listen) {
    Set<InetAddress> addresses = new LinkedHashSet<>(resolve(listen.host()));
    if (addresses.stream().noneMatch(InetAddress::isAnyLocalAddress)) {
      return addresses;
    }
    announced.getSourcesList().forEach(source -> addresses.addAll(resolve(source)));
    HostPort peer = peers.get(id);
    if (peer != null) {
      addresses.addAll(resolve(peer.host()));
    }
    if (id.equals(config.node().id())) {
      addresses.addAll(ofThisMachine());
    }
    return addresses;
  }

  private static List<InetAddress> resolve(String host) {
    try {
      return List.of(InetAddress.getAllByName(host));
    } catch (UnknownHostException e) {
      LOG.warn(
          "cannot resolve the address of a node, mail loops to it are not detected host={}",
          host,
          e);
      return List.of();
    }
  }

  private static List<InetAddress> ofThisMachine() {
    try {
      return NetworkInterface.networkInterfaces().flatMap(NetworkInterface::inetAddresses).toList();
    } catch (SocketException e) {
      LOG.warn("cannot read the addresses of this machine, mail loops to it are not detected", e);
      return List.of();
    }
  }
}
