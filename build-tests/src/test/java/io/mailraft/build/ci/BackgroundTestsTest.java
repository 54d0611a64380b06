package io.mailraft.build.ci;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The plugin {@code background-tests}, in a build of two modules with the real parent POM. */
@Needs(Prerequisite.MAVEN)
class BackgroundTestsTest {
  private static final Path ROOT = Path.of(System.getProperty("mailraft.root"));

  @TempDir Path tree;
  private String parent;

  @BeforeEach
  void createBuild() throws Exception {
    for (String directory : List.of(".mvn", "background-tests")) {
      try (var files = Files.walk(ROOT.resolve(directory))) {
        for (Path file : files.map(ROOT::relativize).toList()) {
          if (!file.startsWith("background-tests/target")) {
            Files.copy(ROOT.resolve(file), tree.resolve(file));
          }
        }
      }
    }
    Files.writeString(
        tree.resolve("pom.xml"),
        Files.readString(ROOT.resolve("pom.xml"))
            .replaceFirst(
                "(?s)<module>harness</module>.*</modules>",
                "<module>low</module><module>high</module></modules>"));
    parent =
        Files.readString(ROOT.resolve("harness/pom.xml"))
            .replaceFirst("(?s).*(<parent>.*</parent>).*", "$1");
    module("low", "", "");
    module(
        "high",
        """
        <dependency>
          <groupId>io.mailraft</groupId><artifactId>low</artifactId><version>${project.version}</version>
        </dependency>
        """,
        "new java.io.File(\"../high-has-run\").createNewFile();");
  }

  private void module(String name, String dependencies, String test) throws Exception {
    Path tests = Files.createDirectories(tree.resolve(name).resolve("src/test/java"));
    Files.writeString(
        tree.resolve(name).resolve("pom.xml"),
        "<project><modelVersion>4.0.0</modelVersion>%s<artifactId>%s</artifactId><dependencies>%s</dependencies></project>"
            .formatted(parent, name, dependencies));
    Files.writeString(
        tests.resolve("SampleTest.java"),
        "class SampleTest { @org.junit.jupiter.api.Test void runs() throws Exception { %s } }"
            .formatted(test));
  }

  private String verify(int status, String... options) throws Exception {
    List<String> command = new ArrayList<>(List.of("mvn", "-B", "--offline", "verify"));
    command.add("-Dmaven.repo.local=" + System.getProperty("localRepository"));
    command.addAll(List.of(options));
    ProcessBuilder builder = new ProcessBuilder(command).directory(tree.toFile());
    builder.environment().keySet().removeIf(name -> name.startsWith("MAVEN_"));
    Process process = builder.redirectErrorStream(true).start();
    String output = process.inputReader().readAllAsString();
    assertThat(process.waitFor()).as(output).isEqualTo(status);
    return output;
  }

  @Test
  void a_module_does_not_wait_for_the_tests_of_its_import_but_the_build_does() throws Exception {
    module(
        "low",
        "",
        """
        for (int i = 0; i < 12_000 && !new java.io.File("../high-has-run").exists(); i++) Thread.sleep(10);
        throw new AssertionError("high has run: " + new java.io.File("../high-has-run").exists());
        """);

    assertThat(verify(1)).contains("high has run: true", "tests have failed in low ");
  }

  @Test
  void a_name_that_matches_no_test_fails_the_build_despite_earlier_reports() throws Exception {
    assertThat(verify(0, "-Dtest=SampleTest")).contains("Tests run: 1");

    assertThat(verify(1, "-Dtest=SimpleTest")).contains("no test matches -Dtest=SimpleTest");
  }
}
