package io.mailraft.feedback.notification;

import io.mailraft.config.feedback.NotificationSettings;
import io.mailraft.config.node.SmtpConfig;

/**
 * Sender of notifications.
 *
 * @param host host name of this mail server
 * @param name display name
 * @param address mail address
 * @param postmaster address for questions
 */
record NotificationIdentity(String host, String name, String address, String postmaster) {

  /**
   * @param listener first listener of the node, whose names are the defaults
   */
  static NotificationIdentity of(NotificationSettings settings, SmtpConfig listener) {
    return new NotificationIdentity(
        listener.hostname(),
        settings.name(),
        settings.address().orElse("mailer-daemon@" + listener.hostname()),
        settings.postmaster().orElse(listener.postmaster()));
  }
}
