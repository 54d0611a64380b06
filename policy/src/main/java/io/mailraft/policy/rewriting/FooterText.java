package io.mailraft.policy.rewriting;

import io.mailraft.config.rewriting.FooterRule;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Footer of a message, from all rules that apply.
 *
 * @param text plain text, with CRLF between lines
 * @param html HTML text
 */
record FooterText(String text, String html) {

  /** Joins the footers of rules, in their order. */
  static FooterText of(List<FooterRule> rules) {
    return new FooterText(
        rules.stream()
            .map(rule -> rule.text().replace("\n", "\r\n"))
            .collect(Collectors.joining("\r\n\r\n")),
        rules.stream()
            .map(rule -> rule.html().orElseGet(() -> html(rule.text())))
            .collect(Collectors.joining("\n"))
            .replace("\n", "\r\n"));
  }

  private static String html(String text) {
    String escaped = text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;");
    return "<p>" + escaped.replace("\n", "<br>\n") + "</p>";
  }
}
