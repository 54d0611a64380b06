package io.mailraft.testkit;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Function;
import javax.net.ssl.SSLContext;

/** HTTP server that records the requests of webhooks. */
public final class WebhookReceiver implements AutoCloseable {
  private static final InetSocketAddress ADDRESS =
      new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0);
  private static final int BACKLOG = 100;

  private final List<Received> requests = new ArrayList<>();
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final HttpServer server;
  private final String scheme;
  private volatile Function<Received, Answer> script = _ -> Answer.OK;

  /**
   * Request.
   *
   * @param headers by name in lower case
   */
  public record Received(String path, Map<String, String> headers, String body) {
    /** Returns the id that repetitions of the request share. */
    public String id() {
      return headers.getOrDefault("webhook-id", "");
    }
  }

  /**
   * Answer to a request.
   *
   * @param headers additional header fields
   */
  public record Answer(int status, Map<String, String> headers) {
    /** 200 without further fields. */
    public static final Answer OK = of(200);

    /** Returns an answer without further fields. */
    public static Answer of(int status) {
      return new Answer(status, Map.of());
    }
  }

  /** Starts the server on a free port of 127.0.0.1. */
  public WebhookReceiver() throws IOException {
    this(ADDRESS.getAddress());
  }

  /** Starts the server on a free port of this IPv4 address. */
  public WebhookReceiver(InetAddress address) throws IOException {
    this(HttpServer.create(new InetSocketAddress(address, 0), BACKLOG), "http");
  }

  /** Starts a server with TLS on a free port. */
  public WebhookReceiver(SSLContext context) throws IOException {
    this(withTls(context), "https");
  }

  private static HttpServer withTls(SSLContext context) throws IOException {
    HttpsServer server = HttpsServer.create(ADDRESS, BACKLOG);
    server.setHttpsConfigurator(new HttpsConfigurator(context));
    return server;
  }

  private WebhookReceiver(HttpServer server, String scheme) {
    this.server = server;
    this.scheme = scheme;
    server.setExecutor(threads);
    server.createContext("/", this::serve);
    server.start();
  }

  /** Sets the function that answers requests. It can block. */
  public void script(Function<Received, Answer> next) {
    script = next;
  }

  /** Returns a URL of this server. */
  public URI url(String path) {
    InetSocketAddress address = server.getAddress();
    return URI.create(
        scheme + "://" + address.getAddress().getHostAddress() + ":" + address.getPort() + path);
  }

  /** Returns all requests so far, also those that were not accepted. */
  public List<Received> requests() {
    synchronized (requests) {
      return List.copyOf(requests);
    }
  }

  private void serve(HttpExchange exchange) throws IOException {
    Map<String, String> headers = new TreeMap<>();
    exchange
        .getRequestHeaders()
        .forEach((name, values) -> headers.put(name.toLowerCase(Locale.ROOT), values.getFirst()));
    Received request =
        new Received(
            exchange.getRequestURI().toString(),
            headers,
            new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
    synchronized (requests) {
      requests.add(request);
    }
    Answer answer = script.apply(request);
    answer.headers().forEach((name, value) -> exchange.getResponseHeaders().set(name, value));
    exchange.sendResponseHeaders(answer.status(), -1);
    exchange.close();
  }

  @Override
  public void close() {
    server.stop(0);
    threads.shutdownNow();
  }
}
