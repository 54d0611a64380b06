package io.mailraft.ingress.submission;

import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.Recipient;
import io.mailraft.config.node.LogConfig;
import io.mailraft.config.value.HostNames;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.MessageOwner;
import io.mailraft.runtime.flow.AccountIds;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/** Message log: one line with the message id for each event of a message. Never blocks. */
public final class MessageLog {
  private static final Logger LOG = LoggerFactory.getLogger(LogConfig.MESSAGES);
  private static final Logger SUBJECTS = LoggerFactory.getLogger(LogConfig.SUBJECTS);

  /** Limit of zones in the line of an accepted message. */
  private static final int ZONES_MAX = 10;

  private MessageLog() {}

  /**
   * Logs an accepted message.
   *
   * @param took time from the end of the content to the commit
   */
  public static void accepted(
      MessageId id, Envelope envelope, List<Recipient> recipients, long bytes, Duration took) {
    if (!LOG.isInfoEnabled()) {
      return;
    }
    LoggingEventBuilder line =
        LOG.atInfo()
            .addKeyValue("id", id.toString())
            .addKeyValue("node", envelope.getNode())
            .addKeyValue("listener", envelope.getListener())
            .addKeyValue("protocol", envelope.getProtocol())
            .addKeyValue("origin", envelope.getOrigin())
            .addKeyValue("from", envelope.getSender())
            .addKeyValue("recipients", recipients.size())
            .addKeyValue("zone", zones(recipients))
            .addKeyValue("bytes", bytes)
            .addKeyValue("seconds", seconds(took));
    if (!envelope.getUser().isEmpty()) {
      line = line.addKeyValue("user", MessageOwner.userName(envelope));
    }
    if (SUBJECTS.isInfoEnabled()) {
      line = line.addKeyValue("subject", envelope.getSubject());
    }
    line.log("accepted");
  }

  /** Logs a message that was refused, whether by its content, by a hook or by the queue. */
  public static void refused(RefusedMessage message) {
    if (!LOG.isInfoEnabled()) {
      return;
    }
    LoggingEventBuilder line =
        LOG.atInfo()
            .addKeyValue("listener", message.listener())
            .addKeyValue("protocol", message.protocol())
            .addKeyValue("origin", HostNames.addressText(message.origin()))
            .addKeyValue("from", message.sender())
            .addKeyValue("recipients", message.recipients().size());
    if (!message.user().isEmpty()) {
      line = line.addKeyValue("user", AccountIds.userName(message.user()));
    }
    line.addKeyValue("reply", message.reply()).log("refused");
  }

  private static String zones(List<Recipient> recipients) {
    if (recipients.size() == 1) {
      return recipients.getFirst().getZone();
    }
    Set<String> zones = new LinkedHashSet<>();
    for (Recipient recipient : recipients) {
      if (zones.size() < ZONES_MAX) {
        zones.add(recipient.getZone());
      }
    }
    return String.join(",", zones);
  }

  /** Returns seconds with millisecond precision. */
  public static double seconds(Duration took) {
    return took.toMillis() / 1e3;
  }
}
