package io.mailraft.queue.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.log.Entry;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.SetDocument;
import io.mailraft.replication.raft.ApplyResult;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.MemoryStore;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class DocumentTableTest {
  private ControlStateMachine stateMachine = new ControlStateMachine();
  private final MemoryStore store = new MemoryStore(stateMachine.tables());
  private long index = 10;

  DocumentTableTest() {
    stateMachine.load(store);
  }

  private List<ApplyResult> apply(SetDocument.Builder... records) {
    Entry.Builder entry = Entry.newBuilder();
    for (SetDocument.Builder record : records) {
      entry.addRecords(Record.newBuilder().setSetDocument(record));
    }
    AppliedPosition at = new AppliedPosition(1, ++index, index * 1000);
    Batch batch = store.begin();
    List<ApplyResult> results = stateMachine.apply(entry.build(), at, batch);
    store.commit(batch, at);
    stateMachine.applied(at);
    return results;
  }

  private static SetDocument.Builder set(long expected, String yaml) {
    return SetDocument.newBuilder()
        .setExpectedVersion(expected)
        .setYaml(yaml)
        .setAuthor("ann")
        .setKeep(100);
  }

  private ClusterDocument current() {
    return stateMachine.current().document();
  }

  private Optional<ClusterDocument> version(long version) {
    return new DocumentHistory(store).version(version);
  }

  private List<Long> versions() {
    return new DocumentHistory(store)
        .versions().stream().map(DocumentHistory.Version::version).toList();
  }

  private void reload() {
    stateMachine = new ControlStateMachine();
    stateMachine.load(store);
  }

  @Test
  void a_document_replaces_the_version_that_its_author_saw_and_no_other() {
    assertThat(apply(set(0, "a"))).containsExactly(new ApplyResult.Accepted(11, 1));
    assertThat(apply(set(0, "b")).getFirst())
        .isEqualTo(new ApplyResult.Refused(12, "the cluster document is at version 1, not 0"));
    assertThat(apply(set(2, "b")).getFirst()).isInstanceOf(ApplyResult.Refused.class);
    assertThat(apply(set(1, "b"))).containsExactly(new ApplyResult.Accepted(14, 2));
    assertThat(current().yaml()).isEqualTo("b");
  }

  @Test
  void of_two_in_one_entry_that_saw_the_same_version_the_first_wins() {
    apply(set(0, "a"));
    assertThat(apply(set(1, "b"), set(1, "c")))
        .satisfiesExactly(
            first -> assertThat(first).isEqualTo(new ApplyResult.Accepted(12, 2)),
            second -> assertThat(second).isInstanceOf(ApplyResult.Refused.class));
    assertThat(current().yaml()).isEqualTo("b");
    assertThat(versions()).containsExactly(2L, 1L);
  }

  private static SetDocument.Builder restored(long version, String yaml) {
    return set(0, yaml).setRestoredVersion(version).setRestoredMillis(version * 10);
  }

  @Test
  void restored_versions_keep_their_numbers_and_replace_the_document_of_a_new_cluster() {
    apply(set(0, "seed"));
    for (int i = 0; i < 2; i++) { // An interrupted restore can be repeated.
      apply(restored(8, "new"));
      apply(restored(7, "middle"), restored(5, "old"));
      assertThat(current()).isEqualTo(new ClusterDocument(8, "new", "ann", 80));
      assertThat(version(7)).contains(new ClusterDocument(7, "middle", "ann", 70));
      assertThat(versions()).containsExactly(8L, 7L, 5L);
      reload();
    }
    apply(set(8, "next").setKeep(3));
    assertThat(versions()).containsExactly(9L, 8L, 7L);
  }

  @Test
  void a_version_has_its_text_author_time_comment_and_standing_reroutes() {
    apply(set(0, "a: \u00fc").setComment("first").putReroutes("old", "bulk").putReroutes("b", "c"));
    apply(set(1, "b").setAuthor("bob"));
    ClusterDocument first =
        new ClusterDocument(
            1, "a: \u00fc", "ann", 11_000, "first", Map.of("b", "c", "old", "bulk"));
    ClusterDocument second = new ClusterDocument(2, "b", "bob", 12_000);
    assertThat(current()).isEqualTo(second);
    assertThat(version(1)).contains(first);
    assertThat(version(2)).contains(second);
    assertThat(version(3)).isEmpty();
    assertThat(version(0)).isEmpty();
    assertThat(new DocumentHistory(store).versions())
        .containsExactly(
            new DocumentHistory.Version(2, "bob", 12_000, "", 1),
            new DocumentHistory.Version(1, "ann", 11_000, "first", 5));
  }

  @Test
  void reroutes_stand_until_a_record_leaves_them_out() {
    apply(set(0, "a").putReroutes("old", "bulk"));
    assertThat(current().reroutes()).isEqualTo(Map.of("old", "bulk"));
    reload();
    assertThat(current().reroutes()).isEqualTo(Map.of("old", "bulk"));
    apply(set(1, "b"));
    assertThat(current().reroutes()).isEmpty();
  }

  @Test
  void as_many_versions_are_kept_as_the_record_says() {
    apply(set(0, "1"));
    for (int version = 2; version <= 10; version++) {
      apply(set(version - 1, String.valueOf(version)).setKeep(4));
    }
    assertThat(versions()).containsExactly(10L, 9L, 8L, 7L);
    assertThat(version(6)).isEmpty();
    apply(set(10, "11").setKeep(6));
    assertThat(versions()).containsExactly(11L, 10L, 9L, 8L, 7L);
    apply(set(11, "12").setKeep(2));
    assertThat(versions()).containsExactly(12L, 11L);
    apply(set(12, "13").setKeep(1));
    assertThat(versions()).containsExactly(13L);
    assertThat(version(13).map(ClusterDocument::yaml)).contains("13");
  }

  @Test
  void several_versions_of_one_entry_are_trimmed_too() {
    apply(set(0, "1"), set(1, "2"), set(2, "3"), set(3, "4").setKeep(2));
    assertThat(versions()).containsExactly(4L, 3L);
    apply(set(4, "5"), set(5, "6").setKeep(1));
    assertThat(versions()).containsExactly(6L);
  }

  @Test
  void a_record_without_a_number_of_versions_keeps_only_its_own() {
    apply(set(0, "1").setKeep(0));
    apply(set(1, "2").setKeep(0));
    assertThat(versions()).containsExactly(2L);
    apply(set(2, "3"));
    assertThat(versions()).containsExactly(3L, 2L);
    reload();
    apply(set(3, "4").setKeep(2));
    assertThat(versions()).containsExactly(4L, 3L);
  }

  @Test
  void what_is_kept_is_there_after_a_load_and_trimmed_after_it() {
    IntStream.range(0, 5).forEach(version -> apply(set(version, "v" + version)));
    ClusterDocument before = current();
    reload();
    assertThat(current()).isEqualTo(before);
    assertThat(versions()).containsExactly(5L, 4L, 3L, 2L, 1L);
    apply(set(5, "v5").setKeep(3));
    assertThat(versions()).containsExactly(6L, 5L, 4L);
  }

  @Test
  void a_record_that_comes_again_gives_the_same_answer_and_changes_nothing() {
    SetDocument.Builder record = set(0, "a").setToken(77);
    apply(record);
    assertThat(apply(record)).containsExactly(new ApplyResult.Accepted(12, 1));
    apply(set(1, "b").setToken(78));
    // The leader failed, another operator set a document, and only then the record is repeated.
    assertThat(apply(record)).containsExactly(new ApplyResult.Accepted(14, 1));
    reload();
    assertThat(apply(record)).containsExactly(new ApplyResult.Accepted(15, 1));
    assertThat(current().yaml()).isEqualTo("b");
    assertThat(versions()).containsExactly(2L, 1L);
  }

  @Test
  void without_a_token_a_repeat_is_a_conflict() {
    apply(set(0, "a"));
    assertThat(apply(set(0, "a")).getFirst()).isInstanceOf(ApplyResult.Refused.class);
  }

  @Test
  void i8_replicas_that_load_at_any_entry_hold_the_same_rows() {
    long seed = Long.getLong("mailraft.seed", 20_261_206L);
    Random random = new Random(seed);
    ControlStateMachine other = new ControlStateMachine();
    MemoryStore otherStore = new MemoryStore(other.tables());
    other.load(otherStore);
    for (int round = 0; round < 400; round++) {
      Entry.Builder entry = Entry.newBuilder();
      for (int i = random.nextInt(4); i >= 0; i--) {
        entry.addRecords(
            Record.newBuilder()
                .setSetDocument(
                    set(
                            Math.max(0, current().version() + i - random.nextInt(4)),
                            "text " + random.nextInt())
                        .setKeep(random.nextInt(6))
                        .setToken(random.nextInt(3))
                        .putReroutes("z" + random.nextInt(3), "default")
                        .putReroutes("a" + random.nextInt(3), "default")));
      }
      AppliedPosition at = new AppliedPosition(1, ++index, index);
      for (MemoryStore each : List.of(store, otherStore)) {
        ControlStateMachine target = each == store ? stateMachine : other;
        Batch batch = each.begin();
        target.apply(entry.build(), at, batch);
        each.commit(batch, at);
        target.applied(at);
      }
      if (random.nextInt(5) == 0) {
        reload();
      }
      assertThat(rows(store)).as("seed %s, round %s", seed, round).isEqualTo(rows(otherStore));
      assertThat(versions())
          .isEqualTo(
              LongStream.iterate(current().version(), version -> version > 0, v -> v - 1)
                  .limit(versions().size())
                  .boxed()
                  .toList());
    }
    assertThat(current().version()).isGreaterThan(100);
  }

  private static List<String> rows(MemoryStore store) {
    List<String> rows = new ArrayList<>();
    store.scan(
        DocumentRow.TABLE,
        new byte[0],
        new byte[] {(byte) 0xff},
        (key, value) -> {
          rows.add(HexFormat.of().formatHex(key) + HexFormat.of().formatHex(value));
          return true;
        });
    return rows;
  }
}
