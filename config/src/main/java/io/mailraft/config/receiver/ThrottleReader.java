package io.mailraft.config.receiver;

import io.mailraft.config.value.DomainPattern;
import io.mailraft.config.value.Rate;
import io.mailraft.config.yaml.CanonicalKeys;
import io.mailraft.config.yaml.YamlSection;
import java.util.Optional;
import java.util.OptionalInt;

/** Reader of the section {@code throttles}, and the limits of {@code receivers}. */
public final class ThrottleReader {
  private static final int CONNECTIONS_MAX = 100_000;
  private static final int BURST_MAX = 1_000_000_000;

  private ThrottleReader() {}

  public static Throttles throttles(YamlSection section) {
    return new Throttles(
        CanonicalKeys.read(
            section, "throttles", ThrottleReader::pattern, ThrottleReader::throttle));
  }

  /**
   * Returns the canonical form of a key.
   *
   * @throws IllegalArgumentException if the key is not valid; the message says what is expected
   */
  static String pattern(String written) {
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

  private static Throttle throttle(String entry, String written, YamlSection throttles) {
    YamlSection section = throttles.section(written);
    Throttle throttle = limits(entry, section);
    section.end();
    if (section.isMappingOrAbsent()
        && !section.has("burst")
        && !section.has("rate")
        && !section.has("connections")) {
      throttles.refuse(
          written, "limits nothing; give rate, like 600/minute, or connections, or both");
    }
    return throttle;
  }

  /** Reads the keys {@code rate}, {@code burst}, {@code connections} and {@code per}. */
  static Throttle limits(String entry, YamlSection section) {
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
