package io.mailraft.config.receiver;

import io.mailraft.config.yaml.CanonicalKeys;
import io.mailraft.config.yaml.YamlSection;
import java.util.Map;
import java.util.Optional;

/** Reader of the sections {@code receivers}: of the cluster document, and of a zone. */
public final class ReceiverReader {

  private ReceiverReader() {}

  /**
   * Reads a section.
   *
   * @param zone the zone to which the section belongs; empty for the section of the document
   */
  public static Map<String, Receiver> receivers(YamlSection section, Optional<String> zone) {
    return CanonicalKeys.read(
        section,
        "receivers",
        ThrottleReader::pattern,
        (pattern, written, receivers) -> receiver(pattern, written, receivers, zone));
  }

  private static Receiver receiver(
      String pattern, String written, YamlSection receivers, Optional<String> zone) {
    YamlSection section = receivers.section(written);
    String entry = zone.map(name -> Throttle.ofZone(name, pattern)).orElse(pattern);
    Throttle limits = ThrottleReader.limits(entry, section);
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
}
