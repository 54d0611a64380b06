package io.mailraft.node.adapter;

import io.mailraft.config.receiver.Throttle;
import io.mailraft.delivery.ClaimDemandListener;
import io.mailraft.delivery.SendPermits;
import io.mailraft.queue.QueueClaims;
import io.mailraft.queue.grants.SlotSpacing;
import io.mailraft.queue.shard.claim.LimitScope;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/** Adapter that passes the requests of delivery for send permits and claims to the queue. */
public final class DemandAdapter implements SendPermits, ClaimDemandListener {
  /** Interval at which a sender that waits for a daily limit checks whether a new day has begun. */
  private static final long DAY_CHECK_SECONDS = 2;

  /** Checks after which the sender tries again. This ends the checks for a replaced callback. */
  private static final int DAY_CHECKS_MAX = 15;

  private final QueueClaims queue;

  public DemandAdapter(QueueClaims queue) {
    this.queue = queue;
  }

  @Override
  public int take(List<String> counters, int most) {
    return queue.sends().take(today(counters), most);
  }

  @Override
  public boolean ready(List<String> counters) {
    return queue.sends().slots().ready(today(counters));
  }

  @Override
  public void await(List<String> counters, int sends, Runnable room) {
    List<String> dated = today(counters);
    if (dated.equals(counters)) {
      queue.sends().await(counters, sends, room);
      return;
    }
    // The sends of the day may be used up. The next day has a new counter, so retry later.
    AtomicBoolean called = new AtomicBoolean();
    Runnable once =
        () -> {
          if (called.compareAndSet(false, true)) {
            room.run();
          }
        };
    queue.sends().await(dated, sends, once);
    checkDay(counters, dated, called, once, DAY_CHECKS_MAX);
  }

  private void checkDay(
      List<String> counters, List<String> dated, AtomicBoolean called, Runnable retry, int checks) {
    CompletableFuture.delayedExecutor(DAY_CHECK_SECONDS, TimeUnit.SECONDS)
        .execute(() -> {
          if (called.get()) {
            return;
          }
          if (checks > 1 && today(counters).equals(dated)) {
            checkDay(counters, dated, called, retry, checks - 1);
          } else {
            queue.sends().forget(dated);
            retry.run();
          }
        });
  }

  @Override
  public boolean spent(String warmUpCounter) {
    Instant now = queue.clusterClock().instant();
    String dated = SlotSpacing.dated(warmUpCounter, now);
    // Requests also stay unanswered during an election, and the limit can have risen since.
    return queue.sends().slots().spent(dated)
        && queue
            .settings()
            .flatMap(settings -> SlotSpacing.of(settings, queue.control().warmUps(), dated, now))
            .filter(
                limit -> queue.control().slots().next(dated).orElse(0) < limit.budget().orElse(0))
            .isEmpty();
  }

  @Override
  public void giveBack(String warmUpCounter, int sends) {
    queue.sends().slots().giveBack(today(List.of(warmUpCounter)).getFirst(), sends);
  }

  /** Returns the counters, with the current date appended to the daily ones. */
  private List<String> today(List<String> counters) {
    for (String counter : counters) {
      if (Throttle.isDaily(counter)) {
        // These limits are per calendar day. The leader checks the date too.
        Instant now = queue.clusterClock().instant();
        return counters.stream()
            .map(each -> Throttle.isDaily(each) ? SlotSpacing.dated(each, now) : each)
            .toList();
      }
    }
    return counters;
  }

  @Override
  public void zoneDemand(String zone, int claims) {
    queue.setZoneDemand(zone, claims);
  }

  @Override
  public void limitDomain(
      String zone, String domain, String sender, int claims, boolean sharedRate) {
    queue.limitDomain(new LimitScope(zone, domain, sender), claims, sharedRate);
  }

  @Override
  public void unlimitDomain(String zone, String domain, String sender) {
    queue.unlimitDomain(new LimitScope(zone, domain, sender));
  }
}
