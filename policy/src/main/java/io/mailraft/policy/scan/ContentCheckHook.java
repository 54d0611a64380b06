package io.mailraft.policy.scan;

import io.mailraft.config.hook.CheckResult;
import io.mailraft.config.hook.CheckResult.Kind;
import io.mailraft.config.hook.ContentCheck;
import io.mailraft.plugin.Client;
import io.mailraft.plugin.Content;
import io.mailraft.plugin.ContentHook;
import io.mailraft.plugin.Decision;
import io.mailraft.plugin.Message;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** Hook that lets a scanner check messages, and applies its result as the cluster document says. */
final class ContentCheckHook implements ContentHook, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ContentCheckHook.class);

  private final ContentCheck check;
  private final Scanner scanner;
  private final Map<Kind, Counter> results = new EnumMap<>(Kind.class);
  private final Counter tooLarge;

  ContentCheckHook(ContentCheck check, Scanner scanner, MeterRegistry metrics) {
    this.check = check;
    this.scanner = scanner;
    for (Kind kind : Kind.values()) {
      results.put(kind, counter(check, kind.name().toLowerCase(Locale.ROOT), metrics));
    }
    this.tooLarge = counter(check, "too_large", metrics);
  }

  /** Returns the counter of messages with a result. */
  static Counter counter(ContentCheck check, String result, MeterRegistry metrics) {
    return Counter.builder("mailraft.content.checks")
        .description("Messages by the result of each content check")
        .tag("check", check.name())
        .tag("result", result)
        .register(metrics);
  }

  @Override
  public boolean needsContent(Message message) {
    return concerns(check, message.client())
        && (check.zones().isEmpty() || message.zones().stream().anyMatch(check.zones()::contains));
  }

  /** Returns whether a check is for the mail of a client. */
  static boolean concerns(ContentCheck check, Client client) {
    return matches(check.listeners(), client.listener())
        && matches(check.accounts(), client.account());
  }

  private static boolean matches(List<String> selected, String value) {
    return selected.isEmpty() || selected.contains(value);
  }

  @Override
  public Decision content(Message message, Content content)
      throws IOException, InterruptedException {
    if (content.bodyBytes() > check.bytesMax()) {
      tooLarge.increment();
      return check.skipsLarger() || check.dryRun()
          ? Decision.CONTINUE
          : Decision.refuse(
              552,
              "5.3.4",
              "Message is too large for the content check; the limit is %d bytes"
                  .formatted(check.bytesMax()));
    }
    MessageEdits edits = new MessageEdits(message, content);
    ScanResult scan = scanner.scan(message, content, edits);
    CheckResult result = check.actions().getOrDefault(scan.action(), scan.usual());
    if (edits.removesAllRecipients()
        && result.kind() != Kind.REFUSE
        && result.kind() != Kind.DEFER) {
      result = CheckResult.of(Kind.DISCARD);
    }
    if (result.kind() == Kind.HEADER) {
      edits.setHeader(result.headerName(), result.headerValue());
    }
    Objects.requireNonNull(results.get(result.kind())).increment();
    log(message, scan, result, edits);
    if (check.dryRun()) {
      return Decision.CONTINUE;
    }
    return decide(scan, result, edits);
  }

  private void log(Message message, ScanResult scan, CheckResult result, MessageEdits edits) {
    List<String> changes = edits.summary();
    boolean usual = result.kind() == Kind.ACCEPT && (changes.isEmpty() || !check.dryRun());
    LOG.atLevel(usual ? Level.DEBUG : Level.INFO)
        .addKeyValue("id", message.id())
        .addKeyValue("check", check.name())
        .addKeyValue("action", scan.action())
        .addKeyValue("result", result)
        .addKeyValue("reason", scan.reason())
        .addKeyValue("changes", String.join(", ", changes))
        .addKeyValue("from", message.sender())
        .addKeyValue("account", message.client().account())
        .log(check.dryRun() ? "content check (dry run, no effect)" : "content check");
  }

  private Decision decide(ScanResult scan, CheckResult result, MessageEdits edits)
      throws IOException {
    if (result.kind() == Kind.REFUSE || result.kind() == Kind.DEFER) {
      return refusal(scan, result.kind() == Kind.REFUSE ? 5 : 4);
    }
    if (result.kind() == Kind.DISCARD) {
      return Decision.discard(
          edits.removesAllRecipients() ? "no recipients left" : scan.action() + reason(scan));
    }
    edits.apply();
    return switch (result.kind()) {
      case HOLD -> Decision.hold(scan.action() + reason(scan));
      case ZONE -> Decision.zone(result.zone());
      default -> Decision.CONTINUE;
    };
  }

  /**
   * Returns a refusal, with the reply of the scanner if it has the right class.
   *
   * @param replyClass 4 or 5
   */
  static Decision refusal(ScanResult scan, int replyClass) {
    return scan.refusal()
        .filter(refusal -> refusal.code() / 100 == replyClass)
        .<Decision>map(refusal -> refusal)
        .orElseGet(() ->
            replyClass == 5
                ? Decision.refuse(550, "5.7.1", "Message refused by a content check")
                : Decision.refuse(451, "4.7.1", "Try again later"));
  }

  private static String reason(ScanResult scan) {
    return scan.reason().isEmpty() ? "" : ": " + scan.reason();
  }

  @Override
  public void close() {
    scanner.close();
  }
}
