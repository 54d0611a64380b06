package io.mailraft.policy.hook;

import io.mailraft.delivery.Claim;
import io.mailraft.mail.header.EditableHeaders;
import io.mailraft.mail.header.HeaderFields;
import io.mailraft.plugin.Decision;
import io.mailraft.plugin.DeliveryAttempt;
import io.mailraft.runtime.text.AsciiCase;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Attempt for one call of a hook. The state is taken from it when the hook returns. */
final class AttemptView implements DeliveryAttempt {
  private final State before;
  private final EditableHeaders headers = EditableHeaders.of(HeaderFields.parse(new byte[0]));
  private volatile Optional<String> source;
  private volatile List<String> keys;

  /**
   * State of an attempt between two hooks.
   *
   * @param sources source addresses of this node in the zone
   * @param decision last decision
   * @param hook name of the hook that has made it; empty if there is none
   */
  public record State(Claim claim, List<String> sources, Decision decision, String hook) {}

  AttemptView(State before) {
    this.before = before;
    this.source = before.claim().lastSource();
    this.keys = before.claim().message().signingKeys();
  }

  /** Returns the state with all changes so far. */
  State state(Decision decision, String hook) {
    byte[] added = headers.bytes();
    String header =
        new String(added, 0, added.length - 2, StandardCharsets.UTF_8)
            + before.claim().message().addedHeader();
    Claim changed = before.claim().with(before.claim().message().with(keys, header), source);
    // The attempt has its turn already, and a priority must not replace the decision of an earlier
    // hook.
    return decision instanceof Decision.Continue || decision instanceof Decision.Prioritize
        ? new State(changed, before.sources(), before.decision(), before.hook())
        : new State(changed, before.sources(), decision, hook);
  }

  @Override
  public String id() {
    return before.claim().messageId();
  }

  @Override
  public String account() {
    return before.claim().message().account();
  }

  @Override
  public String sender() {
    return before.claim().message().sender();
  }

  @Override
  public String recipient() {
    return before.claim().recipient();
  }

  @Override
  public String zone() {
    return before.claim().zone();
  }

  @Override
  public int earlierAttempts() {
    return before.claim().attempts();
  }

  @Override
  public List<String> sources() {
    return before.sources();
  }

  @Override
  public void useSource(String address) {
    if (!before.sources().contains(address)) {
      throw new IllegalArgumentException(address + " is not one of " + before.sources());
    }
    source = Optional.of(address);
  }

  @Override
  public void addHeaders(Map<String, String> fields) {
    if (fields.keySet().stream().anyMatch(name -> AsciiCase.equal(name, "from"))) {
      throw new IllegalArgumentException(
          "cannot add a From field to an attempt; change the field at the event headers");
    }
    fields.forEach((name, value) -> {
      // The filter of the header section, which removes these fields, has run before the queue.
      if (!AsciiCase.equal(name, "bcc") && !AsciiCase.equal(name, "resent-bcc")) {
        headers.add(name, value);
      }
    });
  }

  @Override
  public void signWith(String domain, String selector) {
    if (!selector.isEmpty()) {
      keys = List.of(domain + "/" + selector);
    }
  }
}
