package io.mailraft.policy.http;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.mailraft.config.hook.HookLimits;
import io.mailraft.config.hook.HttpHookConfig;
import io.mailraft.config.hook.SecretHeaders;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** HTTP server for hooks. Records all requests. */
public final class HookServer implements AutoCloseable {

  /** Received request. */
  public record Asked(String method, String uri, String authorization, String body) {}

  /** Response of the server. */
  @FunctionalInterface
  public interface Answer {
    /** Responds to one request. */
    void to(HttpExchange exchange) throws IOException;
  }

  /** Received requests in order. */
  public final List<Asked> asked = new CopyOnWriteArrayList<>();

  private final CountDownLatch released = new CountDownLatch(1);
  private final HttpServer server;
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private volatile Answer answer;

  /** Starts the server. */
  public HookServer(Answer answer) throws IOException {
    this.answer = answer;
    server = HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    server.setExecutor(threads);
    server.createContext("/", this::serve);
    server.start();
  }

  private void serve(HttpExchange exchange) throws IOException {
    String body = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
    asked.add(
        new Asked(
            exchange.getRequestMethod(),
            exchange.getRequestURI().toString(),
            Optional.ofNullable(exchange.getRequestHeaders().getFirst("Authorization")).orElse(""),
            body));
    answer.to(exchange);
    exchange.close();
  }

  /** Changes the response to further requests. */
  public void answer(Answer other) {
    answer = other;
  }

  /** Returns a response with a status and no body. */
  public static Answer status(int status) {
    return exchange -> exchange.sendResponseHeaders(status, -1);
  }

  /** Returns a response with status 200 and JSON. */
  public static Answer json(String text) {
    return exchange -> {
      byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
      exchange.getResponseHeaders().set("Content-Type", "application/json");
      exchange.sendResponseHeaders(200, bytes.length);
      exchange.getResponseBody().write(bytes);
    };
  }

  /** Returns a response with status 200 and a body of the given size. */
  public static Answer bytes(long count) {
    return exchange -> {
      exchange.sendResponseHeaders(200, count);
      byte[] block = new byte[64 << 10];
      OutputStream out = exchange.getResponseBody();
      for (long left = count; left > 0; left -= block.length) {
        out.write(block, 0, (int) Math.min(left, block.length));
      }
    };
  }

  /** Returns a response that blocks until the server is closed. */
  public Answer never() {
    return exchange -> {
      try {
        released.await();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    };
  }

  /** Returns the settings of a hook in ZoneMTA's format with the URL of this server. */
  public HttpHookConfig config(String pathAndQuery, Duration timeout) {
    return zoneMta("http://127.0.0.1:" + server.getAddress().getPort() + pathAndQuery, timeout);
  }

  /** Returns the settings of a hook in ZoneMTA's format, with the defaults of other keys. */
  public static HttpHookConfig zoneMta(String url, Duration timeout) {
    return new HttpHookConfig(
        "app",
        URI.create(url),
        HttpHookConfig.Format.ZONEMTA,
        List.of(HttpHookConfig.Event.AUTH, HttpHookConfig.Event.SENDER),
        new HookLimits(timeout, 16, HookLimits.OnError.DEFER),
        SecretHeaders.NONE);
  }

  @Override
  public void close() {
    released.countDown();
    server.stop(0);
    threads.shutdownNow();
  }
}
