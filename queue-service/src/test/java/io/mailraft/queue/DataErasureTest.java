package io.mailraft.queue;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.primitives.Bytes;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.submit.Upload;
import io.mailraft.replication.TestTimeout;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Search for delivered content in all files of three quiet nodes. */
@InTier(Tier.CLUSTER)
class DataErasureTest {
  @TempDir Path directory;
  private final Random random = new Random(1);

  /** Returns content that no compression changes. */
  private byte[] content(int bytes) {
    byte[] content = new byte[bytes];
    random.nextBytes(content);
    return content;
  }

  private List<String> filesWith(byte[] content) {
    byte[] sample = Arrays.copyOfRange(content, 100, 132);
    List<String> found = new ArrayList<>();
    try (Stream<Path> all = Files.walk(directory)) {
      for (Path file : all.filter(Files::isRegularFile).toList()) {
        if (Bytes.indexOf(Files.readAllBytes(file), sample) >= 0) {
          found.add(directory.relativize(file).toString());
        }
      }
    } catch (IOException | UncheckedIOException e) {
      found.add("incomplete search, because the files change: " + e);
    }
    return found;
  }

  private static MessageId schedule(Queue queue, byte[] content, Instant time)
      throws QueueException {
    try (Upload upload = queue.begin(Optional.empty())) {
      upload.write(ByteBuffer.wrap(content));
      return upload.commit(
          QueueCluster.envelope().toBuilder().setSendAtMillis(time.toEpochMilli()).build(),
          QueueCluster.recipients(1));
    }
  }

  @Test
  void i17_delivered_content_leaves_all_files_within_a_day_and_open_mail_stays() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 3, 1).startAll()) {
      cluster.running().forEach(node -> cluster.sink(node).manner(Sink.Manner.DELIVER));
      Queue queue = cluster.queue("n1");
      byte[] small = content(1_000);
      byte[] large = content(50_000);
      byte[] open = content(50_000);
      Instant later = cluster.now().plus(Duration.ofDays(30));
      List<MessageId> waiting =
          List.of(schedule(queue, small, later), schedule(queue, large, later));
      MessageId kept = schedule(queue, open, later);

      // The first round moves the waiting messages into common files of the databases and
      // snapshots.
      cluster.skip(Duration.ofHours(8));
      TestTimeout.await(
          "the logs are cut",
          () -> filesWith(large).stream().allMatch(file -> file.endsWith(".blob")));
      assertThat(filesWith(large)).isNotEmpty();
      assertThat(filesWith(small)).isNotEmpty();

      byte[] prompt = content(2_000);
      List<MessageId> ended = new ArrayList<>(waiting);
      ended.add(QueueCluster.submit(queue, prompt, 1));
      for (MessageId id : waiting) {
        queue.operations().reschedule(id, 0, cluster.now(), "test", _ -> {});
      }
      TestTimeout.await(
          "three messages have ended",
          () ->
              cluster.delivered() == 3
                  && ended.stream().allMatch(id -> queue.browser().message(id).isEmpty()));
      assertThat(filesWith(prompt)).isNotEmpty();

      cluster.skip(Duration.ofHours(9));
      for (byte[] delivered : List.of(prompt, small, large)) {
        TestTimeout.await(
            "no file has the content of " + delivered.length + " bytes",
            () -> filesWith(delivered).isEmpty());
      }

      TestTimeout.await(
          "the journals are empty",
          () ->
              cluster.running().stream()
                  .map(node -> cluster.data(node).resolve("outcomes").toFile())
                  .allMatch(file -> file.isFile() && file.length() == 0));

      cluster.running().forEach(cluster::stop);
      cluster.startAll();
      assertThat(filesWith(open)).isNotEmpty();
      cluster.queue("n2").operations().reschedule(kept, 0, cluster.now(), "test", _ -> {});
      TestTimeout.await(
          "the open message is delivered", () -> cluster.deliveredTimes(kept, 1) == 1);
    }
  }
}
