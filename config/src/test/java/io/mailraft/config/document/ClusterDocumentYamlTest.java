package io.mailraft.config.document;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.mailraft.config.ConfigLoader;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.receiver.Throttle;
import io.mailraft.config.value.Cidr;
import io.mailraft.config.value.DomainPattern;
import io.mailraft.config.value.Rate;
import io.mailraft.config.yaml.YamlText;
import io.mailraft.config.zone.PoolSource;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.config.zone.ZonePool;
import io.mailraft.config.zone.ZoneRouting;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ClusterDocumentYamlTest {
  private static final PoolSource PLAIN_SOURCE =
      new PoolSource(
          InetAddress.ofLiteral("192.0.2.10").getHostAddress(),
          Optional.empty(),
          1,
          Optional.empty(),
          Optional.empty(),
          Optional.empty());

  @Test
  void pools_routing_and_limits_are_read() throws ConfigException {
    ClusterDocumentSettings settings =
        ClusterDocumentYaml.parse(
            """
            zones:
              bulk:
                connections: 40                       # cluster-wide
                pool:                                 # sources; a node serves those that it owns
                  - { address: 192.0.2.10, name: a.mx.example, weight: 3 }
                  - { address: "2001:db8::10", name: a.mx.example }
                ipv6: auto                            # auto | prefer | never
                rate: 100/second                  # whole zone, whole cluster
                routingHeaders: { x-user-id: "123" }
                senderDomains: [example.com]
                recipientDomains: [gmail.com]
                originAddresses: [10.0.0.0/8]
                poolHash: none                        # none | sender | recipient_domain
            receivers:
              gmail.com: { rate: 600/minute, burst: 20, connections: 10, per: cluster }
              "mx:*.protection.outlook.com": { rate: 50/second }
              default: { connections: 5, per: zone }
            """,
            "f");
    assertThat(settings.zones().get("bulk"))
        .isEqualTo(
            new ZoneConfig(
                "bulk",
                40,
                Optional.empty(),
                25,
                new ZoneRouting(
                    Map.of("x-user-id", List.of("123")),
                    List.of(),
                    List.of(DomainPattern.parse("example.com")),
                    List.of(),
                    List.of(DomainPattern.parse("gmail.com")),
                    List.of(Cidr.parse("10.0.0.0/8"))),
                new ZonePool(
                    List.of(
                        new PoolSource(
                            InetAddress.ofLiteral("192.0.2.10").getHostAddress(),
                            Optional.of("a.mx.example"),
                            3,
                            Optional.empty(),
                            Optional.empty(),
                            Optional.empty()),
                        new PoolSource(
                            InetAddress.ofLiteral("2001:db8::10").getHostAddress(),
                            Optional.of("a.mx.example"),
                            1,
                            Optional.empty(),
                            Optional.empty(),
                            Optional.empty())),
                    ZonePool.Ipv6.AUTO,
                    ZonePool.PoolHash.NONE),
                Optional.of(new Rate(100, Duration.ofSeconds(1)))));
    assertThat(settings.receivers().entries().values())
        .map(receiver -> receiver.limits().orElseThrow())
        .containsExactly(
            new Throttle(
                "gmail.com",
                Optional.of(new Rate(600, Duration.ofMinutes(1))),
                20,
                OptionalInt.of(10),
                Throttle.Scope.CLUSTER),
            new Throttle(
                "mx:*.protection.outlook.com",
                Optional.of(new Rate(50, Duration.ofSeconds(1))),
                51,
                OptionalInt.empty(),
                Throttle.Scope.CLUSTER),
            new Throttle("default", Optional.empty(), 1, OptionalInt.of(5), Throttle.Scope.ZONE));
    assertThat(settings.blocklistPause()).isEqualTo(Duration.ofHours(6));
  }

  @Test
  void every_key_of_a_zone_has_its_default() throws ConfigException {
    assertThat(
            ClusterDocumentYaml.parse("zones: { eu: { pool: [{ address: 192.0.2.10 }] } }", "f")
                .zones())
        .containsEntry(
            "eu",
            new ZoneConfig(
                "eu",
                ZoneConfig.UNLIMITED,
                Optional.empty(),
                25,
                ZoneRouting.NONE,
                new ZonePool(List.of(PLAIN_SOURCE), ZonePool.Ipv6.AUTO, ZonePool.PoolHash.NONE),
                Optional.empty()));
    assertThat(ClusterDocumentYaml.parse("zones: { eu: { pool: [] } }", "f").zones())
        .containsEntry("eu", new ZoneConfig("eu", ZoneConfig.UNLIMITED, Optional.empty(), 25));
  }

  @Test
  void the_zone_default_is_always_there() throws ConfigException {
    assertThat(ClusterDocumentYaml.parse("", "zones").zones()).containsOnlyKeys("default");
    assertThat(ClusterDocumentYaml.parse("zones: { eu: {} }", "zones").zones().keySet())
        .containsExactly("eu", "default");
  }

  @Test
  void what_is_no_cluster_document_is_refused_with_its_line() {
    assertThatExceptionOfType(ConfigException.class)
        .isThrownBy(() -> ClusterDocumentYaml.parse("node: {}\nzones: {}", "cluster.yaml"))
        .withMessageStartingWith(
            "cluster.yaml:1: node: unknown key; known here: version, zones, untrustedAccounts");
    assertThatExceptionOfType(ConfigException.class)
        .isThrownBy(() -> ClusterDocumentYaml.parse("zones:\n  default: { port: x }", "z"))
        .withMessage("z:2: zones.default.port: 'x' is not a whole number; expected 1 to 65535");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "version: 7\nzones: { eu: {} }\n",
        "# ours\nversion: 7 # keep\n# of the zones\nzones:\n  eu: {}\n",
        "zones:\n  eu: {}\nversion:\n  7\n# end\n",
        "zones:\n  eu: {}\nversion: '7'",
        "---\nversion: 7\n\nzones: { eu: }\n...\n",
        "%YAML 1.2\n---\n  version: 7\n  zones: { eu: }\n",
        "\uFEFFzones: { eu: {} }\r\nversion: 7\r\n",
        "? version\n: 7\n? zones\n: eu: {}\n",
        "{version: 7, zones: {eu: {}}}",
        "{zones: {eu: {}}, version: 7}",
        "{zones: {eu: {}}, version: 7, }\n",
        "--- { # ours\n zones: {eu: {}}, # \ud83d\ude00\n version: 7,\n receivers: {} }\n",
        "{\"version\": 7,\"zones\":{\"eu\":null}}",
        "version: 7",
        "{version: 7}",
        "{ zones: { eu: }, version: 7 , }",
        "{ zones: , version: 7 , }",
        "# nothing else\nversion: 7\n"
      })
  void the_version_is_taken_out_and_put_first_without_touching_the_rest(String text)
      throws ConfigException {
    ClusterDocumentYaml.Parsed parsed = ClusterDocumentYaml.read(text, "f");
    assertThat(parsed.version()).hasValue(7);
    assertThat(parsed.body()).doesNotContain("version").doesNotContain("7");
    ClusterDocumentYaml.Parsed bare = ClusterDocumentYaml.read(parsed.body(), "body");
    assertThat(bare.version()).isEmpty();
    assertThat(bare.settings()).isEqualTo(parsed.settings());
    String next = ClusterDocumentYaml.withVersion(parsed.body(), 8);
    ClusterDocumentYaml.Parsed again = ClusterDocumentYaml.read(next, "next");
    assertThat(again.version()).hasValue(8);
    assertThat(again.settings()).isEqualTo(parsed.settings());
    for (String comment : List.of("# of the zones", "# end", "# nothing else")) {
      assertThat(next.contains(comment)).isEqualTo(text.contains(comment));
    }
    assertThat(ClusterDocumentYaml.read(again.body(), "body again").body()).isEqualTo(again.body());
  }

  @Test
  void the_version_is_the_first_key_of_what_is_handed_out() {
    assertThat(ClusterDocumentYaml.withVersion("# ours\nzones: {}\n", 3))
        .isEqualTo("# ours\nversion: 3\nzones: {}\n");
    assertThat(ClusterDocumentYaml.withVersion("{zones: {}}", 3))
        .isEqualTo("{version: 3, zones: {}}");
    assertThat(ClusterDocumentYaml.withVersion("# none\n", 3)).isEqualTo("version: 3\n# none\n");
    assertThat(ClusterDocumentYaml.withVersion("", 3)).isEqualTo("version: 3\n");
  }

  @ParameterizedTest
  @ValueSource(strings = {"0", "-1", "01", "1.5", "x", "1e3", "1234567890123456789", "' 1'", "[1]"})
  void a_version_is_a_number(String version) {
    assertThatExceptionOfType(ConfigException.class)
        .isThrownBy(() -> ClusterDocumentYaml.read("zones: {}\nversion: " + version, "f"))
        .withMessageStartingWith("f:2: version: ");
  }

  @Test
  void a_text_that_is_too_large_for_the_log_is_refused_though_its_characters_are_few() {
    String text = "# " + "\u20ac".repeat(ClusterDocumentYaml.TEXT_BYTES_MAX / 3);
    assertThatExceptionOfType(ConfigException.class)
        .isThrownBy(() -> ClusterDocumentYaml.read(text, "f"))
        .withMessage("f:1: the text is larger than 7MiB");
  }

  @Test
  void mailraft_yaml_has_the_same_keys_but_no_version() throws ConfigException {
    String text =
        """
        zones: { eu: { rate: 5/hour } }
        receivers: { a.example: { connections: 3 } }
        blocklistPause: 90s
        """;
    assertThat(ConfigLoader.parse(text, "f").document())
        .isEqualTo(ClusterDocumentYaml.parse(text, "f"));
    assertThat(ConfigLoader.parse(text, "f").document().blocklistPause())
        .isEqualTo(Duration.ofSeconds(90));
    assertThatExceptionOfType(ConfigException.class)
        .isThrownBy(() -> ConfigLoader.parse("version: 1", "f"))
        .withMessageStartingWith("f:1: version: unknown key");
  }

  @Test
  void settings_keep_their_order_and_cannot_be_changed() {
    List<String> names = new ArrayList<>(List.of("z", "a", "default"));
    Map<String, ZoneConfig> zones = new LinkedHashMap<>();
    names.forEach(name -> zones.put(name, new ZoneConfig(name, 1, Optional.empty(), 25)));
    ClusterDocumentSettings settings = new ClusterDocumentSettings(zones);
    zones.clear();
    assertThat(settings.zones().keySet()).containsExactlyElementsOf(names);
  }

  @Test
  void i13_a_text_with_too_many_values_is_refused() {
    String text = "zones: [" + "a,".repeat(YamlText.NODES_MAX) + "]";
    assertThatExceptionOfType(ConfigException.class)
        .isThrownBy(() -> ClusterDocumentYaml.read(text, "f"))
        .withMessage("f:1: more than 700000 keys and values");
  }
}
