package io.mailraft.queue.health;

import io.mailraft.api.link.Fault;
import io.mailraft.api.link.HealthReport;
import java.util.Locale;

/** Reason why a node is sick. Each one has a row in {@code docs/reference/failure-behaviour.md}. */
public enum FaultCause {
  NO_CONNECTIONS(
      "check the firewall, the routes and the source addresses of that machine",
      TransferredWork.NOTHING),
  NO_DNS(
      "check the name servers of that machine (dns.servers), and its firewall",
      TransferredWork.NOTHING),
  LINK_CUT(
      "check the network and the firewalls between the Raft ports of these nodes",
      TransferredWork.ALL_LEADERSHIP),
  ADDRESS_MISSING(
      "add the address to the machine, or remove it from node.addresses", TransferredWork.NOTHING),
  ADDRESS_DUPLICATE(
      "remove the address from one machine; with keepalived, check that VRRP passes between them",
      TransferredWork.NOTHING),
  STALLED("read the log of the node, and restart it", TransferredWork.ALL_WORK),
  PROXY_FAILED(
      "repair the proxy, or the network or login between the node and the proxy",
      TransferredWork.NOTHING),
  DISK_HUNG("check the disk or volume of the data directory there", TransferredWork.ALL_WORK),
  DISK_SLOW(
      "stop other programs that use the disk there, or replace the disk", TransferredWork.ALL_WORK),
  DISK_FULL("free disk space there, or lower queue.minFreeBytes", TransferredWork.LEADERSHIP),
  /** The node stops. The other nodes keep this fault until it runs again. */
  STORAGE_FAILED(
      "if data is damaged, old or conflicting, the log of the node names the remedy; otherwise repair the disk or free space on it, and start the node",
      TransferredWork.ALL_WORK),
  NO_COMMITS(
      "read the log of the node; check the disks of all nodes, and that large packets pass quickly between their Raft ports",
      TransferredWork.LEADERSHIP),
  REPLICA_BEHIND(
      "wait if the node is catching up after an outage; otherwise check its disk, and the network from the leader",
      TransferredWork.LEADERSHIP),
  REPLICAS_DIFFER(
      "run \"mailraft verify-state\", and then \"mailraft node rejoin\" on the node that differs from the others",
      TransferredWork.LEADERSHIP),
  RECORD_FAILED(
      "\"mailraft shard skip-record SHARD\" shows the error and the remedy",
      TransferredWork.NOTHING),
  WRONG_CLOCK(
      "synchronize the clock of that machine, for example with timedatectl set-ntp true",
      TransferredWork.NOTHING);

  private final String remedy;
  private final TransferredWork work;

  /**
   * @param work what a node with this fault leaves to other nodes
   */
  FaultCause(String remedy, TransferredWork work) {
    this.remedy = remedy;
    this.work = work;
  }

  /** Returns the name in the API, in logs and in metrics, like {@code disk-full}. */
  public String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /** Returns what an operator can do. */
  public String remedy() {
    return remedy;
  }

  /** Returns a fault with this cause that has begun at a time of the cluster. */
  public Fault fault(String detail, long sinceMillis) {
    return Fault.newBuilder()
        .setCause(label())
        .setDetail(detail)
        .setRemedy(remedy)
        .setSinceMillis(sinceMillis)
        .build();
  }

  TransferredWork transferredWork() {
    return work;
  }

  /** Returns whether a report has a fault with this cause. */
  public boolean isIn(HealthReport report) {
    return report.getFaultsList().stream().anyMatch(fault -> fault.getCause().equals(label()));
  }
}
