package io.mailraft.build.ci;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code .ci/check-reports}, which decides whether the tests of {@code .ci/run} have passed. */
@Needs(Prerequisite.PYTHON)
class CheckReportsTest {
  private static final Path SCRIPT =
      Path.of(System.getProperty("mailraft.root"), ".ci/check-reports");

  @TempDir Path directory;

  /** Writes a report in the format of Surefire, with one test that has this content. */
  private void report(String className, String content) throws Exception {
    Files.writeString(
        directory.resolve("TEST-p." + className + ".xml"),
        """
        <testsuite name="p.%1$s"><testcase name="works" classname="p.%1$s">%2$s</testcase></testsuite>
        """
            .formatted(className, content));
  }

  private String check(int exitStatus) throws Exception {
    Path list = Files.writeString(directory.resolve("list"), "# Why.\nDiskTest.* | no disk\n");
    Process process =
        new ProcessBuilder(SCRIPT.toString(), list.toString(), directory.toString())
            .redirectErrorStream(true)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isEqualTo(exitStatus);
    return output;
  }

  @Test
  void a_listed_test_can_be_skipped_for_the_listed_reason() throws Exception {
    report("OtherTest", "");
    report("DiskTest", "<skipped>TestAbortedException: Assumption failed: no disk</skipped>");
    assertThat(check(0)).contains("tests: 1 passed, 1 skipped as expected");
    report("OtherTest", "<skipped message='no disk'/>");
    assertThat(check(1)).contains("skipped unexpectedly: OtherTest.works: no disk");
  }

  @ParameterizedTest
  @ValueSource(strings = {"failure", "error", "skipped"})
  void failures_and_other_reasons_fail_the_run(String element) throws Exception {
    report("OtherTest", "");
    report("DiskTest", "<" + element + " message='no root'/>");
    assertThat(check(1)).contains("DiskTest.works: no root");
  }

  @Test
  void a_class_without_results_counts_as_skipped() throws Exception {
    report("OtherTest", "");
    Files.writeString(directory.resolve("TEST-p.DnsTest.xml"), "<testsuite name='p.DnsTest'/>");
    assertThat(check(1)).contains("skipped unexpectedly: DnsTest");
  }

  @Test
  void skipped_tests_of_packages_count() throws Exception {
    Files.writeString(
        directory.resolve("packaging-test.log"), "skipped deb: lintian not found\ndone deb\n");
    assertThat(check(1)).contains("skipped unexpectedly: packaging/test deb: lintian not found");
  }

  @Test
  void a_run_with_only_skipped_tests_fails() throws Exception {
    report("DiskTest", "<skipped message='no disk'/>");
    assertThat(check(1)).contains("tests: 1 skipped as expected");
  }

  @Test
  void the_slowest_classes_of_all_modules_come_first_with_their_wall_and_cpu_time()
      throws Exception {
    report("OtherTest", "");
    Files.writeString(directory.resolve("class-times.txt"), "p.BusyTest 9.0 17.2\n");
    Path module = Files.createDirectory(directory.resolve("module"));
    Files.writeString(module.resolve("class-times.txt"), "p.WaitingTest 40.1 0.9\n");
    assertThat(check(0)).contains("  40 s     1 s  p.WaitingTest\n   9 s    17 s  p.BusyTest\n");
  }

  @Test
  void a_run_without_tests_fails() throws Exception {
    assertThat(check(1)).contains("tests: none");
  }
}
