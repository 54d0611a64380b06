package io.mailraft.config.problem;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.mailraft.config.document.ClusterDocumentReader;
import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.config.yaml.YamlDocument;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Every key and value of the cluster document that is newer than the last release has its format
 * level. {@code packaging/test-data} stores the keys of a release.
 */
final class DocumentKeysTest {
  private static final Path RELEASES = Path.of("src/test/resources/releases");

  /** Keys and values of a release, from the file {@code document-keys-LEVEL.txt}. */
  private record Release(int level, Set<String> paths) {}

  /** Returns the release with the highest level in a directory; empty if there is none. */
  private static Optional<Release> lastRelease(Path directory) throws IOException {
    Optional<Release> last = Optional.empty();
    for (int level = 0; Files.exists(file(directory, level)); level++) {
      last =
          Optional.of(
              new Release(level, new TreeSet<>(Files.readAllLines(file(directory, level)))));
    }
    return last;
  }

  private static Path file(Path directory, int level) {
    return directory.resolve("document-keys-" + level + ".txt");
  }

  private static List<String> problems(Set<String> known, Release release) {
    return problems(
        known,
        release.paths(),
        release.level(),
        known.stream().collect(Collectors.toMap(path -> path, DocumentKeys::since)));
  }

  private static String resource(String name) throws IOException {
    try (InputStream in = DocumentKeysTest.class.getResourceAsStream(name)) {
      return in == null ? "" : new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  private static List<String> problems(
      Set<String> known, Set<String> released, int level, Map<String, Integer> since) {
    List<String> problems = new ArrayList<>();
    known.forEach(path -> {
      int declared = since.getOrDefault(path, 0);
      if (!released.contains(path) && declared != level + 1) {
        problems.add("new, so add to DocumentKeys.SINCE with " + (level + 1) + ": " + path);
      } else if (released.contains(path) && declared > level) {
        problems.add("released already with level " + level + ": " + path);
      }
    });
    released.stream()
        .filter(path -> !known.contains(path))
        .forEach(path -> problems.add("released, so documents in use may hold it: " + path));
    return problems;
  }

  /** Writes the file that {@code packaging/test-data} stores. */
  @Test
  void the_keys_of_this_version_can_be_kept_for_later_ones() throws Exception {
    Set<String> known = ClusterDocumentYaml.keys();
    Path file = Files.createDirectories(Path.of("target")).resolve("document-keys.txt");
    Files.write(file, known);
    assertThat(Files.readAllLines(file)).containsExactlyElementsOf(known);
  }

  @Test
  void new_keys_and_words_declare_their_level() throws Exception {
    Set<String> known = ClusterDocumentYaml.keys();
    List<String> problems = problems(known, lastRelease(RELEASES).orElseThrow());
    if (!problems.isEmpty()) {
      fail(
          "older nodes would not understand the cluster document."
              + " Follow docs/internals/format-changes.md:\n"
              + String.join("\n", problems));
    }
  }

  @Test
  void after_a_release_a_change_of_the_present_keys_is_reported(@TempDir Path directory)
      throws Exception {
    assertThat(lastRelease(directory)).isEmpty();
    Set<String> changed = new TreeSet<>(ClusterDocumentYaml.keys());
    for (int level = 0; level <= DocumentKeys.LEVEL; level++) {
      Files.write(file(directory, level), changed);
    }
    String removed = changed.iterator().next();
    changed.remove(removed);
    changed.add("added");
    assertThat(problems(changed, lastRelease(directory).orElseThrow()))
        .contains(
            "new, so add to DocumentKeys.SINCE with " + (DocumentKeys.LEVEL + 1) + ": added",
            "released, so documents in use may hold it: " + removed);
  }

  @Test
  void all_keys_of_a_complete_document_are_found_without_a_sample() throws Exception {
    ConfigProblems problems = new ConfigProblems("all-keys.yaml");
    var _ =
        YamlDocument.read(
            resource("all-keys.yaml"),
            problems,
            root -> {
              var _ = root.integer("version", 1, 1, 100);
              return ClusterDocumentReader.read(root);
            });
    problems.throwIfAny();
    assertThat(ClusterDocumentYaml.keys()).containsAll(problems.keys().known());
  }

  @Test
  void a_forgotten_level_and_a_removed_key_are_found() {
    Set<String> known = Set.of("zones.*.port", "zones.*.pace");
    assertThat(problems(known, Set.of("zones.*.port", "zones.*.host"), 3, Map.of()))
        .containsExactly(
            "new, so add to DocumentKeys.SINCE with 4: zones.*.pace",
            "released, so documents in use may hold it: zones.*.host");
    assertThat(problems(Set.of("a"), Set.of(), 3, Map.of("a", 4))).isEmpty();
  }

  @Test
  void keys_have_stars_for_names_and_words_stand_behind_their_key() throws Exception {
    assertThat(ClusterDocumentYaml.keys())
        .contains(
            "zones.*.pool[].warmup.perDay", "quotas.accounts.*.unlimited", "receivers.*.per=zone");
  }

  @Test
  void a_newer_key_is_found_with_its_line() {
    DocumentKeys keys = new DocumentKeys(Map.of("zones.*.pace", 2, "zones.*.ipv6=only", 1));
    keys.add("zones.*.pace", true, 4);
    keys.add("zones.*.ipv6=only", true, 3);
    keys.add("zones.*.port", true, 2);
    assertThat(keys.newerThan(0))
        .extracting(DocumentKeys.NewKey::text)
        .containsExactly("zones.*.pace (line 4)", "zones.*.ipv6=only (line 3)");
    assertThat(keys.newerThan(1)).hasSize(1);
    assertThat(keys.newerThan(2)).isEmpty();
  }
}
