package io.mailraft.system.command;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mailraft.api.BackupEncoder;
import io.mailraft.api.backup.BackupEnd;
import io.mailraft.api.backup.BackupRecord;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.DeliveryLedger;
import io.mailraft.demo.cluster.LocalCluster;
import io.mailraft.demo.cluster.NodeEnvironment;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.demo.cluster.TestMessage;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.ops.backup.BackupFile;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.CommandResult;
import io.mailraft.system.cluster.HttpCalls;
import io.mailraft.testkit.SesSigner;
import java.io.IOException;
import java.io.StringReader;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Backup of a cluster, and restore into a new one. */
@InTier(Tier.CLUSTER)
class BackupTest {
  private static final Pattern LINK_TOKEN = Pattern.compile("#login=(\\S+)");
  private static final int MESSAGES = 8;

  private final DeliveryLedger ledger = new DeliveryLedger();
  private SmtpSink sink;

  @BeforeEach
  void startSink() throws IOException {
    sink = SmtpSink.start(SmtpSink.Options.of(ledger::arrived).withKeep(SmtpSink.Keep.CONTENT));
  }

  @AfterEach
  void stopSink() throws IOException {
    sink.close();
  }

  @TempDir private Path directory;

  private static String run(NodeProcess node, int status, String... command) {
    return CommandResult.expect(status, node, command);
  }

  private LocalCluster start() throws Exception {
    return start(LocalCluster.Options.of(1, sink.port()).withShards(2));
  }

  private static LocalCluster start(LocalCluster.Options options) throws Exception {
    LocalCluster cluster = LocalCluster.create(options);
    try {
      cluster.startAll(ClusterRun.TIMEOUT);
      return cluster;
    } catch (Exception e) {
      cluster.close();
      throw e;
    }
  }

  private void submit(NodeProcess node, TestMessage message) throws IOException {
    ledger.planned(message);
    try (SmtpClientSession session = SmtpClientSession.open(node.smtp(), ClusterRun.TIMEOUT)) {
      assertThat(session.submit(message)).isInstanceOf(SmtpClientSession.Submitted.Accepted.class);
      session.quit();
    }
    ledger.accepted(message, node.id(), Duration.ZERO);
  }

  /** Copies the key for secrets, as an operator does after the loss of all disks. */
  private static void useKey(LocalCluster cluster, Path key) throws Exception {
    NodeProcess node = cluster.node("n1");
    node.stop(ClusterRun.TIMEOUT);
    Files.copy(
        key,
        node.dataDirectory().resolve("secrets.key"),
        StandardCopyOption.REPLACE_EXISTING,
        StandardCopyOption.COPY_ATTRIBUTES);
    node.start();
    cluster.awaitReady(node, ClusterRun.TIMEOUT);
  }

  private static Path damaged(Path backup, String name) throws IOException {
    byte[] content = Files.readAllBytes(backup);
    content[content.length / 2] ^= 1;
    return Files.write(backup.resolveSibling(name), content);
  }

  /** Returns a backup with another address in the suppression list, and a correct checksum. */
  private static Path forged(Path backup) throws Exception {
    BackupFile original = BackupFile.open(backup, Optional.empty());
    BackupEncoder encoder = new BackupEncoder();
    encoder.add(BackupRecord.newBuilder().setHeader(original.header()).build());
    List<BackupRecord> records = new ArrayList<>();
    original.read(records::addAll);
    for (BackupRecord record : records.subList(0, records.size() - 1)) {
      String bytes = record.toByteString().toString(ISO_8859_1);
      encoder.add(BackupRecord.parseFrom(bytes.replace("ada@", "eve@").getBytes(ISO_8859_1)));
    }
    encoder.end(original.end(), BackupEnd::getMac);
    return Files.write(backup.resolveSibling("forged"), encoder.take().toByteArray());
  }

  /** Returns an unencrypted file that contains its key, as a forger would write it. */
  private static Path decrypted(Path backup, String passphrase) throws Exception {
    BackupFile original = BackupFile.open(backup, Optional.of(passphrase));
    BackupEncoder encoder = new BackupEncoder();
    encoder.add(BackupRecord.newBuilder().setHeader(original.header()).build());
    original.read(batch -> batch.stream().filter(BackupRecord::hasChange).forEach(encoder::add));
    encoder.end(original.end(), BackupEnd::getMac);
    return Files.write(backup.resolveSibling("decrypted"), encoder.take().toByteArray());
  }

  @Test
  void backups_from_before_and_after_a_rotation_are_restored() throws Exception {
    String older = directory.resolve("older.backup").toString();
    String olderEncrypted = directory.resolve("older-encrypted.backup").toString();
    Path later = directory.resolve("later.backup");
    Path key = directory.resolve("secrets.key");
    String passphrase =
        Files.writeString(directory.resolve("passphrase"), "correct horse battery\n").toString();
    String wrong =
        Files.writeString(directory.resolve("wrong"), "incorrect horse battery").toString();
    String brief = Files.writeString(directory.resolve("brief"), "horse").toString();
    try (LocalCluster lost = start()) {
      NodeProcess node = lost.node("n1");
      run(node, 0, "suppression", "add", "ada@example.net", "--reason", "asked");
      run(node, 0, "dkim", "generate", "example.com", "--selector", "s1");
      run(node, 0, "send", "bob@example.net");
      Await.until(
          ClusterRun.TIMEOUT,
          "the mail is counted",
          () -> run(node, 0, "stats").contains("100.00%"));
      run(node, 0, "backup", older);
      run(node, 0, "backup", "--passphrase-file", passphrase, olderEncrypted);
      assertThat(run(node, 0, "node", "rotate-keys"))
          .contains("replaced on n1", "has no certificate");
      assertThat(run(node, 2, "backup", "--passphrase-file", brief, later.toString()))
          .contains("too short");
      assertThat(run(node, 0, "backup", "--passphrase-file", passphrase, later.toString()))
          .contains("contains the key for secrets")
          .doesNotContain("warning");
      Files.copy(node.dataDirectory().resolve("secrets.key"), key);
    }
    assertThat(Files.readString(later, ISO_8859_1)).doesNotContain("example", "suppression");
    assertThat(BackupFile.open(Path.of(older), Optional.empty()).end().getKeysList()).isEmpty();
    // The rotation has encrypted all secrets again, so the earlier key is not needed.
    assertThat(BackupFile.open(later, Optional.of("correct horse battery")).keys())
        .containsExactly(ByteString.fromHex(Files.readAllLines(key).getFirst()));
    byte[] content = Files.readAllBytes(later);
    Path truncated =
        Files.write(directory.resolve("truncated"), Arrays.copyOf(content, content.length - 1));

    try (LocalCluster cluster = start()) {
      NodeProcess node = cluster.node("n1");
      String file = later.toString();
      assertThat(run(node, 1, "restore", older, "--without-secrets")).contains("--unverified");
      assertThat(run(node, 1, "restore", file)).contains("is encrypted");
      assertThat(run(node, 1, "restore", file, "--passphrase-file", wrong))
          .contains("passphrase is wrong");
      assertThat(run(node, 1, "restore", older, "--passphrase-file", passphrase))
          .contains("not an encrypted backup");
      assertThat(run(node, 1, "restore", truncated.toString(), "--passphrase-file", passphrase))
          .contains("damaged");
      assertThat(run(node, 1, "restore", decrypted(later, "correct horse battery").toString()))
          .contains("nobody has changed the backup", "--without-secrets");
      run(node, 0, "restore", file, "--passphrase-file", passphrase, "--without-secrets");
      assertThat(run(node, 0, "suppression", "list")).contains("ada@example.net");
      assertThat(run(node, 0, "stats")).containsPattern("TOTAL +1 +1 ");
    }
    try (LocalCluster cluster = start()) {
      NodeProcess node = cluster.node("n1");
      useKey(cluster, key);
      assertThat(run(node, 1, "restore", older)).contains("was replaced since", "--old-key");
      // A stolen machine can have the passphrase in addition to the old key.
      assertThat(run(node, 1, "restore", olderEncrypted, "--passphrase-file", passphrase))
          .contains("was replaced since", "--old-key");
      run(node, 0, "restore", older, "--old-key");
      assertThat(run(node, 0, "domain", "list")).contains("example.com", "s1");
    }
  }

  @Test
  void the_passphrase_is_enough_for_three_nodes_with_a_key_of_their_own() throws Exception {
    String backup = directory.resolve("cluster.backup").toString();
    String passphrase =
        Files.writeString(directory.resolve("passphrase"), "correct horse battery").toString();
    List<String> oldKeys;
    Properties printed = new Properties();
    SesSigner signer;
    try (LocalCluster lost = start()) {
      NodeProcess node = lost.node("n1");
      run(node, 0, "account", "add", "shop", "--generate");
      printed.load(new StringReader(run(node, 0, "account", "key", "add", "shop", "--ses")));
      signer =
          new SesSigner(
              printed.getProperty("AWS_ACCESS_KEY_ID"),
              printed.getProperty("AWS_SECRET_ACCESS_KEY"));
      assertThat(run(node, 0, "account", "show", "shop"))
          .containsPattern(signer.keyId() + " +SES ");
      run(node, 0, "node", "rotate-keys");
      assertThat(status(signer, node)).isEqualTo(200);
      node.kill();
      // As before a rotation: the first key has encrypted no secret yet.
      Path key = node.dataDirectory().resolve("secrets.key");
      oldKeys =
          Files.readAllLines(
              Files.writeString(key, "ab".repeat(32) + "\n" + Files.readString(key)));
      assertThat(
              CommandResult.expectLocal(
                  0,
                  node,
                  "backup",
                  backup,
                  "--passphrase-file",
                  passphrase,
                  "--data-dir",
                  node.dataDirectory().toString(),
                  "-c",
                  node.configFile().toString()))
          .contains("contains the key for secrets");
    }
    Path ownKey = Files.writeString(directory.resolve("own.key"), "cd".repeat(32));
    Files.setPosixFilePermissions(ownKey, PosixFilePermissions.fromString("r--------"));
    NodeEnvironment readOnly =
        NodeEnvironment.DEFAULT.withVariables(
            Map.of("MAILRAFT_CONFIG_NODE_SECRETSKEYFILE", ownKey.toString()));

    try (LocalCluster cluster =
        start(
            LocalCluster.Options.of(3, sink.port())
                .withShards(2)
                .withEnvironments(Map.of("n1", readOnly, "n2", readOnly, "n3", readOnly)))) {
      run(cluster.node("n2"), 0, "restore", backup, "--passphrase-file", passphrase);
      for (NodeProcess node : cluster.nodes()) {
        Await.until(ClusterRun.TIMEOUT, "the key works", () -> status(signer, node) == 200);
      }
      assertThat(ownKey).hasContent("cd".repeat(32));
      Path again = directory.resolve("again.backup");
      run(cluster.node("n1"), 0, "backup", again.toString());
      String stored = Files.readString(again, ISO_8859_1) + run(cluster.node("n1"), 0, "audit");
      for (String key : oldKeys) {
        byte[] bytes = HexFormat.of().parseHex(key);
        assertThat(stored)
            .doesNotContain(
                key, new String(bytes, ISO_8859_1), Base64.getEncoder().encodeToString(bytes));
      }
    }
  }

  private static int status(SesSigner signer, NodeProcess node) {
    HttpRequest request =
        signer.get(
            "http://%s:%d/v2/email/account"
                .formatted(node.http().getAddress().getHostAddress(), node.http().getPort()));
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client.sendAsync(request, BodyHandlers.discarding()).join().statusCode();
    }
  }

  @Test
  void a_new_cluster_gets_the_state_of_a_lost_one() throws Exception {
    Path backup = directory.resolve("cluster.backup");
    Path key = directory.resolve("secrets.key");
    try (LocalCluster lost = start()) {
      NodeProcess node = lost.node("n1");
      Path document = directory.resolve("document.yaml");
      Files.writeString(document, run(node, 0, "config", "get") + "blocklistPause: 5h\n");
      run(node, 0, "config", "apply", "-f", document.toString(), "--reason", "pause");
      run(node, 0, "suppression", "add", "ada@example.net", "--reason", "asked");
      run(node, 0, "dkim", "generate", "example.com", "--selector", "s1");
      run(node, 0, "suspend", "--zone", "default", "--reason", "maintenance");
      run(node, 0, "account", "add", "shop", "--generate");
      beginSession(node);
      run(node, 0, "console", "login"); // This link stays unused.
      for (int number = 0; number < MESSAGES; number++) {
        submit(node, TestMessage.of(1, number, number == 0 ? 2_000_000 : 1000, 4));
      }
      run(
          node,
          0,
          "message",
          "hold",
          "--sender",
          "s1@sender.example",
          "--reason",
          "check",
          "--yes");
      assertThat(run(node, 0, "backup", "--queue", backup.toString()))
          .contains(
              MESSAGES + " messages",
              "2 versions of the cluster document",
              "secrets.key on node n1",
              "warning: the backup is not encrypted");
      assertThat(run(node, 1, "backup", backup.toString())).contains("exists");
      assertThat(run(node, 1, "restore", backup.toString())).contains("only a new cluster");
      Files.copy(node.dataDirectory().resolve("secrets.key"), key);
    }
    assertThat(sink.messages()).isZero(); // The zone is suspended.
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(backup)))
        .isEqualTo("rw-------");
    assertThat(directory).isDirectoryNotContaining("glob:**.partial");
    // The names of these namespaces are in the module of the nodes.
    assertThat(Files.readString(backup, ISO_8859_1))
        .contains("suppression", "accounts", "dkim-keys")
        .doesNotContain("secrets-keys", "helo-names", "console-logins", "console-sessions");

    try (LocalCluster cluster = start()) {
      NodeProcess node = cluster.node("n1");
      assertThat(run(node, 1, "restore", backup.toString())).contains("Stop the node, replace");
      useKey(cluster, key);
      assertThat(run(node, 1, "restore", damaged(backup, "damaged").toString()))
          .contains("is damaged");
      assertThat(run(node, 1, "restore", forged(backup).toString())).contains("not authentic");
      assertThat(run(node, 1, "restore", "--unverified", "--old-key", forged(backup).toString()))
          .contains("not authentic");
      assertThat(run(node, 0, "suppression", "list")).doesNotContain("example.net");
      assertThat(run(node, 0, "restore", backup.toString()))
          .contains(MESSAGES + " messages", "message release --tag restored")
          .doesNotContain("incomplete");
      assertThat(run(node, 0, "config", "history")).contains("version 2 of a backup", "pause");
      assertThat(run(node, 0, "config", "get")).contains("blocklistPause: 5h");
      assertThat(run(node, 0, "suppression", "list")).contains("ada@example.net", "asked");
      assertThat(run(node, 0, "domain", "list")).contains("example.com", "s1");
      assertThat(run(node, 0, "account", "list")).contains("shop");
      assertThat(run(node, 0, "status")).contains("maintenance");
      assertThat(run(node, 1, "restore", backup.toString())).contains("already restored");

      run(node, 0, "resume", "--zone", "default", "--reason", "restored");
      assertThat(run(node, 0, "message", "list", "--tag", "restored-held"))
          .contains("s1@sender.example");
      run(node, 0, "message", "release", "--tag", "restored", "--reason", "restored", "--yes");
      Await.until(
          ClusterRun.TIMEOUT, "released mail arrives", () -> sink.messages() >= MESSAGES - 1);
      assertThat(run(node, 0, "message", "list", "--state", "held")).contains("s1@sender.example");
      run(node, 0, "message", "release", "--tag", "restored-held", "--reason", "ok", "--yes");
      ledger.awaitAllArrived(ClusterRun.TIMEOUT);
      cluster.awaitDrained(ClusterRun.TIMEOUT);
      assertThat(ledger.report().clean()).as("%s", ledger.report()).isTrue();
    }
  }

  private void beginSession(NodeProcess node) throws Exception {
    Matcher token = LINK_TOKEN.matcher(run(node, 0, "console", "login"));
    assertThat(token.find()).isTrue();
    try (HttpCalls http = new HttpCalls(node)) {
      byte[] body = ("{\"token\": \"" + token.group(1) + "\"}").getBytes(ISO_8859_1);
      assertThat(http.post("/v1/session", HttpCalls.JSON, body).status()).isBetween(200, 204);
    }
  }
}
