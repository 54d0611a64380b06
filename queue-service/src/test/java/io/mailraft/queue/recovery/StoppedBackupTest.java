package io.mailraft.queue.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mailraft.api.backup.BackupEnd;
import io.mailraft.api.backup.BackupHeader;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.StoreMessage;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.QueueCluster;
import io.mailraft.queue.model.QueueSettings;
import io.mailraft.queue.replica.NodeReplicas;
import io.mailraft.replication.raft.host.SalvagedReplica;
import io.mailraft.replication.raft.member.MemberList;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Backups from the damaged files of a stopped node. */
@InTier(Tier.CLUSTER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class StoppedBackupTest {
  private static final int MESSAGES = 300;

  private Path directory;
  private QueueSettings settings;
  private Path replica;
  private final Map<Path, ByteString> original = new HashMap<>();

  private final List<String> problems = new ArrayList<>();

  @BeforeAll
  void fillQueue(@TempDir Path temporary) throws Exception {
    directory = temporary;
    try (QueueCluster cluster = new QueueCluster(directory, 1, 1).startAll()) {
      for (int i = 0; i < MESSAGES; i++) {
        QueueCluster.submit(
            cluster.queue("n1"), QueueCluster.body(i == 0 ? 600_000 : 5_000 + i), 1);
      }
      settings = cluster.settings("n1");
    }
    replica =
        SalvagedReplica.find(
                NodeReplicas.directory(settings),
                settings.cluster().name(),
                "shard-0",
                MemberList.NONE)
            .orElseThrow();
    original.putAll(files());
  }

  private Map<Path, ByteString> files() throws IOException {
    Map<Path, ByteString> files = new HashMap<>();
    try (Stream<Path> all = Files.walk(directory)) {
      for (Path file : all.filter(Files::isRegularFile).toList()) {
        files.put(file, ByteString.copyFrom(Files.readAllBytes(file)));
      }
    }
    return files;
  }

  @BeforeEach
  void repair() throws IOException {
    for (Map.Entry<Path, ByteString> file : original.entrySet()) {
      Files.write(file.getKey(), file.getValue().toByteArray());
    }
  }

  private List<Path> named(String part) {
    List<Path> found =
        original.keySet().stream()
            .filter(
                file -> file.startsWith(replica) && file.getFileName().toString().contains(part))
            .toList();
    assertThat(found).isNotEmpty();
    return found;
  }

  private static void damage(Path file) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    bytes[bytes.length / 2] ^= 1;
    Files.write(file, bytes);
  }

  private void delete(String part) throws IOException {
    for (Path file : named(part)) {
      Files.delete(file);
    }
  }

  /** Returns the number of messages in a backup. */
  private int backup() throws Exception {
    Map<Path, ByteString> before = files();
    List<StoreMessage> messages = new ArrayList<>();
    problems.clear();
    BackupEnd end =
        new StoppedBackup(settings, problems::add)
            .write(
                BackupHeader.newBuilder(),
                new BackupWriter.Output() {
                  @Override
                  public void begin() {
                    assertThat(messages).isEmpty();
                  }

                  @Override
                  public void add(Record record) {
                    if (record.hasStoreMessage()) {
                      messages.add(record.getStoreMessage());
                    }
                  }
                });
    problems.removeIf(line -> !line.startsWith("cannot read "));
    assertThat(files()).isEqualTo(before);
    assertThat(end.getUnreadable()).isEqualTo(problems.size());
    assertThat(end.getDocuments()).isOne();
    assertThat(messages)
        .allMatch(message ->
            message.getChunks() > 0
                || message
                    .getBody()
                    .equals(ByteString.copyFrom(QueueCluster.body((int) message.getBodyBytes()))))
        .extracting(StoreMessage::getId)
        .doesNotHaveDuplicates();
    return messages.size();
  }

  @Test
  void intact_files_have_all_mail() throws Exception {
    assertThat(backup()).isEqualTo(MESSAGES);
    assertThat(problems).isEmpty();
  }

  @Test
  void a_log_whose_end_cannot_be_checked_is_reported() throws Exception {
    delete("log-mark");

    assertThat(backup()).isEqualTo(MESSAGES);
    assertThat(problems).singleElement().asString().contains("log-mark");
  }

  @Test
  void a_replica_without_files_is_reported() throws Exception {
    delete("");

    assertThat(backup()).isZero();
    assertThat(problems).singleElement().asString().contains("has no readable data");
  }

  @ParameterizedTest
  @ValueSource(strings = {".sst", ".blob", "MANIFEST", "CURRENT", "log_"})
  void the_log_and_the_database_replace_each_other(String lost) throws Exception {
    delete(lost);

    assertThat(backup()).as("%s", problems).isEqualTo(MESSAGES);
  }

  @Test
  void a_message_with_damaged_content_is_named() throws Exception {
    delete("log_");
    damage(named(".blob").getFirst());

    assertThat(backup()).isEqualTo(MESSAGES - 1);
    assertThat(problems).filteredOn(problem -> problem.contains("shard-0: message ")).hasSize(1);
  }

  @Test
  void the_log_continues_after_a_damaged_entry() throws Exception {
    delete("CURRENT");
    damage(named("log_").getFirst());

    assertThat(backup()).isGreaterThanOrEqualTo(MESSAGES - 1);
    assertThat(problems).anyMatch(problem -> problem.contains("are damaged or missing"));
  }

  @Test
  void no_damaged_table_loses_mail_without_a_report() throws Exception {
    List<String> all = new ArrayList<>();
    for (Path table : named(".sst")) {
      repair();
      delete("log_");
      damage(table);
      int messages = backup();
      assertThat(messages == MESSAGES || !problems.isEmpty()).as("%s", table).isTrue();
      all.addAll(problems);
    }
    assertThat(all)
        .as("a list that continues after the damage")
        .anyMatch(problem ->
            problem.contains("the list of messages is damaged") && !problem.endsWith("its end"));
  }
}
