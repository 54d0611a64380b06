package io.mailraft.plugin;

import java.time.Duration;
import java.util.List;

/**
 * Result of a hook. It applies to everything that follows from the event: the decision of a {@link
 * ConnectHook} to all messages of the connection, that of a {@link RecipientHook} to one recipient.
 * A later decision overrides an earlier one of the same kind. After a refusal, no other hook is
 * called.
 */
public sealed interface Decision {

  /** Processing continues without a change. */
  Decision CONTINUE = new Continue();

  /** Refuses with a temporary or permanent reply. */
  static Decision refuse(int code, String enhancedCode, String text) {
    return new Refuse(code, enhancedCode, text);
  }

  /** Accepts the mail and delays its first attempt. */
  static Decision defer(Duration delay) {
    return new Defer(delay);
  }

  /** Accepts the mail and holds it until an operator releases it. */
  static Decision hold(String reason) {
    return new Hold(reason);
  }

  /**
   * Accepts the mail, but does not deliver it. The client gets a success reply. The timeline of the
   * message shows the reason.
   */
  static Decision discard(String reason) {
    return new Discard(reason);
  }

  /** Accepts the mail and sends it through another zone. */
  static Decision zone(String name) {
    return new ChangeZone(name);
  }

  /**
   * Accepts the mail and sets its priority in the queue. The quota {@code highPriority} does not
   * apply. Hooks for attempts cannot change the priority.
   *
   * @param name high, normal or low
   */
  static Decision priority(String name) {
    return new Prioritize(name);
  }

  /** See {@link #CONTINUE}. */
  record Continue() implements Decision {}

  /**
   * See {@link #refuse}.
   *
   * @param code SMTP reply code, 400 to 599
   * @param enhancedCode enhanced status code (RFC 3463), such as 5.7.1; its class is that of the
   *     code
   * @param text one line of printable ASCII for the client
   */
  record Refuse(int code, String enhancedCode, String text) implements Decision {
    public Refuse {
      if (code < 400 || code > 599) {
        throw new IllegalArgumentException("reply code " + code + ": expected 400 to 599");
      }
      if (!isEnhancedCode(enhancedCode, code / 100)) {
        throw new IllegalArgumentException(
            "enhanced status code " + enhancedCode + " does not fit reply code " + code);
      }
    }

    private static boolean isEnhancedCode(String text, int replyClass) {
      int dot = text.lastIndexOf('.');
      return text.startsWith(replyClass + ".")
          && dot > 1
          && isNumber(text.substring(2, dot))
          && isNumber(text.substring(dot + 1));
    }

    private static boolean isNumber(String text) {
      return !text.isEmpty()
          && text.length() <= 3
          && text.chars().allMatch(c -> c >= '0' && c <= '9');
    }
  }

  /**
   * See {@link #defer}.
   *
   * @param delay time until the first attempt; positive, and at most 365 days
   */
  record Defer(Duration delay) implements Decision {
    private static final Duration DELAY_MAX = Duration.ofDays(365);

    public Defer {
      if (!delay.isPositive() || delay.compareTo(DELAY_MAX) > 0) {
        throw new IllegalArgumentException(
            "delay " + delay + ": expected a positive duration of at most 365 days");
      }
    }
  }

  /**
   * See {@link #hold}.
   *
   * @param reason text for the operator
   */
  record Hold(String reason) implements Decision {}

  /**
   * See {@link #discard}.
   *
   * @param reason text for the operator
   */
  record Discard(String reason) implements Decision {}

  /**
   * See {@link #zone}.
   *
   * @param zone name of a zone of the cluster document
   */
  record ChangeZone(String zone) implements Decision {}

  /**
   * See {@link #priority}.
   *
   * @param priority high, normal or low
   */
  record Prioritize(String priority) implements Decision {
    public Prioritize {
      if (!List.of("high", "normal", "low").contains(priority)) {
        throw new IllegalArgumentException(
            "priority " + priority + ": expected high, normal or low");
      }
    }
  }
}
