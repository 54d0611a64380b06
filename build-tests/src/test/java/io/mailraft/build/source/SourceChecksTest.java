package io.mailraft.build.source;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each check must find the violations in a sample, with their lines, and accept correct code. */
final class SourceChecksTest {
  private static final String MAIN = "node/src/main/java/io/mailraft/node/";

  @TempDir Path directory;

  private static SourceFile main(String name, String text) {
    return new SourceFile(MAIN + name, text);
  }

  @Test
  void only_main_classes_may_call_exit() {
    String text =
        "class A {\n  void a() {\n    System.exit(1); // A comment is not enough.\n  }\n}\n";
    assertThat(SourceChecks.exits(main("A.java", text)))
        .hasToString("[" + MAIN + "A.java:3: only Main classes can call exit]");
    assertThat(SourceChecks.exits(main("Main.java", text))).isEmpty();
    assertThat(
            SourceChecks.exits(main("A.java", "// System.exit(1)\nString s = \"System.exit(1)\";")))
        .isEmpty();
  }

  @Test
  void a_sleep_needs_a_comment() {
    for (String sleep :
        List.of("Thread.sleep(1);", "TimeUnit.SECONDS.sleep(1);", "Thread . sleep (1);")) {
      assertThat(SourceChecks.sleeps(main("A.java", "a();\n" + sleep)))
          .extracting(Finding::line)
          .containsExactly(2);
      assertThat(SourceChecks.sleeps(new SourceFile("node/src/test/java/A.java", sleep)))
          .hasSize(1);
      assertThat(SourceChecks.sleeps(main("A.java", sleep + " // The disk is slow."))).isEmpty();
      assertThat(SourceChecks.sleeps(main("A.java", "// The disk is slow.\n" + sleep))).isEmpty();
      assertThat(SourceChecks.sleeps(main("A.java", "// The disk is slow.\na();\n" + sleep)))
          .hasSize(1);
      assertThat(SourceChecks.sleeps(main("A.java", "a(); // Comment of another line.\n" + sleep)))
          .hasSize(1);
    }
  }

  @Test
  void reading_the_wall_clock_needs_a_comment() {
    for (String read :
        List.of("long t = System.currentTimeMillis();", "Instant.now();", "Clock.systemUTC();")) {
      assertThat(SourceChecks.wallClock(main("A.java", read))).hasSize(1);
      assertThat(SourceChecks.wallClock(main("A.java", "// For users.\n" + read))).isEmpty();
      assertThat(SourceChecks.wallClock(new SourceFile("node/src/test/java/A.java", read)))
          .isEmpty();
    }
    assertThat(SourceChecks.wallClock(main("A.java", "long t = System.nanoTime();"))).isEmpty();
  }

  @Test
  void state_machines_must_not_read_a_clock_even_with_a_comment() {
    String text =
        "class X {\n  // A comment is not enough.\n  long t = System.currentTimeMillis();\n}";
    String folder = "queue-raft/src/main/java/io/mailraft/queue/";
    assertThat(
            SourceChecks.deterministicApply(
                new SourceFile(folder + "shard/ShardStateMachine.java", text)))
        .extracting(Finding::line)
        .containsExactly(3);
    assertThat(
            SourceChecks.deterministicApply(
                new SourceFile(folder + "control/NodeRecord.java", text)))
        .hasSize(1);
    assertThat(
            SourceChecks.deterministicApply(
                new SourceFile(folder + "shard/ShardLeader.java", text)))
        .isEmpty();
    for (String head :
        List.of(
            "class X implements ReplicatedState {",
            "class X implements A, ReplicatedState {",
            "class X extends BaseStateMachine {")) {
      assertThat(
              SourceChecks.deterministicApply(
                  new SourceFile(folder + "raft/X.java", text.replace("class X {", head))))
          .as(head)
          .hasSize(1);
    }
    for (String choice :
        List.of(
            "System.nanoTime()",
            "Instant.now()",
            "new Random()",
            "UUID.randomUUID()",
            "Math.random()")) {
      assertThat(
              SourceChecks.deterministicApply(
                  new SourceFile(
                      folder + "shard/ShardStateMachine.java", "Object o = " + choice + ";")))
          .as(choice)
          .hasSize(1);
    }
  }

  @Test
  void print_stack_trace_is_not_allowed() {
    assertThat(
            SourceChecks.stackTraces(
                main("A.java", "try {\n} catch (E e) {\n  e.printStackTrace();\n}")))
        .extracting(Finding::line)
        .containsExactly(3);
  }

  @Test
  void notes_need_an_owner() {
    String note = "TO" + "DO";
    assertThat(SourceChecks.notesWithoutOwner(main("A.java", "int a;\n// " + note + ": later")))
        .extracting(Finding::line)
        .containsExactly(2);
    assertThat(SourceChecks.notesWithoutOwner(main("A.java", "// " + note + "(ann): later")))
        .isEmpty();
    assertThat(SourceChecks.notesWithoutOwner(main("A.java", "String s = \"" + note + "\";")))
        .isEmpty();
    assertThat(SourceChecks.notesWithoutOwner(new SourceFile("mailraft", "# " + "FIX" + "ME")))
        .hasSize(1);
  }

  @Test
  void code_and_comments_are_ascii() {
    assertThat(SourceChecks.nonAscii(main("A.java", "int a;\n// a \u2014 b")))
        .hasToString("[" + MAIN + "A.java:2: U+2014 is not ASCII]");
    assertThat(SourceChecks.nonAscii(main("A.java", "int \u00fc;"))).hasSize(1);
    assertThat(SourceChecks.nonAscii(main("A.java", "String s = \"\u2013\";"))).isEmpty();
    assertThat(SourceChecks.nonAscii(new SourceFile("a/src/test/java/A.java", "// \u2014")))
        .isEmpty();
  }

  @Test
  void headings_of_a_package_info_are_in_order_and_have_text() {
    String page =
        """
        /**
         * A thing.
         *
         * <h2>Purpose</h2>
         * x
         * <h2>Invariants</h2>
         * x
         * <h2>Threads</h2>
         * x
         * <h2>Failure</h2>
         * x
         * <h2>Security</h2>
         * x
         * <h2>Known limits</h2>
         * x
         */
        @NullMarked
        package a;
        """;
    assertThat(SourceChecks.packagePage(main("package-info.java", page))).isEmpty();
    assertThat(
            SourceChecks.packagePage(
                main(
                    "package-info.java",
                    page.replace("Threads", "x").replace("Purpose", "Threads"))))
        .extracting(Finding::text)
        .containsExactly("Threads is out of order");
    assertThat(
            SourceChecks.packagePage(
                main(
                    "package-info.java",
                    page.replace("<h2>Failure</h2>\n * x", "<h2>Failure</h2>"))))
        .hasToString("[" + MAIN + "package-info.java:10: no text below Failure]");
    assertThat(
            SourceChecks.packagePage(main("package-info.java", page.replace("@NullMarked\n", ""))))
        .extracting(Finding::text)
        .containsExactly("the package is not @NullMarked");
  }

  @Test
  void every_package_needs_a_package_info() {
    SourceFile page = main("package-info.java", "package a;");
    SourceFile lonely = main("smtp/A.java", "class A {}");
    assertThat(SourceChecks.missingPages(List.of(page, main("A.java", ""), lonely)))
        .hasToString("[" + MAIN + "smtp/A.java:1: the package has no package-info.java]");
  }

  @Test
  void a_markdown_page_has_exactly_one_title() {
    assertThat(SourceChecks.pageTitle(new SourceFile("a.md", "# A\n\n```\n# shell\n```\n## B\n")))
        .isEmpty();
    assertThat(SourceChecks.pageTitle(new SourceFile("a.md", "# A\n\n# B\n")))
        .hasToString("[a.md:3: second title; the first one is in line 1]");
    assertThat(SourceChecks.pageTitle(new SourceFile("a.md", "text\n")))
        .hasToString("[a.md:1: the page has no title]");
  }

  @Test
  void a_markdown_page_names_no_commit() {
    assertThat(SourceChecks.commitIds(new SourceFile("a.md", "# A\n\nPassed at `3f9792a9`.\n")))
        .hasToString("[a.md:3: commit id 3f9792a9: describe the present, or name a release]");
    for (String text :
        List.of(
            "Since 5cc60be, the test waits.",
            "It failed at 3f9792a9c01d.",
            "| 0.1.0 | `" + "3f9792a9".repeat(5) + "` |",
            "an earlier build (commit `79995322`)",
            "the commit id 3f9792a9",
            "[the change](https://example.com/mailraft/commit/3f9792a9)",
            "```\nupgrade n3 (version 0.1.0+5cc60be) first\n```",
            "```sh\ngit checkout 5cc60be\n```",
            "```\noutput\n```\nPassed at 5cc60be.")) {
      assertThat(SourceChecks.commitIds(new SourceFile("docs/index.md", text))).as(text).hasSize(1);
    }
    assertThat(SourceChecks.commitIds(new SourceFile("a.md", "5cc60be..3f9792a9"))).hasSize(2);
  }

  @Test
  void other_ids_and_numbers_are_not_commit_ids() {
    for (String text :
        List.of(
            "`mailraft why 1a228e1d3a30000000`",
            "the event `1a2bbc0ebe4-0-11.0`",
            "`<4a122a7a@example.com>` and `6f1c0c52-8a53-4c4e-9d0b-3b1f6d2a7e41`",
            "`Feedback-ID: 7kq2m4xw9d.3f9a1c0b77e2:mailraft`",
            "the key `3f9a1c0b`, or `--id 3f9a1c0b77e2`",
            "the fingerprint `" + "3f9a1c0b".repeat(5) + "`",
            "`" + "3f9a1c0b".repeat(4) + "` or `" + "3f9a1c0b".repeat(8) + "`",
            "1 to `10000000`, at 1798042044",
            "`--algorithm ed25519`, and a defaced page",
            "```\nKEY       ACCOUNT\n3f9a1c0b  shop\n```")) {
      assertThat(SourceChecks.commitIds(new SourceFile("docs/index.md", text))).as(text).isEmpty();
    }
  }

  @Test
  void the_page_on_releases_and_the_table_of_format_levels_can_name_commits() {
    String text = "| level | since |\n|---|---|\n| 1 | `5cc60be` |\n\n| other |\n| 5cc60be |\n";
    assertThat(SourceChecks.commitIds(new SourceFile("RELEASING.md", text))).isEmpty();
    assertThat(SourceChecks.commitIds(new SourceFile("action.yml", text))).isEmpty();
    assertThat(SourceChecks.commitIds(new SourceFile("docs/internals/format-changes.md", text)))
        .extracting(Finding::line)
        .containsExactly(6);
    assertThat(SourceChecks.commitIds(new SourceFile("docs/index.md", text)))
        .extracting(Finding::line)
        .containsExactly(3, 6);
  }

  @Test
  void hosts_of_package_registries_are_not_allowed() {
    for (String host :
        List.of(
            "repo1.maven" + ".org",
            "registry.npmjs" + ".org",
            "pypi" + ".org",
            "deb.debian" + ".org")) {
      assertThat(SourceChecks.registryHosts(new SourceFile("a.xml", "x\nhttps://" + host + "/a")))
          .as(host)
          .extracting(Finding::line)
          .containsExactly(2);
    }
    assertThat(
            SourceChecks.registryHosts(
                new SourceFile(
                    "pom.xml", "http://maven.apache.org/POM/4.0.0 https://example.com/")))
        .isEmpty();
  }

  @Test
  void paths_of_a_single_machine_are_not_allowed() {
    for (String path :
        List.of("/home" + "/ann/x", "\"/root" + "/x\"", "cd /work" + "/x", "/Users" + "/ann")) {
      assertThat(SourceChecks.machinePaths(new SourceFile("run.sh", "x\n" + path)))
          .as(path)
          .hasSize(1);
    }
    for (String path :
        List.of(
            "a/home/b", "https://example.com/work" + "/1", "/var/lib/mailraft", "$X/work" + "/a")) {
      assertThat(SourceChecks.machinePaths(new SourceFile("run.sh", path))).as(path).isEmpty();
    }
  }

  @Test
  void the_parser_separates_code_comments_and_literals() {
    JavaLayers layers =
        JavaLayers.of(
            "a(\"// no\", '\"', \"\\\"\"); // yes\n"
                + "/* b\n"
                + " c */ d();\n"
                + "String t = \"\"\"\n"
                + "  e \"f\" \\\"\"\"\n"
                + "  g\"\"\"; h();\n");
    assertThat(layers.code().stream().map(String::strip))
        .containsExactly(
            "a(\"     \", ' ', \"  \");", "", "d();", "String t = \"\"\"", "", "\"\"\"; h();");
    assertThat(layers.comments().stream().map(String::strip))
        .containsExactly("// yes", "/* b", "c */", "", "", "");
  }

  @Test
  void build_output_is_skipped_and_binary_files_have_no_text() throws Exception {
    for (String path :
        List.of(
            "pom.xml",
            ".mvn/a",
            ".ci/run",
            "a/target/b",
            "data/c",
            "a/data/d",
            ".git/e",
            "f.log")) {
      Path file = directory.resolve(path);
      Files.createDirectories(file.getParent());
      Files.writeString(file, "text");
    }
    Files.write(directory.resolve("g.bin"), new byte[] {1, 0, 2});
    assertThat(SourceTree.read(directory))
        .extracting(SourceFile::path)
        .containsExactlyInAnyOrder("pom.xml", ".mvn/a", ".ci/run", "a/data/d", "g.bin");
    assertThat(SourceTree.read(directory))
        .filteredOn(file -> file.text().isEmpty())
        .extracting(SourceFile::path)
        .containsExactly("g.bin");
  }
}
