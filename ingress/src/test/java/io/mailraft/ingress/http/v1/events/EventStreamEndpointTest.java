package io.mailraft.ingress.http.v1.events;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.linecorp.armeria.server.Server;
import io.mailraft.api.log.AddClusterEvent;
import io.mailraft.api.log.ClusterEventKind;
import io.mailraft.config.ConfigLoader;
import io.mailraft.events.format.EventJson;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.http.server.BlockingCalls;
import io.mailraft.http.server.CallSettings;
import io.mailraft.ingress.http.submission.CursorCipher;
import io.mailraft.ingress.http.submission.ErrorMapper;
import io.mailraft.ingress.http.submission.QueueAccess;
import io.mailraft.queue.LoneQueue;
import io.mailraft.queue.Queue;
import io.mailraft.runtime.memory.HeapBudget;
import io.mailraft.runtime.memory.HeapShare;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Event stream and cursors, with the queue of a single-node cluster. */
@InTier(Tier.CLUSTER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class EventStreamEndpointTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Duration STREAM_MAX = Duration.ofSeconds(2);

  private Queue queue;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    queue = LoneQueue.start(directory);
  }

  @AfterAll
  void stop() throws Exception {
    queue.close();
  }

  @Test
  void a_stream_ends_in_time_and_completely() throws Exception {
    queue.addClusterEvent(
        AddClusterEvent.newBuilder()
            .setKind(ClusterEventKind.ACTION_STARTED)
            .setReceiver("mx1.example.net")
            .setText("3 replies: rate_limited")
            .setUntilMillis(1_900_000_000_000L)
            .build());
    QueueAccess access =
        new QueueAccess(queue, ConfigLoader.defaults().http(), () -> false, _ -> {});
    EventStreamEndpoint stream =
        new EventStreamEndpoint(access, new EventJson(queue::cluster), STREAM_MAX);
    HeapBudget heap = new HeapBudget(HeapShare.SUBMISSIONS);
    CallSettings settings =
        new CallSettings(TIMEOUT, TIMEOUT, heap, _ -> Optional.empty(), ErrorMapper::of);
    try (BlockingCalls calls = new BlockingCalls(4, settings);
        Server server =
            Server.builder()
                .http(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0))
                .service("/events", calls.service(stream))
                .build();
        HttpClient client = HttpClient.newHttpClient()) {
      server.start().join();
      long begin = System.nanoTime();
      // The client fails if the response breaks off.
      HttpResponse<String> answer =
          client.send(
              HttpRequest.newBuilder(
                      URI.create(
                          "http://127.0.0.1:" + server.activeLocalPort() + "/events?after=0"))
                  .timeout(TIMEOUT)
                  .build(),
              HttpResponse.BodyHandlers.ofString());
      assertThat(Duration.ofNanos(System.nanoTime() - begin)).isGreaterThanOrEqualTo(STREAM_MAX);
      assertThat(answer.body())
          .startsWith("retry: 1000\n\n")
          .containsOnlyOnce("event: action-started\n")
          .contains(
              "\"receiver\":\"mx1.example.net\",\"reason\":\"3 replies: rate_limited\","
                  + "\"until\":\"2030-03-17T17:46:40Z\"}");
    }
  }

  @Test
  void i12_a_cursor_reveals_nothing_and_is_valid_on_every_node() {
    CursorCipher cursors = new CursorCipher(queue.entries());
    CursorCipher otherNode = new CursorCipher(queue.entries());
    Set<Integer> lengths = new HashSet<>();
    for (String position : List.of("1a228e1d3a30000000", "s0dc2VjcmV0LmV4YW1wbGU~5", "")) {
      String cursor = cursors.encrypt(position);
      assertThat(cursor).matches("[A-Za-z0-9_-]+").isNotEqualTo(cursors.encrypt(position));
      assertThat(otherNode.decrypt(cursor)).isEqualTo(position);
      lengths.add(cursor.length());
    }
    assertThat(lengths).hasSize(1);
    String cursor = cursors.encrypt("1a228e1d3a30000000");
    for (String wrong : List.of("", "x", "1a228e1d3a30000000", "A" + cursor, cursor + "AAAA")) {
      assertThatThrownBy(() -> cursors.decrypt(wrong))
          .as(wrong)
          .isInstanceOf(IllegalArgumentException.class);
    }
  }
}
