package plugins;

import io.mailraft.plugin.AttemptHook;
import io.mailraft.plugin.Decision;
import io.mailraft.plugin.DeliveryAttempt;
import io.mailraft.plugin.DeliveryOutcome;
import io.mailraft.plugin.OutcomeHook;
import io.mailraft.plugin.Plugin;
import io.mailraft.plugin.PluginContext;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Plugin that decides about attempts by the recipient, and writes outcomes to a file. */
public final class Deliveries implements Plugin, AttemptHook, OutcomeHook {
  private Path file = Path.of("");

  @Override
  public void start(PluginContext context) {
    file = Path.of((String) context.settings().get("file"));
  }

  @Override
  public Decision attempt(DeliveryAttempt attempt) {
    attempt.addHeaders(Map.of("X-For", attempt.recipient(), "Bcc", "hidden@example.net"));
    return switch (attempt.recipient()) {
      case "bounce@example.net" -> Decision.refuse(550, "5.7.1", "not to\r\nthis one");
      case "later@example.net" -> Decision.defer(Duration.ofHours(1));
      case "hold@example.net" -> Decision.hold("look first");
      case "discard@example.net" -> Decision.discard("nobody reads it");
      case "zone@example.net" -> Decision.zone("bulk");
      case "bob@example.net" -> Decision.zone("unknown");
      default -> Decision.CONTINUE;
    };
  }

  @Override
  public synchronized void outcome(DeliveryOutcome outcome) throws IOException {
    Files.write(
        file,
        List.of(
            outcome.recipient()
                + " "
                + outcome.result()
                + " "
                + outcome.zone()
                + (outcome.result() == DeliveryOutcome.Result.BOUNCED
                    ? " " + outcome.reply()
                    : "")),
        StandardOpenOption.CREATE,
        StandardOpenOption.APPEND);
  }
}
