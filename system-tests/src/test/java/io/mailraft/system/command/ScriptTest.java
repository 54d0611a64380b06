package io.mailraft.system.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.ops.Main;
import java.io.BufferedReader;
import java.io.File;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

/** The script {@code mailraft}. */
class ScriptTest {
  private static final Path SCRIPT = Path.of(System.getProperty("mailraft.root"), "mailraft");

  @TempDir private Path directory;

  private record CommandResult(int code, String out, String err) {}

  private CommandResult run(Map<String, String> environment, String... command) throws Exception {
    Path out = directory.resolve("out");
    Path err = directory.resolve("err");
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .redirectOutput(out.toFile())
            .redirectError(err.toFile())
            .redirectInput(new File("/dev/null"))
            .directory(directory.toFile());
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    builder.environment().put("MAILRAFT_CLASSPATH", System.getProperty("java.class.path"));
    builder.environment().putAll(environment);
    int code = builder.start().waitFor();
    return new CommandResult(
        code,
        Files.readString(out, StandardCharsets.UTF_8),
        Files.readString(err, StandardCharsets.UTF_8));
  }

  private CommandResult script(Map<String, String> environment, String... args) throws Exception {
    List<String> command = new ArrayList<>(List.of(SCRIPT.toString()));
    command.addAll(List.of(args));
    return run(environment, command.toArray(String[]::new));
  }

  @Test
  @Needs(Prerequisite.SHELL)
  void the_scripts_have_valid_syntax() throws Exception {
    assertThat(run(Map.of(), "bash", "-n", SCRIPT.toString()))
        .isEqualTo(new CommandResult(0, "", ""));
    Path ci = SCRIPT.resolveSibling(".ci").resolve("run");
    assertThat(run(Map.of(), "bash", "-n", ci.toString())).isEqualTo(new CommandResult(0, "", ""));
  }

  @Test
  void help_lists_all_commands() throws Exception {
    CommandResult result = script(Map.of(), "--help");
    assertThat(result.code()).isZero();
    assertThat(result.out()).contains("  start ");
    for (Class<?> command : Main.class.getAnnotation(CommandLine.Command.class).subcommands()) {
      assertThat(result.out())
          .contains("  " + command.getAnnotation(CommandLine.Command.class).name() + " ");
    }
  }

  @Test
  void without_arguments_it_prints_the_usage_and_exits_with_2() throws Exception {
    CommandResult result = script(Map.of());
    assertThat(result.code()).isEqualTo(2);
    assertThat(result.out()).isEmpty();
    assertThat(result.err()).contains("Usage: mailraft");
  }

  @Test
  @Needs(Prerequisite.SHELL)
  void arguments_and_the_exit_status_are_passed_on_if_the_path_has_blanks() throws Exception {
    Path link = Files.createDirectory(directory.resolve("a b")).resolve("mail raft");
    Files.createSymbolicLink(link, SCRIPT);
    CommandResult version = run(Map.of(), link.toString(), "--version");
    assertThat(version.code()).as(version.err()).isZero();
    assertThat(version.out()).startsWith("mailraft ");
    assertThat(run(Map.of(), link.toString(), "status", "--server", "a b:x").err())
        .contains("'a b:x' is not HOST:PORT");
  }

  @Test
  void java_options_are_used_and_can_select_another_collector() throws Exception {
    CommandResult result =
        script(
            Map.of("MAILRAFT_JAVA_OPTS", "-XX:+UseParallelGC -Xmx64m -XX:+PrintFlagsFinal"),
            "--version");
    assertThat(result.code()).as(result.err()).isZero();
    assertThat(result.out())
        .containsPattern("MaxHeapSize += 67108864 ")
        .containsPattern("UseParallelGC += true")
        .containsPattern("UseSerialGC += false")
        .containsPattern("ExitOnOutOfMemoryError += true");
  }

  @Test
  @Needs(Prerequisite.ROOT)
  void a_link_of_the_node_user_does_not_make_root_create_a_directory_elsewhere() throws Exception {
    Path target = Files.createDirectory(directory.resolve("target"));
    Files.setPosixFilePermissions(target, PosixFilePermissions.fromString("rwxr-xr-x"));
    Path home = Files.createDirectory(directory.resolve("home"));
    Files.createSymbolicLink(home.resolve("link"), target);
    Files.setOwner(
        home, home.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("nobody"));
    Path settings =
        Files.writeString(
            directory.resolve("mailraft.yaml"),
            "node: { user: nobody, dataDir: " + home.resolve("link/data") + " }");
    // The settings for logs of tests would add lines to the output that the script reads.
    String classes =
        Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
            .filter(entry -> !entry.endsWith("test-classes"))
            .collect(Collectors.joining(File.pathSeparator));
    CommandResult result =
        script(Map.of("MAILRAFT_CLASSPATH", classes), "start", "-c", settings.toString());
    assertThat(result.err()).contains("cannot create " + home.resolve("link/data"));
    assertThat(result.code()).isEqualTo(74);
    assertThat(target).isEmptyDirectory();
  }

  @Test
  void a_node_that_cannot_unpack_its_native_libraries_exits_with_advice() throws Exception {
    Path settings =
        Files.writeString(
            directory.resolve("mailraft.yaml"),
            "node: { dataDir: " + directory.resolve("data") + " }");
    CommandResult result =
        script(
            Map.of("MAILRAFT_JAVA_OPTS", "-Djava.io.tmpdir=/proc"),
            "start",
            "-c",
            settings.toString());
    assertThat(result.err()).contains("-Djava.io.tmpdir=DIR").doesNotContain("Exception in thread");
    assertThat(result.code()).isEqualTo(74);
  }

  @Test
  void the_error_for_a_missing_build_says_that_building_is_disabled() throws Exception {
    Path copy = Files.createDirectory(directory.resolve("copy of it")).resolve("mailraft");
    Files.copy(SCRIPT, copy, StandardCopyOption.COPY_ATTRIBUTES);
    CommandResult result =
        run(Map.of("MAILRAFT_CLASSPATH", "", "MAILRAFT_BUILD", "no"), copy.toString(), "status");
    assertThat(result.code()).isEqualTo(70);
    assertThat(result.err()).contains("there is no build below");
  }

  @Test
  void a_failed_build_prints_its_log() throws Exception {
    Project project = new Project();
    project.program(project.maven, "#!/bin/sh\necho it is broken\nexit 1\n");
    CommandResult result = run(project.environment(""), project.script.toString(), "status");
    assertThat(result.code()).isEqualTo(70);
    assertThat(result.err()).contains("it is broken").contains("the build failed");
    assertThat(result.out()).isEmpty();
  }

  @Test
  void a_build_that_fails_with_an_old_maven_names_the_required_version() throws Exception {
    Project project = new Project();
    project.program(project.maven, "#!/bin/sh\necho Apache Maven 3.8.7\ntest \"$2\" = --version\n");
    CommandResult result = run(project.environment(""), project.script.toString(), "status");
    assertThat(result.code()).isEqualTo(70);
    assertThat(result.err()).contains("Maven 3.8.7 is too old: install Maven 3.10 or later");
  }

  @Test
  void a_build_shows_its_modules_and_creates_caches_only_on_request() throws Exception {
    Project project = new Project();
    project.program(
        project.maven,
        Files.readString(project.maven)
            + "echo '[INFO] Building Mailraft: queue-raft 1.0   [8/17]'\n");
    CommandResult result = run(project.environment(""), project.script.toString(), "status");
    assertThat(result.err()).contains(" s  module 8/17: queue-raft");
    assertThat(Path.of(result.out().strip()).getParent().resolveSibling("node.aot")).doesNotExist();
    assertThat(project.ran("aot").getParent().resolveSibling("node.aot")).exists();
  }

  @ParameterizedTest
  @CsvSource({
    "ID=debian VERSION_ID=12, apt install temurin-25-jdk",
    "ID=ubuntu ID_LIKE=debian, apt install openjdk-25-jdk-headless",
    "ID=rocky ID_LIKE=rhel, dnf install java-25-openjdk-devel",
    "ID=other, unpack Temurin 25"
  })
  @Needs({Prerequisite.ROOT, Prerequisite.SHELL})
  void without_a_jdk_the_error_says_how_to_get_one(String system, String advice) throws Exception {
    Path release = Files.writeString(directory.resolve("os-release"), system);
    String hideJdks =
        """
        mount --bind "$0" /etc/os-release
        for each in /usr/lib*/jvm; do mount -t tmpfs tmpfs "$each"; done
        exec "$1" status
        """;
    CommandResult result =
        run(
            Map.of("JAVA_HOME", ""),
            "unshare",
            "--mount",
            "sh",
            "-c",
            hideJdks,
            release.toString(),
            SCRIPT.toString());
    assertThat(result.err()).contains("no JDK 25 or later found", advice);
    assertThat(result.code()).isEqualTo(70);
  }

  /**
   * Project whose source is always newer than its build, with scripts instead of Maven and the JDK.
   */
  private final class Project {
    /** Prints the class path and exits at the end of its input. */
    private static final String JAVA =
        """
        #!/bin/sh
        case "$*" in *Training*) shift $(($# - 2)); touch "$@"; exit 0 ;; esac
        while [ "$1" != -cp ]; do shift; done
        echo "$2"
        cat
        """;

    private final Path root = Files.createDirectories(directory.resolve("some project"));
    private final Path script = root.resolve("mailraft");
    private final Path maven = root.resolve("bin/mvn");

    Project() throws Exception {
      Files.copy(SCRIPT, script, StandardCopyOption.COPY_ATTRIBUTES);
      Files.copy(
          SCRIPT.resolveSibling("packaging/source-tree.sh"),
          Files.createDirectory(root.resolve("packaging")).resolve("source-tree.sh"));
      Files.createDirectories(root.resolve("ops/src/main"));
      Files.writeString(root.resolve("ops/pom.xml"), "");
      Path source = Files.writeString(root.resolve("pom.xml"), "");
      Files.setLastModifiedTime(source, FileTime.from(Instant.parse("2100-01-01T00:00:00Z")));
      Files.createDirectories(maven.getParent());
      Files.createDirectories(root.resolve("jdk/bin"));
      Files.writeString(root.resolve("jdk/release"), "JAVA_VERSION=\"25.0.1\"\n");
      program(root.resolve("jdk/bin/java"), JAVA);
      String lib = "ops/target/mailraft/lib";
      program(maven, "#!/bin/sh\nmkdir -p " + lib + " && echo > " + lib + "/mailraft.jar\n");
    }

    void program(Path file, String text) throws Exception {
      Files.writeString(file, text);
      assertThat(file.toFile().setExecutable(true)).isTrue();
    }

    Map<String, String> environment(String build) {
      String path = maven.getParent() + ":" + System.getenv("PATH");
      return Map.of(
          "MAILRAFT_CLASSPATH",
          "",
          "MAILRAFT_BUILD",
          build,
          "JAVA_HOME",
          root.resolve("jdk").toString(),
          "PATH",
          path);
    }

    /** Runs the script until it exits, and returns the jar on its class path. */
    Path ran(String build) throws Exception {
      CommandResult result = run(environment(build), script.toString(), "status");
      assertThat(result.code()).as(result.err()).isZero();
      return Path.of(result.out().strip());
    }
  }

  @Test
  void a_build_removes_the_torture_jar_of_an_earlier_version() throws Exception {
    Project project = new Project();
    Path target = Files.createDirectories(project.root.resolve("torture/target"));
    Path earlier = Files.createFile(target.resolve("mailraft-torture-0.0.1.jar"));
    assertThat(project.ran("")).exists();
    assertThat(earlier).doesNotExist();
  }

  @Test
  void a_build_keeps_the_jars_of_running_processes() throws Exception {
    Project project = new Project();
    ProcessBuilder builder = new ProcessBuilder(project.script.toString(), "start");
    builder.environment().putAll(project.environment(""));
    Process running = builder.redirectError(directory.resolve("of node").toFile()).start();
    Path first;
    try (BufferedReader out = running.inputReader()) {
      first = Path.of(out.readLine());
      assertThat(first).exists();
      Path second = project.ran("");
      assertThat(second).exists().isNotEqualTo(first);
      assertThat(first).exists();
      assertThat(project.ran("no")).isEqualTo(second);
      running.getOutputStream().close();
      assertThat(running.waitFor()).isZero();
      assertThat(project.ran("")).exists().isNotEqualTo(second);
      assertThat(first).doesNotExist();
      assertThat(second).doesNotExist();
    } finally {
      running.destroyForcibly();
    }
  }

  @Test
  void an_installed_copy_runs_the_jars_beside_it_and_never_builds() throws Exception {
    Project project = new Project();
    Files.delete(project.root.resolve("pom.xml"));
    Files.delete(project.root.resolve("packaging/source-tree.sh"));
    Path jar = Files.createDirectory(project.root.resolve("lib")).resolve("mailraft.jar");
    Files.writeString(jar, "");
    project.program(project.maven, "#!/bin/sh\nexit 1\n");
    assertThat(project.ran("")).isEqualTo(jar);
    assertThat(project.root.resolve("ops/target")).doesNotExist();
  }

  @Test
  void commands_get_the_libraries_that_the_build_has_listed() throws Exception {
    Project project = new Project();
    Files.delete(project.root.resolve("pom.xml"));
    Path lib = Files.createDirectory(project.root.resolve("lib"));
    Files.createFile(lib.resolve("mailraft-ops-1.jar"));
    Files.createFile(lib.resolve("of-nodes.jar"));
    Files.writeString(lib.resolve("commands.classpath"), "LIB/a.jar:LIB/b.jar");
    assertThat(project.ran(""))
        .hasToString("%1$s/mailraft-ops-1.jar:%1$s/a.jar:%1$s/b.jar".formatted(lib));
  }

  @ParameterizedTest
  @CsvSource({
    "-Xmx0600m, 629145600, Serial",
    "-Xmx1G -Xmx2g, 2147483648, G1",
    "-Xmx1g -XX:+UseSerialGC, 1073741824, Serial"
  })
  void the_heap_of_the_operator_selects_the_collector(String options, long bytes, String collector)
      throws Exception {
    assertThat(
            script(
                    Map.of("MAILRAFT_JAVA_OPTS", options + " -XX:+PrintCommandLineFlags"),
                    "start",
                    "--help")
                .out())
        .contains("MaxHeapSize=" + bytes + " ", "+Use" + collector + "GC");
  }

  @ParameterizedTest
  @CsvSource({
    "max, max, 8192, G1",
    "max, 400000, 1024, G1",
    "max, 25000, 512, Serial",
    "2147483648, max, 512, Serial",
    "536870912, max, 160, Serial"
  })
  @Needs({Prerequisite.ROOT, Prerequisite.SHELL})
  void the_defaults_follow_a_large_machine_and_its_control_groups(
      String memory, String cpu, long mib, String collector) throws Exception {
    String largeMachine =
        """
        echo "MemTotal: 134217728 kB" >meminfo && mount --bind meminfo /proc/meminfo &&
        mount -t tmpfs tmpfs /sys/fs/cgroup && mkdir /sys/fs/cgroup/memory || exit
        for group in /sys/fs/cgroup /sys/fs/cgroup/memory; do
          echo "$1" >$group/memory.max; echo "$2 100000" >$group/cpu.max
        done
        echo "echo 32" >nproc && chmod +x nproc
        PATH="$PWD:$PATH" exec "$0" start --help
        """;
    CommandResult result =
        run(
            Map.of("MAILRAFT_JAVA_OPTS", "-XX:+PrintCommandLineFlags"),
            "unshare",
            "--mount",
            "sh",
            "-c",
            largeMachine,
            SCRIPT.toString(),
            memory,
            cpu);
    assertThat(result.out())
        .as(result.err())
        .contains("MaxHeapSize=" + (mib << 20) + " ", "+Use" + collector + "GC");
  }

  @Test
  void a_directory_without_settings_is_refused_with_the_remedy() throws Exception {
    CommandResult result = script(Map.of(), "start", "-d", directory.toString());
    assertThat(result.code()).isEqualTo(78);
    assertThat(result.err()).contains("create it with \"mailraft init " + directory + "\"");
  }

  @Test
  void a_failed_build_keeps_the_previous_build() throws Exception {
    Project project = new Project();
    Path first = project.ran("");
    project.program(project.maven, "#!/bin/sh\nexit 1\n");
    CommandResult result = run(project.environment(""), project.script.toString(), "status");
    assertThat(result.err()).contains("the build failed");
    assertThat(project.ran("no")).isEqualTo(first).exists();
  }
}
