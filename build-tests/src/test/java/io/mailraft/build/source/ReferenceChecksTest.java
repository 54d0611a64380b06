package io.mailraft.build.source;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Each kind of reference is accepted if its target exists, and is a finding otherwise. */
final class ReferenceChecksTest {
  private static final ReferenceChecks CHECKS =
      new ReferenceChecks(
          List.of(
              new SourceFile(
                  "docs/reference/configuration.md", "# A\n## The `node` key\n`node.user`"),
              new SourceFile(
                  "node/src/main/java/io/mailraft/node/log/Sink.java", "class Sink {}")));

  private static List<String> findings(String path, String text) {
    return CHECKS.check(new SourceFile(path, text)).stream().map(Finding::toString).toList();
  }

  @Test
  void references_to_existing_things_are_accepted() {
    String text =
        """
        [a](docs/reference/configuration.md#the-node-key) [b](node/src) [c](https://example.com/a.md)
        `Sink` `Sink.close` `node.log.Sink` `node.log` `node.user` `example.com` `node/src/main` `node/target/a`
        """;
    assertThat(findings("CONTRIBUTING.md", text)).isEmpty();
  }

  @Test
  void each_missing_target_is_found() {
    List<String> references =
        List.of(
            "[a](missing.md)",
            "[a](docs/reference/configuration.md#missing)",
            "`Missing`",
            "`node.Sink`",
            "`node.missing`",
            "`node/missing`");
    assertThat(references)
        .allSatisfy(text -> assertThat(findings("CONTRIBUTING.md", text)).hasSize(1));
    String page = "docs/" + "missing.md";
    assertThat(findings("alerts.yml", "a:\n  runbook: " + page))
        .containsExactly("alerts.yml:2: no such page: " + page);
  }
}
