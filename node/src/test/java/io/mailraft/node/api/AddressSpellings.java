package io.mailraft.node.api;

import java.text.Normalizer;
import java.util.List;
import java.util.Locale;
import java.util.Random;

/**
 * Generator of the spellings of one address, and of texts that only resemble it.
 *
 * @param local local part without quotes
 * @param aLabels domain in its normal form
 * @param uLabels domain as people write it
 */
record AddressSpellings(Random random, String local, String aLabels, String uLabels) {
  private static final List<String> LOCAL_PARTS =
      List.of("ann", "Ann.Lee+x", "o'neil/=", "a..b", "john doe", "a@b,c", "jürgen");

  private static final List<List<String>> DOMAINS =
      List.of(
          List.of("example.net", "example.net"),
          List.of("xn--bcher-kva.example", "bücher.example"),
          List.of("mail.xn--strae-oqa.example", "mail.straße.example"),
          List.of("[IPv6:0:0:0:0:0:0:0:1]", "[ipv6:::1]"));

  /** Returns an address. The first 28 numbers have all pairs of local parts and domains. */
  static AddressSpellings of(Random random, String prefix, int number) {
    List<String> domain = DOMAINS.get(number % DOMAINS.size());
    return new AddressSpellings(
        random,
        prefix + number + LOCAL_PARTS.get(number % LOCAL_PARTS.size()),
        domain.getFirst(),
        domain.getLast());
  }

  private boolean needsUtf8() {
    return local.contains("ü");
  }

  private boolean isLiteral() {
    return aLabels.startsWith("[");
  }

  private String normalLocalPart() {
    return local.contains("..") || local.contains(" ") || local.contains("@")
        ? '"' + local + '"'
        : local;
  }

  /** Returns the address that the receiver must get for each {@link #submitted} spelling. */
  String envelope() {
    return normalLocalPart() + '@' + (needsUtf8() && !isLiteral() ? uLabels : aLabels);
  }

  String submitted() {
    return spelled(local, needsUtf8() ? uLabels : pick(aLabels, uLabels));
  }

  /** Returns a spelling for filters and lists, which also ignore the case of ASCII letters. */
  String searched() {
    return spelled(pick(local, local.replace('n', 'N')), pick(aLabels, uLabels));
  }

  /** Returns the domain in a spelling for filters. */
  String searchedDomain() {
    return domain(pick(aLabels, uLabels));
  }

  private String spelled(String name, String domain) {
    String quoted = pick('"' + name + '"', "\"\\" + name + '"');
    String address =
        (name.contains(" ") || name.contains("@") ? quoted : pick(name, name, quoted))
            + pick("@", "@", "@", "(home)@")
            + domain(domain);
    return pick(
            "%s", "%s", "<%s>", "Ann Lee <%s>", "\"Lee, x@y.example\" <%s>", "%s (Ann)", "< %s >")
        .formatted(address);
  }

  private String domain(String name) {
    return isLiteral()
        ? name
        : pick(
            name,
            name + ".",
            name.replace('ß', 'ẞ').toUpperCase(Locale.ROOT),
            Normalizer.normalize(name, Normalizer.Form.NFD),
            name.startsWith("xn--") || name.contains(".xn--") ? name : name.replace('x', 'ｘ'));
  }

  /** Returns texts from which a parser could cut or join an address. */
  static List<String> broken() {
    return List.of(
        "john doe@example.net",
        "John Doe doe@example.net",
        "\"John\" doe@example.net",
        "john. doe@example.net",
        "john\tdoe@example.net",
        "john\u00a0doe@example.net",
        "\u00a0doe@example.net",
        "john(x)doe@example.net",
        "<john(x)doe@example.net>",
        "Ann <john doe@example.net>",
        "doe@exam ple.net",
        "doe@example .net",
        "doe@example.net john",
        "<doe@exam(x)ple.net>",
        "doe@example.net eve@example.net",
        "john;doe@example.net",
        "john@doe@example.net",
        "mailto:doe@example.net",
        "d\ufffde@example.net",
        "doe@example..net");
  }

  private String pick(String... choices) {
    return choices[random.nextInt(choices.length)];
  }
}
