package io.mailraft.build.source;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Runs all source checks on the repository. */
@InTier(Tier.LINT)
final class SourceTreeTest {

  @Test
  void all_files_pass_the_source_checks() throws Exception {
    List<SourceFile> files = SourceTree.read(Path.of(System.getProperty("mailraft.root", "..")));
    assertThat(files).as("checked files").hasSizeGreaterThan(50);
    assertThat(files).extracting(SourceFile::path).contains("pom.xml", ".mvn/errorprone.config");
    List<Finding> findings = new ArrayList<>(SourceChecks.missingPages(files));
    ReferenceChecks references = new ReferenceChecks(files);
    for (SourceFile file : files) {
      findings.addAll(references.check(file));
      for (Function<SourceFile, List<Finding>> check : SourceChecks.all()) {
        findings.addAll(check.apply(file));
      }
    }
    String report = findings.stream().map(Finding::toString).collect(Collectors.joining("\n"));
    if (!findings.isEmpty()) {
      fail("violations of the source checks:\n" + report);
    }
  }
}
