package io.mailraft.admin.log;

import io.mailraft.queue.model.QueueException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Log of the times in which this node refuses all mail: one error at the start, with the reason,
 * and one line at the end. Thread-safe.
 */
public final class AcceptanceLog {
  private static final Logger LOG = LoggerFactory.getLogger(AcceptanceLog.class);

  /**
   * Time without a refused message after which mail counts as accepted again. On the limit of a
   * disk or of a busy node, accepted and refused messages alternate.
   */
  static final Duration QUIET = Duration.ofSeconds(10);

  private final LongSupplier nanoClock;
  private boolean refusing;
  private long sinceNanos;
  private long lastRefusedNanos;

  /**
   * @param nanoClock monotonic time, nanoseconds
   */
  public AcceptanceLog(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
  }

  /** Called for each message that the queue has refused. */
  public void onRefused(QueueException refusal) {
    switch (refusal.reason()) {
      case NO_MAJORITY, DISK_FULL, BUSY -> refuse(String.valueOf(refusal.getMessage()));
      case OVER_QUOTA,
          SUSPENDED,
          FORBIDDEN,
          STOPPING,
          INVALID,
          COLLECTED,
          OLDER_NODE,
          KEY_USED,
          UNKNOWN -> {
        // These concern one message, one account or an orderly stop.
      }
    }
  }

  /**
   * Called periodically.
   *
   * @param reason why the node cannot accept mail now; empty if it can
   */
  public void check(Optional<String> reason) {
    reason.ifPresentOrElse(this::refuse, this::endIfQuiet);
  }

  private synchronized void refuse(String reason) {
    lastRefusedNanos = nanoClock.getAsLong();
    if (!refusing) {
      refusing = true;
      sinceNanos = lastRefusedNanos;
      LOG.atError().addKeyValue("reason", reason).log("mail is refused");
    }
  }

  private synchronized void endIfQuiet() {
    long now = nanoClock.getAsLong();
    if (refusing && now - lastRefusedNanos >= QUIET.toNanos()) {
      refusing = false;
      LOG.atInfo()
          .addKeyValue(
              "refusedSeconds", Duration.ofNanos(lastRefusedNanos - sinceNanos).toSeconds())
          .log("mail is accepted again");
    }
  }
}
