package io.mailraft.system.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.demo.cluster.SmtpClientSession.Submitted;
import io.mailraft.demo.cluster.TestMessage;
import io.mailraft.runtime.tls.Authorities;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;

/**
 * Clients that submit all the time by SMTP and HTTPS, and never try again. Each message has its own
 * recipient, and a new connection that verifies the host name of the node.
 */
final class VerifyingClients implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final long PAUSE_MILLIS = 100;
  private static final String SENDER = "shop@example.com";

  private final SSLContext tls = SSLContext.getInstance("TLS");
  private final String login;
  private final String key;
  private final CountDownLatch end = new CountDownLatch(1);
  private final List<Thread> threads = new ArrayList<>();
  private final List<AtomicInteger> attempts = new ArrayList<>();
  private final Queue<String> accepted = new ConcurrentLinkedQueue<>();
  private final Queue<String> errors = new ConcurrentLinkedQueue<>();

  @FunctionalInterface
  private interface Submission {
    void send(String recipient) throws IOException;
  }

  /**
   * @param root file with the only authority that the clients trust
   */
  VerifyingClients(Path root, String account, String key)
      throws IOException, GeneralSecurityException {
    tls.init(null, Authorities.load(Optional.of(root)).getTrustManagers(), null);
    this.login = Base64.getEncoder().encodeToString(("\0" + account + "\0" + key).getBytes(UTF_8));
    this.key = key;
  }

  /** Starts both clients of a node. */
  void add(String host, InetSocketAddress smtp, InetSocketAddress https) {
    start("smtp." + host, recipient -> bySmtp(host, smtp, recipient));
    start("https." + host, recipient -> byHttps(host, https, recipient));
  }

  private void start(String name, Submission submission) {
    AtomicInteger count = new AtomicInteger();
    attempts.add(count);
    threads.add(Thread.ofVirtual().start(() -> repeat(name, submission, count)));
  }

  private void repeat(String name, Submission submission, AtomicInteger count) {
    try {
      do {
        String recipient = name + "." + count.get() + "@example.net";
        try {
          submission.send(recipient);
          accepted.add(recipient);
        } catch (IOException e) {
          errors.add(Instant.now() + " " + recipient + ": " + e);
        }
        count.incrementAndGet();
      } while (!end.await(PAUSE_MILLIS, TimeUnit.MILLISECONDS));
    } catch (InterruptedException e) {
      errors.add(name + ": " + e);
    }
  }

  private Socket secure(Socket plain, String host) throws IOException {
    SSLSocket socket =
        (SSLSocket) tls.getSocketFactory().createSocket(plain, host, plain.getPort(), true);
    SSLParameters parameters = socket.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    socket.setSSLParameters(parameters);
    socket.startHandshake();
    // A resumed session would not show the present certificate.
    socket.getSession().invalidate();
    return socket;
  }

  private void bySmtp(String host, InetSocketAddress address, String recipient) throws IOException {
    try (SmtpClientSession plain = SmtpClientSession.open(address, TIMEOUT);
        SmtpClientSession session = plain.startTls(socket -> secure(socket, host))) {
      SmtpClientSession.Reply reply = session.command("AUTH PLAIN " + login);
      if (!reply.positive()) {
        throw new IOException(reply.toString());
      }
      byte[] content = ("From: " + SENDER + "\r\n\r\nHello\r\n").getBytes(UTF_8);
      Submitted result =
          session.submit(new TestMessage(recipient, SENDER, List.of(recipient), content, ""));
      if (!(result instanceof Submitted.Accepted)) {
        throw new IOException(result.toString());
      }
      session.quit();
    }
  }

  /** The HTTP client of the JDK cannot connect to another address than that of the name. */
  private void byHttps(String host, InetSocketAddress address, String recipient)
      throws IOException {
    String json =
        "{\"from\": \"%s\", \"to\": \"%s\", \"text\": \"Hello\"}".formatted(SENDER, recipient);
    String request =
        String.join(
            "\r\n",
            "POST /v1/messages HTTP/1.1",
            "Host: " + host,
            "Authorization: Bearer " + key,
            "Content-Type: application/json",
            "Content-Length: " + json.length(),
            "Connection: close",
            "",
            json);
    try (Socket plain = new Socket(address.getAddress(), address.getPort())) {
      plain.setSoTimeout(Math.toIntExact(TIMEOUT.toMillis()));
      try (Socket socket = secure(plain, host)) {
        socket.getOutputStream().write(request.getBytes(UTF_8));
        String response = new String(socket.getInputStream().readAllBytes(), UTF_8);
        if (!response.startsWith("HTTP/1.1 202")) {
          throw new IOException(response);
        }
      }
    }
  }

  /** Waits for further submissions of each client, and checks that none has failed so far. */
  void expectNoError() throws Exception {
    List<Integer> before = attempts.stream().map(AtomicInteger::get).toList();
    for (int i = 0; i < before.size(); i++) {
      AtomicInteger count = attempts.get(i);
      int wanted = before.get(i) + 3;
      Await.until(TIMEOUT, "further submissions", () -> count.get() >= wanted);
    }
    assertThat(errors).isEmpty();
  }

  /** Ends the clients, checks that none got an error, and returns the recipients. */
  List<String> finish() throws InterruptedException {
    close();
    for (Thread thread : threads) {
      thread.join();
    }
    assertThat(errors).isEmpty();
    return List.copyOf(accepted);
  }

  @Override
  public void close() {
    end.countDown();
  }
}
