package io.mailraft.policy.rewriting;

import io.mailraft.config.rewriting.CopyRule;
import io.mailraft.plugin.Decision;
import io.mailraft.plugin.HeaderHook;
import io.mailraft.plugin.Message;
import io.mailraft.runtime.text.AsciiCase;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Hook that adds blind copies. Thread-safe. */
public final class BlindCopies implements HeaderHook {
  private final List<CopyRule> rules;

  /**
   * @param rules rules of the cluster document
   */
  public BlindCopies(List<CopyRule> rules) {
    this.rules = List.copyOf(rules);
  }

  @Override
  public Decision headers(Message message) {
    ConditionCheck check = new ConditionCheck(message);
    // Mailboxes do not distinguish upper and lower case, although the queue does.
    Set<String> served = new TreeSet<>(Comparator.comparing(AsciiCase::lower));
    rules.stream()
        .filter(rule -> check.matches(rule.condition()))
        .flatMap(rule -> rule.to().stream())
        .filter(served::add)
        .toList()
        .forEach(message::addBlindCopy);
    return Decision.CONTINUE;
  }
}
