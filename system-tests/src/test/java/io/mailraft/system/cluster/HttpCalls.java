package io.mailraft.system.cluster;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.mailraft.demo.cluster.NodeProcess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** HTTP client for one node. */
public final class HttpCalls implements AutoCloseable {
  public static final String JSON = "application/json";
  public static final String MAIL = "message/rfc822";

  private final HttpClient client =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .connectTimeout(ClusterRun.TIMEOUT)
          .build();
  private final String base;
  private final Duration timeout;

  public HttpCalls(NodeProcess node) {
    this(node, ClusterRun.TIMEOUT);
  }

  HttpCalls(NodeProcess node, Duration timeout) {
    this.base = "http://" + node.http().getAddress().getHostAddress() + ":" + node.http().getPort();
    this.timeout = timeout;
  }

  /** HTTP response. */
  public record Answer(int status, String type, String retryAfter, String outdated, String body) {
    JsonElement json() {
      return JsonParser.parseString(body);
    }

    public JsonObject object() {
      return json().getAsJsonObject();
    }

    public String text(String field) {
      return object().get(field).getAsString();
    }

    public long number(String field) {
      return object().get(field).getAsLong();
    }
  }

  public Answer get(String path) throws IOException, InterruptedException {
    return send("GET", path, BodyPublishers.noBody());
  }

  public Answer delete(String path) throws IOException, InterruptedException {
    return send("DELETE", path, BodyPublishers.noBody());
  }

  public Answer put(String path) throws IOException, InterruptedException {
    return send("PUT", path, BodyPublishers.noBody());
  }

  /** Submits a message as JSON. Single quotes are replaced by double quotes. */
  public Answer send(String json) throws IOException, InterruptedException {
    return post("/send", JSON, json.replace('\'', '"').getBytes(StandardCharsets.UTF_8));
  }

  public Answer post(String path, String type, byte[] body)
      throws IOException, InterruptedException {
    return send("POST", path, BodyPublishers.ofByteArray(body), "Content-Type", type);
  }

  public Answer send(String method, String path, BodyPublisher body, String... headers)
      throws IOException, InterruptedException {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(base + path)).timeout(timeout).method(method, body);
    if (headers.length > 0) {
      request.headers(headers);
    }
    HttpResponse<String> response = client.send(request.build(), BodyHandlers.ofString());
    return new Answer(
        response.statusCode(),
        response.headers().firstValue("Content-Type").orElse(""),
        response.headers().firstValue("Retry-After").orElse(""),
        response.headers().firstValue("Mailraft-Outdated").orElse(""),
        response.body());
  }

  /** Response of a counter request. */
  public record Count(long active, long deferred) {}

  public Count count(String path) throws IOException, InterruptedException {
    Answer answer = get("/counter/" + path);
    if (answer.status() != 200) {
      throw new IOException(answer.toString());
    }
    return new Count(answer.number("active"), answer.number("deferred"));
  }

  /** Returns all rows of a list, requested page by page. */
  public List<JsonObject> list(String path, int limit) throws IOException, InterruptedException {
    List<JsonObject> rows = new ArrayList<>();
    String start = "";
    do {
      Answer page = get("/queued/" + path + "?limit=" + limit + start);
      if (page.status() != 200) {
        throw new IOException(page.toString());
      }
      page.object().getAsJsonArray("list").forEach(row -> rows.add(row.getAsJsonObject()));
      start = page.object().has("next") ? "&start=" + page.text("next") : "";
    } while (!start.isEmpty());
    return rows;
  }

  @Override
  public void close() {
    client.shutdownNow();
  }
}
