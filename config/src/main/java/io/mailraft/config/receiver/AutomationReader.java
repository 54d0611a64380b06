package io.mailraft.config.receiver;

import io.mailraft.config.problem.ConfigProblems;
import io.mailraft.config.receiver.AutomationRule.Action;
import io.mailraft.config.value.Durations;
import io.mailraft.config.yaml.YamlSection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Reader of the lists {@code automation} in {@code receivers}. */
final class AutomationReader {
  /**
   * Rules for the categories that a list does not mention. None of them stops mail to a receiver.
   */
  static final List<AutomationRule> BUILT_IN =
      List.of(
          rule(ReplyCategory.RATE_LIMITED, 10, Duration.ofMinutes(1), Action.SLOW_DOWN, "10m"),
          rule(ReplyCategory.IP_BLOCKLISTED, 1, Duration.ofMinutes(1), Action.PAUSE_SOURCE, ""),
          rule(ReplyCategory.DOMAIN_REPUTATION, 10, Duration.ofMinutes(1), Action.SLOW_DOWN, "10m"),
          rule(ReplyCategory.DOMAIN_REPUTATION, 20, Duration.ofHours(1), Action.ALERT, "1h"),
          rule(ReplyCategory.AUTHENTICATION, 20, Duration.ofHours(1), Action.ALERT, "1h"));

  private static final int RULES_MAX = 50;
  private static final int TIMES_MAX = 1_000_000;
  private static final Duration WITHIN = Duration.ofMinutes(10);
  private static final Duration WITHIN_MIN = Duration.ofSeconds(1);
  private static final Duration WITHIN_MAX = Duration.ofDays(1);
  private static final Duration AFTER = Duration.ofMinutes(5);
  private static final Duration FOR = Duration.ofHours(1);
  private static final Duration FOR_MIN = Duration.ofSeconds(1);
  private static final Duration FOR_MAX = Duration.ofDays(30);

  private AutomationReader() {}

  private static AutomationRule rule(
      ReplyCategory category, int times, Duration within, Action action, String duration) {
    return new AutomationRule(
        category,
        times,
        within,
        action,
        duration.isEmpty() ? Optional.empty() : Optional.of(Durations.parse(duration)),
        Optional.empty());
  }

  /** Returns the rules of a list, and the built-in rules for all other categories. */
  static List<AutomationRule> read(YamlSection section, String key, List<AutomationRule> fallback) {
    if (!section.has(key)) {
      return fallback;
    }
    List<AutomationRule> rules = new ArrayList<>();
    for (YamlSection entry : section.entries(key, RULES_MAX)) {
      Optional<AutomationRule> rule = rule(entry);
      if (rule.isPresent()
          && rule.get().when() instanceof Outage outage
          && rules.stream().anyMatch(other -> other.when() == outage)) {
        entry.refuse("when", "second rule for " + outage.id() + "; remove one of them");
      }
      rule.ifPresent(rules::add);
    }
    for (AutomationRule builtIn : BUILT_IN) {
      if (rules.stream().noneMatch(rule -> rule.when() == builtIn.when())) {
        rules.add(builtIn);
      }
    }
    return List.copyOf(rules);
  }

  private static Optional<AutomationRule> rule(YamlSection section) {
    for (String required : List.of("when", "do")) {
      if (section.isMappingOrAbsent() && !section.has(required)) {
        section.refuse(
            required,
            "missing; a rule is { when: rate_limited, times: 10, within: 1m, do: slow_down, for: 10m"
                + " }");
      }
    }
    Optional<RuleTrigger> when =
        section.value("when", text -> constant(RuleTrigger.all(), RuleTrigger::id, text));
    Optional<Action> action =
        section.value("do", text -> constant(List.of(Action.values()), Action::id, text));
    Optional<String> zone = section.value("zone", text -> text);
    if (action.equals(Optional.of(Action.CHANGE_ZONE)) && zone.isEmpty()) {
      section.refuse("zone", "missing; name the zone through which the mail continues");
    } else if (zone.isPresent() && !action.equals(Optional.of(Action.CHANGE_ZONE))) {
      section.refuse("zone", "needs do: change_zone");
    }
    if (when.isPresent() && when.get() instanceof Outage outage) {
      return outageRule(section, outage, action, zone);
    }
    int times = section.integer("times", 1, 1, TIMES_MAX);
    Duration within = section.duration("within", WITHIN, WITHIN_MIN, WITHIN_MAX);
    boolean likeBlocklist = action.equals(Optional.of(Action.PAUSE_SOURCE)) && !section.has("for");
    Duration duration = section.duration("for", FOR, FOR_MIN, FOR_MAX);
    section.end();
    return when.isEmpty() || action.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new AutomationRule(
                when.get(),
                times,
                within,
                action.get(),
                likeBlocklist || action.get() == Action.NOTHING
                    ? Optional.empty()
                    : Optional.of(duration),
                zone));
  }

  private static Optional<AutomationRule> outageRule(
      YamlSection section, Outage outage, Optional<Action> action, Optional<String> zone) {
    if (action.isPresent() && action.get() != Action.CHANGE_ZONE) {
      section.refuse("do", "must be change_zone for when: " + outage.id());
    }
    Duration after = section.duration("after", AFTER, WITHIN_MIN, WITHIN_MAX);
    section.end();
    // Without mail, nothing shows that a receiver can be reached again.
    Optional<Duration> duration = Optional.of(FOR).filter(_ -> outage == Outage.UNREACHABLE);
    return zone.map(_ -> new AutomationRule(outage, 1, after, Action.CHANGE_ZONE, duration, zone));
  }

  private static <E> E constant(List<E> constants, Function<E, String> id, String text) {
    List<String> names = new ArrayList<>();
    for (E constant : constants) {
      if (id.apply(constant).equals(text)) {
        return constant;
      }
      names.add(id.apply(constant));
    }
    throw new IllegalArgumentException(
        ConfigProblems.quoted(text) + " is not one of " + String.join(", ", names));
  }
}
