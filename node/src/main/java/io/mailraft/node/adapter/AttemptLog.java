package io.mailraft.node.adapter;

import static io.mailraft.ingress.submission.MessageLog.seconds;

import io.mailraft.config.node.LogConfig;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.Outcome;
import java.time.Duration;
import java.util.Locale;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/** Lines of the message log for attempts. Never blocks. */
final class AttemptLog {
  private static final Logger LOG = LoggerFactory.getLogger(LogConfig.MESSAGES);

  private AttemptLog() {}

  /** Logs the outcome of an attempt. */
  static void attempted(Outcome outcome, Duration took) {
    if (!LOG.isInfoEnabled()) {
      return;
    }
    Claim claim = outcome.claim();
    LoggingEventBuilder line =
        LOG.atInfo()
            .addKeyValue("id", claim.messageId())
            .addKeyValue("seq", claim.seq())
            .addKeyValue("zone", claim.zone())
            .addKeyValue("domain", claim.domain());
    line =
        switch (outcome) {
          case Outcome.Delivered end -> addRoute(line, claim, end.source(), end.host(), took);
          case Outcome.Deferred end -> {
            LoggingEventBuilder deferred =
                addRoute(line, claim, end.source(), end.host(), took)
                    .addKeyValue("again", seconds(end.delay()))
                    .addKeyValue("category", end.category().id());
            yield end.nextZone().map(zone -> deferred.addKeyValue("next", zone)).orElse(deferred);
          }
          case Outcome.Bounced end ->
              addRoute(line, claim, end.source(), end.host(), took)
                  .addKeyValue("category", end.category().id());
          case Outcome.Expired end ->
              addRoute(line, claim, end.source(), end.host(), took)
                  .addKeyValue("category", end.category().id());
          case Outcome.Returned _, Outcome.Suppressed _ -> line;
        };
    line.addKeyValue("reply", outcome.reply()).log(word(outcome));
  }

  private static LoggingEventBuilder addRoute(
      LoggingEventBuilder line, Claim claim, String source, String host, Duration took) {
    return line.addKeyValue("attempt", claim.attempts() + 1)
        .addKeyValue("source", source)
        .addKeyValue("host", host)
        .addKeyValue("seconds", seconds(took));
  }

  private static String word(Outcome outcome) {
    return outcome.getClass().getSimpleName().toLowerCase(Locale.ROOT);
  }
}
