package io.mailraft.config.rewriting;

import java.util.List;
import java.util.Map;

/**
 * Rule that changes header fields.
 *
 * @param remove names of removed fields; a final {@code *} stands for any characters
 * @param set fields that replace all fields with the same name
 * @param add fields for messages that have none with the same name
 * @param condition messages to which the rule applies
 */
public record HeaderRule(
    List<String> remove,
    Map<String, HeaderTemplate> set,
    Map<String, HeaderTemplate> add,
    RuleCondition condition) {}
