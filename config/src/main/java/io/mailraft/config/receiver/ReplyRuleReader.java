package io.mailraft.config.receiver;

import io.mailraft.config.value.DomainPattern;
import io.mailraft.config.yaml.YamlSection;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Reader of the section {@code replies}. */
public final class ReplyRuleReader {
  /** A rule takes about a microsecond for each refusal. */
  static final int RULES_MAX = 200;

  /**
   * Limit of all compiled expressions. For a hostile reply, an instruction takes up to 20
   * microseconds, on the event loop of a connection. 200 usual rules have 4,000 instructions.
   */
  private static final int INSTRUCTIONS_MAX = 5_000;

  private ReplyRuleReader() {}

  public static List<ReplyRule> rules(YamlSection root) {
    List<ReplyRule> rules = new ArrayList<>();
    for (YamlSection section : root.entries("replies", RULES_MAX)) {
      rule(section).ifPresent(rules::add);
      section.end();
    }
    int instructions = rules.stream().mapToInt(rule -> rule.pattern().programSize()).sum();
    if (instructions > INSTRUCTIONS_MAX) {
      root.refuse(
          "replies",
          ("all expressions together take too much time (%d instructions, limit %d); use shorter"
                  + " ones, and * or smaller numbers for repetitions")
              .formatted(instructions, INSTRUCTIONS_MAX));
    }
    return List.copyOf(rules);
  }

  private static Optional<ReplyRule> rule(YamlSection section) {
    Optional<String> match =
        section.value(
            "match",
            text -> {
              var _ = ReplyRule.compile(text);
              return text;
            });
    Optional<DomainPattern> host = section.value("host", DomainPattern::parse);
    ReplyCategory category = section.word("category", ReplyCategory.OTHER, ReplyCategory.class);
    ReplyAction action = section.word("action", ReplyAction.DEFER, ReplyAction.class);
    if (!section.has("match")) {
      section.refuse("match", "missing; give an expression that is in the reply, like 'too many'");
    } else if (!section.has("category") && !section.has("action")) {
      section.refuse("match", "the rule changes nothing; add category or action");
    } else if (category == ReplyCategory.SIGNING_FAILED) {
      section.refuse("category", "signing_failed is reserved for this cluster's DKIM keys");
    }
    return match.map(text ->
        new ReplyRule(
            host,
            text,
            ReplyRule.compile(text),
            section.has("category") ? Optional.of(category) : Optional.empty(),
            section.has("action") ? Optional.of(action) : Optional.empty()));
  }
}
