package io.mailraft.config.zone;

import io.mailraft.config.problem.ConfigProblems;
import io.mailraft.config.value.Cidr;
import io.mailraft.config.value.DomainPattern;
import io.mailraft.config.yaml.YamlSection;
import io.mailraft.runtime.text.AsciiCase;
import io.mailraft.runtime.text.TextForm;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/**
 * Reader of the routing keys of all zones of one document. Refuses a key that two zones have.
 *
 * <p>Equal keys in two zones contradict each other. Overlapping keys do not, because the router
 * uses the most specific one. A key that is repeated within one zone is read once.
 */
final class RoutingReader {
  private static final String HEADERS = "routingHeaders";
  private static final String SENDERS = "senders";
  private static final String RECIPIENTS = "recipients";
  private static final String SENDER_DOMAINS = "senderDomains";
  private static final String RECIPIENT_DOMAINS = "recipientDomains";
  private static final String ORIGIN_ADDRESSES = "originAddresses";

  /** Keys of all rules, in their default order. */
  static final List<String> RULES =
      List.of(HEADERS, SENDERS, SENDER_DOMAINS, RECIPIENTS, RECIPIENT_DOMAINS, ORIGIN_ADDRESSES);

  /** A field name of RFC 5322, 2.2. */
  private static final TextForm HEADER_NAME = TextForm.of("!-9;-~", 1, 100);

  /** Header fields that are removed before the message is routed. */
  private static final Set<String> REMOVED_HEADERS = Set.of("bcc", "resent-bcc", "x-mailraft-tag");

  private static final String SENDING_ZONE_HEADER = "x-sending-zone";
  private static final int HEADER_VALUE_CHARS_MAX = 255;
  private static final int LIST_MAX = 200_000;

  /** Maximum number of header values, domains and networks of all zones together. */
  private static final int KEYS_MAX = 200_000;

  private record Key(String rule, Object value) {}

  private record Owner(String zone, String line) {}

  private final Map<Key, Owner> owners = new HashMap<>();

  /** Reads the routing keys of one zone. */
  ZoneRouting read(String zone, YamlSection section) {
    return new ZoneRouting(
        headers(zone, section.section(HEADERS)),
        entries(zone, section, SENDERS, AddressKey::sender),
        entries(zone, section, SENDER_DOMAINS, DomainPattern::parse),
        entries(zone, section, RECIPIENTS, AddressKey::recipient),
        entries(zone, section, RECIPIENT_DOMAINS, DomainPattern::parse),
        entries(zone, section, ORIGIN_ADDRESSES, Cidr::parse));
  }

  private <T> List<T> entries(
      String zone, YamlSection section, String rule, Function<String, T> parser) {
    return distinct(
        section.listWithLines(
            rule,
            LIST_MAX,
            (text, line) -> {
              T entry = parser.apply(text);
              assign(new Key(rule, entry), zone, section.reference(line), text);
              return entry;
            }));
  }

  private Map<String, List<String>> headers(String zone, YamlSection section) {
    Map<String, List<String>> headers = new LinkedHashMap<>();
    for (String written : section.keys()) {
      String name = AsciiCase.lower(written);
      checkName(section, written, name);
      List<String> values =
          section.oneOrMore(
              written,
              LIST_MAX,
              (text, line) -> {
                String value = value(text);
                assign(
                    new Key(HEADERS, List.of(name, AsciiCase.lower(value))),
                    zone,
                    section.reference(line),
                    name + ": " + value);
                return value;
              });
      headers.computeIfAbsent(name, absent -> new ArrayList<>()).addAll(values);
    }
    headers.replaceAll((name, values) -> distinctIgnoringCase(values));
    return headers;
  }

  private static void checkName(YamlSection section, String written, String name) {
    if (!HEADER_NAME.matches(name)) {
      section.refuse(written, "a header's name has 1 to 100 printable ASCII characters without :");
    } else if (name.equals(SENDING_ZONE_HEADER)) {
      section.refuse(
          written, "X-Sending-Zone selects a zone by name without a rule; use another header here");
    } else if (REMOVED_HEADERS.contains(name)) {
      section.refuse(written, "this header is removed from every message; use another one");
    }
  }

  private static String value(String text) {
    String value = text.strip();
    if (value.isEmpty()) {
      throw new IllegalArgumentException("is empty; give the header's whole value");
    }
    if (value.length() > HEADER_VALUE_CHARS_MAX) {
      throw new IllegalArgumentException(
          ConfigProblems.quoted(value)
              + " is longer than "
              + HEADER_VALUE_CHARS_MAX
              + " characters");
    }
    if (value.chars().anyMatch(Character::isISOControl)) {
      throw new IllegalArgumentException(
          ConfigProblems.quoted(value) + " contains a control character; header values must not");
    }
    return value;
  }

  private void assign(Key key, String zone, String line, String shown) {
    Owner first = owners.putIfAbsent(key, new Owner(zone, line));
    if (first != null && !first.zone().equals(zone)) {
      throw new IllegalArgumentException(
          ConfigProblems.quoted(shown)
              + " is already routed to zone "
              + ConfigProblems.quoted(first.zone())
              + " in "
              + first.line()
              + "; remove it from one of the two");
    }
    if (owners.size() > KEYS_MAX) {
      throw new IllegalArgumentException(
          "more than " + KEYS_MAX + " header values, addresses, domains and networks in all zones");
    }
  }

  private static <T> List<T> distinct(List<T> values) {
    return List.copyOf(new LinkedHashSet<>(values));
  }

  private static List<String> distinctIgnoringCase(List<String> values) {
    Map<String, String> firsts = new LinkedHashMap<>();
    values.forEach(value -> firsts.putIfAbsent(AsciiCase.lower(value), value));
    return List.copyOf(firsts.values());
  }
}
