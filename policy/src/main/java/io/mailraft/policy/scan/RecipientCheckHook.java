package io.mailraft.policy.scan;

import io.mailraft.config.hook.CheckResult;
import io.mailraft.config.hook.CheckResult.Kind;
import io.mailraft.config.hook.ContentCheck;
import io.mailraft.plugin.Client;
import io.mailraft.plugin.Content;
import io.mailraft.plugin.ContentHook;
import io.mailraft.plugin.Decision;
import io.mailraft.plugin.Message;
import io.mailraft.plugin.RecipientHook;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Content check by a milter that can also refuse single recipients. Any other result for a
 * recipient has no effect, because the milter decides again after the end of the message.
 */
final class RecipientCheckHook implements RecipientHook, ContentHook, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RecipientCheckHook.class);

  private final ContentCheck check;
  private final MilterScanner milter;
  private final ContentCheckHook content;
  private final Counter refused;

  /**
   * @param content hook for the content, which uses the same milter
   */
  RecipientCheckHook(
      ContentCheck check, MilterScanner milter, ContentCheckHook content, MeterRegistry metrics) {
    this.check = check;
    this.milter = milter;
    this.content = content;
    this.refused = ContentCheckHook.counter(check, "recipient_refused", metrics);
  }

  @Override
  public Decision recipient(Client client, String sender, String recipient) throws IOException {
    if (!ContentCheckHook.concerns(check, client)) {
      return Decision.CONTINUE;
    }
    Optional<ScanResult> scan = milter.scan(client, sender, recipient);
    if (scan.isEmpty()) {
      return Decision.CONTINUE;
    }
    CheckResult result = check.actions().getOrDefault(scan.get().action(), scan.get().usual());
    if (result.kind() != Kind.REFUSE && result.kind() != Kind.DEFER) {
      return Decision.CONTINUE;
    }
    refused.increment();
    LOG.atInfo()
        .addKeyValue("check", check.name())
        .addKeyValue("action", scan.get().action())
        .addKeyValue("result", result)
        .addKeyValue("reason", scan.get().reason())
        .addKeyValue("from", sender)
        .addKeyValue("to", recipient)
        .addKeyValue("account", client.account())
        .log("content check refuses recipient");
    return ContentCheckHook.refusal(scan.get(), result.kind() == Kind.REFUSE ? 5 : 4);
  }

  @Override
  public boolean needsContent(Message message) {
    return content.needsContent(message);
  }

  @Override
  public Decision content(Message message, Content whole) throws IOException, InterruptedException {
    return content.content(message, whole);
  }

  @Override
  public void close() {
    content.close();
  }
}
