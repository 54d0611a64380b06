package io.mailraft.queue.traffic;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.log.ReplyCategory;
import io.mailraft.queue.traffic.TrafficHistory.HostResults;
import io.mailraft.queue.traffic.TrafficHistory.LastResults;
import io.mailraft.queue.traffic.TrafficHistory.Minute;
import io.mailraft.queue.traffic.TrafficHistory.Result;
import io.mailraft.replication.store.AppliedPosition;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TrafficHistoryTest {
  private static final long START = TimeUnit.DAYS.toMillis(20_000);
  private static final String HOST = "mx.example.net [192.0.2.1]";

  private static AppliedPosition at(long index, long minute) {
    return new AppliedPosition(1, index, START + TimeUnit.MINUTES.toMillis(minute));
  }

  private static long minute(long number) {
    return TimeUnit.MILLISECONDS.toMinutes(START) + number;
  }

  private static Minute only(TrafficHistory history, long minute) {
    return history.minutes(Optional.empty(), minute(minute), 1).getFirst();
  }

  private static void deliver(TrafficRecorder recorder, long index, long minute) {
    recorder.begin(at(index, minute));
    recorder.accepted("bulk");
    recorder.ended("bulk", Result.DELIVERED, HOST, "192.0.2.9", 0, "250 ok");
  }

  @Test
  void results_are_counted_by_minute_zone_and_host() {
    TrafficHistory history = new TrafficHistory();
    TrafficRecorder recorder = history.recorder(0);
    deliver(recorder, 1, 0);
    deliver(recorder, 2, 1);
    int full = ReplyCategory.MAILBOX_FULL_VALUE;
    recorder.ended("bulk", Result.DEFERRED, HOST, "192.0.2.9", full, "452 full");
    recorder.ended("other", Result.BOUNCED, "", "", 0, "expired");
    assertThat(history.minutes(Optional.of("bulk"), minute(0), 2))
        .containsExactly(new Minute(1, 1, 0, 0, false), new Minute(1, 1, 1, 0, false));
    assertThat(only(history, 1)).isEqualTo(new Minute(1, 1, 1, 1, false));
    assertThat(history.hostMinutes((zone, host) -> host.equals("mx.example.net"), minute(1), 1))
        .containsExactly(new Minute(0, 1, 1, 0, false));
    long now = START + TimeUnit.SECONDS.toMillis(90);
    assertThat(history.hosts(START, now))
        .singleElement()
        .satisfies(host -> {
          assertThat(host.delivered()).as("1 and half of the minute before").isEqualTo(2);
          assertThat(host.categories())
              .containsExactlyEntriesOf(Map.of(ReplyCategory.MAILBOX_FULL, 1L));
          assertThat(host.lastRefusal()).isEqualTo("452 full");
          assertThat(host.sources()).containsExactly("192.0.2.9");
        });
  }

  @Test
  void the_last_delivery_of_a_zone_is_known_after_a_day_and_a_restart() {
    TrafficHistory history = new TrafficHistory();
    TrafficRecorder recorder = history.recorder(0);
    deliver(recorder, 1, -600);
    deliver(recorder, 2, 0);
    deliver(recorder, 3, 0);
    refuse(recorder, 1440, "192.0.2.9", 1);
    recorder.begin(at(9_000, 2880));

    TrafficHistory.LastDelivery last = new TrafficHistory.LastDelivery(START, 2);
    assertThat(history.lastDelivery("bulk")).isEqualTo(last);
    assertThat(new TrafficHistory(history.save()).lastDelivery("bulk")).isEqualTo(last);
    assertThat(history.lastDelivery("other").millis()).isZero();
  }

  private static void refuse(TrafficRecorder recorder, long minute, String source, int times) {
    recorder.begin(at(1_000 + minute, minute));
    for (int i = 0; i < times; i++) {
      recorder.ended(
          "bulk", Result.DEFERRED, HOST, source, ReplyCategory.RATE_LIMITED_VALUE, "421 later");
    }
  }

  private static LastResults last(TrafficHistory history) {
    return history.lastResults("bulk", Set.of("mx.example.net"));
  }

  @Test
  void earlier_successes_do_not_hide_an_outage_and_its_end_is_seen() {
    TrafficHistory history = new TrafficHistory();
    TrafficRecorder recorder = history.recorder(0);
    recorder.begin(at(1, 0));
    for (int i = 0; i < 500; i++) {
      recorder.ended("bulk", Result.DELIVERED, HOST, "192.0.2.9", 0, "250 ok");
    }
    assertThat(last(history).sinceMillis()).isZero();
    refuse(recorder, 2, "192.0.2.9", 30);
    refuse(recorder, 4, "192.0.2.9", 90);
    assertThat(last(history))
        .isEqualTo(
            new LastResults(0, 90, at(0, 2).stampMillis(), "192.0.2.9", at(0, 4).stampMillis()));
    refuse(recorder, 5, "192.0.2.10", 10);
    assertThat(last(history).source()).as("two addresses are refused").isEmpty();
    recorder.begin(at(2_000, 6));
    for (int i = 0; i < 20; i++) {
      recorder.ended("bulk", Result.DELIVERED, HOST, "192.0.2.9", 0, "250 ok");
    }
    assertThat(last(history)).isEqualTo(new LastResults(20, 0, 0, "", at(0, 6).stampMillis()));
    assertThat(history.lastResults("other", Set.of("mx.example.net")).lastMillis()).isZero();
  }

  @Test
  void refusals_of_single_recipients_are_no_outage() {
    TrafficHistory history = new TrafficHistory();
    TrafficRecorder recorder = history.recorder(0);
    recorder.begin(at(1, 0));
    int unknown = ReplyCategory.RECIPIENT_UNKNOWN_VALUE;
    recorder.ended("bulk", Result.BOUNCED, HOST, "192.0.2.9", unknown, "550 unknown");
    assertThat(last(history).refused()).isZero();
  }

  @Test
  void a_day_is_kept() {
    TrafficHistory history = new TrafficHistory();
    TrafficRecorder recorder = history.recorder(0);
    deliver(recorder, 1, 0);
    deliver(recorder, 2, TrafficHistory.MINUTES_MAX - 1);
    assertThat(only(history, 0).delivered()).isEqualTo(1);
    deliver(recorder, 3, TrafficHistory.MINUTES_MAX + 60);
    assertThat(only(history, 0).delivered()).isZero();
  }

  @Test
  void memory_is_bounded_by_the_number_of_hosts() {
    TrafficHistory history = new TrafficHistory();
    TrafficRecorder recorder = history.recorder(0);
    recorder.begin(at(1, 0));
    for (int i = 0; i < 2 * TrafficHistory.HOSTS_MAX; i++) {
      recorder.ended("bulk", Result.DELIVERED, "mx" + i + ".example", "", 0, "");
      recorder.ended("bulk", Result.DELIVERED, HOST, "", 0, "");
    }
    assertThat(history.hosts(START, START))
        .hasSize(TrafficHistory.HOSTS_MAX)
        .extracting(HostResults::host)
        .contains("mx.example.net");
  }

  @Test
  void entries_that_are_applied_again_after_a_crash_count_once(@TempDir Path directory) {
    Path path = directory.resolve("traffic");
    try (TrafficFile file = TrafficFile.open(path)) {
      TrafficRecorder recorder = file.history().recorder(0);
      recorder.load(AppliedPosition.START);
      deliver(recorder, 1, 0);
      deliver(recorder, 2, 0);
    }
    try (TrafficFile file = TrafficFile.open(path)) {
      TrafficRecorder recorder = file.history().recorder(0);
      recorder.load(at(1, 0));
      deliver(recorder, 2, 0);
      deliver(recorder, 3, 0);
      assertThat(only(file.history(), 0)).isEqualTo(new Minute(3, 3, 0, 0, false));
      assertThat(file.history().sinceMillis()).isZero();
      assertThat(file.history().hosts(START, START))
          .singleElement()
          .satisfies(host -> assertThat(host.delivered()).isEqualTo(3));
    }
  }

  @Test
  void missed_results_are_marked() {
    TrafficHistory history = new TrafficHistory();
    TrafficRecorder recorder = history.recorder(0);
    recorder.load(AppliedPosition.START);
    deliver(recorder, 1, 0);
    recorder.load(at(100, 5));
    deliver(recorder, 101, 7);
    assertThat(only(history, 3).incomplete()).isTrue();
    assertThat(only(history, 7).incomplete()).isFalse();
    TrafficHistory later = new TrafficHistory();
    later.recorder(0).load(at(100, 5));
    assertThat(later.sinceMillis()).isEqualTo(at(100, 5).stampMillis());
    assertThat(only(later, 3).incomplete()).isTrue();
  }

  @Test
  void a_new_log_in_the_same_directory_is_counted() {
    TrafficHistory history = new TrafficHistory();
    TrafficRecorder recorder = history.recorder(0);
    deliver(recorder, 1_000, 0);
    recorder.load(AppliedPosition.START);
    deliver(recorder, 1, 1);
    assertThat(only(history, 1).delivered()).isEqualTo(1);
  }

  @Test
  void a_damaged_file_is_replaced(@TempDir Path directory) throws Exception {
    Path path = Files.write(directory.resolve("traffic"), new byte[] {1, 2, 3});
    try (TrafficFile file = TrafficFile.open(path)) {
      deliver(file.history().recorder(0), 1, 0);
    }
    try (TrafficFile file = TrafficFile.open(path)) {
      assertThat(only(file.history(), 0).delivered()).isEqualTo(1);
    }
  }
}
