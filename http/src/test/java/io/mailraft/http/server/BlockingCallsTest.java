package io.mailraft.http.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.server.Server;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.runtime.memory.HeapBudget;
import io.mailraft.runtime.memory.HeapShare;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests limits of concurrent requests, and responses that fail before they are complete. */
@InTier(Tier.STRESS)
class BlockingCallsTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int CONCURRENT_MAX = 4;
  private static final Pattern LENGTH =
      Pattern.compile("\r\ncontent-length: (\\d+)\r\n", Pattern.CASE_INSENSITIVE);

  private final AtomicInteger reading = new AtomicInteger();
  private final Deque<AutoCloseable> open = new ArrayDeque<>();
  private int port;

  @BeforeEach
  void start() {
    CallSettings settings =
        new CallSettings(
            TIMEOUT,
            TIMEOUT,
            new HeapBudget(HeapShare.SUBMISSIONS),
            context -> Optional.ofNullable(context.request().headers().get("user")),
            (_, request) -> ApiError.of(HttpStatus.INTERNAL_SERVER_ERROR, request));
    BlockingCalls calls = new BlockingCalls(CONCURRENT_MAX, settings);
    BlockingCalls streams = BlockingCalls.forStreams(CONCURRENT_MAX, settings);
    Server server =
        Server.builder()
            .http(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0))
            .service("/read", calls.service(this::read))
            .service("/stream", streams.service(this::stream))
            .service("/broken/{how}", calls.service(BlockingCallsTest::breakOff))
            .build();
    server.start().join();
    open.push(calls);
    open.push(streams);
    open.push(server);
    port = server.activeLocalPort();
  }

  @AfterEach
  void close() throws Exception {
    while (!open.isEmpty()) {
      open.pop().close();
    }
  }

  private void read(HttpCall exchange) throws IOException {
    reading.incrementAndGet();
    try {
      long bytes = exchange.body().readAllBytes().length;
      exchange.json(HttpStatus.OK, json -> json.writeNumber(bytes));
    } finally {
      reading.decrementAndGet();
    }
  }

  /** Answers when it is interrupted. */
  private void stream(HttpCall exchange) throws IOException {
    reading.incrementAndGet();
    try {
      new CountDownLatch(1).await();
    } catch (InterruptedException e) {
      exchange.json(HttpStatus.OK, json -> json.writeString("ended"));
    }
  }

  private static void breakOff(HttpCall exchange) throws IOException {
    exchange.jsonStream(json -> {
      json.writeStartArray();
      for (int i = 0; i < 20_000; i++) {
        json.writeNumber(i);
      }
      switch (exchange.path("how")) {
        case "disk" -> throw new IOException("disk failure");
        case "bug" -> throw new IllegalStateException("bug");
        default -> throw new StackOverflowError("too deep");
      }
    });
  }

  @ParameterizedTest
  @CsvSource({"HTTP_1_1, disk", "HTTP_2, disk", "HTTP_1_1, bug", "HTTP_1_1, deep", "HTTP_2, deep"})
  void a_response_that_cannot_be_completed_is_aborted(HttpClient.Version version, String how) {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/broken/" + how))
            .timeout(TIMEOUT)
            .build();
    try (HttpClient client = HttpClient.newBuilder().version(version).build()) {
      assertThatThrownBy(() -> client.send(request, HttpResponse.BodyHandlers.ofString()))
          .isInstanceOf(IOException.class)
          .isNotInstanceOf(java.net.http.HttpTimeoutException.class);
    }
  }

  private Socket send(String from, String method, String headers, String body) throws IOException {
    return send(from, method, "/read", headers, body);
  }

  private Socket send(String from, String method, String path, String headers, String body)
      throws IOException {
    Socket socket = new Socket();
    open.push(socket);
    socket.setSoTimeout((int) TIMEOUT.toMillis());
    socket.bind(new InetSocketAddress(InetAddress.ofLiteral(from), 0));
    socket.connect(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), port));
    String request =
        method
            + " "
            + path
            + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n"
            + headers
            + "\r\n"
            + body;
    socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
    return socket;
  }

  /** Starts a request without sending its complete body, and waits until it is being served. */
  private Socket startUpload(String from, String... headers) throws IOException {
    int before = reading.get();
    Socket socket = send(from, "POST", "Content-Length: 5\r\n" + String.join("", headers), "a");
    await(() -> reading.get() > before);
    return socket;
  }

  private String post(String from, String... headers) throws IOException {
    return answer(send(from, "POST", "Content-Length: 5\r\n" + String.join("", headers), "abcde"));
  }

  private String get(String from) throws IOException {
    return answer(send(from, "GET", "", ""));
  }

  /** Reads one response by its length, because the server does not close the connection at once. */
  private static String answer(Socket socket) throws IOException {
    InputStream in = socket.getInputStream();
    StringBuilder text = new StringBuilder();
    while (text.indexOf("\r\n\r\n") < 0) {
      int next = in.read();
      assertThat(next).as("response ended within the header: %s", text).isNotNegative();
      text.append((char) next);
    }
    Matcher length = LENGTH.matcher(text);
    assertThat(length.find()).as("%s", text).isTrue();
    byte[] body = in.readNBytes(Integer.parseInt(length.group(1)));
    text.append(new String(body, StandardCharsets.US_ASCII));
    assertThat(text.toString()).startsWith("HTTP/1.1 ");
    return text.substring(9);
  }

  private static void await(BooleanSupplier condition) {
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    while (!condition.getAsBoolean()) {
      assertThat(System.nanoTime() - deadline).isNegative();
      LockSupport.parkNanos(10_000_000);
    }
  }

  @Test
  void one_client_can_use_at_most_half_of_the_limit() throws Exception {
    Socket first = startUpload("127.0.0.1");
    startUpload("127.0.0.1");
    assertThat(post("127.0.0.1"))
        .startsWith("429 ")
        .containsIgnoringCase("\r\nretry-after: 1\r\n")
        .contains("\"code\":\"TooManyRequests\"");
    assertThat(post("127.0.0.2")).startsWith("200 ");
    first.close();
    await(() -> reading.get() == 1);
    await(() -> {
      try {
        return post("127.0.0.1").startsWith("200 ");
      } catch (IOException e) {
        throw new java.io.UncheckedIOException(e);
      }
    });
  }

  @Test
  void an_account_is_one_client_from_all_addresses() throws Exception {
    startUpload("127.0.0.1", "user: alice\r\n");
    startUpload("127.0.0.2", "user: Alice\r\n");
    assertThat(post("127.0.0.3", "user: ALICE\r\n")).startsWith("429 ");
    assertThat(post("127.0.0.1", "user: bob\r\n")).startsWith("200 ");
    assertThat(post("127.0.0.1")).startsWith("200 ");
  }

  private Socket startStream(String from, String headers) throws IOException {
    int before = reading.get();
    Socket socket = send(from, "GET", "/stream", headers, "");
    await(() -> reading.get() > before);
    return socket;
  }

  @Test
  void i15_a_new_account_gets_a_stream_of_the_client_that_has_the_most() throws Exception {
    Socket oldest = startStream("127.0.0.1", "");
    startStream("127.0.0.2", "");
    assertThat(answer(send("127.0.0.3", "GET", "/stream", "", ""))).startsWith("429 ");
    startStream("127.0.0.1", "user: alice\r\n");
    startStream("127.0.0.1", "user: bob\r\n");
    startStream("127.0.0.1", "user: carol\r\n");
    assertThat(answer(oldest)).startsWith("200 ").contains("ended");
  }

  @Test
  void reads_are_served_while_uploads_have_reached_their_limit() throws Exception {
    startUpload("127.0.0.1");
    startUpload("127.0.0.1");
    startUpload("127.0.0.2");
    startUpload("127.0.0.3");
    assertThat(post("127.0.0.4")).startsWith("503 ").contains("\"code\":\"Busy\"");
    assertThat(get("127.0.0.1")).startsWith("200 ");
    assertThat(get("127.0.0.3")).startsWith("200 ");
  }
}
