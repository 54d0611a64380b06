package io.mailraft.delivery.schedule.limit;

import io.mailraft.delivery.Claim;
import io.mailraft.runtime.flow.FairQueue;
import io.mailraft.runtime.flow.Flow;
import java.util.List;

/** Turns of sites for permits and connections. */
public final class Turns {
  private Turns() {}

  /**
   * Lets a site wait in the line of each tenant that has one of its next claims. Lines in which it
   * waits already stay as they are.
   *
   * @return whether the site did not wait before
   */
  public static <T> boolean join(FairQueue<T> queue, T site, List<Claim> next) {
    boolean joins = !queue.contains(site);
    next.forEach(claim -> queue.add(site, claim.flow(), claim.weight()));
    if (!queue.contains(site)) {
      queue.add(site, Flow.DEFAULT, 1);
    }
    return joins;
  }
}
