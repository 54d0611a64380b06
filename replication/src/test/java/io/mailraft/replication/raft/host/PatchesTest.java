package io.mailraft.replication.raft.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** The patches of Ratis, and the tests that their page names. */
class PatchesTest {
  private static final Path PAGE = RatisBuild.ROOT.resolve("docs/internals/library-corrections.md");
  private static final Pattern SECTION =
      Pattern.compile("(?m)^### ([a-z-]+)\n\n(?:Test: `(replication\\.[\\w.#]+)`|No test fails)");

  @TempDir Path directory;

  private static Stream<MatchResult> sections() throws IOException {
    return SECTION.matcher(Files.readString(PAGE)).results();
  }

  static Stream<Arguments> patchesWithTests() throws IOException {
    return sections()
        .filter(section -> section.group(2) != null)
        .map(section -> Arguments.of(section.group(1), "io.mailraft." + section.group(2)));
  }

  @Test
  void the_page_lists_each_patch() throws IOException {
    assertThat(sections().map(section -> section.group(1) + ".patch"))
        .containsExactlyInAnyOrder(
            RatisBuild.PATCHES.toFile().list((_, name) -> name.endsWith(".patch")));
  }

  @ParameterizedTest
  @MethodSource("patchesWithTests")
  void the_test_of_a_patch_exists(String patch, String test) {
    assertThatCode(() -> RatisBuild.select(test)).as(patch).doesNotThrowAnyException();
  }

  @Test
  void sources_with_another_checksum_are_rejected() throws Exception {
    Files.writeString(
        directory.resolve("SHA256SUMS"),
        Files.readString(RatisBuild.PATCHES.resolve("SHA256SUMS")).replace('4', '5'));

    assertRejected("wrong checksum");
  }

  @Test
  void two_changes_of_one_line_are_rejected() throws Exception {
    Files.copy(RatisBuild.PATCHES.resolve("SHA256SUMS"), directory.resolve("SHA256SUMS"));
    Files.writeString(directory.resolve("a.patch"), "file server/impl/RoleInfo.java\ndelete 3-5\n");
    Files.writeString(
        directory.resolve("b.patch"), "file server/impl/RoleInfo.java\nafter 4\n+;\n");

    assertRejected("b: line 4 of org/apache/ratis/server/impl/RoleInfo.java overlaps");
  }

  private void assertRejected(String error) throws Exception {
    RatisBuild.Result result = RatisBuild.patch(RatisBuild.JARS, directory, directory);
    assertThat(result.status()).isOne();
    assertThat(result.output()).contains(error);
    assertThat(directory.resolve("org")).doesNotExist();
  }

  @InTier(Tier.RATIS_BUGS)
  @ParameterizedTest
  @MethodSource("patchesWithTests")
  void the_test_of_a_patch_fails_without_it(String patch, String test) throws Exception {
    RatisBuild.Result result = new RatisBuild(directory, patch).run(test);

    assertThat(result.status())
        .as("%s without %s:%n%s", test, patch, result.output())
        .isEqualTo(RatisBuild.TEST_FAILED);
    System.out.println(
        "without "
            + patch
            + ", "
            + result.output().substring(result.output().indexOf("test failed: ")));
  }
}
