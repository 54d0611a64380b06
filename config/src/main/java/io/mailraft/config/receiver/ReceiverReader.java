package io.mailraft.config.receiver;

import io.mailraft.config.value.DomainPattern;
import io.mailraft.config.value.Rate;
import io.mailraft.config.yaml.CanonicalKeys;
import io.mailraft.config.yaml.YamlSection;
import java.util.Optional;
import java.util.OptionalInt;

/** Reader of the sections {@code receivers}: of the cluster document, and of a zone. */
public final class ReceiverReader {
  private static final int CONNECTIONS_MAX = 100_000;
  private static final int BURST_MAX = 1_000_000_000;

  private ReceiverReader() {}

  /**
   * Reads a section.
   *
   * @param zone the zone to which the section belongs; empty for the section of the document
   */
  public static ReceiverTable receivers(YamlSection section, Optional<String> zone) {
    return new ReceiverTable(
        CanonicalKeys.read(
            section,
            "receivers",
            ReceiverReader::pattern,
            (pattern, written, receivers) -> receiver(pattern, written, receivers, zone)));
  }

  private static Receiver receiver(
      String pattern, String written, YamlSection receivers, Optional<String> zone) {
    YamlSection section = receivers.section(written);
    String entry = zone.map(name -> Throttle.ofZone(name, pattern)).orElse(pattern);
    Throttle limits = limits(entry, section);
    ReceiverSettings settings = ReceiverSettings.read(section, ReceiverKey.ALL);
    section.end();
    boolean limited = limits.rate().isPresent() || limits.connections().isPresent();
    if (!limited
        && settings.isEmpty()
        && section.isMappingOrAbsent()
        && !section.has("burst")
        && !section.has("per")) {
      receivers.refuse(written, "sets nothing; give a setting, like rate: 600/minute");
    } else if (section.has("per") && !section.has("rate") && !section.has("connections")) {
      receivers.refuse(written, "per needs a limit; set rate or connections too");
    }
    return new Receiver(pattern, limited ? Optional.of(limits) : Optional.empty(), settings);
  }

  /**
   * Returns the canonical form of a key.
   *
   * @throws IllegalArgumentException if the key is not valid; the message says what is expected
   */
  private static String pattern(String written) {
    boolean mx = written.startsWith(Throttle.MX);
    try {
      String pattern =
          DomainPattern.parse(mx ? written.substring(Throttle.MX.length()) : written).toString();
      return mx ? Throttle.MX + pattern : pattern;
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "an entry is for a domain, like example.com or *.example.com, for MX hosts, like"
              + " mx:*.example.net, or for all others: default",
          e);
    }
  }

  /** Reads the keys {@code rate}, {@code burst}, {@code connections} and {@code per}. */
  private static Throttle limits(String entry, YamlSection section) {
    Optional<Rate> rate = section.value("rate", Rate::parse);
    int connections = section.integer("connections", 0, 1, CONNECTIONS_MAX);
    Throttle limits =
        new Throttle(
            entry,
            rate,
            section.integer("burst", rate.map(Throttle::defaultBurst).orElse(1), 1, BURST_MAX),
            connections == 0 ? OptionalInt.empty() : OptionalInt.of(connections),
            section.word("per", Throttle.Scope.CLUSTER, Throttle.Scope.class));
    if (section.has("burst") && !section.has("rate")) {
      section.refuse("burst", "needs a rate; set rate too");
    }
    return limits;
  }
}
