package io.mailraft.delivery.engine;

import com.sun.management.UnixOperatingSystemMXBean;
import io.mailraft.delivery.smtp.SmtpConnection;
import io.mailraft.runtime.memory.HeapShare;
import java.lang.management.ManagementFactory;

/**
 * Connections that a node can afford for its zones without a limit (I9).
 *
 * @param files maximum number of open files
 */
public record ConnectionBudget(long files) {

  /** The other files are for DNS lookups, clients and the queue. */
  private static final int FILES_PER_CONNECTION = 3;

  /** Below the 28,000 local ports of Linux. */
  private static final int NODE_MAX = 20_000;

  /** Keeps a zone useful among hundreds, of which few are busy. */
  private static final int ZONE_MIN = 50;

  /** Returns the budget of this process. */
  public static ConnectionBudget ofProcess() {
    return new ConnectionBudget(
        ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
            ? unix.getMaxFileDescriptorCount()
            : Long.MAX_VALUE);
  }

  /**
   * Returns the connections of one zone; 0 only for the weight 0.
   *
   * @param zones number of zones without a limit, at least 1
   * @param weight weight of this node in the zone, relative to the highest one: 0 to 1
   */
  public int ofZone(int zones, double weight) {
    long ofHeap = HeapShare.OUTBOUND_CONNECTIONS.capacity(SmtpConnection.HEAP_BYTES);
    long all = Math.min(NODE_MAX, Math.min(ofHeap, files / FILES_PER_CONNECTION));
    long even = Math.max(ZONE_MIN, all / zones);
    return (int) Math.ceil(even * weight);
  }
}
