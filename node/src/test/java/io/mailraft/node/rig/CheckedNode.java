package io.mailraft.node.rig;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.mailraft.api.AdminTokenFiles;
import io.mailraft.api.admin.SecretsGrpc;
import io.mailraft.api.admin.SetSecretRequest;
import io.mailraft.api.client.AdminClient;
import io.mailraft.config.ConfigLoader;
import io.mailraft.config.ConfigSources;
import io.mailraft.config.LoadedConfig;
import io.mailraft.node.Node;
import io.mailraft.node.log.LoggingSetup;
import io.mailraft.testkit.FreePorts;
import io.mailraft.testkit.SmtpSink;
import io.mailraft.testkit.SmtpSink.Received;
import io.mailraft.testkit.cluster.SmtpClientSession;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** Node with content checks, and a sink for the mail that passes. */
public final class CheckedNode implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final BlockingQueue<Received> received = new LinkedBlockingQueue<>();
  private final SmtpSink sink;
  private final Node node;
  private final List<Integer> ports;
  private final Path data;
  private String lastId = "";

  /**
   * @param hooks section {@code hooks} of the cluster document, with its key
   */
  public CheckedNode(Path directory, String hooks) throws Exception {
    sink = SmtpSink.start(SmtpSink.Options.of(received::add));
    ports = FreePorts.free(6);
    data = directory.resolve("data");
    Path file = directory.resolve("mailraft.yaml");
    Files.writeString(
        file,
        """
        node: { dataDir: "%s", addresses: [127.0.0.1] }
        cluster: { peers: { n1: "127.0.0.1:%d" } }
        smtp:
          - { name: first, listen: "127.0.0.1:%d" }
          - { name: second, listen: "127.0.0.1:%d" }
          - { name: third, listen: "127.0.0.1:%d" }
        http: { listen: "127.0.0.1:%d" }
        admin: { listen: "127.0.0.1:%d" }
        dns: { servers: ["127.0.0.1:9"] }
        zones:
          default: { host: 127.0.0.1, port: %d }
          other: { host: 127.0.0.1, port: %d, recipientDomains: [other.example] }
        %s
        """
            .formatted(
                data,
                ports.get(0),
                ports.get(1),
                ports.get(2),
                ports.get(3),
                ports.get(4),
                ports.get(5),
                sink.port(),
                sink.port(),
                hooks));
    LoadedConfig config = ConfigLoader.load(ConfigSources.of(Optional.of(file)));
    node =
        new Node(
            config,
            Optional.empty(),
            directory,
            InstantSource.system(),
            LoggingSetup.apply(config.config().log()),
            _ -> {});
    node.start();
  }

  /** Stores a secret. */
  public void setSecret(String name, String value) throws Exception {
    SetSecretRequest request =
        SetSecretRequest.newBuilder()
            .setName(name)
            .setValue(ByteString.copyFromUtf8(value))
            .build();
    try (AdminClient admin =
        AdminClient.of(
            "127.0.0.1", ports.get(5), Optional.of(AdminTokenFiles.inDataDirectory(data)))) {
      admin.call(SecretsGrpc.getSetSecretMethod(), request, TIMEOUT);
    }
  }

  /**
   * Sends a message to two recipients through the first listener.
   *
   * @param headers additional header fields
   * @return reply to the final dot
   */
  public String send(String... headers) throws IOException {
    return send(1, "Text\r\n", headers);
  }

  /**
   * Sends a message to two recipients.
   *
   * @param listener 1 to 3
   */
  public String send(int listener, String body, String... headers) throws IOException {
    return send(listener, "ann@example.com", body, List.of(headers));
  }

  /**
   * Sends a message to two recipients.
   *
   * @param sender reverse path without brackets
   */
  public String send(int listener, String sender, String body, List<String> headers)
      throws IOException {
    try (SmtpClientSession session =
        SmtpClientSession.open(SmtpSink.loopback(ports.get(listener)), TIMEOUT)) {
      session.command("EHLO client.example");
      session.command("MAIL FROM:<" + sender + "> SMTPUTF8");
      session.command("RCPT TO:<bob@example.net>");
      session.command("RCPT TO:<eve@example.net>");
      session.command("DATA");
      session.content(
          ("From: ann@example.com\r\nSubject: Hello\r\n"
                  + String.join("", headers.stream().map(h -> h + "\r\n").toList())
                  + "\r\n"
                  + body)
              .getBytes(UTF_8));
      SmtpClientSession.Reply reply = session.command(".");
      lastId = idOf(reply.text());
      return reply.code() + " " + reply.text();
    }
  }

  /**
   * Sends a message through a listener to the recipients that the node accepts.
   *
   * @param listener 1 to 3
   * @return replies to the RCPT commands
   */
  public List<String> sendTo(int listener, String... recipients) throws IOException {
    try (SmtpClientSession session =
        SmtpClientSession.open(SmtpSink.loopback(ports.get(listener)), TIMEOUT)) {
      session.command("EHLO client.example");
      session.command("MAIL FROM:<ann@example.com>");
      List<String> replies = new ArrayList<>();
      for (String recipient : recipients) {
        SmtpClientSession.Reply reply = session.command("RCPT TO:<" + recipient + ">");
        replies.add(reply.code() + " " + reply.text());
      }
      if (session.command("DATA").code() == 354) {
        session.content("From: ann@example.com\r\n\r\nText\r\n".getBytes(UTF_8));
        lastId = idOf(session.command(".").text());
      }
      return replies;
    }
  }

  private static String idOf(String reply) {
    return reply.substring(reply.lastIndexOf(' ') + 1);
  }

  /** Waits for the last message that was sent. */
  public Received received() throws InterruptedException {
    Received next = received.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    while (next != null && !new String(next.content(), UTF_8).contains(lastId)) {
      next = received.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }
    if (next == null) {
      throw new AssertionError("message " + lastId + " did not arrive");
    }
    return next;
  }

  /** Returns the content of the last message that was sent, without its Received field. */
  public String content() throws InterruptedException {
    String content = new String(received().content(), UTF_8);
    return content.replaceFirst("^Received:.*\r\n([ \t].*\r\n)*", "");
  }

  /**
   * Returns the timeline of a message as JSON.
   *
   * @param reply reply to the final dot
   */
  public String events(String reply) throws IOException, InterruptedException {
    if (!reply.startsWith("250 ")) {
      throw new AssertionError("message refused: " + reply);
    }
    return get("/v1/messages/" + idOf(reply) + "/events");
  }

  /** Returns the body of an HTTP response of the node. */
  public String get(String path) throws IOException, InterruptedException {
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client
          .send(
              HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + ports.get(4) + path)).build(),
              HttpResponse.BodyHandlers.ofString())
          .body();
    }
  }

  @Override
  public void close() throws IOException {
    node.close();
    sink.close();
  }
}
