package io.mailraft.config.zone;

import java.time.Duration;

/**
 * Balance of the messages that a fixed next hop has refused for no clear reason, and of those that
 * it has accepted since. It shows whether a refusal is about its message, or about all mail.
 *
 * <p>One accepted message is not enough for many refused ones, because a sending limit lets a few
 * messages through, too. Times are Unix milliseconds.
 *
 * @param waiting refused messages, less one for each message that the host has accepted since
 * @param waitingSinceMillis refusal that has raised {@code waiting} from 0
 * @param refusedMillis last refusal
 * @param acceptedMillis begin of the last accepted transaction that has counted
 * @param doubtfulUntilMillis refusals up to this time show nothing about their messages
 * @param reply text of the last refusal
 */
public record RefusedMail(
    int waiting,
    long waitingSinceMillis,
    long refusedMillis,
    long acceptedMillis,
    long doubtfulUntilMillis,
    String reply) {

  /** Time from the first refusal of a delivery after which another one ends it. */
  public static final Duration WAIT_MAX = Duration.ofDays(1);

  /** Time by which the first refusal on another node can precede the one that is stored first. */
  private static final Duration SHARING_DELAY = Duration.ofSeconds(10);

  /** Returns the balance before its first refusal. It lacks the mail that was refused earlier. */
  public static RefusedMail beginningAt(long millis) {
    return new RefusedMail(0, 0, 0, 0, millis - SHARING_DELAY.toMillis(), "");
  }

  /**
   * Returns the balance after a refusal.
   *
   * @param isFirst whether the host has not refused this message before
   */
  public RefusedMail afterRefusal(long millis, boolean isFirst, String text) {
    int before = millis - refusedMillis > WAIT_MAX.toMillis() ? 0 : waiting;
    return new RefusedMail(
        before + (isFirst ? 1 : 0),
        before == 0 ? millis : waitingSinceMillis,
        Math.max(refusedMillis, millis),
        acceptedMillis,
        doubtfulUntilMillis,
        text);
  }

  /**
   * Returns the balance after the host has accepted another message. A transaction that was in
   * progress at the refusal has no effect.
   */
  public RefusedMail afterAcceptance(long beginMillis) {
    boolean counts = beginMillis > waitingSinceMillis && (waiting > 0 || isRefusing());
    return counts ? accepted(beginMillis, doubtfulUntilMillis) : this;
  }

  /** Returns the balance after the host has accepted mail that it had refused, as limits do. */
  public RefusedMail afterReversal(long beginMillis) {
    return accepted(beginMillis, Math.max(doubtfulUntilMillis, beginMillis));
  }

  private RefusedMail accepted(long beginMillis, long doubtfulUntil) {
    return new RefusedMail(
        Math.max(0, waiting - 1),
        waitingSinceMillis,
        refusedMillis,
        Math.max(acceptedMillis, beginMillis),
        doubtfulUntil,
        reply);
  }

  /** Returns whether the host has accepted no mail since its last refusal. */
  public boolean isRefusing() {
    return refusedMillis >= acceptedMillis;
  }

  /** Returns whether the host has shown since a refusal that it accepts other mail. */
  public boolean acceptsOtherMailSince(long millis) {
    return waiting == 0 && acceptedMillis > millis && doubtfulUntilMillis < millis;
  }
}
