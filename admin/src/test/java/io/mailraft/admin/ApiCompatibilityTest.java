package io.mailraft.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that clients of the last release can use the admin API, and that it states all roles.
 * {@code packaging/test-data} stores the API of a release.
 */
class ApiCompatibilityTest {
  private static final Path RELEASES = Path.of("src/test/resources/releases");
  private static final String FILE = "admin-api.txt";

  /** Returns the API that is stored in a directory. */
  private static Map<String, String> lastRelease(Path directory) throws IOException {
    return Files.readAllLines(directory.resolve(FILE)).stream()
        .map(line -> line.split(" = ", 2))
        .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1]));
  }

  /** Writes the file that {@code packaging/test-data} stores. */
  private static void store(Map<String, String> api, Path directory) throws IOException {
    Files.write(
        Files.createDirectories(directory).resolve(FILE),
        api.entrySet().stream().map(entry -> entry.getKey() + " = " + entry.getValue()).toList());
  }

  /** Returns the changes that break clients of a release. */
  private static List<String> problems(Map<String, String> released, Map<String, String> current) {
    List<String> problems = new ArrayList<>();
    released.forEach((name, value) -> {
      String now = current.get(name);
      if (now == null) {
        problems.add("removed or renamed: " + name + " = " + value);
      } else if (!now.equals(value)) {
        problems.add("changed: " + name + " = " + value + " is now " + now);
      }
    });
    return problems;
  }

  /** Writes the file that {@code packaging/test-data} stores. */
  @Test
  void the_api_of_this_version_can_be_kept_for_later_ones() throws Exception {
    Map<String, String> current = ApiListing.of(ApiListing.files());
    store(current, Path.of("target"));
    assertThat(lastRelease(Path.of("target"))).isEqualTo(current);
  }

  @Test
  void clients_of_the_last_release_can_use_the_api() throws Exception {
    Map<String, String> current = ApiListing.of(ApiListing.files());
    List<String> problems = problems(lastRelease(RELEASES), current);
    if (!problems.isEmpty()) {
      fail(
          "clients of the last release could not use the admin API."
              + " Follow docs/internals/format-changes.md:\n"
              + String.join("\n", problems));
    }
  }

  @Test
  void after_a_release_a_change_of_the_present_api_is_reported(@TempDir Path directory)
      throws Exception {
    Map<String, String> changed = new TreeMap<>(ApiListing.of(ApiListing.files()));
    store(changed, directory);
    assertThat(problems(lastRelease(directory), changed)).isEmpty();
    String name = changed.keySet().iterator().next();
    String removed = changed.remove(name);
    assertThat(problems(lastRelease(directory), changed))
        .containsExactly("removed or renamed: " + name + " = " + removed);
  }

  @Test
  void changes_are_reported() {
    assertThat(
            problems(
                Map.of(
                    "field A.renumbered", "1 string",
                    "field A.retyped", "2 uint32",
                    "field A.same", "3 string",
                    "method S.Gone", "A -> B"),
                Map.of(
                    "field A.renumbered", "4 string",
                    "field A.retyped", "2 string",
                    "field A.same", "3 string",
                    "field A.added", "5 string")))
        .containsExactlyInAnyOrder(
            "changed: field A.renumbered = 1 string is now 4 string",
            "changed: field A.retyped = 2 uint32 is now 2 string",
            "removed or renamed: method S.Gone = A -> B");
  }
}
