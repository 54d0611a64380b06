package io.mailraft.ops.migration;

import io.mailraft.config.rewriting.AddressPattern;
import io.mailraft.ops.migration.PostfixSettings.Value;
import io.mailraft.ops.migration.PostfixTable.Entry;
import io.mailraft.ops.migration.PostfixTable.Kind;
import io.mailraft.runtime.file.TextFiles;
import io.mailraft.runtime.text.AsciiCase;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Import of tables that rewrite addresses and headers, and of blind copies.
 *
 * <p>Postfix applies its tables one after the other, and looks up results again (canonical(5)).
 * Mailraft applies only the first rule that matches, so a result that matches again is an omission.
 */
final class PostfixRewriting {
  private static final String RECIPIENT = "envelope_recipient";
  private static final List<String> SENDERS = List.of("envelope_sender", "header_sender");
  private static final List<String> PLACES =
      List.of("envelope_sender", RECIPIENT, "header_sender", "header_recipient");
  private static final String FAMILY = "ADDRESS_MAPS";
  private static final String GENERIC = "smtp_generic_maps";

  /** Line that removes a field with any value. */
  private static final Pattern REMOVAL =
      Pattern.compile("/\\^(?:\\\\s\\*)?([A-Za-z0-9-]+):(?:\\.\\*\\$?)?/\\s+(?i:IGNORE)(?:\\s.*)?");

  /** Line whose action neither stops nor redirects the message. */
  private static final Pattern EDIT =
      Pattern.compile(
          "(?i:if\\s.*|endif)|!?/(?:[^/\\\\]|\\\\.)*+/\\w*\\s+(?i:IGNORE|STRIP|REPLACE|PREPEND|WARN|INFO|DUNNO|OK)(?:\\s.*)?");

  private final PostfixSettings postfix;
  private final ImportedSettings result;
  private final boolean hasRemoteClients;
  private final boolean hasOneRelayHost;
  private final List<Rule> rules = new ArrayList<>();
  private final List<Value> copies = new ArrayList<>();
  private boolean hasExtensions;

  /**
   * Rule of {@code rewriting.addresses}.
   *
   * @param stage position of its parameter in the order of Postfix
   */
  private record Rule(String match, String replace, List<String> places, int stage, Value source) {}

  PostfixRewriting(
      PostfixSettings postfix,
      ImportedSettings result,
      boolean hasRemoteClients,
      boolean hasOneRelayHost) {
    this.postfix = postfix;
    this.result = result;
    this.hasRemoteClients = hasRemoteClients;
    this.hasOneRelayHost = hasOneRelayHost;
  }

  void run() throws IOException {
    Value delimiter = postfix.get("recipient_delimiter");
    hasExtensions =
        !delimiter.isEmpty() && postfix.converts("recipient_delimiter=" + delimiter.text());
    if (!delimiter.isEmpty() && !hasExtensions) {
      delimiter.omit(
          "only + separates an extension",
          Stream.of("transport", "canonical", "recipient_canonical", "smtp_generic")
              .anyMatch(table -> !postfix.peek(table + "_maps").isEmpty()));
    }
    Value dotless = postfix.get("append_dot_mydomain");
    if (dotless.isYes()) {
      dotless.differs("Mailraft does not complete a domain without a dot");
    }
    Value origin = postfix.get("myorigin");
    if (!origin.text().equalsIgnoreCase(postfix.peek("myhostname").text())) {
      origin.differs("an address without a domain gets the hostname of the listener");
    }
    for (String table : List.of("sender_canonical", "recipient_canonical", "canonical")) {
      addresses(
          postfix.get(table + "_maps"),
          places(table + "_classes"),
          table.equals("canonical") ? 1 : 0);
    }
    masquerade();
    Value generic = postfix.get(GENERIC);
    if (!generic.isEmpty() && !hasOneRelayHost) {
      generic.blocks(
          "Postfix chooses the route before it applies this table, and Mailraft afterwards; only senders are rewritten");
    }
    addresses(generic, hasOneRelayHost ? PLACES : SENDERS, 3);
    copies();
    checkResults();
    checkNotifications();
    for (Rule rule : rules) {
      Map<String, Object> keys = new LinkedHashMap<>(Map.of("match", rule.match()));
      keys.put("replace", rule.replace());
      if (!rule.places().containsAll(PLACES)) {
        keys.put("in", rule.places());
      }
      result.cluster().add(keys, "rewriting", "addresses");
    }
    headers(postfix.get("header_checks"));
    headers(postfix.get("smtp_header_checks"));
  }

  private List<String> places(String parameter) {
    Value value = postfix.get(parameter);
    List<String> words = PostfixSettings.words(AsciiCase.lower(value.text()));
    List<String> allowed =
        PLACES.stream()
            .filter(
                place -> !parameter.startsWith(place.endsWith("sender") ? "recipient" : "sender"))
            .toList();
    if (!allowed.containsAll(words)) {
      value.blocks("it has an unknown class");
    }
    return allowed.stream().filter(words::contains).toList();
  }

  private void addresses(Value parameter, List<String> places, int stage) throws IOException {
    if (parameter.text().matches(".*(tcp|socketmap):.*")) {
      result.task(
          "If "
              + parameter.name()
              + " asks postsrsd, use rewriting.srs with the same domain and key.");
    }
    List<Entry> entries = new ArrayList<>(new PostfixTable(postfix, parameter, FAMILY).entries());
    // The order of the queries of Postfix.
    List<Kind> order = List.of(Kind.ADDRESS, Kind.NAME, Kind.DOMAIN, Kind.ANY);
    entries.sort(Comparator.comparingInt(entry -> order.indexOf(entry.kind())));
    boolean hasAny = !entries.isEmpty() && entries.getLast().kind() == Kind.ANY;
    boolean keepsExtension =
        postfix
            .peek("propagate_unmatched_extensions")
            .words()
            .contains(parameter.name().equals(GENERIC) ? "generic" : "canonical");
    List<Rule> extended = new ArrayList<>();
    for (Entry entry : entries) {
      if (entry.kind() == Kind.DOMAIN) {
        rules.addAll(extended);
        extended.clear();
      }
      Optional<String> target = target(entry);
      for (String match :
          target.isPresent() && !places.isEmpty() ? matches(entry) : List.<String>of()) {
        String local = match.substring(0, match.indexOf('@'));
        String replace = (target.get().startsWith("@") ? local : "") + target.get();
        rules.add(new Rule(match, replace, places, stage, entry.value()));
        if (hasExtensions && !hasAny && !local.equals("*") && !local.contains("+")) {
          String other = keepsExtension ? replace.replace("@", "+*@") : replace;
          extended.add(new Rule(match.replace("@", "+*@"), other, places, stage, entry.value()));
        } else if (hasExtensions
            && entry.kind() == Kind.DOMAIN
            && keepsExtension != replace.startsWith("*")) {
          entry.differs("Postfix treats the extension of an address (+tag) differently");
        }
      }
      if (entry.kind() == Kind.ANY && target.isPresent()) {
        entry.differs(
            "Mailraft rewrites neither the null sender <> nor its own notifications to senders");
      }
    }
    rules.addAll(extended);
    checkHeaders(parameter, places);
  }

  private void checkHeaders(Value parameter, List<String> places) {
    if (hasRemoteClients
        && !parameter.isEmpty()
        && !parameter.name().equals(GENERIC)
        && places.stream().anyMatch(place -> place.startsWith("header"))
        && !postfix.peek("local_header_rewrite_clients").text().startsWith("static:")) {
      parameter.differs(
          "Postfix rewrites header fields only for local_header_rewrite_clients; Mailraft does for all clients");
    }
  }

  /** Returns the result of an entry as an address, or as {@code @DOMAIN}. */
  private Optional<String> target(Entry entry) throws IOException {
    Kind kind = Kind.of(entry.text());
    if (!postfix.converts(FAMILY + "=" + kind)) {
      entry.blocks("the result is not one plain address");
      return Optional.empty();
    }
    Optional<String> target =
        kind == Kind.NAME
            ? origin(entry).map(domain -> entry.text() + "@" + domain)
            : Optional.of(entry.text());
    if (postfix.peek("append_dot_mydomain").isYes()
        && Stream.concat(target.stream(), Stream.of(entry.key()))
            .anyMatch(address -> address.matches(".*@[^.]*"))) {
      entry.blocks("Postfix appends mydomain to this domain; write the whole name");
      return Optional.empty();
    }
    return target;
  }

  private List<String> matches(Entry entry) throws IOException {
    return switch (entry.kind()) {
      case ANY -> List.of("*@*");
      case DOMAIN -> List.of("*" + entry.key());
      case NAME -> {
        // A name stands for its addresses in all local domains.
        Set<String> domains = new LinkedHashSet<>(origin(entry).stream().toList());
        postfix.peek("mydestination").words().stream()
            .filter(word -> Kind.of(word) == Kind.NAME && !word.contains(PostfixDefaults.MACHINE))
            .forEach(domains::add);
        // Mailraft gives this domain to an address without one.
        String host = postfix.peek("myhostname").text();
        if (!host.contains(PostfixDefaults.MACHINE) && domains.add(host)) {
          entry.differs("the rule also matches this name at " + host);
        }
        yield domains.stream()
            .map(domain -> entry.key() + "@" + AsciiCase.lower(domain))
            .distinct()
            .toList();
      }
      default -> List.of(entry.key());
    };
  }

  /** Returns the domain that Postfix gives to addresses without one. */
  private Optional<String> origin(Entry entry) throws IOException {
    String origin = postfix.peek("myorigin").text();
    if (origin.startsWith("/")) {
      Path file = postfix.file(origin);
      result.task("Check that " + file + " is that of the old server; it gave names their domain.");
      origin = Files.isReadable(file) ? TextFiles.read(file).strip() : "";
    }
    if (Kind.of(origin) != Kind.NAME || origin.contains(PostfixDefaults.MACHINE)) {
      entry.blocks("the domain of this name is unknown; set myorigin to it");
      return Optional.empty();
    }
    return Optional.of(origin);
  }

  private void masquerade() {
    Value domains = postfix.get("masquerade_domains");
    List<String> places = places("masquerade_classes");
    List<String> words = places.isEmpty() ? List.of() : domains.words();
    for (String word : words) {
      boolean isException = word.startsWith("!") && postfix.converts("masquerade_domains=!DOMAIN");
      String domain = AsciiCase.lower(word.substring(isException ? 1 : 0));
      if (Kind.of(domain) != Kind.NAME || domain.contains(PostfixDefaults.MACHINE)) {
        domains.blocks("it has a domain that is unknown or malformed");
        continue;
      }
      String below = "*@*." + domain;
      rules.add(new Rule(below, isException ? below : "*@" + domain, places, 2, domains));
      if (words.stream().anyMatch(other -> domain.endsWith("." + AsciiCase.lower(other)))) {
        // The first domain that matches ends the search.
        rules.add(new Rule("*@" + domain, "*@" + domain, places, 2, domains));
      }
    }
    checkHeaders(domains, places);
  }

  /** Notes each result and each address of a copy that Postfix would rewrite again. */
  private void checkResults() {
    Map<String, List<Rule>> exact = rules.stream().collect(Collectors.groupingBy(Rule::match));
    List<Rule> patterns = rules.stream().filter(rule -> rule.match().contains("*")).toList();
    List<Rule> results = new ArrayList<>(rules);
    copies.forEach(copy -> results.add(new Rule("", copy.text(), List.of(RECIPIENT), -1, copy)));
    for (Rule rule : results) {
      String replace = AsciiCase.lower(rule.replace());
      Stream<Rule> candidates =
          replace.contains("*")
              ? rules.stream()
              : Stream.concat(exact.getOrDefault(replace, List.of()).stream(), patterns.stream());
      candidates
          // Only the canonical tables look up their own results.
          .filter(next ->
              next.stage() > rule.stage() || (next.stage() == rule.stage() && next.stage() < 2))
          .filter(next -> !Collections.disjoint(next.places(), rule.places()))
          .filter(next -> !next.replace().equalsIgnoreCase(replace))
          .filter(next -> !next.replace().equals(next.match()))
          .filter(next -> overlap(replace, next.match()))
          .findFirst()
          .ifPresent(next ->
              rule.source()
                  .blocks(
                      "Postfix rewrites %s again (%s), but Mailraft does not; write the final address"
                          .formatted(rule.replace(), next.source().line())));
    }
  }

  /** Notes a catch-all for recipients, unless another one also replaces each envelope sender. */
  private void checkNotifications() {
    List<Rule> catchAlls = rules.stream().filter(rule -> rule.match().equals("*@*")).toList();
    if (catchAlls.stream().noneMatch(rule -> rule.places().contains("envelope_sender"))) {
      catchAlls.stream()
          .filter(rule -> rule.places().contains(RECIPIENT))
          .forEach(rule ->
              rule.source()
                  .blocks(
                      "Postfix also redirects its bounces, but Mailraft sends them to the real senders; add envelope_sender to 'in' of the rule"));
    }
  }

  /** Returns whether an address can match two patterns. */
  private static boolean overlap(String one, String other) {
    String[] left = one.split("@", 2);
    String[] right = other.split("@", 2);
    return Stream.of(0, 1).allMatch(i -> covers(left[i], right[i]) || covers(right[i], left[i]));
  }

  private static boolean covers(String pattern, String text) {
    return new AddressPattern(pattern, Optional.empty()).match(text, Optional.empty()).isPresent();
  }

  private void copies() throws IOException {
    Value always = postfix.get("always_bcc");
    if (!always.isEmpty()) {
      copy(always, Map.of());
    }
    for (Entry entry : new PostfixTable(postfix, postfix.get("recipient_bcc_maps")).entries()) {
      copy(entry.value(), Map.of("recipientDomains", entry.key().substring(1)));
    }
  }

  private void copy(Value address, Map<String, String> condition) {
    if (Kind.of(address.text()) != Kind.ADDRESS
        || address.text().contains(PostfixDefaults.MACHINE)) {
      address.differs("no copy is made for " + address.text() + ", which is no complete address");
      return;
    }
    copies.add(address);
    Map<String, Object> rule = new LinkedHashMap<>(Map.of("to", address.text()));
    rule.putAll(condition);
    result.cluster().add(rule, "rewriting", "copies");
  }

  private void headers(Value parameter) throws IOException {
    // The first line that matches a field decides, so an unconverted line can hide later ones.
    boolean isCertain = true;
    for (String table : parameter.words()) {
      String[] parts = table.split(":", 2);
      if (parts.length < 2
          || !parts[0].matches("regexp|pcre")
          || !postfix.converts("table " + parts[0])) {
        parameter.blocks("a table of the type " + parts[0] + " is not converted");
        isCertain = false;
        continue;
      }
      for (Value line : PostfixTable.lines(postfix, parameter, parts[1])) {
        Matcher field = REMOVAL.matcher(line.text());
        if (isCertain
            && field.matches()
            && !field.group(1).matches("(?i)from|date|message-id|received|mime-version|content-.*")
            && postfix.converts("header_checks=IGNORE")) {
          result.cluster().add(Map.of("remove", field.group(1)), "rewriting", "headers");
        } else if (EDIT.matcher(line.text()).matches()) {
          line.differs("the header field stays as it is; rules in rewriting.headers can change it");
          isCertain &= line.text().matches("(?i).*\\s(IGNORE|STRIP)");
        } else {
          line.blocks("mail would not pass this check; use a milter or a hook");
          isCertain = false;
        }
      }
    }
  }
}
