package io.mailraft.queue.claim;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.mailraft.api.log.Outcome;
import io.mailraft.api.log.OutcomeKind;
import io.mailraft.api.log.Outcomes;
import io.mailraft.queue.model.MessageId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

class OutcomeJournalTest {
  @TempDir private Path directory;

  private Path file() {
    return directory.resolve("outcomes");
  }

  private static Outcomes outcome(int number) {
    return Outcomes.newBuilder()
        .setNode(1)
        .setEpoch(5)
        .addOutcomes(
            Outcome.newBuilder()
                .setId(new MessageId(number, 0).toByteString())
                .setSeq(1)
                .setKind(OutcomeKind.DELIVERED)
                .setReply("250 2.0.0 OK"))
        .build();
  }

  @Test
  void i6_an_unconfirmed_outcome_is_available_to_the_next_process() throws IOException {
    OutcomeJournal before = new OutcomeJournal(file());
    long first = before.append(outcome(1));
    before.append(outcome(2));
    before.remove(first);
    before.written().join();
    // No close: the process was killed.
    OutcomeJournal after = new OutcomeJournal(file());
    assertThat(after.open().values()).contains(outcome(2));
    after.close();
    before.close();
  }

  @Test
  void i6_an_incomplete_last_record_loses_only_its_own_outcome() throws IOException {
    try (OutcomeJournal before = new OutcomeJournal(file())) {
      before.append(outcome(1));
      before.append(outcome(2));
    }
    byte[] bytes = Files.readAllBytes(file());
    for (int cut = 0; cut < bytes.length; cut++) {
      Files.write(file(), Arrays.copyOf(bytes, cut));
      try (OutcomeJournal after = new OutcomeJournal(file())) {
        List<Outcomes> expected = new ArrayList<>();
        if (cut >= bytes.length / 2) {
          expected.add(outcome(1));
        }
        assertThat(after.open().values()).as("cut at %d", cut).containsExactlyElementsOf(expected);
      }
    }
  }

  @Test
  void a_flipped_bit_ends_the_reading_before_it() throws IOException {
    try (OutcomeJournal before = new OutcomeJournal(file())) {
      before.append(outcome(1));
      before.append(outcome(2));
    }
    byte[] bytes = Files.readAllBytes(file());
    bytes[bytes.length - 1] ^= 1;
    Files.write(file(), bytes);
    try (OutcomeJournal after = new OutcomeJournal(file())) {
      assertThat(after.open().values()).containsExactly(outcome(1));
    }
  }

  @Test
  void i6_zeros_after_a_power_failure_are_not_read_as_outcomes() throws IOException {
    try (OutcomeJournal before = new OutcomeJournal(file())) {
      before.append(outcome(1));
      before.append(outcome(2));
    }
    byte[] bytes = Files.readAllBytes(file());
    for (int from = 0; from <= bytes.length; from++) {
      byte[] zeroed = Arrays.copyOf(Arrays.copyOf(bytes, from), bytes.length + 100);
      Files.write(file(), zeroed);
      List<Outcomes> expected = new ArrayList<>();
      if (from >= bytes.length / 2) {
        expected.add(outcome(1));
      }
      if (from == bytes.length) {
        expected.add(outcome(2));
      }
      try (OutcomeJournal after = new OutcomeJournal(file())) {
        assertThat(after.open().values())
            .as("zeros from %d on", from)
            .containsExactlyElementsOf(expected);
      }
    }
  }

  @Test
  void the_file_stays_small_while_outcomes_come_and_go() throws IOException {
    try (OutcomeJournal journal = new OutcomeJournal(file())) {
      long kept = journal.append(outcome(0));
      for (int i = 0; i < 200; i++) {
        comeAndGo(journal);
      }
      assertThat(Files.size(file())).isLessThanOrEqualTo(OutcomeJournal.REWRITE_BYTES);
      assertThat(journal.open()).containsOnlyKeys(kept);
    }
    try (OutcomeJournal after = new OutcomeJournal(file())) {
      assertThat(after.open().values()).contains(outcome(0));
    }
  }

  /** Returns a key that changes when the file is replaced. */
  private Object identity() throws IOException {
    return Files.readAttributes(file(), BasicFileAttributes.class).fileKey();
  }

  /** Adds outcomes, waits for the file, and removes them. */
  private static void comeAndGo(OutcomeJournal journal, int count) {
    List<Long> tickets = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      tickets.add(journal.append(outcome(i)));
    }
    journal.written().join();
    tickets.forEach(journal::remove);
  }

  /** Adds and removes outcomes. Returns after the writer has processed the changes. */
  private static void comeAndGo(OutcomeJournal journal) {
    comeAndGo(journal, 1_000);
    comeAndGo(journal, 1);
  }

  /** Adds outcomes with the given total size and leaves them open. */
  private static void open(OutcomeJournal journal, long bytes) {
    long each = outcome(1).getSerializedSize();
    for (int i = 0; i <= bytes / each; i++) {
      journal.append(outcome(i));
    }
    journal.written().join();
  }

  @Test
  void with_many_open_outcomes_the_file_is_not_rewritten_for_each_confirmation()
      throws IOException {
    try (OutcomeJournal journal = new OutcomeJournal(file())) {
      open(journal, OutcomeJournal.REWRITE_BYTES);
      int rewrites = 0;
      Object before = identity();
      for (int i = 0; i < 200; i++) {
        comeAndGo(journal, 1);
        Object after = identity();
        rewrites += after.equals(before) ? 0 : 1;
        before = after;
      }
      assertThat(rewrites).isLessThanOrEqualTo(1);
    }
  }

  /** Counts the log lines about failed attempts to rewrite the file. */
  private AppenderBase<ILoggingEvent> countFailures(AtomicInteger failures) {
    return new AppenderBase<>() {
      @Override
      protected void append(ILoggingEvent event) {
        String line = event.getFormattedMessage();
        if (line.startsWith("cannot compact the outcome journal")
            && line.contains(file().toString())) {
          failures.incrementAndGet();
        }
      }
    };
  }

  @Test
  void a_failed_rewrite_is_retried_after_the_file_has_grown() throws IOException {
    AtomicInteger failures = new AtomicInteger();
    AppenderBase<ILoggingEvent> appender = countFailures(failures);
    appender.start();
    Logger logger = (Logger) LoggerFactory.getLogger(OutcomeJournal.class);
    logger.addAppender(appender);
    try (OutcomeJournal journal = new OutcomeJournal(file())) {
      // A directory with a file in it prevents the creation of the new file.
      Path obstacle = Files.createDirectory(directory.resolve("outcomes.new"));
      Path inside = Files.createFile(obstacle.resolve("in it"));
      while (failures.get() < 3) {
        comeAndGo(journal);
        assertThat(Files.size(file())).isLessThan(2 * OutcomeJournal.REWRITE_BYTES);
      }
      // Read in this order, because the writer can make another attempt at any time.
      int attempts = failures.get();
      assertThat(Files.size(file()))
          .as("growth before each of %d attempts", attempts)
          .isGreaterThanOrEqualTo(attempts * OutcomeJournal.REWRITE_BYTES / 8);
      Files.delete(inside);
      Files.delete(obstacle);
      while (Files.size(file()) >= OutcomeJournal.REWRITE_BYTES / 8) {
        comeAndGo(journal);
        assertThat(Files.size(file())).isLessThan(2 * OutcomeJournal.REWRITE_BYTES);
      }
    } finally {
      logger.detachAppender(appender);
    }
  }

  @Test
  void i6_a_writer_that_is_interrupted_does_not_close_the_journal() throws Exception {
    try (OutcomeJournal journal = new OutcomeJournal(file())) {
      Thread interrupted =
          Thread.ofVirtual()
              .start(() -> {
                Thread.currentThread().interrupt();
                journal.append(outcome(1));
              });
      interrupted.join();
      journal.append(outcome(2));
      journal.written().join();
      try (OutcomeJournal after = new OutcomeJournal(file())) {
        assertThat(after.open().values()).containsExactly(outcome(1), outcome(2));
      }
    }
  }
}
