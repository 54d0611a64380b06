package io.mailraft.config.node;

import com.google.re2j.Pattern;
import io.mailraft.config.problem.ConfigProblems;
import io.mailraft.config.receiver.ReceiverKey;
import io.mailraft.config.receiver.ReceiverSettings;
import io.mailraft.config.value.Cidr;
import io.mailraft.config.value.HostNames;
import io.mailraft.config.value.HostPort;
import io.mailraft.config.yaml.YamlSection;
import java.time.Duration;
import java.util.List;

/** Reader of the sections {@code delivery} and {@code dns}. */
public final class DeliveryReader {
  private static final int SERVERS_MAX = 8;
  private static final int NETWORKS_MAX = 1024;
  private static final int TRUST_ANCHORS_MAX = 100;

  /** Name, key tag, algorithm, digest type and digest; TTL and class are not needed. */
  private static final Pattern DS_RECORD =
      Pattern.compile("[-_.A-Za-z0-9]*\\.( IN)? DS [0-9]{1,5} [0-9]{1,3} [0-9]{1,3} [0-9A-Fa-f]+");

  private static final int DNS_PORT = 53;
  private static final Duration TIMEOUT_MIN = Duration.ofMillis(100);

  private DeliveryReader() {}

  public static DeliveryConfig delivery(YamlSection section) {
    DeliveryConfig delivery =
        new DeliveryConfig(
            section.value("helo", HostNames::parse),
            ReceiverSettings.read(section, ReceiverKey.OF_NODE),
            section.list("refusedNetworks", List.of(), NETWORKS_MAX, Cidr::parse),
            section.list("allowedNetworks", List.of(), NETWORKS_MAX, Cidr::parse),
            section.value("authorities", ClusterReader::readableFile));
    section.end();
    return delivery;
  }

  public static DnsConfig dns(YamlSection section) {
    DnsConfig dns =
        new DnsConfig(
            section.list("servers", List.of(), SERVERS_MAX, DeliveryReader::server),
            section.duration("timeout", Duration.ofSeconds(5), TIMEOUT_MIN, Duration.ofMinutes(1)),
            section.flag("trusted", false),
            section.flag("validate", false),
            section.list(
                "trustAnchors",
                DnsConfig.ROOT_KEYS,
                TRUST_ANCHORS_MAX,
                DeliveryReader::trustAnchor));
    if (dns.validate() && dns.trustAnchors().isEmpty()) {
      section.refuse("trustAnchors", "is empty; remove the key to use the keys of the root zone");
    }
    section.end();
    return dns;
  }

  private static String trustAnchor(String text) {
    if (!DS_RECORD.matcher(text).matches()) {
      throw new IllegalArgumentException(
          ConfigProblems.quoted(text)
              + " is not a DS record, like 'example. DS 20326 8 2 E06D...'");
    }
    return text;
  }

  /** Parses the address of a name server, with port 53 by default. */
  private static HostPort server(String text) {
    if (HostNames.literal(text).isPresent()) {
      return new HostPort(text, DNS_PORT);
    }
    HostPort server = HostPort.parse(text);
    if (!server.isLiteral() || server.port() == 0) {
      throw new IllegalArgumentException(
          ConfigProblems.quoted(text) + " is not the address of a name server, like 192.0.2.53");
    }
    return server;
  }
}
