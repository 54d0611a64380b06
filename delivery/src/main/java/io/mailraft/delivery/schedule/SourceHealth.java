package io.mailraft.delivery.schedule;

import io.mailraft.delivery.schedule.counter.RefusalWitnesses;
import io.mailraft.delivery.smtp.AttemptRoute;
import io.mailraft.mail.smtp.SmtpReply;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;

/**
 * Health of one source at one site, shared by all zones. A source is paused if the site does not
 * work for it, or has blocklisted it. Thread-safe.
 *
 * <pre>
 *   usable -dead-> paused -time over-> one connection tests the site
 *                    -dead-> paused; longer as the outage lasts
 *                    -works-> usable
 *   any    -blocklisted-> paused -time over-> usable; the automatic action has the time of each test
 * </pre>
 */
final class SourceHealth {
  /** Shortest pause of a source whose mail can use another one. */
  static final Duration BACKOFF_MIN = Duration.ofMinutes(1);

  /** Mail waits for the next probe of the last source, so these pauses are short. */
  private static final Duration PROBE_INTERVAL_MIN = Duration.ofSeconds(1);

  private static final Duration PROBE_INTERVAL_MAX = Duration.ofMinutes(1);
  private static final int PROBES_PER_OUTAGE = 4;

  /** Reply code of RFC 4954 6, as the reason of a failed login quotes it. */
  private static final String WRONG_LOGIN = ": 535 ";

  private static final Duration BACKOFF_MAX = Duration.ofMinutes(10);
  private static final double JITTER = 0.1;

  /** Reasons for a pause. */
  enum Cause {
    /** The site did not answer, or replied 4yz to everything. */
    DEAD,
    /** The site has no address of the source's address family. */
    ADDRESS_FAMILY,
    /** The site says that the source is blocklisted. */
    BLOCKLISTED
  }

  /**
   * A time in which the source is not used.
   *
   * @param untilNanos end, by the monotonic clock
   * @param sinceNanos start, by the monotonic clock
   * @param reply reply of the site, or this node's own reason
   * @param host the host that the reply is from or about; empty if there is none
   */
  record Pause(Cause cause, long untilNanos, long sinceNanos, SmtpReply reply, String host) {}

  /** Time for which a completed transaction shows that the site works. */
  private static final long TESTED_NANOS = Duration.ofMinutes(30).toNanos();

  private final RefusalWitnesses witnesses = new RefusalWitnesses();
  private volatile Optional<Pause> lastPause = Optional.empty();
  private volatile Optional<Long> testedNanos = Optional.empty();
  private volatile String localAddress = "";
  private volatile long greetingNanos;

  /** Returns the current pause; empty if the source can be used. */
  Optional<Pause> activePause(long nowNanos) {
    Optional<Pause> last = lastPause;
    return last.isEmpty() || nowNanos - last.get().untilNanos() >= 0 ? Optional.empty() : last;
  }

  /** Called when a connection was opened from an address. */
  void onOpened(String address) {
    localAddress = address;
  }

  /** Returns the time that the greeting and TLS of the last connection took. */
  long greetingNanos() {
    return greetingNanos;
  }

  void greetingNanos(long nanos) {
    greetingNanos = nanos;
  }

  /** Returns the local address of the last connection; empty if there was none. */
  String localAddress() {
    return localAddress;
  }

  /** Returns whether a transaction was completed recently, and the site has answered since. */
  boolean isTested(long nowNanos) {
    return testedNanos.filter(at -> nowNanos - at < TESTED_NANOS).isPresent();
  }

  void onTransaction(long nowNanos) {
    testedNanos = Optional.of(nowNanos);
  }

  RefusalWitnesses witnesses() {
    return witnesses;
  }

  /** Called when a host of the site did not answer. */
  void onSilence() {
    testedNanos = Optional.empty();
  }

  /**
   * Returns the last pause, even if it is over; empty if there was none, or if the site has worked
   * since.
   */
  Optional<Pause> last() {
    return lastPause;
  }

  /**
   * Pauses the source because the site does not work for it. Does not extend a current pause.
   *
   * @param isLast whether the site has no other usable source
   */
  synchronized void dead(
      SmtpReply reply, String host, boolean isLast, long nowNanos, RandomGenerator random) {
    onSilence();
    if (activePause(nowNanos).isPresent()) {
      return;
    }
    long since =
        lastPause
            .filter(pause -> pause.cause() == Cause.DEAD)
            .map(Pause::sinceNanos)
            .orElse(nowNanos);
    long least =
        isLast
            ? Math.clamp(
                (nowNanos - since) / PROBES_PER_OUTAGE,
                PROBE_INTERVAL_MIN.toNanos(),
                PROBE_INTERVAL_MAX.toNanos())
            : Math.clamp(nowNanos - since, BACKOFF_MIN.toNanos(), BACKOFF_MAX.toNanos());
    if (since != nowNanos && reply.text().contains(WRONG_LOGIN)) {
      least =
          Math.max(least, BACKOFF_MIN.toNanos()); // Providers lock accounts after failed logins.
    }
    long nanos = (long) (least * (1 + JITTER * random.nextDouble()));
    lastPause = Optional.of(new Pause(Cause.DEAD, nowNanos + nanos, since, reply, host));
  }

  /** Pauses the source because the site has no address of its address family. */
  synchronized void blockAddressFamily(SmtpReply reply, String host, long nowNanos) {
    startPause(Cause.ADDRESS_FAMILY, BACKOFF_MIN, reply, host, nowNanos);
  }

  /** Pauses the source because the site has blocklisted it. */
  synchronized void blocklisted(SmtpReply reply, String host, Duration pause, long nowNanos) {
    startPause(Cause.BLOCKLISTED, pause, reply, host, nowNanos);
  }

  /** Ends a pause for a blocklisting by a host with this name. */
  synchronized void endBlocklisting(Predicate<String> hostName) {
    lastPause =
        lastPause.filter(pause ->
            pause.cause() != Cause.BLOCKLISTED
                || !hostName.test(AttemptRoute.hostName(pause.host())));
  }

  /** Copies a blocklisting from the health of the same source under another site name. */
  synchronized void adoptBlocklisting(SourceHealth other, long nowNanos) {
    other
        .activePause(nowNanos)
        .filter(pause -> pause.cause() == Cause.BLOCKLISTED)
        .ifPresent(pause -> lastPause = Optional.of(pause));
  }

  private void startPause(Cause cause, Duration time, SmtpReply reply, String host, long nowNanos) {
    long since =
        activePause(nowNanos)
            .filter(pause -> pause.cause() == cause)
            .map(Pause::sinceNanos)
            .orElse(nowNanos);
    lastPause = Optional.of(new Pause(cause, nowNanos + time.toNanos(), since, reply, host));
  }

  /** Allows a probe now. If it fails, the outage counts as the same one. */
  synchronized void probeNow(long nowNanos) {
    lastPause =
        lastPause.map(pause ->
            pause.cause() == Cause.BLOCKLISTED
                ? pause
                : new Pause(
                    pause.cause(), nowNanos, pause.sinceNanos(), pause.reply(), pause.host()));
  }

  /** Called when a host of the site has accepted MAIL. Ends every pause except a blocklisting. */
  void works() {
    if (lastPause.isPresent()) {
      endPause();
    }
  }

  private synchronized void endPause() {
    if (lastPause.filter(pause -> pause.cause() != Cause.BLOCKLISTED).isPresent()) {
      lastPause = Optional.empty();
    }
  }
}
