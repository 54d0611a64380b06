package io.mailraft.policy.rewriting;

import com.google.re2j.Pattern;
import io.mailraft.config.address.MailDomain;
import io.mailraft.config.address.SmtpPath;
import io.mailraft.config.rewriting.AddressRule;
import io.mailraft.config.rewriting.AddressRule.Place;
import io.mailraft.config.rewriting.RuleCondition;
import io.mailraft.runtime.text.AsciiCase;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Rules for addresses. The first rule that matches applies, and its result is not rewritten again.
 * Rules without wildcards are found by hash, so that their number does not matter. Immutable.
 */
final class AddressRules {
  private static final Pattern QUOTED_PAIR = Pattern.compile("\\\\(.)");
  private final Map<String, List<Numbered>> exact = new HashMap<>();
  private final List<Numbered> patterns = new ArrayList<>();
  private final Set<RuleCondition> conditions;

  /** Rule with its position in the cluster document. */
  private record Numbered(int index, AddressRule rule) {}

  /**
   * Result for an address.
   *
   * @param rule rule that applies
   * @param index position of the rule in the cluster document, from 0
   * @param address new address; equal to the old one if the rule protects it from others
   */
  record Match(AddressRule rule, int index, String address) {}

  /**
   * Address that was read.
   *
   * @param local local part without quotes
   * @param domain domain in canonical form; empty if there is none
   */
  private record Parts(String local, Optional<String> domain) {}

  AddressRules(List<AddressRule> rules) {
    for (int i = 0; i < rules.size(); i++) {
      AddressRule rule = rules.get(i);
      Numbered numbered = new Numbered(i, rule);
      if (rule.match().wildcards() > 0) {
        patterns.add(numbered);
      } else {
        exact.computeIfAbsent(rule.match().toString(), _ -> new ArrayList<>(1)).add(numbered);
      }
    }
    this.conditions = rules.stream().map(AddressRule::condition).collect(Collectors.toSet());
  }

  /** Returns the conditions of all rules. */
  Set<RuleCondition> conditions() {
    return conditions;
  }

  /**
   * Returns the rule for an address, with its result; empty if no rule applies.
   *
   * @param address with or without a domain
   * @param fulfilled conditions that the message fulfils
   */
  Optional<Match> match(String address, Place place, Set<RuleCondition> fulfilled) {
    Optional<Parts> parts = parts(address);
    if (parts.isEmpty()) {
      return Optional.empty();
    }
    String key = AsciiCase.lower(parts.get().local());
    List<Numbered> found =
        exact.getOrDefault(
            parts.get().domain().map(domain -> key + "@" + domain).orElse(key), List.of());
    List<Numbered> candidates = new ArrayList<>(found);
    for (Numbered pattern : patterns) {
      if (pattern.rule().match().match(parts.get().local(), parts.get().domain()).isPresent()) {
        candidates.add(pattern);
      }
    }
    return candidates.stream()
        .filter(candidate -> candidate.rule().places().contains(place))
        .filter(candidate -> fulfilled.contains(candidate.rule().condition()))
        .min(Comparator.comparingInt(Numbered::index))
        .flatMap(candidate -> result(candidate, parts.get()));
  }

  private static Optional<Parts> parts(String address) {
    return parse(address)
        .flatMap(path -> {
          if (!path.hasDomain()) {
            return Optional.of(new Parts(unquoted(path.address()), Optional.empty()));
          }
          return MailDomain.ofAddress(path.address())
              .map(domain -> new Parts(unquoted(path.localPart()), Optional.of(domain)));
        });
  }

  private static Optional<SmtpPath> parse(String address) {
    String path = "<" + address + ">";
    return address.isEmpty()
        ? Optional.empty()
        : SmtpPath.parse(path, 0).filter(parsed -> parsed.end() == path.length());
  }

  private static String unquoted(String local) {
    return local.startsWith("\"")
        ? QUOTED_PAIR.matcher(local.substring(1, local.length() - 1)).replaceAll("$1")
        : local;
  }

  /** Returns the new address; empty if it would be invalid, for example because it is too long. */
  private static Optional<Match> result(Numbered numbered, Parts parts) {
    AddressRule rule = numbered.rule();
    List<String> texts = rule.match().match(parts.local(), parts.domain()).orElseThrow();
    int at = rule.replace().lastIndexOf('@');
    StringBuilder local = new StringBuilder();
    StringBuilder domain = new StringBuilder();
    int next = 0;
    for (int i = 0; i < rule.replace().length(); i++) {
      char c = rule.replace().charAt(i);
      StringBuilder part = i < at ? local : domain;
      if (i != at) {
        part.append(c == '*' ? texts.get(next++) : String.valueOf(c));
      }
    }
    String quoted = local.toString().replace("\\", "\\\\").replace("\"", "\\\"");
    return parse("\"" + quoted + "\"@" + domain)
        .map(path -> new Match(rule, numbered.index(), path.address()));
  }
}
