package io.mailraft.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.TestNode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Edits of the settings after the first start, in {@code config check} and in the status. */
@InTier(Tier.CLUSTER)
class IneffectiveSettingsTest {
  private static final String VALID = "0 The settings are valid";

  @TempDir private Path directory;

  /** Returns the exit status and the output. */
  private String check(String... options) {
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(text, true, UTF_8);
    Stream<String> command =
        Stream.of("config", "check", "-c", directory.resolve("mailraft.yaml").toString());
    int status =
        Main.run(Stream.concat(command, Stream.of(options)).toArray(String[]::new), out, out);
    return status + " " + text.toString(UTF_8);
  }

  private void edit(String text) throws IOException {
    Files.move(
        Files.writeString(directory.resolve("new"), text),
        Files.createDirectories(directory.resolve("conf.d")).resolve("a.yaml"),
        StandardCopyOption.ATOMIC_MOVE);
  }

  /** Leaves the data directory as a release without these files has written it. */
  private void deleteRecord() throws IOException {
    Files.deleteIfExists(directory.resolve("data/settings.first"));
  }

  @Test
  void an_edited_key_of_the_cluster_document_is_an_error_until_the_document_agrees()
      throws Exception {
    String error = "78 zones.default.connections: no effect";
    try (TestNode node = TestNode.in(directory).start("blocklistPause: 7h\n")) {
      node.apply("blocklistPause: 8h\n");
      assertThat(check()).startsWith(VALID);

      edit("zones: { default: { connections: 3 } }\n");
      assertThat(check())
          .startsWith(error)
          .contains("mailraft config apply --patch '{zones: {default: {connections: 3}}}' -c ");
      node.stop();
      assertThat(check()).startsWith(error);
      deleteRecord();
      assertThat(check()).startsWith(error);

      node.restartWithFiles();
      node.awaitProblem("warning file: A setting has no effect: zones.default.connections: ");
      node.apply("zones: { default: { $SINK, connections: 3 } }\n");
      Await.until(TestNode.TIMEOUT, "the check succeeds", () -> check().startsWith(VALID));
      node.awaitNoProblem("no effect");
      node.apply("zones: { default: { $SINK, connections: 4 } }\n");
      assertThat(check()).startsWith(VALID);

      node.stop();
      deleteRecord();
      assertThat(check()).startsWith(VALID);
    }
  }

  @Test
  void a_key_that_was_removed_under_an_earlier_release_is_found() throws Exception {
    edit("blocklistPause: 7h\n");
    try (TestNode node = TestNode.in(directory).start()) {
      node.stop();
      deleteRecord();
      edit("");
      assertThat(check()).startsWith("78 ").contains("--patch '{blocklistPause: null}'");
    }
  }

  @Test
  void other_changes_name_the_restart_or_their_command() throws Exception {
    try (TestNode node = TestNode.in(directory).start()) {
      node.restartWithFiles();
      edit("log: { level: warn, subjects: true }\n");
      assertThat(check())
          .startsWith("0 warning: log.subjects: no effect")
          .contains("needs a restart", "run: mailraft start -c ");
      assertThat(check("--reload")).startsWith("78 log.subjects: no effect");

      edit("cluster: { shards: 2, replicas: 3, peers: { n2: '127.0.0.1:1' } }\n");
      assertThat(check())
          .startsWith("78 ")
          .contains("mailraft shard increase --to 2", "mailraft node token")
          .doesNotContain("restart");
      node.awaitProblem("a.yaml:1: cluster.replicas");
      node.awaitNoProblem("need a restart");

      edit("");
      assertThat(check("--reload")).startsWith(VALID);
      node.awaitNoProblem("no effect");
    }
  }
}
