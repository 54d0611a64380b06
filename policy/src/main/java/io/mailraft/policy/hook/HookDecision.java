package io.mailraft.policy.hook;

import io.mailraft.api.log.DkimChoice;
import io.mailraft.api.log.Envelope;
import io.mailraft.config.node.LogConfig;
import io.mailraft.config.zone.RoutingHeaders;
import io.mailraft.mail.header.RoutedHeaders;
import io.mailraft.plugin.Decision;
import io.mailraft.queue.shard.row.StoredTexts;
import io.mailraft.router.RoutingInput;
import io.mailraft.runtime.flow.Priority;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What hooks have decided about an accepted message, or about one of its recipients.
 *
 * @param sender reverse path that replaces the client's
 * @param defer delay before the first attempt
 * @param zone sending zone, with the effect of a trusted X-Sending-Zone header
 * @param dkim keys for the DKIM signature
 * @param hold reason for which the mail is held until an operator releases it
 * @param discard reason for which the mail is not delivered
 * @param priority priority in the queue
 * @param notes notes for the timeline
 */
public record HookDecision(
    Optional<String> sender,
    Optional<Duration> defer,
    Optional<String> zone,
    Optional<DkimChoice> dkim,
    Optional<String> hold,
    Optional<String> discard,
    Optional<Priority> priority,
    List<String> notes) {
  private static final Logger LOG = LoggerFactory.getLogger(HookDecision.class);

  private static final Logger MESSAGES = LoggerFactory.getLogger(LogConfig.MESSAGES);

  /** Limit of a reason, which is stored with each recipient. */
  private static final int REASON_CHARS_MAX = 300;

  private static final int NOTES_MAX = 10;

  /** No changes. */
  public static final HookDecision NONE =
      new HookDecision(
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          List.of());

  /** Returns the decision not to deliver a message. A long reason is shortened. */
  public static HookDecision discarded(String reason) {
    return new HookDecision(
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.of(StoredTexts.shortened(reason, REASON_CHARS_MAX)),
        Optional.empty(),
        List.of());
  }

  /** Returns this decision with a further note, unless it has the maximum. */
  HookDecision withNote(String text) {
    return new HookDecision(
        sender,
        defer,
        zone,
        dkim,
        hold,
        discard,
        priority,
        joined(notes, List.of(StoredTexts.shortened(text, REASON_CHARS_MAX))));
  }

  private static List<String> joined(List<String> first, List<String> second) {
    return second.isEmpty()
        ? first
        : Stream.concat(first.stream(), second.stream()).distinct().limit(NOTES_MAX).toList();
  }

  /**
   * Checks that the new sender is valid for the message, and returns this decision.
   *
   * @param smtpUtf8 whether the message may have non-ASCII addresses
   * @throws HookException if the new sender needs SMTPUTF8 and the message does not allow it
   */
  HookDecision checked(boolean smtpUtf8) throws HookException {
    if (!smtpUtf8 && sender.filter(text -> text.chars().anyMatch(c -> c > '~')).isPresent()) {
      LOG.warn(
          "message refused: a hook returned a sender that needs SMTPUTF8, but the client did"
              + " not declare it");
      throw HookException.unavailable();
    }
    return this;
  }

  /** Returns this decision with other DKIM keys. */
  HookDecision withDkim(DkimChoice keys) {
    return new HookDecision(sender, defer, zone, Optional.of(keys), hold, discard, priority, notes);
  }

  /** Returns this decision with a later one, which overrides parts of the same kind. */
  public HookDecision with(HookDecision later) {
    return new HookDecision(
        later.sender.or(() -> sender),
        later.defer.or(() -> defer),
        later.zone.or(() -> zone),
        later.dkim.or(() -> dkim),
        later.hold.or(() -> hold),
        later.discard.or(() -> discard),
        later.priority.or(() -> priority),
        joined(notes, later.notes));
  }

  /**
   * Returns this decision with a later one of a plugin, which overrides parts of the same kind.
   *
   * @param hook name of the hook
   * @throws HookException if the later decision is a refusal
   */
  HookDecision with(Decision later, String hook) throws HookException {
    return switch (later) {
      case Decision.Continue _ -> this;
      case Decision.Refuse refusal -> {
        MESSAGES
            .atInfo()
            .addKeyValue("hook", hook)
            .addKeyValue("code", refusal.code())
            .addKeyValue("text", refusal.text())
            .log("hook refuses mail");
        throw HookException.refused(refusal.code(), refusal.enhancedCode(), refusal.text());
      }
      case Decision.Defer(Duration delay) ->
          new HookDecision(sender, Optional.of(delay), zone, dkim, hold, discard, priority, notes);
      case Decision.ChangeZone(String name) ->
          new HookDecision(sender, defer, Optional.of(name), dkim, hold, discard, priority, notes);
      case Decision.Hold(String reason) ->
          new HookDecision(
              sender,
              defer,
              zone,
              dkim,
              Optional.of(reason(hook, reason)),
              discard,
              priority,
              notes);
      case Decision.Discard(String reason) ->
          new HookDecision(
              sender, defer, zone, dkim, hold, Optional.of(reason(hook, reason)), priority, notes);
      case Decision.Prioritize(String name) ->
          new HookDecision(
              sender, defer, zone, dkim, hold, discard, Optional.of(Priority.parse(name)), notes);
    };
  }

  private static String reason(String hook, String reason) {
    return StoredTexts.shortened("hook " + hook + ": " + reason, REASON_CHARS_MAX);
  }

  /** Returns the input of the router, with the zone of the hook if there is one. */
  public RoutingInput submission(
      RoutingHeaders headers, String from, InetAddress origin, boolean trustRouting) {
    return zone.isPresent()
        ? new RoutingInput(new RoutedHeaders(headers, zone, false), from, Optional.of(origin), true)
        : new RoutingInput(headers, from, Optional.of(origin), trustRouting);
  }

  /**
   * Writes delay, DKIM keys and notes to an envelope. Its time of acceptance must be set before.
   */
  public void writeTo(Envelope.Builder envelope) {
    defer.ifPresent(delay ->
        envelope.setSendAtMillis(
            Math.max(envelope.getSendAtMillis(), envelope.getAcceptedMillis() + delay.toMillis())));
    dkim.ifPresent(envelope::setDkim);
    envelope.addAllNotes(notes);
  }
}
