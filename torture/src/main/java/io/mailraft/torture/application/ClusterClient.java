package io.mailraft.torture.application;

import io.grpc.MethodDescriptor;
import io.mailraft.api.client.AdminClient;
import io.mailraft.api.client.AdminException;
import io.mailraft.demo.cluster.LocalCluster;
import io.mailraft.demo.cluster.NodeProcess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Client of the send API and of the admin API. Each method makes one attempt. Thread-safe. */
public final class ClusterClient implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(15);
  private static final Pattern MESSAGE_ID = Pattern.compile("\"id\":\"([0-9a-f]+)\"");

  private final LocalCluster cluster;
  private final AtomicInteger turn = new AtomicInteger();
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).connectTimeout(TIMEOUT).build();
  private volatile String lastError = "none";

  public ClusterClient(LocalCluster cluster) {
    this.cluster = cluster;
  }

  /** Returns the members in turn. */
  NodeProcess nextNode() {
    List<NodeProcess> nodes = cluster.nodes();
    return nodes.get(Math.floorMod(turn.getAndIncrement(), nodes.size()));
  }

  /** Submits a message, and returns its id. Empty if the node has not accepted it. */
  Optional<String> submit(NodeProcess node, Optional<String> key, String json)
      throws InterruptedException {
    URI address =
        URI.create(
            "http://%s:%d/v1/messages"
                .formatted(node.http().getAddress().getHostAddress(), node.http().getPort()));
    HttpRequest.Builder request =
        HttpRequest.newBuilder(address)
            .timeout(TIMEOUT)
            .header("Content-Type", "application/json")
            .POST(HttpRequest.BodyPublishers.ofString(json));
    key.ifPresent(value -> request.header("Idempotency-Key", value));
    try {
      HttpResponse<String> response =
          http.send(request.build(), HttpResponse.BodyHandlers.ofString());
      Matcher id = MESSAGE_ID.matcher(response.body());
      if (response.statusCode() == 202 && id.find()) {
        return Optional.of(id.group(1));
      }
      lastError = node.id() + ": " + response.statusCode() + " " + response.body();
    } catch (IOException e) {
      lastError = node.id() + ": " + e;
    }
    return Optional.empty();
  }

  /** Calls the next node. Empty if the call has failed; it may have had its effect. */
  public <Q, R> Optional<R> call(MethodDescriptor<Q, R> method, Q request) {
    NodeProcess node = nextNode();
    try (AdminClient client = node.adminClient()) {
      return Optional.of(client.call(method, request, TIMEOUT));
    } catch (AdminException e) {
      lastError = node.id() + ": " + method.getBareMethodName() + ": " + e.getMessage();
      return Optional.empty();
    }
  }

  /** Returns the reason of the last failed attempt. */
  public String lastError() {
    return lastError;
  }

  @Override
  public void close() {
    http.shutdownNow();
  }
}
