package io.mailraft.policy.hook;

import io.mailraft.config.address.MailAddress;
import io.mailraft.mail.header.EditableHeaders;
import io.mailraft.mail.header.HeaderSectionFilter;
import io.mailraft.plugin.Client;
import io.mailraft.plugin.ConnectHook;
import io.mailraft.plugin.Decision;
import io.mailraft.plugin.HeaderHook;
import io.mailraft.plugin.RecipientHook;
import io.mailraft.plugin.RoutingHook;
import io.mailraft.plugin.SenderHook;
import io.mailraft.policy.script.Script;
import io.mailraft.policy.script.ScriptException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Trial of a script with one message, for {@code mailraft config test-script}. Nothing is sent.
 *
 * @param decisions decision of each function, in the order of the calls
 * @param sender reverse path after the script
 * @param recipients recipients after the script
 * @param headers header section after the script
 */
public record ScriptTrial(
    Map<String, String> decisions, String sender, List<String> recipients, String headers) {
  private static final int HEADER_BYTES_MAX = 1 << 20;

  /**
   * Message for a trial.
   *
   * @param address IP address of the client
   * @param account account of the client; empty if none
   * @param sender reverse path
   * @param recipients at least one address
   * @param headers header section
   */
  public record Sample(
      InetAddress address,
      String account,
      String sender,
      List<String> recipients,
      String headers) {}

  /**
   * Runs all functions of a script.
   *
   * @throws ScriptException if the script is invalid or fails; the message names the line
   * @throws IllegalArgumentException if an address is invalid
   */
  public static ScriptTrial run(String name, String code, Sample sample) throws ScriptException {
    Client client =
        new Client("test", sample.address(), "ESMTP", "test", sample.account(), Optional.empty());
    MessageView message = new MessageView(message(client, sample));
    Map<String, String> decisions = new LinkedHashMap<>();
    for (Object event : Script.compile(name, code).events()) {
      try {
        switch (event) {
          case ConnectHook hook -> decisions.put("connect", text(hook.connect(client)));
          case SenderHook hook ->
              decisions.put("sender", text(hook.sender(client, message.sender())));
          case RecipientHook hook -> {
            for (String recipient : message.recipients()) {
              decisions.put(
                  "recipient " + recipient,
                  text(hook.recipient(client, message.sender(), recipient)));
            }
          }
          case HeaderHook hook ->
              decisions.put("headers", text(hook.headers(message)) + signature(message));
          case RoutingHook hook -> {
            for (String recipient : message.recipients()) {
              decisions.put("route " + recipient, text(hook.route(message, recipient, "default")));
            }
          }
          default -> throw new IllegalStateException("unknown event " + event.getClass());
        }
      } catch (ScriptException e) {
        throw e;
      } catch (Exception e) {
        throw new IllegalStateException("a script has thrown another exception", e);
      }
    }
    return new ScriptTrial(
        decisions,
        message.sender(),
        message.recipients(),
        new String(message.state().headers().bytes(), StandardCharsets.UTF_8));
  }

  private static HookMessage message(Client client, Sample sample) {
    HeaderSectionFilter filter = new HeaderSectionFilter(HEADER_BYTES_MAX);
    byte[] section =
        (sample.headers().strip().replace("\r\n", "\n").replace("\n", "\r\n") + "\r\n\r\n")
            .getBytes(StandardCharsets.UTF_8);
    filter.accept(section, 0, section.length);
    if (filter.tooLarge()) {
      throw new IllegalArgumentException(
          "the header section of the sample is too large, or has too many fields; shorten it");
    }
    // The wall clock is right here: a Date field is added if the sample has none.
    var _ = filter.seal("example.com", Instant.now());
    EditableHeaders headers = filter.fields();
    List<RecipientAddress> recipients =
        sample.recipients().stream().map(RecipientAddress::of).toList();
    return new HookMessage(
        "",
        client,
        MailAddress.normalized(sample.sender()),
        recipients,
        Integer.MAX_VALUE,
        headers,
        _ -> "default",
        HookDecision.NONE,
        List.of());
  }

  /** Returns the DKIM key that a function has selected. */
  private static String signature(MessageView message) {
    return message.state().decision().dkim().stream()
        .flatMap(choice -> choice.getKeysList().stream())
        .map(key -> ", sign with key " + key.getKeySelector() + " of " + key.getDomainName())
        .collect(Collectors.joining());
  }

  private static String text(Decision decision) {
    return switch (decision) {
      case Decision.Continue _ -> "continue";
      case Decision.Refuse refusal ->
          "refuse " + refusal.code() + " " + refusal.enhancedCode() + " " + refusal.text();
      case Decision.Defer defer -> "defer " + defer.delay().toSeconds() + " s";
      case Decision.Prioritize change -> "priority " + change.priority();
      case Decision.Hold hold -> "hold: " + hold.reason();
      case Decision.ChangeZone change -> "zone " + change.zone();
      case Decision.Discard discarded -> "discard: " + discarded.reason();
    };
  }
}
