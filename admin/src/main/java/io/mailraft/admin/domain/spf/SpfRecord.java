package io.mailraft.admin.domain.spf;

import static java.util.Objects.requireNonNull;

import com.google.common.base.Splitter;
import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import io.mailraft.admin.domain.dns.Addresses;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Parsed SPF record (RFC 7208 4.6.1 and 12).
 *
 * @param directives mechanisms with their qualifiers, in order
 * @param redirect domain of the modifier {@code redirect}, with macros
 */
public record SpfRecord(List<Directive> directives, Optional<String> redirect) {
  private static final String VERSION = "v=spf1";

  /** Macro expansion that is allowed in domains. {@code %{c}, %{r}, %{t}} are not. */
  private static final String MACRO = "%\\{[slodiphvSLODIPHV][0-9]*[rR]?[-.+,/_=]*}|%%|%_|%-";

  private static final String ANY_MACRO =
      "%\\{[slodiphcrtvSLODIPHCRTV][0-9]*[rR]?[-.+,/_=]*}|%%|%_|%-";

  /** Domain with macros. It ends in a macro or in a label that is not a number. */
  private static final Pattern DOMAIN =
      Pattern.compile(
          "(?:[!-$&-~]|"
              + MACRO
              + ")*?(?:"
              + MACRO
              + "|\\.(?:[A-Za-z0-9]*[A-Za-z][A-Za-z0-9]*|[A-Za-z0-9]+-[A-Za-z0-9-]*[A-Za-z0-9])\\.?)");

  private static final Pattern MACRO_STRING = Pattern.compile("(?:[!-$&-~]|" + ANY_MACRO + ")*");
  private static final Pattern MODIFIER = Pattern.compile("([A-Za-z][A-Za-z0-9_.-]*)=(.*)");
  private static final Pattern MECHANISM =
      Pattern.compile("([-+?~]?)([A-Za-z][A-Za-z0-9_.-]*)(?::(.*?))?((?:/[0-9]+)?(?://[0-9]+)?)");
  private static final Pattern PREFIX = Pattern.compile("(?:/(?:0|[1-9][0-9]{0,2}))?");
  private static final Pattern PREFIXES =
      Pattern.compile("(?:/(0|[1-9][0-9]?))?(?://(0|[1-9][0-9]{0,2}))?");

  /** Mechanism with the result of a match. */
  record Directive(SpfResult result, Mechanism mechanism) {}

  /** Mechanisms. Empty domains stand for the current domain. */
  sealed interface Mechanism {
    /** Matches always. */
    record All() implements Mechanism {}

    /** Matches if the record of another domain passes. */
    record Include(String domain) implements Mechanism {}

    /** Matches the addresses of a name. */
    record A(Optional<String> domain, int prefix4, int prefix6) implements Mechanism {}

    /** Matches the addresses of the MX hosts of a domain. */
    record Mx(Optional<String> domain, int prefix4, int prefix6) implements Mechanism {}

    /** Matches if the address has a name in a domain. */
    record Ptr(Optional<String> domain) implements Mechanism {}

    /** Matches a network. */
    record Ip(InetAddress address, int prefix) implements Mechanism {}

    /** Matches if a name has an address. */
    record Exists(String domain) implements Mechanism {}
  }

  public SpfRecord {
    directives = List.copyOf(directives);
  }

  /** Returns whether a text is an SPF record, valid or not. */
  public static boolean isRecord(String text) {
    return text.regionMatches(true, 0, VERSION, 0, VERSION.length())
        && (text.length() == VERSION.length() || text.charAt(VERSION.length()) == ' ');
  }

  /**
   * Parses a text for which {@link #isRecord} is true.
   *
   * @throws SpfException if a term is invalid; the message contains the term
   */
  static SpfRecord parse(String text) throws SpfException {
    List<Directive> directives = new ArrayList<>();
    Optional<String> redirect = Optional.empty();
    boolean explained = false;
    for (String term : Splitter.on(' ').split(text.substring(VERSION.length()))) {
      if (term.isEmpty()) {
        continue;
      }
      Matcher modifier = MODIFIER.matcher(term);
      if (!modifier.matches()) {
        directives.add(directive(term));
        continue;
      }
      String value = requireNonNull(modifier.group(2));
      switch (requireNonNull(modifier.group(1)).toLowerCase(Locale.ROOT)) {
        case "redirect" -> {
          require(redirect.isEmpty(), term, "occurs twice");
          redirect = Optional.of(domain(term, value));
        }
        case "exp" -> {
          require(!explained, term, "occurs twice");
          explained = true;
          domain(term, value);
        }
        default -> require(MACRO_STRING.matcher(value).matches(), term, "has an invalid value");
      }
    }
    return new SpfRecord(directives, redirect);
  }

  private static void require(boolean valid, String term, String problem) throws SpfException {
    if (!valid) {
      throw SpfException.permanent("the term '" + term + "' " + problem);
    }
  }

  private static String domain(String term, String value) throws SpfException {
    require(DOMAIN.matcher(value).matches(), term, "has an invalid domain");
    return value;
  }

  private static Directive directive(String term) throws SpfException {
    Matcher parts = MECHANISM.matcher(term);
    require(parts.matches(), term, "is invalid");
    SpfResult result =
        switch (requireNonNull(parts.group(1))) {
          case "-" -> SpfResult.FAIL;
          case "~" -> SpfResult.SOFTFAIL;
          case "?" -> SpfResult.NEUTRAL;
          default -> SpfResult.PASS;
        };
    Optional<String> value = Optional.ofNullable(parts.group(3));
    String prefixes = requireNonNull(parts.group(4));
    return new Directive(
        result,
        mechanism(term, requireNonNull(parts.group(2)).toLowerCase(Locale.ROOT), value, prefixes));
  }

  private static Mechanism mechanism(
      String term, String name, Optional<String> value, String prefixes) throws SpfException {
    return switch (name) {
      case "all" -> {
        require(value.isEmpty() && prefixes.isEmpty(), term, "must not have a value");
        yield new Mechanism.All();
      }
      case "a", "mx" -> {
        Matcher lengths = PREFIXES.matcher(prefixes);
        require(lengths.matches(), term, "has an invalid prefix length");
        int four = lengths.group(1) == null ? 32 : Integer.parseInt(lengths.group(1));
        int six = lengths.group(2) == null ? 128 : Integer.parseInt(lengths.group(2));
        require(four <= 32 && six <= 128, term, "has an invalid prefix length");
        Optional<String> domain = optionalDomain(term, value);
        yield name.equals("a")
            ? new Mechanism.A(domain, four, six)
            : new Mechanism.Mx(domain, four, six);
      }
      case "ip4", "ip6" -> network(term, value.orElse(""), prefixes, name.equals("ip4") ? 4 : 16);
      case "include", "exists", "ptr" -> {
        // Here a slash belongs to the domain.
        Optional<String> whole = value.map(domain -> domain + prefixes);
        require(value.isPresent() || prefixes.isEmpty(), term, "is invalid");
        if (name.equals("ptr")) {
          yield new Mechanism.Ptr(optionalDomain(term, whole));
        }
        String domain = domain(term, whole.orElse(""));
        yield name.equals("include") ? new Mechanism.Include(domain) : new Mechanism.Exists(domain);
      }
      default -> throw SpfException.permanent("the mechanism of '" + term + "' is unknown");
    };
  }

  private static Optional<String> optionalDomain(String term, Optional<String> value)
      throws SpfException {
    return value.isPresent() ? Optional.of(domain(term, value.get())) : value;
  }

  private static Mechanism.Ip network(String term, String address, String prefixes, int bytes)
      throws SpfException {
    Optional<InetAddress> literal =
        Addresses.literal(address)
            .filter(
                ip -> ip.getAddress().length == bytes || (bytes == 16 && address.contains(":")));
    require(literal.isPresent(), term, "has an invalid address");
    require(PREFIX.matches(prefixes), term, "has an invalid prefix length");
    int prefix = prefixes.isEmpty() ? bytes * 8 : Integer.parseInt(prefixes.substring(1));
    require(prefix <= bytes * 8, term, "has an invalid prefix length");
    return new Mechanism.Ip(literal.get(), prefix);
  }
}
