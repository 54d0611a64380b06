package io.mailraft.queue.control;

import io.mailraft.api.log.NodeAddresses;
import java.time.Duration;

/**
 * Node of the cluster.
 *
 * @param number number in message ids, 0 to 255
 * @param name id of the node in its configuration
 * @param incarnation identifies the process of the node; of a removed node, the time of its removal
 * @param epoch epoch of the lease; 0 if the node holds no lease
 * @param addresses addresses of the ports of the node, and the sources that it owns
 */
public record NodeRecord(
    int number, String name, long incarnation, long epoch, NodeAddresses addresses) {

  /** Separates the name of a removed node from its number. Names of nodes do not contain it. */
  private static final String FORMER = "#";

  /**
   * Returns the record of this node after its removal. Its number stays in use, because message ids
   * contain it. A node that joins under the same name gets another one.
   *
   * @param stampMillis time of the removal by the clock of the log. It replaces the incarnation
   */
  NodeRecord removed(long stampMillis) {
    return new NodeRecord(number, name + FORMER + number, stampMillis, 0, addresses);
  }

  /** Returns whether the node was removed before a time of the log, in Unix milliseconds. */
  boolean isRemovedBefore(long stampMillis) {
    return isFormer() && incarnation < stampMillis;
  }

  /** Returns whether the node was removed from the cluster. */
  boolean isFormer() {
    return name.contains(FORMER);
  }

  /** Returns the name that the node has or had in the cluster. */
  public String lastName() {
    return isFormer() ? name.substring(0, name.indexOf(FORMER)) : name;
  }

  /** Returns the term of the lease, which the process of the node has named when it joined. */
  Duration leaseTerm() {
    return Duration.ofMillis(addresses.getLeaseTermMillis());
  }

  /** Returns whether the node holds a lease. */
  public boolean live() {
    return epoch != 0;
  }
}
