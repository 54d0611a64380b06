package io.mailraft.config.feedback;

import io.mailraft.config.yaml.YamlSection;
import java.time.Duration;

/**
 * Settings of the delivery log.
 *
 * @param enabled whether the nodes write it
 * @param keep age at which a file is deleted
 * @param bytesMax size of the files of one node above which the oldest ones are deleted earlier
 * @param hashAddresses whether the local parts of addresses are replaced by keyed hashes
 */
public record DeliveryLogSettings(
    boolean enabled, Duration keep, long bytesMax, boolean hashAddresses) {
  /** Settings of a document without the section. */
  public static final DeliveryLogSettings DEFAULT =
      new DeliveryLogSettings(false, Duration.ofDays(90), 10L << 30, false);

  /** Reads the section {@code deliveryLog}. */
  public static DeliveryLogSettings read(YamlSection section) {
    DeliveryLogSettings settings =
        new DeliveryLogSettings(
            section.flag("enabled", DEFAULT.enabled),
            section.duration("keep", DEFAULT.keep, Duration.ofDays(1), Duration.ofDays(3650)),
            section.size("maxBytes", DEFAULT.bytesMax, 64L << 20, 1L << 40),
            section.flag("hashAddresses", DEFAULT.hashAddresses));
    if (!section.has("enabled") && !section.keys().isEmpty()) {
      section.refuse("enabled", "missing; add enabled: true to write the log");
    }
    section.end();
    return settings;
  }
}
