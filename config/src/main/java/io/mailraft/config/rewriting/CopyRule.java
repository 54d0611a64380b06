package io.mailraft.config.rewriting;

import java.util.List;

/**
 * Rule that sends blind copies.
 *
 * @param to addresses that get a copy
 * @param condition messages to which the rule applies
 */
public record CopyRule(List<String> to, RuleCondition condition) {}
