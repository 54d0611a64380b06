package io.mailraft.config.feedback;

import io.mailraft.config.problem.ConfigProblems;
import io.mailraft.config.problem.UnknownName;
import io.mailraft.config.value.DocumentName;
import io.mailraft.config.value.EnumNames;
import io.mailraft.config.yaml.YamlSection;
import io.mailraft.runtime.text.TextForm;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Rule of {@code senders.automation}: what follows if the mail of an account harms the sources.
 *
 * @param above highest value that is tolerated: a share from 0 to 1, or for {@link Trigger#VOLUME}
 *     a multiple of the account's busiest earlier day
 * @param within time in which the mail is counted, in addition to the current hour
 * @param minimum number of deliveries in that time below which the rule does not apply
 * @param zone zone in which the mail continues; only for {@link Action#CHANGE_ZONE}
 * @param duration how long the action lasts; empty: until an operator ends it
 * @param except names of the accounts to which the rule does not apply
 */
public record SenderRule(
    Trigger when,
    double above,
    Duration within,
    int minimum,
    Action action,
    Optional<String> zone,
    Optional<Duration> duration,
    Set<String> except) {
  private static final Duration DAY = Duration.ofDays(1);
  private static final Duration WITHIN_MIN = Duration.ofHours(1);
  private static final Duration FOR_MIN = Duration.ofSeconds(1);
  private static final Duration FOR_MAX = Duration.ofDays(30);
  private static final int RULES_MAX = 20;
  private static final int MINIMUM_MAX = 1_000_000_000;
  private static final int EXCEPT_MAX = 1_000;
  private static final TextForm NUMBER = TextForm.of("0-9.", 1, 8);

  /** Limit of {@link #within}. */
  public static final Duration WITHIN_MAX = Duration.ofDays(7);

  /** Rules for the triggers that a document does not mention. They only alert. */
  public static final List<SenderRule> BUILT_IN =
      List.of(alert(Trigger.UNKNOWN_RECIPIENTS), alert(Trigger.COMPLAINTS), alert(Trigger.VOLUME));

  /** What a rule measures. */
  public enum Trigger implements DocumentName {
    /** Share of the ended deliveries that bounced because the recipient does not exist. */
    UNKNOWN_RECIPIENTS(0.05, 500),
    /** Share of the ended deliveries that bounced for any reason. */
    BOUNCES(0.1, 500),
    /** Complaints for each delivered message. */
    COMPLAINTS(0.003, 1_000),
    /** Accepted deliveries, as a multiple of those on the busiest of the 30 days before. */
    VOLUME(5, 1_000);

    private final double above;
    private final int minimum;

    Trigger(double above, int minimum) {
      this.above = above;
      this.minimum = minimum;
    }
  }

  /** What a rule does. */
  public enum Action implements DocumentName {
    /** Raises an event, and changes nothing else. */
    ALERT,
    /** Gives queued and new mail the priority low. */
    LOWER_PRIORITY,
    /** Moves queued and new mail to another zone. */
    CHANGE_ZONE,
    /** Suspends the account: queued mail is held back, and new mail is refused temporarily. */
    SUSPEND,
    /** Nothing. Replaces a built-in rule. */
    NOTHING
  }

  public SenderRule {
    except = Set.copyOf(except);
  }

  /** Returns whether the action changes mail. Such a rule counts only trusted evidence. */
  public boolean isSanction() {
    return action != Action.ALERT && action != Action.NOTHING;
  }

  /** Returns a rule with the same condition that only alerts. */
  public SenderRule asAlert() {
    return new SenderRule(
        when, above, within, minimum, Action.ALERT, Optional.empty(), Optional.of(DAY), except);
  }

  private static SenderRule alert(Trigger when) {
    return new SenderRule(
        when,
        when.above,
        DAY,
        when.minimum,
        Action.ALERT,
        Optional.empty(),
        Optional.of(DAY),
        Set.of());
  }

  /**
   * Reads the section {@code senders}, and adds the built-in rules for all other triggers.
   *
   * @param zones names of the zones of the document
   */
  public static List<SenderRule> read(YamlSection section, Set<String> zones) {
    List<SenderRule> rules = new ArrayList<>();
    section
        .entries("automation", RULES_MAX)
        .forEach(entry -> rule(entry, zones).ifPresent(rules::add));
    section.end();
    for (SenderRule builtIn : BUILT_IN) {
      if (rules.stream().noneMatch(rule -> rule.when() == builtIn.when())) {
        rules.add(builtIn);
      }
    }
    return List.copyOf(rules);
  }

  private static Optional<SenderRule> rule(YamlSection section, Set<String> zones) {
    for (String required : List.of("when", "do")) {
      if (section.isMappingOrAbsent() && !section.has(required)) {
        section.refuse(
            required, "missing; a rule is { when: complaints, above: 0.3%, do: suspend }");
      }
    }
    Optional<Trigger> when = section.value("when", text -> EnumNames.parse(Trigger.class, text));
    Optional<Action> action = section.value("do", text -> EnumNames.parse(Action.class, text));
    Trigger trigger = when.orElse(Trigger.BOUNCES);
    double above = section.value("above", text -> limit(trigger, text)).orElse(trigger.above);
    Duration within = section.duration("within", DAY, WITHIN_MIN, WITHIN_MAX);
    int minimum = section.integer("minimum", trigger.minimum, 1, MINIMUM_MAX);
    Optional<String> zone = section.value("zone", text -> text);
    boolean moves = action.equals(Optional.of(Action.CHANGE_ZONE));
    if (moves && zone.filter(zones::contains).isEmpty()) {
      section.refuse(
          "zone",
          "must be the zone in which the mail continues"
              + zone.flatMap(name -> UnknownName.hint(name, zones))
                  .orElseGet(() -> ": one of " + String.join(", ", zones)));
    } else if (zone.isPresent() && !moves) {
      section.refuse("zone", "needs do: change_zone");
    }
    Optional<Duration> duration =
        Optional.of(section.duration("for", DAY, FOR_MIN, FOR_MAX))
            .filter(_ -> section.has("for") || action.equals(Optional.of(Action.ALERT)));
    Set<String> except = Set.copyOf(section.list("except", List.of(), EXCEPT_MAX, String::strip));
    section.end();
    return when.flatMap(_ -> action)
        .map(what -> new SenderRule(trigger, above, within, minimum, what, zone, duration, except));
  }

  private static double limit(Trigger trigger, String text) {
    boolean isFactor = trigger == Trigger.VOLUME;
    String number =
        text.endsWith(isFactor ? "x" : "%") ? text.substring(0, text.length() - 1).strip() : "";
    boolean isNumber =
        NUMBER.matches(number)
            && number.indexOf('.') == number.lastIndexOf('.')
            && !number.equals(".");
    double value = isNumber ? Double.parseDouble(number) : -1;
    if (isFactor ? value < 1 : value < 0 || value >= 100) {
      throw new IllegalArgumentException(
          ConfigProblems.quoted(text)
              + (isFactor
                  ? " is not a factor of at least 1, like 5x"
                  : " is not a share below 100%, like 0.3%"));
    }
    return isFactor ? value : value / 100;
  }
}
