package io.mailraft.delivery.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.receiver.Throttle;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.SendPermits;
import io.mailraft.delivery.engine.rig.Rig;
import io.mailraft.harness.InTier;
import io.mailraft.harness.RunsAlone;
import io.mailraft.harness.Tier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** A zone with mail for thousands of throttled sites. */
@InTier(Tier.STRESS)
class ManySitesTest {
  private static final int SITES = 10_000;
  private static final int SCRAPES = 20;

  private static final SendPermits NO_SENDS =
      new SendPermits() {
        @Override
        public int take(List<String> counters, int most) {
          return 0;
        }

        @Override
        public boolean ready(List<String> counters) {
          return false;
        }

        @Override
        public void await(List<String> counters, int sends, Runnable room) {
          // Permits never become available.
        }

        @Override
        public boolean spent(String warmUpCounter) {
          return false;
        }
      };

  @Test
  @RunsAlone
  void metrics_do_not_hold_up_delivery() throws Exception {
    Throttle[] throttles = new Throttle[SITES];
    Arrays.setAll(
        throttles, i -> Rig.rate("d" + i + ".example", "1/hour", 1, Throttle.Scope.CLUSTER));
    try (Rig rig = Rig.to(9).throttling(NO_SENDS).throttles(throttles).start()) {
      List<Claim> claims = new ArrayList<>();
      for (Throttle throttle : throttles) {
        claims.addAll(rig.message("a@" + throttle.entry()));
      }
      rig.engine.offer(claims);
      assertThat(rig.engine.sites("default")).hasSizeGreaterThan(SITES / 2);
      double least = 1;
      for (int i = 0; i < SCRAPES && least > 0.3; i++) {
        least = Math.min(least, longestWait(rig));
      }
      assertThat(least).as("longest wait for the zone, as a part of a scrape").isLessThan(0.3);
      assertThat(rig.engine.stop(Rig.TIMEOUT)).succeedsWithin(Rig.TIMEOUT);
      assertThat(rig.await(SITES)).hasSize(SITES);
    }
  }

  /**
   * Returns the longest wait for the zone's lock while the status of all sites is read, relative to
   * the duration of that read.
   */
  private static double longestWait(Rig rig) throws InterruptedException {
    AtomicLong scrapeNanos = new AtomicLong();
    CountDownLatch begun = new CountDownLatch(1);
    Thread scrape =
        Thread.ofPlatform()
            .start(() -> {
              long start = System.nanoTime();
              begun.countDown();
              var _ = rig.engine.sites("default");
              scrapeNanos.set(System.nanoTime() - start);
            });
    begun.await();
    long longest = 0;
    while (scrape.isAlive()) {
      long start = System.nanoTime();
      var _ = rig.engine.isWithinAssignments();
      longest = Math.max(longest, System.nanoTime() - start);
    }
    return (double) longest / scrapeNanos.get();
  }
}
