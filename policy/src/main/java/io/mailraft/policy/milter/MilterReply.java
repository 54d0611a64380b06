package io.mailraft.policy.milter;

import static java.util.Objects.requireNonNull;

import com.google.common.base.CharMatcher;
import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import io.mailraft.plugin.Decision;
import java.util.Optional;
import java.util.StringJoiner;

/**
 * Decision of a milter about a message.
 *
 * @param action what follows for the message
 * @param refusal reply that the milter has chosen for a refusal
 */
public record MilterReply(Action action, Optional<Decision.Refuse> refusal) {
  static final MilterReply CONTINUE = new MilterReply(Action.CONTINUE, Optional.empty());

  private static final Pattern LINE =
      Pattern.compile(
          "(?<code>[45][0-9]{2})([ -](?<enhanced>[45](\\.[0-9]{1,3}){2})( |$)|[ -]?)(?<text>.*)");

  private static final CharMatcher UNPRINTABLE = CharMatcher.inRange(' ', '~').negate();

  /** Action of a reply. */
  public enum Action {
    /** The milter waits for the next event. At the end of a message, as {@link #ACCEPT}. */
    CONTINUE,
    /** The milter needs no more body, but wants the end of the message. */
    SKIP,
    /** The message is accepted. */
    ACCEPT,
    /** The message is refused permanently. */
    REJECT,
    /** The message is refused temporarily. */
    TEMPFAIL,
    /** The message is accepted, but must not be delivered. */
    DISCARD
  }

  /** Returns the reply without a text. */
  static MilterReply of(Action action) {
    return new MilterReply(action, Optional.empty());
  }

  /**
   * Parses a reply like {@code 550 5.7.1 text}, which can have several lines. Each percent sign is
   * doubled, because Sendmail used the text as a format string. Returns empty if it is invalid.
   */
  static Optional<MilterReply> parse(String text) {
    String code = "";
    String enhanced = "";
    StringJoiner words = new StringJoiner(" ");
    for (String line : text.lines().toList()) {
      Matcher parts = LINE.matcher(line);
      if (!parts.matches()) {
        return Optional.empty();
      }
      if (code.isEmpty()) {
        code = requireNonNull(parts.group("code"));
        String given = parts.group("enhanced");
        enhanced =
            given != null && given.charAt(0) == code.charAt(0) ? given : code.charAt(0) + ".7.1";
      }
      words.add(requireNonNull(parts.group("text")).strip());
    }
    if (code.isEmpty()) {
      return Optional.empty();
    }
    String reply = UNPRINTABLE.replaceFrom(words.toString().replace("%%", "%"), '?');
    return Optional.of(
        new MilterReply(
            code.startsWith("4") ? Action.TEMPFAIL : Action.REJECT,
            Optional.of(new Decision.Refuse(Integer.parseInt(code), enhanced, reply))));
  }

  /**
   * Returns this reply with the recipient in the text of a refusal, because the client cannot see
   * otherwise which of the recipients was refused.
   */
  MilterReply about(String recipient) {
    if (action != Action.REJECT && action != Action.TEMPFAIL) {
      return this;
    }
    boolean permanent = action == Action.REJECT;
    Decision.Refuse given =
        refusal.orElseGet(() ->
            new Decision.Refuse(
                permanent ? 550 : 451, permanent ? "5.7.1" : "4.7.1", "Recipient refused"));
    String text = "<" + UNPRINTABLE.replaceFrom(recipient, '?') + ">: " + given.text();
    return new MilterReply(
        action, Optional.of(new Decision.Refuse(given.code(), given.enhancedCode(), text)));
  }

  /** Returns whether the milter needs no further events of the message. */
  boolean isFinal() {
    return action != Action.CONTINUE && action != Action.SKIP;
  }
}
