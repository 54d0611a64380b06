package io.mailraft.delivery.reply;

/**
 * The rule that applies to a text.
 *
 * @param rule description of the rule
 */
record RuleMatch(ReplyMeaning meaning, Classification.Basis basis, String rule) {}
