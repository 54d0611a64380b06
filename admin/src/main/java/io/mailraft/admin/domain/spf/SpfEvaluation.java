package io.mailraft.admin.domain.spf;

import com.google.common.base.Splitter;
import io.mailraft.admin.domain.dns.Addresses;
import io.mailraft.admin.domain.dns.DnsFailureException;
import io.mailraft.admin.domain.dns.DnsLookups;
import io.mailraft.admin.domain.dns.DnsLookups.RecordType;
import io.mailraft.admin.domain.spf.SpfRecord.Directive;
import io.mailraft.admin.domain.spf.SpfRecord.Mechanism;
import io.mailraft.config.value.Cidr;
import io.mailraft.runtime.text.AsciiCase;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Evaluation of the SPF record of a domain for one client address, as receivers do it (RFC 7208 4).
 * Used once, by one thread.
 */
public final class SpfEvaluation {
  /** Limit of terms that cause DNS lookups (RFC 7208 4.6.4). */
  public static final int LOOKUPS_MAX = 10;

  /** Limit of lookups without a result. */
  private static final int VOID_LOOKUPS_MAX = 2;

  /** Limit of the MX hosts of a domain, and of the names of an address. */
  private static final int HOSTS_MAX = 10;

  /** Limit of a record, for the time of its evaluation. RFC 7208 3.4 recommends 450 octets. */
  private static final int RECORD_CHARS_MAX = 8192;

  private static final int LABEL_CHARS_MAX = 63;
  private static final int NAME_CHARS_MAX = 253;

  private final DnsLookups dns;
  private final InetAddress client;
  private final SpfMacros macros;
  private int lookups;
  private int voidLookups;

  /**
   * Result for a domain.
   *
   * @param problem reason of an error; empty for other results
   * @param lookups number of terms that caused DNS lookups
   */
  public record Outcome(SpfResult result, String problem, int lookups) {}

  /**
   * @param sender envelope sender with a local part
   * @param helo HELO name of the client
   */
  public SpfEvaluation(DnsLookups dns, InetAddress client, String sender, String helo) {
    this.dns = dns;
    this.client = client;
    this.macros = new SpfMacros(client, sender, helo);
  }

  /** Evaluates the record of a domain. */
  public Outcome evaluate(String domain) {
    try {
      return new Outcome(check(domain), "", lookups);
    } catch (SpfException e) {
      return new Outcome(
          e.isTemporary() ? SpfResult.TEMPERROR : SpfResult.PERMERROR,
          String.valueOf(e.getMessage()),
          lookups);
    }
  }

  private SpfResult check(String domain) throws SpfException {
    if (!isValid(domain)) {
      return SpfResult.NONE;
    }
    List<String> records =
        lookup(domain, RecordType.TXT).stream().filter(SpfRecord::isRecord).toList();
    if (records.isEmpty()) {
      return SpfResult.NONE;
    }
    if (records.size() > 1) {
      throw SpfException.permanent(domain + " has " + records.size() + " SPF records");
    }
    if (records.getFirst().length() > RECORD_CHARS_MAX) {
      throw SpfException.permanent(
          "the SPF record of " + domain + " has more than " + RECORD_CHARS_MAX + " characters");
    }
    SpfRecord record = SpfRecord.parse(records.getFirst());
    for (Directive directive : record.directives()) {
      if (matches(directive.mechanism(), domain)) {
        return directive.result();
      }
    }
    if (record.redirect().isEmpty()) {
      return SpfResult.NEUTRAL;
    }
    countLookup();
    String target = expand(record.redirect().get(), domain);
    SpfResult result = check(target);
    if (result == SpfResult.NONE) {
      throw SpfException.permanent("redirect: " + target + " has no SPF record");
    }
    return result;
  }

  /** Returns whether a name is a domain name with several labels. */
  private static boolean isValid(String domain) {
    List<String> labels = Splitter.on('.').splitToList(domain);
    boolean valid = labels.size() > 1 && domain.length() <= NAME_CHARS_MAX;
    for (String label : labels) {
      valid &= !label.isEmpty() && label.length() <= LABEL_CHARS_MAX;
    }
    return valid;
  }

  private boolean matches(Mechanism mechanism, String domain) throws SpfException {
    return switch (mechanism) {
      case Mechanism.All() -> true;
      case Mechanism.Ip(InetAddress network, int prefix) ->
          Cidr.of(network, prefix).contains(client);
      case Mechanism.Include(String text) -> {
        countLookup();
        String target = expand(text, domain);
        SpfResult result = check(target);
        if (result == SpfResult.NONE) {
          throw SpfException.permanent("include: " + target + " has no SPF record");
        }
        yield result == SpfResult.PASS;
      }
      case Mechanism.A(Optional<String> text, int four, int six) -> {
        countLookup();
        yield anyContains(addresses(expand(text.orElse("%{d}"), domain)), four, six);
      }
      case Mechanism.Mx(Optional<String> text, int four, int six) -> {
        countLookup();
        yield matchesMx(expand(text.orElse("%{d}"), domain), four, six);
      }
      case Mechanism.Ptr(Optional<String> text) -> {
        countLookup();
        String target = expand(text.orElse("%{d}"), domain);
        yield clientNames().stream().anyMatch(name -> isWithin(name, target));
      }
      case Mechanism.Exists(String text) -> {
        countLookup();
        // An IPv4 address, even if the client uses IPv6.
        yield !counted(expand(text, domain), RecordType.A).isEmpty();
      }
    };
  }

  private boolean matchesMx(String domain, int four, int six) throws SpfException {
    List<String> hosts = counted(domain, RecordType.MX);
    if (hosts.size() > HOSTS_MAX) {
      throw SpfException.permanent("mx: " + domain + " has more than " + HOSTS_MAX + " MX hosts");
    }
    for (String host : hosts) {
      if (!host.isEmpty() && anyContains(addresses(host), four, six)) {
        return true;
      }
    }
    return false;
  }

  private boolean anyContains(List<InetAddress> addresses, int four, int six) {
    int prefix = client.getAddress().length == 4 ? four : six;
    return addresses.stream().anyMatch(address -> Cidr.of(address, prefix).contains(client));
  }

  private void countLookup() throws SpfException {
    lookups++;
    if (lookups > LOOKUPS_MAX) {
      throw SpfException.permanent(
          "more than " + LOOKUPS_MAX + " terms need DNS lookups (RFC 7208 4.6.4)");
    }
  }

  private String expand(String text, String domain) throws SpfException {
    // A text can repeat the macro p thousands of times, and each name costs several lookups.
    String clientName = AsciiCase.lower(text).contains("%{p") ? clientName(domain) : "";
    return macros.expand(text, domain, clientName);
  }

  /** Returns the addresses of a name that belong to the address family of the client. */
  private List<InetAddress> addresses(String name) throws SpfException {
    return counted(name, addressType()).stream()
        .flatMap(address -> Addresses.literal(address).stream())
        .toList();
  }

  private RecordType addressType() {
    return client.getAddress().length == 4 ? RecordType.A : RecordType.AAAA;
  }

  /** Looks up records, and counts the lookup if there are none. */
  private List<String> counted(String name, RecordType type) throws SpfException {
    List<String> found = lookup(name, type);
    if (found.isEmpty()) {
      voidLookups++;
      if (voidLookups > VOID_LOOKUPS_MAX) {
        throw SpfException.permanent(
            "more than " + VOID_LOOKUPS_MAX + " lookups find nothing; the last one was " + name);
      }
    }
    return found;
  }

  private List<String> lookup(String name, RecordType type) throws SpfException {
    try {
      return dns.lookup(name, type);
    } catch (DnsFailureException e) {
      throw SpfException.temporary(e);
    }
  }

  /** Returns the name for the macro {@code p}: if possible, one in the current domain. */
  private String clientName(String domain) throws SpfException {
    List<String> names = clientNames();
    return names.stream()
        .filter(name -> AsciiCase.equal(name, domain))
        .findFirst()
        .or(() -> names.stream().filter(name -> isWithin(name, domain)).findFirst())
        .or(() -> names.stream().findFirst())
        .orElse("unknown");
  }

  /** Returns the names of the client that have its address. Failed lookups yield no names. */
  private List<String> clientNames() throws SpfException {
    List<String> names = new ArrayList<>();
    try {
      List<String> candidates = counted(Addresses.reverseName(client), RecordType.PTR);
      for (String name : candidates.subList(0, Math.min(HOSTS_MAX, candidates.size()))) {
        if (dns.lookup(name, addressType()).stream()
            .flatMap(address -> Addresses.literal(address).stream())
            .anyMatch(client::equals)) {
          names.add(name);
        }
      }
    } catch (DnsFailureException e) {
      return names;
    } catch (SpfException e) {
      if (!e.isTemporary()) {
        throw e;
      }
    }
    return names;
  }

  private static boolean isWithin(String name, String domain) {
    String lowerCase = AsciiCase.lower(name);
    String parent = AsciiCase.lower(domain);
    return lowerCase.equals(parent) || lowerCase.endsWith("." + parent);
  }
}
