package io.mailraft.config.zone;

import io.mailraft.config.node.ClusterReader;
import io.mailraft.config.problem.ConfigProblems;
import io.mailraft.config.value.HostNames;
import java.net.InetAddress;
import java.util.Optional;

/**
 * One source of a zone's pool: a local address, the address of a proxy, or a node with its own
 * addresses.
 *
 * <p>A source that is named by its node keeps this name as its id, because containers change their
 * addresses. Otherwise a new address would begin the warm-up again, and escape a suspension.
 *
 * @param id the address, or the name of the node; see {@link #idOf}
 * @param name name in EHLO; if absent, the name of the node
 * @param weight share of the messages at each receiver, relative to the other weights; 1 to 1,000
 * @param warmUp daily limits while the source is new
 * @param publicAddress address that receivers see, if the source is behind NAT
 * @param proxy proxy that owns the address; empty if a node owns it
 */
public record PoolSource(
    String id,
    Optional<String> name,
    int weight,
    Optional<WarmUp> warmUp,
    Optional<InetAddress> publicAddress,
    Optional<SourceProxy> proxy) {

  public PoolSource {
    id = idOf(id);
  }

  /** Returns the address; empty if the source is a node. */
  public Optional<InetAddress> address() {
    return HostNames.literal(id);
  }

  /** Returns whether the source is a node. */
  public boolean isNode() {
    return isNode(id);
  }

  /** Returns whether the id of a source is the name of a node. These names look like no address. */
  public static boolean isNode(String id) {
    return HostNames.literal(id).isEmpty();
  }

  /**
   * Returns the id of the source that an operator names.
   *
   * @throws IllegalArgumentException if the text is neither an address nor the name of a node
   */
  public static String idOf(String text) {
    Optional<InetAddress> address = HostNames.literal(text);
    if (address.isEmpty() && !ClusterReader.isNodeId(text)) {
      throw new IllegalArgumentException(
          ConfigProblems.quoted(text) + " is neither an IP address nor the name of a node");
    }
    return address.map(InetAddress::getHostAddress).orElse(text);
  }
}
