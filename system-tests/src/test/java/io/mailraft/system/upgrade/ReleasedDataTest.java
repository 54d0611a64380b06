package io.mailraft.system.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.mailraft.api.admin.ZoneStatus;
import io.mailraft.api.client.UnreachableException;
import io.mailraft.demo.SessionPoint;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.LocalCluster;
import io.mailraft.demo.cluster.NodeEnvironment;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.demo.cluster.TestMessage;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.ops.Main;
import io.mailraft.system.cluster.ClusterRun;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;
import java.util.zip.Deflater;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine.Help.Ansi;

/**
 * Starts a node of this version on the data directory of each release, and delivers its mail. Does
 * the same with a new node that restores a backup of the release.
 *
 * <p>The archives {@code data-VERSION.zip} contain the data directory of a killed node, its backup,
 * and the list of its open deliveries. {@code packaging/test-data} writes them.
 */
@InTier(Tier.CLUSTER)
class ReleasedDataTest {
  private static final Path RELEASES = Path.of("src/test/resources/releases");

  /** While an archive is written, the remote host accepts this recipient. */
  private static final String NOW = "now@d1.example";

  /** While an archive is written, the remote host defers this recipient. */
  private static final String LATER = "later@d2.example";

  private static final String NEVER = "never@d3.example";
  private static final String HELD = "held@d4.example";

  /** Files that the node creates again. They contain names of this machine. */
  private static final String OMITTED = "LOG.*|OPTIONS.*|in_use\\.lock";

  private static final String DATA = "data/";

  private static final String BACKUP = "cluster.backup";
  private static final String PASSPHRASE = "correct horse battery";

  /** One line for each open delivery: id of the message, recipient, SHA-256 of the body. */
  private static final String OPEN = "open.txt";

  private static final int LARGE_BYTES = 300_000;
  private static final int MESSAGES = 20;

  @TempDir private Path directory;

  /** Accepted deliveries, in the form of {@link #OPEN}. Notifications to senders are omitted. */
  private final Collection<String> arrived = new ConcurrentLinkedQueue<>();

  static Stream<Path> releases() throws IOException {
    try (Stream<Path> files = Files.list(RELEASES)) {
      return files
          .filter(file -> file.getFileName().toString().matches("data-.*\\.zip"))
          .sorted()
          .toList()
          .stream();
    }
  }

  @ParameterizedTest
  @MethodSource("releases")
  void i2_this_version_delivers_the_mail_of_a_release(Path archive) {
    assertThatCode(() -> replay(archive))
        .as(
            "this version must deliver the mail in %s."
                + " Follow docs/internals/format-changes.md",
            archive)
        .doesNotThrowAnyException();
  }

  @ParameterizedTest
  @MethodSource("releases")
  void i2_this_version_restores_the_backup_of_a_release(Path archive) throws Exception {
    Path unpacked = directory.resolve("unpacked");
    unpack(archive, unpacked);
    Path data = Files.createDirectories(directory.resolve("new"));
    // The backups of the first releases lack the key.
    Files.copy(
        unpacked.resolve(DATA + "secrets.key"),
        data.resolve("secrets.key"),
        StandardCopyOption.COPY_ATTRIBUTES);
    try (SmtpSink sink = sink(SinkScript.OBEDIENT);
        LocalCluster cluster = cluster(sink, data)) {
      NodeProcess node = start(cluster, sink);
      run(node, "restore", unpacked.resolve(BACKUP).toString(), "--passphrase-file", passphrase());
      assertThat(run(node, "message", "list", "--tag", "restored-held"))
          .contains(HELD)
          .doesNotContain(LATER);
      checkAndDeliver(cluster, sink, unpacked);
    }
  }

  private String passphrase() throws IOException {
    return Files.writeString(directory.resolve("passphrase"), PASSPHRASE).toString();
  }

  /** Writes the archive that {@code packaging/test-data} stores. */
  @Test
  void i2_the_data_of_this_version_can_be_kept_for_later_ones() throws Exception {
    Path archive = Path.of("target/released-data.zip");
    write(archive);
    arrived.clear();
    replay(archive);
  }

  private void replay(Path archive) throws Exception {
    Path unpacked = directory.resolve("unpacked");
    unpack(archive, unpacked);
    try (SmtpSink sink = sink(SinkScript.OBEDIENT);
        LocalCluster cluster = cluster(sink, unpacked.resolve(DATA))) {
      start(cluster, sink);
      checkAndDeliver(cluster, sink, unpacked);
    }
  }

  private static NodeProcess start(LocalCluster cluster, SmtpSink sink) throws Exception {
    NodeProcess node = cluster.node("n1");
    // The stored document has the port of the former sink. Old mail expires if an attempt fails.
    node.start("--sink", "127.0.0.1:" + sink.port());
    cluster.awaitReady(node, ClusterRun.TIMEOUT);
    return node;
  }

  private void checkAndDeliver(LocalCluster cluster, SmtpSink sink, Path unpacked)
      throws Exception {
    List<String> open = Files.readAllLines(unpacked.resolve(OPEN));
    assertThat(open).hasSizeGreaterThan(MESSAGES);
    NodeProcess node = cluster.node("n1");
    assertThat(run(node, "config", "get")).contains("blocklistPause: 5h");
    assertThat(run(node, "suppression", "list")).contains("ada@example.net", "asked");
    assertThat(run(node, "domain", "list")).contains("example.com", "s1");
    assertThat(run(node, "account", "list")).contains("shop");
    assertThat(run(node, "secret", "list")).contains("relay");
    assertThat(run(node, "verify-state")).contains("shard-0");
    assertThat(run(node, "message", "list", "--state", "held")).contains(HELD);

    apply(node, "port: \\d+", "port: " + sink.port());
    run(node, "message", "release", "--reason", "test", "--yes");
    Await.until(ClusterRun.TIMEOUT, "open mail arrives", () -> arrived.size() >= open.size());
    cluster.awaitDrained(ClusterRun.TIMEOUT);
    assertThat(arrived).containsExactlyInAnyOrderElementsOf(open);
  }

  /** Creates a data directory with settings and with mail in each state, and writes the archive. */
  private void write(Path archive) throws Exception {
    Path data = Files.createDirectories(directory.resolve("written"));
    List<String> open = new ArrayList<>();
    try (SmtpSink sink = sink(ReleasedDataTest::action);
        LocalCluster cluster = cluster(sink, data)) {
      cluster.startAll(ClusterRun.TIMEOUT);
      NodeProcess node = cluster.node("n1");
      apply(node, "\\z", "blocklistPause: 5h\n");
      run(node, "suppression", "add", "ada@example.net", "--reason", "asked");
      run(node, "dkim", "generate", "example.com", "--selector", "s1");
      run(node, "account", "add", "shop", "--generate");
      Path secret = Files.writeString(directory.resolve("secret"), "s3cret");
      run(node, "secret", "set", "relay", "--file", secret.toString());

      run(node, "suspend", "--domain", "d4.example", "--reason", "test");
      submit(node, "held", HELD, "held\r\n", open);
      run(node, "message", "hold", "--domain", "d4.example", "--reason", "test", "--yes");
      run(node, "resume", "--domain", "d4.example", "--reason", "test");
      // Larger than one record of the log.
      submit(
          node,
          "large",
          LATER,
          new String(TestMessage.randomContent("", LARGE_BYTES), StandardCharsets.US_ASCII),
          open);
      submit(node, "first", open);
      awaitOpen(cluster, node, open.size());
      // The next start reads the first half from the database, and the second half from the log.
      assertThat(node.stop(ClusterRun.TIMEOUT)).isZero();
      cluster.startAll(ClusterRun.TIMEOUT);
      submit(node, "second", open);
      awaitOpen(cluster, node, open.size());
      run(
          node,
          "backup",
          "--queue",
          directory.resolve(BACKUP).toString(),
          "--passphrase-file",
          passphrase());
      node.kill();
    }
    pack(archive, data, open);
  }

  private static SinkAction action(SessionPoint point) {
    return switch (point.stage() == SessionStage.RCPT ? point.argument() : "") {
      case LATER -> SinkAction.reply("451 4.3.2 Not now");
      case NEVER -> SinkAction.reply("550 5.1.1 Unknown user");
      default -> SinkAction.PROCEED;
    };
  }

  private SmtpSink sink(SinkScript script) throws IOException {
    return SmtpSink.start(
        SmtpSink.Options.of(received ->
                TestMessage.seen(received.content())
                    .ifPresent(seen ->
                        received
                            .recipients()
                            .forEach(recipient ->
                                arrived.add(line(seen.id(), recipient, seen.bodySha256())))))
            .withScript(script));
  }

  private static LocalCluster cluster(SmtpSink sink, Path data) throws IOException {
    return LocalCluster.create(
        LocalCluster.Options.of(1, sink.port())
            .withSettings("delivery: { retry: [2s] }\n")
            .withEnvironments(Map.of("n1", NodeEnvironment.DEFAULT.withData(data))));
  }

  private static String run(NodeProcess node, String... command) {
    StringWriter text = new StringWriter();
    PrintWriter out = new PrintWriter(text, true);
    List<String> line = new ArrayList<>(List.of(command));
    line.addAll(node.serverOptions());
    assertThat(Main.run(out, out, Ansi.OFF, line.toArray(String[]::new)))
        .as("%s: %s", List.of(command), text)
        .isZero();
    return text.toString();
  }

  /** Replaces a part of the cluster document. */
  private void apply(NodeProcess node, String pattern, String replacement) throws IOException {
    // Relative, because the audit log in the archive has this name.
    Path document = Path.of("target/released-document.yaml");
    Files.writeString(document, run(node, "config", "get").replaceFirst(pattern, replacement));
    run(node, "config", "apply", "-f", document.toString(), "--reason", "test");
  }

  /** Submits messages to recipients that the remote host accepts, defers and rejects. */
  private static void submit(NodeProcess node, String prefix, List<String> open)
      throws IOException {
    for (int number = 0; number < MESSAGES; number++) {
      String id = prefix + "-" + number;
      submit(node, id + "-now", NOW, id + "\r\n", new ArrayList<>());
      submit(node, id + "-later", LATER, id + "\r\n", open);
    }
    submit(node, prefix + "-never", NEVER, "never\r\n", new ArrayList<>());
  }

  private static void submit(
      NodeProcess node, String id, String recipient, String body, List<String> open)
      throws IOException {
    String content =
        "From: <ann@example.org>\r\nSubject: %s\r\n%s: %s\r\n\r\n%s"
            .formatted(id, TestMessage.ID_HEADER, id, body);
    TestMessage message =
        TestMessage.withContent(
            id, "ann@example.org", List.of(recipient), content.getBytes(StandardCharsets.US_ASCII));
    try (SmtpClientSession session = SmtpClientSession.open(node.smtp(), ClusterRun.TIMEOUT)) {
      assertThat(session.submit(message)).isInstanceOf(SmtpClientSession.Submitted.Accepted.class);
      session.quit();
    }
    open.add(line(id, recipient, message.bodySha256()));
  }

  private static String line(String id, String recipient, String bodySha256) {
    return id + " " + recipient + " " + bodySha256;
  }

  /** Waits until only this number of deliveries is open, and each of them was attempted or held. */
  private static void awaitOpen(LocalCluster cluster, NodeProcess node, int deliveries)
      throws Exception {
    Await.until(
        ClusterRun.TIMEOUT,
        deliveries + " deliveries are deferred or held",
        () -> {
          try {
            List<ZoneStatus> zones = cluster.status(node).getZonesList();
            return zones.stream().allMatch(zone -> zone.getQueued() + zone.getActive() == 0)
                && zones.stream().mapToLong(zone -> zone.getDeferred() + zone.getHeld()).sum()
                    == deliveries;
          } catch (UnreachableException e) {
            return false;
          }
        });
  }

  private void pack(Path archive, Path data, List<String> open) throws IOException {
    List<Path> files;
    try (Stream<Path> tree = Files.walk(data)) {
      files =
          tree.filter(Files::isRegularFile)
              .filter(file -> !file.getFileName().toString().matches(OMITTED))
              .sorted()
              .toList();
    }
    Files.createDirectories(archive.toAbsolutePath().getParent());
    try (ZipOutputStream zip = new ZipOutputStream(Files.newOutputStream(archive))) {
      zip.setLevel(Deflater.BEST_COMPRESSION);
      zip.putNextEntry(new ZipEntry(OPEN));
      zip.write(String.join("\n", open).getBytes(StandardCharsets.US_ASCII));
      zip.putNextEntry(new ZipEntry(BACKUP));
      Files.copy(directory.resolve(BACKUP), zip);
      for (Path file : files) {
        zip.putNextEntry(new ZipEntry(DATA + data.relativize(file)));
        Files.copy(file, zip);
      }
    }
  }

  /** Unpacks an archive. Only the owner can read the files, as in a data directory. */
  private static void unpack(Path archive, Path directory) throws IOException {
    try (ZipInputStream zip = new ZipInputStream(Files.newInputStream(archive))) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        Path file = directory.resolve(entry.getName());
        Files.createDirectories(file.getParent());
        Files.copy(zip, file);
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
      }
    }
  }
}
