package io.mailraft.config.feedback;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Settings of delivery status notifications, from {@code notifications} and {@code mailerDaemon}.
 *
 * @param byDefault reasons to notify senders who did not request anything else
 * @param delayAfter age from which a delivery counts as delayed
 * @param name display name of the sender of notifications
 * @param address address of the sender; by default {@code mailer-daemon} at the host name of the
 *     first listener
 * @param postmaster contact for questions; by default that of the first listener
 */
public record NotificationSettings(
    List<Reason> byDefault,
    Duration delayAfter,
    String name,
    Optional<String> address,
    Optional<String> postmaster) {

  /** The settings without configuration. */
  public static final NotificationSettings DEFAULT =
      new NotificationSettings(
          List.of(Reason.FAILURE, Reason.DELAY),
          Duration.ofHours(3),
          "Mail Delivery System",
          Optional.empty(),
          Optional.empty());

  /** Reason of a notification. */
  public enum Reason {
    /** The delivery has failed. */
    FAILURE,
    /** The delivery is delayed. */
    DELAY
  }

  public NotificationSettings {
    byDefault = List.copyOf(byDefault);
  }
}
