package io.mailraft.ops.migration;

import io.mailraft.ops.migration.PostfixSettings.Line;
import io.mailraft.ops.migration.PostfixTable.Entry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Import of tables that rewrite addresses and headers, and of blind copies. */
final class PostfixRewriting {
  private static final List<String> SENDERS = List.of("envelope_sender", "header_sender");
  private static final List<String> RECIPIENTS = List.of("envelope_recipient", "header_recipient");

  /** Patterns that name a field, and match any value. */
  private static final Pattern FIELD =
      Pattern.compile("/\\^([A-Za-z0-9-]+):(?:\\.\\*|\\s|\\\\s\\*)*\\$?/i?\\s+IGNORE\\s*");

  private static final Pattern TABLE = Pattern.compile("(regexp|pcre):([^,\\s]+)");

  private final PostfixSettings postfix;
  private final ImportedSettings result;
  private final PostfixTable tables;

  /** Rules for whole domains, which come after those for single addresses. */
  private final List<Map<String, Object>> domains = new ArrayList<>();

  PostfixRewriting(PostfixSettings postfix, ImportedSettings result) {
    this.postfix = postfix;
    this.result = result;
    this.tables = new PostfixTable(postfix, result);
  }

  void run() throws IOException {
    addresses("sender_canonical_maps", SENDERS);
    addresses("recipient_canonical_maps", RECIPIENTS);
    addresses("canonical_maps", List.of());
    addresses("smtp_generic_maps", List.of());
    for (String domain : PostfixSettings.words(postfix.get("masquerade_domains").orElse(""))) {
      if (domain.startsWith("!")) {
        result.missing(
            "masquerade_domains: " + domain, "add a rule for this domain before the others");
      } else {
        domains.add(
            rule(
                "*@*." + domain,
                "*@" + domain,
                List.of("envelope_sender", "header_sender", "header_recipient")));
      }
    }
    domains.forEach(rule -> result.cluster().add(rule, "rewriting", "addresses"));
    copies();
    for (String parameter : List.of("header_checks", "smtp_header_checks")) {
      Optional<String> value = postfix.get(parameter);
      if (value.isPresent()) {
        headers(parameter, value.get());
      }
    }
  }

  private void addresses(String parameter, List<String> places) throws IOException {
    Optional<String> value = postfix.get(parameter);
    if (value.filter(text -> text.contains("tcp:") || text.contains("socketmap:")).isPresent()) {
      result.task(
          parameter
              + " asks a service. If it is postsrsd, use rewriting.srs with the same domain and key,"
              + " and acceptShortHashes: docs/operate/rewriting.md");
      return;
    }
    for (Entry entry :
        value.isPresent() ? tables.entries(parameter, value.get()) : List.<Entry>of()) {
      String origin = origin();
      boolean single = !entry.key().startsWith("@");
      String match = entry.key().indexOf('@') < 0 ? entry.key() + "@" + origin : entry.key();
      String replace =
          entry.value().indexOf('@') < 0 ? entry.value() + "@" + origin : entry.value();
      if (entry.value().startsWith("@") && single) {
        // The new domain, with the same local part.
        replace = match.substring(0, match.indexOf('@')) + entry.value();
      }
      Map<String, Object> rule = rule(match, replace, places);
      if (single) {
        result.cluster().add(rule, "rewriting", "addresses");
      } else {
        domains.add(rule);
      }
    }
  }

  /** Returns the domain of addresses without one. */
  private String origin() throws IOException {
    String origin = postfix.get("myorigin").or(() -> postfix.get("myhostname")).orElse("localhost");
    if (!origin.startsWith("/")) {
      return origin;
    }
    Path file = postfix.file(origin);
    return Files.isReadable(file)
        ? Files.readString(file).strip().lines().findFirst().orElse("localhost")
        : postfix.get("myhostname").orElse("localhost");
  }

  private static Map<String, Object> rule(String match, String replace, List<String> places) {
    Map<String, Object> rule = new LinkedHashMap<>();
    rule.put("match", match);
    rule.put("replace", replace);
    if (!places.isEmpty()) {
      rule.put("in", places);
    }
    return rule;
  }

  private void copies() throws IOException {
    postfix
        .get("always_bcc")
        .ifPresent(address -> result.cluster().add(Map.of("to", address), "rewriting", "copies"));
    copies("sender_bcc_maps", "senderDomains");
    copies("recipient_bcc_maps", "recipientDomains");
  }

  private void copies(String parameter, String condition) throws IOException {
    Optional<String> value = postfix.get(parameter);
    for (Entry entry :
        value.isPresent() ? tables.entries(parameter, value.get()) : List.<Entry>of()) {
      String domain = entry.key().startsWith("@") ? entry.key().substring(1) : entry.key();
      if (domain.indexOf('@') >= 0) {
        result.missing(
            entry.place() + ": " + entry.key() + " " + entry.value(),
            "copies are selected by domains; use a hook for a single address");
      } else {
        Map<String, Object> rule = new LinkedHashMap<>();
        rule.put("to", entry.value());
        if (!domain.equals("*")) {
          rule.put(condition, domain);
        }
        result.cluster().add(rule, "rewriting", "copies");
      }
    }
  }

  private void headers(String parameter, String value) throws IOException {
    Matcher table = TABLE.matcher(value);
    while (table.find()) {
      Path file = postfix.file(table.group(2));
      if (!Files.isReadable(file)) {
        result.missing(parameter + " = " + table.group(), file + " cannot be read");
        continue;
      }
      for (Line line : postfix.lines(file)) {
        Matcher field = FIELD.matcher(line.text());
        if (field.matches()) {
          result.cluster().add(Map.of("remove", field.group(1)), "rewriting", "headers");
        } else {
          result.missing(
              file.getFileName() + ":" + line.number() + ": " + line.text(),
              "write a rule in rewriting.headers, or a hook");
        }
      }
    }
  }
}
