package io.mailraft.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The first version of the cluster document has the meaning of the node's settings. */
final class FirstDocumentTest {
  /** Parts of texts that have a meaning in YAML, or need escapes. */
  private static final List<String> PARTS =
      List.of(
          "a",
          "123",
          "1e3",
          "-",
          "null",
          "true",
          "~",
          ":",
          ": ",
          " #",
          "\"",
          "'",
          "\\",
          "[",
          "}",
          ",",
          "*",
          "&",
          "!",
          "|",
          "?",
          "%",
          "${A}",
          "---",
          " ",
          "\n",
          "\r",
          "\t",
          "\0",
          "\u0085",
          "\u00a0",
          "\u2028",
          "\ufeff",
          "\u00fc",
          "\ud83d\ude00");

  @TempDir private Path directory;

  /** Returns the first document, after checking that it is read back as the same settings. */
  private String document(String file, Map<String, String> environment) throws Exception {
    Path path = Files.writeString(directory.resolve("mailraft.yaml"), file);
    LoadedConfig loaded = ConfigLoader.load(new ConfigSources(Optional.of(path), environment));
    ClusterDocumentYaml.Parsed parsed =
        ClusterDocumentYaml.read(
            ClusterDocumentYaml.withVersion(loaded.config().documentYaml(), 1), "stored");
    assertThat(parsed.body()).isEqualTo(loaded.config().documentYaml());
    assertThat(parsed.settings()).isEqualTo(loaded.config().document());
    assertThat(parsed.settings().zones().keySet())
        .containsExactlyElementsOf(loaded.config().zones().keySet());
    return loaded.config().documentYaml();
  }

  private String document(String file) throws Exception {
    return document(file, Map.of());
  }

  @Test
  void it_has_the_cluster_keys_of_all_sources_and_no_others() throws Exception {
    Files.writeString(
        Files.createDirectory(directory.resolve("conf.d")).resolve("10.yaml"),
        """
        zones: { "null": , bulk: { port: 2526, pool: [{ address: "2001:db8::10" }] } }
        hooks: { scripts: { a: { code: "function sender() {\\n}\\n" } } }
        """);
    String file =
        """
        log: { level: debug }
        zones: { bulk: { connections: 5 } }  # a comment
        receivers: { "mx:*.example.net": { retry: [5m, 1h] } }
        """;
    assertThat(document(file, Map.of("MAILRAFT_CONFIG_MAILERDAEMON_NAME", "Relay, Inc.")))
        .isEqualTo(
            """
            zones:
              bulk:
                connections: 5
                port: 2526
                pool:
                  - {address: '2001:db8::10'}
              'null': null
            receivers:
              mx:*.example.net: {retry: [5m, 1h]}
            hooks:
              scripts:
                a:
                  code: |
                    function sender() {
                    }
            mailerDaemon:
              name: Relay, Inc.
            """);
  }

  @Test
  void without_cluster_keys_it_has_the_default_zone() throws Exception {
    assertThat(document("log: { level: debug }")).isEqualTo("zones:\n  default: {}\n");
  }

  @Test
  void it_keeps_keys_of_all_sections() throws Exception {
    try (InputStream in =
        FirstDocumentTest.class.getResourceAsStream("/io/mailraft/config/problem/all-keys.yaml")) {
      String all = new String(Objects.requireNonNull(in).readAllBytes(), StandardCharsets.UTF_8);
      assertThat(document(all.replace("version: 7\n", ""))).contains("\nrewriting:\n");
    }
  }

  @Test
  void values_keep_their_characters_and_their_type() throws Exception {
    Random random = new Random(Long.getLong("mailraft.seed", 20_261_226L));
    StringBuilder file = new StringBuilder("hooks:\n plugins:\n  a:\n   settings:\n");
    file.append("    types: [1, '1', 1.5, '1.5', true, 'true', 'null', '', -1, 007, {}, []]\n");
    file.append("    variable: ${A}\n");
    for (int i = 0; i < 2000; i++) {
      // As a value in a block, as a key, and in a list in one line.
      file.append(
          "    a%1$d: %2$s\n    b%1$d: { %2$s: [%2$s] }\n".formatted(i, quotedText(random)));
    }
    var _ = document(file.toString());
  }

  private static String quotedText(Random random) {
    return random
        .ints(1 + random.nextInt(4), 0, PARTS.size())
        .flatMap(part -> PARTS.get(part).codePoints())
        .mapToObj("\\U%08x"::formatted)
        .collect(Collectors.joining("", "\"", "\""));
  }

  @Test
  @InTier(Tier.STRESS)
  void a_thousand_zones_with_a_hundred_thousand_domains_fit() throws Exception {
    StringBuilder file = new StringBuilder("zones:\n");
    for (int zone = 0; zone < 999; zone++) {
      String suffix = ".zone-" + zone + ".example.com";
      file.append(
          IntStream.range(0, 101)
              .mapToObj(i -> "customer-" + i + suffix)
              .collect(Collectors.joining(",", " z" + zone + ": {senderDomains: [", "]}\n")));
    }
    assertThat(document(file.toString())).contains("customer-100.zone-998.example.com");
  }

  @Test
  @InTier(Tier.VOLUME)
  void a_hundred_thousand_receivers_fit() throws Exception {
    String file =
        IntStream.range(0, 100_000)
            .mapToObj(i -> " d" + i + ".example: {rate: 6/day,burst: 2}\n")
            .collect(Collectors.joining("", "receivers:\n", ""));
    assertThat(document(file)).contains("d99999.example");
  }
}
