package io.mailraft.node.rig;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.mailraft.demo.SmtpSink;
import java.io.IOException;
import java.io.OutputStream;
import java.util.concurrent.Executors;

/** HTTP server at the address of rspamd, whose answers tests choose. */
public final class BrokenRspamd implements AutoCloseable {
  private final HttpServer server;
  private volatile Answer answer = exchange -> {};

  /** Answer of the server. */
  @FunctionalInterface
  public interface Answer {
    /** Sends the answer. The request has been read. */
    void send(HttpExchange exchange) throws IOException;
  }

  public BrokenRspamd() throws IOException {
    server = HttpServer.create(SmtpSink.loopback(0), 0);
    server.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
    server.createContext(
        "/checkv2",
        exchange -> {
          exchange.getRequestBody().transferTo(OutputStream.nullOutputStream());
          answer.send(exchange);
          exchange.close();
        });
    server.start();
  }

  public int port() {
    return server.getAddress().getPort();
  }

  /** Sets the answer to all further requests. */
  public void answer(Answer next) {
    answer = next;
  }

  public void answer(int status, String body) {
    answer = answerOf(status, body);
  }

  public static Answer answerOf(int status, String body) {
    return exchange -> {
      byte[] bytes = body.getBytes(UTF_8);
      exchange.sendResponseHeaders(status, bytes.length == 0 ? -1 : bytes.length);
      exchange.getResponseBody().write(bytes);
    };
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
