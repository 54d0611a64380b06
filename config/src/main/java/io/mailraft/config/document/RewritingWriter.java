package io.mailraft.config.document;

import static io.mailraft.config.document.ClusterDocumentWriter.quoted;

import io.mailraft.config.rewriting.AddressRule;
import io.mailraft.config.rewriting.CopyRule;
import io.mailraft.config.rewriting.FooterRule;
import io.mailraft.config.rewriting.HeaderRule;
import io.mailraft.config.rewriting.HeaderTemplate;
import io.mailraft.config.rewriting.Rewriting;
import io.mailraft.config.rewriting.RuleCondition;
import io.mailraft.config.rewriting.SrsSettings;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.stream.Collectors;

/** Writer of the section {@code rewriting}. */
final class RewritingWriter {
  private final StringBuilder yaml;

  RewritingWriter(StringBuilder yaml) {
    this.yaml = yaml;
  }

  void write(Rewriting rewriting) {
    if (rewriting.equals(Rewriting.NONE)) {
      return;
    }
    yaml.append("rewriting:\n");
    rules("addresses", rewriting.addresses().stream().map(RewritingWriter::address).toList());
    rewriting.srs().ifPresent(srs -> yaml.append("  srs: ").append(srs(srs)).append('\n'));
    rules("headers", rewriting.headers().stream().map(RewritingWriter::header).toList());
    rules("copies", rewriting.copies().stream().map(RewritingWriter::copy).toList());
    rules("footer", rewriting.footers().stream().map(RewritingWriter::footer).toList());
  }

  private void rules(String key, List<StringJoiner> rules) {
    if (!rules.isEmpty()) {
      yaml.append("  ").append(key).append(":\n");
      rules.forEach(rule -> yaml.append("    - ").append(rule).append('\n'));
    }
  }

  private static StringJoiner flow() {
    return new StringJoiner(", ", "{ ", " }");
  }

  private static StringJoiner address(AddressRule rule) {
    StringJoiner flow =
        flow()
            .add("match: " + quoted(rule.match().toString()))
            .add("replace: " + quoted(rule.replace()));
    if (rule.places().size() < AddressRule.Place.values().length) {
      list(flow, "in", rule.places().stream().map(AddressRule.Place::id).sorted().toList());
    }
    return condition(flow, rule.condition());
  }

  private static StringJoiner srs(SrsSettings srs) {
    StringJoiner flow = flow().add("domain: " + quoted(srs.domain()));
    list(flow, "secret", srs.secrets());
    list(flow, "ownDomains", srs.ownDomains());
    list(flow, "zones", srs.zones());
    return srs.acceptShortHashes() ? flow.add("acceptShortHashes: true") : flow;
  }

  private static StringJoiner header(HeaderRule rule) {
    StringJoiner flow = flow();
    list(flow, "remove", rule.remove());
    fields(flow, "set", rule.set());
    fields(flow, "add", rule.add());
    return condition(flow, rule.condition());
  }

  private static void fields(StringJoiner flow, String key, Map<String, HeaderTemplate> fields) {
    if (!fields.isEmpty()) {
      flow.add(
          fields.entrySet().stream()
              .map(field -> quoted(field.getKey()) + ": " + quoted(field.getValue().text()))
              .collect(Collectors.joining(", ", key + ": { ", " }")));
    }
  }

  private static StringJoiner copy(CopyRule rule) {
    StringJoiner flow = flow();
    list(flow, "to", rule.to());
    return condition(flow, rule.condition());
  }

  private static StringJoiner footer(FooterRule rule) {
    StringJoiner flow = flow().add("text: " + quoted(rule.text()));
    rule.html().ifPresent(html -> flow.add("html: " + quoted(html)));
    return condition(flow, rule.condition());
  }

  private static StringJoiner condition(StringJoiner flow, RuleCondition condition) {
    list(flow, "zones", condition.zones());
    list(flow, "senderDomains", condition.senderDomains());
    list(flow, "recipientDomains", condition.recipientDomains());
    return flow;
  }

  private static void list(StringJoiner flow, String key, Collection<?> values) {
    if (!values.isEmpty()) {
      flow.add(
          values.stream()
              .map(value -> quoted(value.toString()))
              .collect(Collectors.joining(", ", key + ": [", "]")));
    }
  }
}
