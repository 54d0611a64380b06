package io.mailraft.config.rewriting;

import java.util.Optional;

/**
 * Rule that adds a footer.
 *
 * @param text footer of plain text, with LF between lines
 * @param html footer of HTML text; empty: made from {@code text}
 * @param condition messages to which the rule applies
 */
public record FooterRule(String text, Optional<String> html, RuleCondition condition) {}
