package io.mailraft.system.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reports an outdated patch in the normal build, long before {@link MixedVersionsTest} runs. */
class NextReleaseTest {
  @Test
  void the_patch_applies_to_the_present_sources() throws Exception {
    assertThat(NextRelease.apply(NextRelease.PATCH)).isNotEmpty();
  }

  @Test
  void a_missing_file_and_a_missing_or_ambiguous_text_are_reported() {
    for (NextRelease.Edit edit :
        List.of(
            new NextRelease.Edit("missing.proto", "message", ""),
            new NextRelease.Edit("log.proto", "message Missing", ""),
            new NextRelease.Edit("log.proto", "message", ""))) {
      assertThatThrownBy(() -> NextRelease.apply(List.of(edit)))
          .hasMessageContainingAll("adapt NextRelease.PATCH", edit.file());
    }
  }

  @Test
  @Needs(Prerequisite.PROTOC)
  void the_patched_sources_compile(@TempDir Path directory) throws Exception {
    assertThat(NextRelease.build(directory)).isDirectoryRecursivelyContaining("glob:**.class");
  }
}
