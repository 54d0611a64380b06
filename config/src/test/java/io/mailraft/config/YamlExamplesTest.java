package io.mailraft.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.config.problem.ConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/**
 * Each YAML block of the documentation is a valid cluster document, or a valid {@code
 * mailraft.yaml}. A block for another program begins with a comment that names its file.
 */
final class YamlExamplesTest {
  private static final Path ROOT = Path.of(System.getProperty("mailraft.root", ".."));

  /** First lines of the blocks for other programs. */
  private static final List<String> OTHER_PROGRAMS =
      List.of("# prometheus.yml", "# compose.yaml", "# values.yaml");

  private static final Pattern BLOCK = Pattern.compile("(?ms)^ *```ya?ml\\b[^\\n]*\\n(.*?)^ *```");

  /** The readers check that certificates and keys exist. */
  private static final Pattern FILE = Pattern.compile("/etc/mailraft/([\\w./-]+)");

  @TempDir Path directory;

  @TestFactory
  List<DynamicTest> the_readers_accept_each_example() throws IOException {
    List<DynamicTest> tests = new ArrayList<>();
    for (Path page : pages()) {
      String text = Files.readString(page);
      for (MatchResult block : BLOCK.matcher(text).results().toList()) {
        String name =
            ROOT.relativize(page) + ":" + text.substring(0, block.start(1)).lines().count();
        String yaml = block.group(1).stripTrailing().stripIndent() + "\n";
        if (OTHER_PROGRAMS.stream().noneMatch(yaml::startsWith)) {
          tests.add(DynamicTest.dynamicTest(name, () -> read(name, yaml)));
        }
      }
    }
    assertThat(tests).hasSizeGreaterThan(30);
    return tests;
  }

  @Test
  void a_wrong_example_fails_with_the_messages_of_both_readers() {
    assertThatThrownBy(() -> read("page.md:7", "zones: { bulk: { conections: 4 } }\n"))
        .hasMessageContainingAll("page.md:7", "cluster document", "mailraft.yaml", "conections");
  }

  private static List<Path> pages() throws IOException {
    try (Stream<Path> top = Files.list(ROOT);
        Stream<Path> docs = Files.walk(ROOT.resolve("docs"));
        Stream<Path> examples = Files.walk(ROOT.resolve("ops/examples"))) {
      return Stream.of(top, docs, examples)
          .flatMap(files -> files)
          .filter(file -> file.toString().endsWith(".md"))
          .sorted()
          .toList();
    }
  }

  private void read(String name, String yaml) throws IOException {
    try {
      var _ = ClusterDocumentYaml.parse(yaml, "example");
    } catch (ConfigException asDocument) {
      try {
        var _ = ConfigLoader.load(settingsFile(yaml));
      } catch (ConfigException asSettings) {
        throw new AssertionError(
            "invalid example at %s%nas cluster document: %s%nas mailraft.yaml: %s"
                .formatted(name, asDocument.getMessage(), asSettings.getMessage()),
            asSettings);
      }
    }
  }

  /** Writes settings to a new directory, together with the files that they name. */
  private Path settingsFile(String yaml) throws IOException {
    Path own = Files.createTempDirectory(directory, "example");
    for (MatchResult named : FILE.matcher(yaml).results().toList()) {
      Path file = own.resolve(named.group(1));
      Files.createDirectories(file.getParent());
      Files.writeString(file, "pem");
    }
    return Files.writeString(
        own.resolve("mailraft.yaml"), yaml.replace("/etc/mailraft", own.toString()));
  }
}
