package io.mailraft.system.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.LoadClient;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.demo.cluster.TestMessage;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.UsesThreeNodes;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Event stream and message timelines over HTTP. */
@UsesThreeNodes
class EventStreamTest {
  private static final Pattern FOUND = Pattern.compile("\\{\"id\":\"([0-9a-f]{18})\"");
  private static final Pattern NEXT = Pattern.compile("\"next\":\"([A-Za-z0-9_-]+)\"\\}\\s*$");

  private static final int MESSAGES = 150;
  private static final int FOUND_MESSAGES = 25;
  private static final String SENDER = "search@sender.example";
  private static final String BY_SENDER = "&sender=" + SENDER;
  private static final Pattern MESSAGE = Pattern.compile("\"message\":\"([0-9a-f]{18})\"");

  /** Event of the stream. */
  private record StreamEvent(String id, String type, String data) {
    String message() {
      Matcher matcher = MESSAGE.matcher(data);
      assertThat(matcher.find()).as(data).isTrue();
      return matcher.group(1);
    }
  }

  /** Client that reads the stream in its own thread. */
  private static final class StreamClient implements AutoCloseable {
    private final List<StreamEvent> events = new ArrayList<>();
    private final HttpClient client = HttpClient.newHttpClient();
    private final Thread thread;

    /** Reads the events that happen from now on. */
    StreamClient(NodeProcess node) {
      this(HttpRequest.newBuilder(uri(node, "/v1/events")).build());
    }

    /** Reads all events after this one. */
    StreamClient(NodeProcess node, StreamEvent last) {
      this(
          HttpRequest.newBuilder(uri(node, "/v1/events"))
              .header("Last-Event-ID", last.id())
              .build());
    }

    private StreamClient(HttpRequest request) {
      thread = Thread.ofVirtual().start(() -> follow(request));
    }

    private void follow(HttpRequest request) {
      try (InputStream in = client.send(request, HttpResponse.BodyHandlers.ofInputStream()).body();
          BufferedReader lines =
              new BufferedReader(new InputStreamReader(in, StandardCharsets.UTF_8))) {
        String id = "";
        String type = "";
        String data = "";
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
          if (line.startsWith("id: ")) {
            id = line.substring(4);
          } else if (line.startsWith("event: ")) {
            type = line.substring(7);
          } else if (line.startsWith("data: ")) {
            data = line.substring(6);
          } else if (line.isEmpty() && !data.isEmpty()) {
            // An empty line ends the event. A line without it can be truncated if the node was
            // killed.
            add(new StreamEvent(id, type, data));
            data = "";
          }
        }
      } catch (IOException e) {
        // The node was killed, or the test is over.
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }

    private synchronized void add(StreamEvent one) {
      events.add(one);
    }

    synchronized List<StreamEvent> events() {
      return List.copyOf(events);
    }

    void awaitEnd() throws InterruptedException {
      assertThat(thread.join(ClusterRun.TIMEOUT)).as("the stream of a killed node ends").isTrue();
    }

    @Override
    public void close() {
      client.shutdownNow();
      client.close();
    }
  }

  private static URI uri(NodeProcess node, String path) {
    return URI.create("http://127.0.0.1:" + node.http().getPort() + path);
  }

  private static HttpResponse<String> get(NodeProcess node, String path) throws Exception {
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client.send(
          HttpRequest.newBuilder(uri(node, path)).timeout(ClusterRun.TIMEOUT).build(),
          HttpResponse.BodyHandlers.ofString());
    }
  }

  private static long count(List<StreamEvent> events, String type) {
    return events.stream().filter(event -> event.type().equals(type)).count();
  }

  @Test
  void a_client_continues_the_stream_on_another_node_without_gaps_or_repetitions()
      throws Exception {
    try (ClusterRun run = ClusterRun.reuse("event-stream", 3)) {
      NodeProcess leader = run.leader();
      List<NodeProcess> others =
          run.cluster.nodes().stream().filter(node -> node != leader).toList();
      List<StreamEvent> combined = new ArrayList<>();
      try (StreamClient first = new StreamClient(leader)) {
        awaitFirstEvent(run, leader, first);
        try (LoadClient load = run.load(MESSAGES, 41)) {
          Await.until(ClusterRun.TIMEOUT, "events", () -> first.events().size() > 60);
          run.noteFault(leader, leader);
          leader.kill();
          first.awaitEnd();
          combined.addAll(first.events());
          assertThat(load.await(ClusterRun.TIMEOUT)).as("failed messages").isZero();
        }
      }
      run.settle();
      try (StreamClient second = new StreamClient(others.getFirst(), combined.getLast());
          StreamClient whole = new StreamClient(others.getLast(), combined.removeFirst())) {
        // There are no open deliveries, so both streams end with the same event.
        List<List<StreamEvent>> both = new ArrayList<>();
        Await.until(
            ClusterRun.TIMEOUT,
            "both streams have all events",
            () -> {
              both.clear();
              both.addAll(List.of(second.events(), whole.events()));
              return allDelivered(both.getLast())
                  && !both.getFirst().isEmpty()
                  && both.getFirst().getLast().equals(both.getLast().getLast());
            });
        combined.addAll(both.getFirst());
        assertThat(combined).isEqualTo(both.getLast());
      }
      Set<String> ids = new HashSet<>();
      combined.forEach(event -> assertThat(ids.add(event.id())).as(event.id()).isTrue());
      assertThat(count(combined, "accepted")).isGreaterThanOrEqualTo(MESSAGES);

      Optional<StreamEvent> delivered =
          combined.stream().filter(event -> event.type().equals("delivered")).findFirst();
      String message = delivered.orElseThrow().message();
      for (NodeProcess node : others) {
        HttpResponse<String> state = get(node, "/v1/messages/" + message);
        assertThat(state.statusCode()).isEqualTo(200);
        assertThat(state.body())
            .contains("\"id\":\"" + message + "\"", "\"ended\":\"", "\"state\":\"delivered\"");
        HttpResponse<String> events = get(node, "/v1/messages/" + message + "/events");
        assertThat(events.body())
            .contains(
                "\"type\":\"accepted\"",
                "\"origin\":\"127.0.0.1\"",
                "\"type\":\"delivered\"",
                "\"host\":\"127.0.0.1 [127.0.0.1]\"",
                "\"millis\":{",
                "\"tags\":[]",
                "\"metadata\":{}");
        assertThat(events.body())
            .isEqualTo(get(others.getFirst(), "/v1/messages/" + message + "/events").body());
      }
    }
  }

  /** Submits messages until the stream has begun. */
  private static void awaitFirstEvent(ClusterRun run, NodeProcess node, StreamClient stream)
      throws Exception {
    AtomicInteger submitted = new AtomicInteger();
    Await.until(
        ClusterRun.TIMEOUT,
        "the stream begins",
        () -> {
          try {
            run.accepted(node, TestMessage.of(40, submitted.incrementAndGet(), 100, 1));
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
          return !stream.events().isEmpty();
        });
  }

  /** Returns whether the stream has a delivered event for every accepted message. */
  private static boolean allDelivered(List<StreamEvent> events) {
    return count(events, "accepted") >= MESSAGES
        && events.stream()
            .filter(event -> event.type().equals("accepted"))
            .allMatch(accepted ->
                events.stream()
                    .anyMatch(event ->
                        event.type().equals("delivered")
                            && event.message().equals(accepted.message())));
  }

  @Test
  void a_search_returns_pages_and_invalid_requests_return_problem_documents() throws Exception {
    try (ClusterRun run = ClusterRun.reuse("search", 3)) {
      NodeProcess node = run.cluster.nodes().getFirst();
      for (int number = 0; number < FOUND_MESSAGES; number++) {
        run.accepted(node, searched("search-" + number));
      }
      run.settle();
      run.assertReplicasEqual();
      Set<String> found = new HashSet<>();
      String cursor = "";
      int pages = 0;
      do {
        HttpResponse<String> page =
            get(
                node,
                "/v1/messages?state=delivered&zone=default&limit=10"
                    + BY_SENDER
                    + "&cursor="
                    + cursor);
        assertThat(page.statusCode()).as(page.body()).isEqualTo(200);
        Matcher ids = FOUND.matcher(page.body());
        while (ids.find()) {
          assertThat(found.add(ids.group(1))).as("found once").isTrue();
        }
        Matcher next = NEXT.matcher(page.body());
        cursor = next.find() ? next.group(1) : "";
        pages++;
      } while (!cursor.isEmpty());
      assertThat(found).hasSize(FOUND_MESSAGES);
      assertThat(pages).isBetween(3, 4);
      assertThat(get(node, "/v1/messages?state=bounced" + BY_SENDER).body())
          .contains("\"messages\":[]");
      assertThat(get(node, "/v1/messages?after=2100-01-01T00:00:00Z").body())
          .contains("\"messages\":[]");

      assertProblem(get(node, "/v1/messages/000000000000000000"), 404, "NotFound");
      assertProblem(get(node, "/v1/messages/none/events"), 404, "NotFound");
      for (String wrong :
          List.of(
              "?state=sent",
              "?limit=0",
              "?limit=x",
              "?cursor=1",
              "?from=yesterday",
              "?recipient=" + "x".repeat(1001))) {
        assertProblem(get(node, "/v1/messages" + wrong), 400, "InvalidParameter");
      }
      assertProblem(get(node, "/v1/events?after=x"), 400, "InvalidParameter");
    }
  }

  private static TestMessage searched(String id) {
    return TestMessage.withContent(
        id,
        SENDER,
        List.of("r@d.example"),
        "%s: %s\r\n\r\nbody\r\n"
            .formatted(TestMessage.ID_HEADER, id)
            .getBytes(StandardCharsets.US_ASCII));
  }

  private static void assertProblem(HttpResponse<String> answer, int status, String code) {
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(status);
    assertThat(answer.headers().firstValue("Content-Type").orElse(""))
        .startsWith("application/problem+json");
    assertThat(answer.body()).contains("\"code\":\"" + code + "\"", "\"detail\":\"");
  }
}
