package io.mailraft.config.rewriting;

import io.mailraft.config.address.MailAddress;
import io.mailraft.config.hook.WebhookReader;
import io.mailraft.config.problem.ConfigProblems;
import io.mailraft.config.rewriting.AddressRule.Place;
import io.mailraft.config.value.DomainName;
import io.mailraft.config.value.DomainPattern;
import io.mailraft.config.value.EnumNames;
import io.mailraft.config.value.SecretNames;
import io.mailraft.config.yaml.YamlSection;
import io.mailraft.runtime.text.TextForm;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Reader of the section {@code rewriting}. */
public final class RewritingReader {
  private static final int ADDRESS_RULES_MAX = 100_000;

  /** Rules with wildcards or conditions are tried one after the other for each address. */
  private static final int PATTERN_RULES_MAX = 1_000;

  private static final int RULES_MAX = 200;
  private static final int FIELDS_MAX = 50;
  private static final int DOMAINS_MAX = 1_000;
  private static final int SECRETS_MAX = 4;

  /** Rules for copies. Together with the next limit, a message gets at most 1,000 copies. */
  private static final int COPY_RULES_MAX = 100;

  private static final int COPIES_MAX = 10;
  private static final int FOOTER_CHARS_MAX = 4_000;
  private static final String WILDCARD = "*";

  /** A field name of RFC 5322, 2.2. */
  private static final TextForm HEADER_NAME = TextForm.of("!-9;-~", 1, 100);

  /** Fields that describe the body, or that are removed from each message. */
  private static final Set<String> FIXED_FIELDS =
      Set.of(
          "bcc",
          "content-transfer-encoding",
          "content-type",
          "mime-version",
          "resent-bcc",
          "x-sending-zone");

  /** Fields without which a message is invalid (RFC 5322 3.6), or that identify it. */
  private static final Set<String> REQUIRED_FIELDS = Set.of("date", "from", "message-id");

  private final Set<String> zones;

  private RewritingReader(Set<String> zones) {
    this.zones = zones;
  }

  /**
   * Reads the section {@code rewriting}.
   *
   * @param zones names of the zones of the document
   */
  public static Rewriting read(YamlSection section, Set<String> zones) {
    RewritingReader reader = new RewritingReader(zones);
    Rewriting rewriting =
        new Rewriting(
            reader.addresses(section),
            reader.srs(section),
            reader.headers(section),
            reader.copies(section),
            reader.footers(section));
    section.end();
    return rewriting;
  }

  private RuleCondition condition(YamlSection section) {
    return new RuleCondition(
        section.selection("zones", DOMAINS_MAX, text -> WebhookReader.zone(text, zones)),
        section.selection("senderDomains", DOMAINS_MAX, DomainPattern::parse),
        section.selection("recipientDomains", DOMAINS_MAX, DomainPattern::parse));
  }

  private List<AddressRule> addresses(YamlSection rewriting) {
    List<AddressRule> rules = new ArrayList<>();
    int patterns = 0;
    for (YamlSection section : rewriting.entries("addresses", ADDRESS_RULES_MAX)) {
      Optional<AddressPattern> match = section.value("match", AddressPattern::parse);
      Optional<String> replace = section.value("replace", RewritingReader::replacement);
      List<Place> places =
          section.selection(
              "in", Place.values().length, text -> EnumNames.parse(Place.class, text));
      section.addWords(
          "in", List.of(Place.values()).stream().map(Place::id).toList(), names(places));
      RuleCondition condition = condition(section);
      require(section, "match", "give an address like root@web01.internal, or a pattern");
      require(section, "replace", "give the new address");
      if (match.isPresent() && replace.isPresent()) {
        if (wildcards(replace.get()) > match.get().wildcards()) {
          section.refuse("replace", "has more wildcards than match");
        }
        patterns += match.get().wildcards() > 0 || !condition.equals(RuleCondition.ALL) ? 1 : 0;
        rules.add(
            new AddressRule(
                match.get(),
                replace.get(),
                places.isEmpty() ? Set.of(Place.values()) : Set.copyOf(places),
                condition));
      }
      section.end();
    }
    if (patterns > PATTERN_RULES_MAX) {
      rewriting.refuse(
          "addresses",
          "%d rules with wildcards or conditions; expected at most %d"
              .formatted(patterns, PATTERN_RULES_MAX));
    }
    return List.copyOf(rules);
  }

  private static List<String> names(List<Place> places) {
    return places.stream().map(Place::id).toList();
  }

  private static long wildcards(String text) {
    return text.chars().filter(c -> c == '*').count();
  }

  /** Returns a new address. {@code @example.com} is short for {@code *@example.com}. */
  private static String replacement(String text) {
    String address = text.startsWith("@") ? WILDCARD + text : text;
    var _ = MailAddress.parseSetting(address.replace('*', 'a'));
    return address;
  }

  private Optional<SrsSettings> srs(YamlSection rewriting) {
    YamlSection section = rewriting.section("srs");
    Optional<String> domain = section.value("domain", RewritingReader::srsDomain);
    List<String> secrets = section.selection("secret", SECRETS_MAX, SecretNames::check);
    List<DomainPattern> own = section.selection("ownDomains", DOMAINS_MAX, DomainPattern::parse);
    List<String> srsZones =
        section.selection("zones", DOMAINS_MAX, text -> WebhookReader.zone(text, zones));
    boolean shortHashes = section.flag("acceptShortHashes", false);
    if (rewriting.has("srs") && section.isMappingOrAbsent()) {
      require(section, "domain", "give a domain whose MX record leads to this cluster");
      require(section, "secret", "give the name of a stored secret: mailraft secret set NAME");
      require(section, "ownDomains", "list the domains whose senders stay as they are");
    }
    section.end();
    return domain.map(name -> new SrsSettings(name, secrets, own, srsZones, shortHashes));
  }

  private static String srsDomain(String text) {
    return DomainName.of(text)
        .filter(name -> name.indexOf('.') > 0)
        .orElseThrow(() ->
            new IllegalArgumentException(
                ConfigProblems.quoted(text) + " is not a domain, like srs.example.com"));
  }

  private List<HeaderRule> headers(YamlSection rewriting) {
    List<HeaderRule> rules = new ArrayList<>();
    for (YamlSection section : rewriting.entries("headers", RULES_MAX)) {
      HeaderRule rule =
          new HeaderRule(
              section.selection("remove", FIELDS_MAX, RewritingReader::removed),
              fields(section.section("set")),
              fields(section.section("add")),
              condition(section));
      if (rule.remove().isEmpty() && rule.set().isEmpty() && rule.add().isEmpty()) {
        section.refuse("set", "missing; a rule needs set, add or remove");
      }
      rules.add(rule);
      section.end();
    }
    return List.copyOf(rules);
  }

  private static String removed(String text) {
    boolean wildcard = text.endsWith(WILDCARD);
    String name = (wildcard ? text.substring(0, text.length() - 1) : text).toLowerCase(Locale.ROOT);
    if (!HEADER_NAME.matches(name) || name.contains(WILDCARD)) {
      throw new IllegalArgumentException(
          ConfigProblems.quoted(text)
              + " is not the name of a header field, like X-Mailer or X-Internal-*");
    }
    if (FIXED_FIELDS.stream().anyMatch(field -> matches(field, name, wildcard))
        || REQUIRED_FIELDS.stream().anyMatch(field -> matches(field, name, wildcard))) {
      throw new IllegalArgumentException(
          ConfigProblems.quoted(text) + " includes a field that a message needs");
    }
    return name + (wildcard ? WILDCARD : "");
  }

  private static boolean matches(String field, String name, boolean wildcard) {
    return wildcard ? field.startsWith(name) : field.equals(name);
  }

  private static Map<String, HeaderTemplate> fields(YamlSection section) {
    Map<String, HeaderTemplate> fields = new LinkedHashMap<>();
    List<String> names = section.keys();
    if (names.size() > FIELDS_MAX) {
      section.refuse(names.get(FIELDS_MAX), "more than " + FIELDS_MAX + " fields");
    }
    for (String name : names) {
      if (!HEADER_NAME.matches(name)) {
        section.refuse(name, "is not the name of a header field, like X-Mailer");
      } else if (FIXED_FIELDS.contains(name.toLowerCase(Locale.ROOT))) {
        section.refuse(name, "cannot be changed by a rule");
      }
      section.value(name, HeaderTemplate::parse).ifPresent(value -> fields.put(name, value));
    }
    return fields;
  }

  private List<CopyRule> copies(YamlSection rewriting) {
    List<CopyRule> rules = new ArrayList<>();
    for (YamlSection section : rewriting.entries("copies", COPY_RULES_MAX)) {
      rules.add(
          new CopyRule(
              section.selection("to", COPIES_MAX, MailAddress::parseSetting), condition(section)));
      require(section, "to", "give the address that gets the copies");
      section.end();
    }
    return List.copyOf(rules);
  }

  private List<FooterRule> footers(YamlSection rewriting) {
    if (!rewriting.has("footer")) {
      var _ = rewriting.section("footer");
      return List.of();
    }
    List<FooterRule> rules = new ArrayList<>();
    for (YamlSection section : rewriting.yamlSections("footer", RULES_MAX)) {
      Optional<String> text = section.value("text", RewritingReader::footer);
      Optional<String> html = section.value("html", RewritingReader::footer);
      RuleCondition condition = condition(section);
      require(section, "text", "give the text below the message");
      text.ifPresent(given -> rules.add(new FooterRule(given, html, condition)));
      section.end();
    }
    return List.copyOf(rules);
  }

  private static String footer(String text) {
    if (text.isBlank() || text.length() > FOOTER_CHARS_MAX) {
      throw new IllegalArgumentException("expected 1 to " + FOOTER_CHARS_MAX + " characters");
    }
    String footer = text.replace("\r\n", "\n").stripTrailing();
    if (footer.chars().anyMatch(c -> Character.isISOControl(c) && c != '\n' && c != '\t')) {
      throw new IllegalArgumentException("contains a control character");
    }
    return footer;
  }

  private static void require(YamlSection section, String key, String advice) {
    if (!section.has(key) && section.isMappingOrAbsent()) {
      section.refuse(key, "missing; " + advice);
    }
  }
}
