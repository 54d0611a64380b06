package io.mailraft.replication.raft.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.member.StorageMarks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Marks of a node n1, which n2 watches. */
class StorageHistoryTest {
  @TempDir Path directory;
  private final List<String> outdated = new ArrayList<>();

  private StorageHistory start(String node, String disk, long storage) throws IOException {
    StorageHistory history =
        new StorageHistory(
            node, Files.createDirectories(directory.resolve(disk)), _ -> outdated.add(disk));
    history.open(storage);
    return history;
  }

  private void copy() throws IOException {
    Files.copy(
        directory.resolve("original/marks"),
        Files.createDirectory(directory.resolve("copy")).resolve("marks"));
  }

  private static void meet(StorageHistory one, StorageHistory watcher) {
    watcher.onAnswer("n1", one.marks());
    one.onAnswer("n2", watcher.marks());
  }

  private static void run(StorageHistory history, int marks) throws IOException {
    for (int i = 0; i < marks * StorageHistory.REVIEWS_PER_MARK; i++) {
      history.review();
    }
  }

  @Test
  void i1_an_old_copy_is_detected_although_it_has_run_alone_for_longer() throws IOException {
    StorageHistory watcher = start("n2", "watcher", 2);
    StorageHistory original = start("n1", "original", 1);
    meet(original, watcher);
    run(original, 1);
    copy();
    run(original, 1);
    meet(original, watcher);
    run(watcher, 1);
    StorageHistory old = start("n1", "copy", 1);
    run(old, 5);

    StorageHistory restarted = start("n2", "watcher", 2);
    assertThat(restarted.onRequest("n1", old.marks())).isFalse();
    meet(old, restarted);
    meet(original, restarted);

    assertThat(outdated).containsExactly("copy");
  }

  @Test
  void i1_a_fresh_clone_stops_and_its_original_continues() throws IOException {
    StorageHistory watcher = start("n2", "watcher", 2);
    StorageHistory original = start("n1", "original", 1);
    meet(original, watcher);
    copy();
    StorageHistory clone = start("n1", "copy", 1);

    assertThat(watcher.onRequest("n1", clone.marks())).isTrue();
    run(original, 1);
    meet(original, watcher);
    clone.onAnswer("n2", watcher.marks());

    assertThat(outdated).containsExactly("copy");
  }

  @Test
  void a_copy_from_a_drill_with_all_nodes_stops_no_original() throws IOException {
    StorageHistory watcher = start("n2", "watcher", 2);
    meet(start("n1", "original", 1), watcher);
    run(watcher, 1);
    StorageHistory drill = start("n1", "copy", 1);
    meet(drill, start("n2", "other copy", 2));

    assertThat(watcher.onRequest("n1", drill.marks())).isFalse();
    meet(drill, watcher);

    assertThat(outdated).containsExactly("copy");
  }

  @Test
  void i2_a_starting_node_notices_a_running_old_copy() throws IOException {
    StorageHistory watcher = start("n2", "watcher", 2);
    StorageHistory original = start("n1", "original", 1);
    meet(original, watcher);
    copy();
    run(original, 1);
    meet(original, watcher);
    watcher.close();
    StorageHistory restarted = start("n2", "watcher", 2);

    restarted.onAnswer("n1", start("n1", "copy", 1).marks());

    assertThat(restarted.hasMetOldCopy()).isTrue();
  }

  @Test
  void i14_answers_that_arrive_out_of_order_are_no_old_copy() throws IOException {
    StorageHistory watcher = start("n2", "watcher", 2);
    StorageHistory original = start("n1", "original", 1);
    meet(original, watcher);
    watcher.close();
    StorageHistory restarted = start("n2", "watcher", 2);
    StorageMarks first = original.marks();
    run(original, 1);
    StorageMarks second = original.marks();

    restarted.onAnswer("n1", second);
    restarted.onAnswer("n1", first);
    restarted.onAnswer("n1", start("n1", "original", 1).marks());
    restarted.onAnswer("n1", second);

    assertThat(restarted.hasMetOldCopy()).isFalse();
    assertThat(outdated).isEmpty();
  }

  @Test
  void restarts_and_a_new_storage_are_no_copies() throws IOException {
    StorageHistory watcher = start("n2", "watcher", 2);
    meet(start("n1", "original", 1), watcher);

    for (int i = 0; i < StorageHistory.PROCESSES_MAX + 2; i++) {
      start("n1", "original", 1).onAnswer("n2", watcher.marks());
    }
    meet(start("n1", "rejoined", 3), watcher);

    assertThat(outdated).isEmpty();
  }
}
