package io.mailraft.queue.health;

import io.mailraft.api.link.HealthReport;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Detector of a slow or hung disk, from the time that test writes take.
 *
 * <p>It counts its own samples instead of reading a clock, so a pause of the whole process does not
 * count. One thread reports the writes, another one calls {@link #sample}, and any thread can read
 * the results. No method blocks.
 */
public final class DiskLatency {
  /** Time between two samples. */
  public static final Duration SAMPLE_INTERVAL = Duration.ofMillis(100);

  /** Time between the end of a test write and the start of the next one. */
  public static final Duration WRITE_INTERVAL = Duration.ofMillis(500);

  /** The samples of the last 10 s give the wait in percent. */
  private static final int WINDOW_SAMPLES = 100;

  /** Wait from which a disk is slow. Each write then takes about 0.5 s, or one has taken 5 s. */
  private static final int SLOW_PERCENT = 50;

  /** A disk is fast compared to another one that waits this many times as long. */
  private static final int FAST_FACTOR = 3;

  /** A slow disk has recovered if its wait has been below 25 % for 30 s. */
  private static final int RECOVERED_PERCENT = 25;

  private static final int RECOVERED_SAMPLES = 300;

  /** A disk hangs if one write has taken 8 s. */
  private static final int HUNG_SAMPLES = 80;

  /** Number of the present or last write, times two; plus one if it has ended. */
  private final AtomicLong progress = new AtomicLong(1);

  private volatile int waitPercent;
  private volatile Optional<Finding> finding = Optional.empty();

  // Used only by the thread that calls sample.
  private final BitSet waits = new BitSet(WINDOW_SAMPLES);
  private int position;
  private long sampledProgress;
  private int writeSamples;
  private int recoveredSamples;
  private boolean isSlow;

  private record Finding(FaultCause cause, String detail) {}

  /** Called before a test write. After a failed write, the next one continues its time. */
  public void onWriteStarted() {
    progress.updateAndGet(before -> before + before % 2);
  }

  /** Called when a test write is on disk. */
  public void onWritten() {
    progress.incrementAndGet();
  }

  /**
   * Called once per {@link #SAMPLE_INTERVAL}.
   *
   * @param members number of members of the cluster
   * @param others reports of the other members that answer
   */
  public void sample(int members, List<HealthReport> others) {
    long now = progress.get();
    boolean isWriting = now % 2 == 0;
    writeSamples = isWriting ? (now == sampledProgress ? writeSamples + 1 : 1) : 0;
    sampledProgress = now;
    waits.set(position, isWriting);
    position = (position + 1) % WINDOW_SAMPLES;
    int wait = waits.cardinality();
    waitPercent = wait;
    recoveredSamples =
        wait < RECOVERED_PERCENT ? Math.min(RECOVERED_SAMPLES, recoveredSamples + 1) : 0;
    isSlow = isSlow ? staysSlow(members, others) : isSlowerThanMajority(wait, members, others);
    if (writeSamples >= HUNG_SAMPLES) {
      long seconds = SAMPLE_INTERVAL.multipliedBy(writeSamples).toSeconds();
      found(FaultCause.DISK_HUNG, "no write to the disk has succeeded for " + seconds + " s");
    } else if (isSlow) {
      found(
          FaultCause.DISK_SLOW,
          wait < RECOVERED_PERCENT
              ? "the disk was slow, and must be fast for 30 s"
              : "the disk is slow: test writes have waited for " + wait + " % of the last 10 s");
    } else {
      finding = Optional.empty();
    }
  }

  private void found(FaultCause cause, String detail) {
    finding = Optional.of(new Finding(cause, detail));
  }

  /** Moving the work helps only if the other nodes can commit quickly without this one. */
  private static boolean isSlowerThanMajority(int wait, int members, List<HealthReport> others) {
    return wait >= SLOW_PERCENT
        && others.stream()
                .filter(other -> !isSlow(other))
                .filter(other -> other.getDiskWaitPercent() * FAST_FACTOR <= wait)
                .count()
            > members / 2;
  }

  /** If most disks have become slow, this node is no worse than the others, and works again. */
  private boolean staysSlow(int members, List<HealthReport> others) {
    long slowOthers = others.stream().filter(DiskLatency::isSlow).count();
    return recoveredSamples < RECOVERED_SAMPLES && members - 1 - slowOthers > members / 2;
  }

  private static boolean isSlow(HealthReport report) {
    return report.getDiskWaitPercent() >= SLOW_PERCENT || FaultCause.DISK_SLOW.isIn(report);
  }

  /** Returns the share of the last 10 s in which a test write was in progress. */
  public int waitPercent() {
    return waitPercent;
  }

  /**
   * Returns what is wrong if the last sample has found this fault. A hung disk is not also slow.
   */
  public Optional<String> detail(FaultCause cause) {
    return finding.filter(last -> last.cause() == cause).map(Finding::detail);
  }
}
