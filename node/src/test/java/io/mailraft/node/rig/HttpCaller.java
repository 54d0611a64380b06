package io.mailraft.node.rig;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.Base64;
import java.util.List;
import java.util.Optional;

/** Client of an HTTP listener of a {@link TestNode}. Immutable. */
public final class HttpCaller {
  private final HttpClient client;
  private final int port;
  private final Optional<String> authorization;

  HttpCaller(HttpClient client, int port, Optional<String> authorization) {
    this.client = client;
    this.port = port;
    this.authorization = authorization;
  }

  /** Returns a client that logs in with {@link TestNode#PASSWORD}. */
  public HttpCaller as(String account) {
    return as(account, TestNode.PASSWORD);
  }

  public HttpCaller as(String account, String password) {
    String login = Base64.getEncoder().encodeToString((account + ":" + password).getBytes(UTF_8));
    return new HttpCaller(client, port, Optional.of("Basic " + login));
  }

  /** Returns a client that sends an API key. */
  public HttpCaller withKey(String key) {
    return new HttpCaller(client, port, Optional.of("Bearer " + key));
  }

  /** Returns a client of another listener. */
  public HttpCaller onPort(int other) {
    return new HttpCaller(client, other, authorization);
  }

  public int port() {
    return port;
  }

  /** Returns the base URL, without a slash at its end. */
  public String url() {
    return "http://127.0.0.1:" + port;
  }

  /** Returns the underlying client, for streams and concurrent requests. */
  public HttpClient client() {
    return client;
  }

  /** Begins a request with the credentials of this client. */
  public HttpRequest.Builder request(String path) {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(url() + path)).timeout(TestNode.TIMEOUT);
    authorization.ifPresent(value -> request.header("Authorization", value));
    return request;
  }

  public HttpResponse<String> get(String path) {
    return send(request(path).build());
  }

  public HttpResponse<String> delete(String path) {
    return send(request(path).DELETE().build());
  }

  /** Posts JSON in which single quotes stand for double quotes. */
  public HttpResponse<String> post(String path, String json) {
    return send("POST", path, json.replace('\'', '"'));
  }

  /**
   * Sends a body unchanged.
   *
   * @param headers names and values in turn; the default of Content-Type is JSON
   */
  public HttpResponse<String> send(String method, String path, String body, String... headers) {
    HttpRequest.Builder request = request(path).method(method, BodyPublishers.ofString(body));
    if (!List.of(headers).contains("Content-Type")) {
      request.header("Content-Type", "application/json");
    }
    if (headers.length > 0) {
      request.headers(headers);
    }
    return send(request.build());
  }

  public HttpResponse<String> send(HttpRequest request) {
    try {
      return client.send(request, BodyHandlers.ofString());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted during " + request, e);
    }
  }
}
