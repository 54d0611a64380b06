package io.mailraft.node.rig;

import com.google.protobuf.ByteString;
import io.mailraft.api.AdminTokenFiles;
import io.mailraft.api.admin.AccountInfo;
import io.mailraft.api.admin.AccountsGrpc;
import io.mailraft.api.admin.ApplyDocumentRequest;
import io.mailraft.api.admin.DocumentsGrpc;
import io.mailraft.api.admin.Role;
import io.mailraft.api.admin.SecretsGrpc;
import io.mailraft.api.admin.SetAccountRequest;
import io.mailraft.api.admin.SetSecretRequest;
import io.mailraft.api.client.AdminClient;
import io.mailraft.config.ConfigLoader;
import io.mailraft.config.ConfigSources;
import io.mailraft.config.LoadedConfig;
import io.mailraft.node.Node;
import io.mailraft.node.log.LoggingSetup;
import io.mailraft.testkit.FreePorts;
import io.mailraft.testkit.SmtpSink;
import io.mailraft.testkit.cluster.SmtpClientSession;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;

/** Node with two SMTP listeners, hooks, and a sink for its mail. */
public final class HookedNode implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /** Content of all messages that have arrived. */
  public final List<String> arrived = new CopyOnWriteArrayList<>();

  private final SmtpSink sink;
  private final Node node;
  private final AdminClient admin;
  private final List<Integer> ports;

  /**
   * @param directory directory of the settings; its subdirectory {@code plugins} has the plugins
   * @param hooks section {@code hooks} of the cluster document
   */
  public HookedNode(Path directory, String hooks) throws Exception {
    this(directory, hooks, "");
  }

  /**
   * @param secondListener further keys of the second SMTP listener, separated by commas
   */
  public HookedNode(Path directory, String hooks, String secondListener) throws Exception {
    sink =
        SmtpSink.start(
            SmtpSink.Options.of(
                received -> arrived.add(new String(received.content(), StandardCharsets.UTF_8))));
    ports = FreePorts.free(5);
    Path file = directory.resolve("mailraft.yaml");
    Files.writeString(
        file,
        """
        node: { dataDir: "%s" }
        cluster: { peers: { n1: "127.0.0.1:%d" } }
        smtp:
          - { name: first, listen: "127.0.0.1:%d" }
          - { name: second, listen: "127.0.0.1:%d", %s }
        http: { listen: "127.0.0.1:%d" }
        admin: { listen: "127.0.0.1:%d" }
        dns: { servers: ["127.0.0.1:9"] }
        """
                .formatted(
                    directory.resolve("data"),
                    ports.get(0),
                    ports.get(1),
                    ports.get(2),
                    secondListener,
                    ports.get(3),
                    ports.get(4))
            + document(hooks));
    LoadedConfig loaded = ConfigLoader.load(ConfigSources.of(Optional.of(file)));
    node =
        new Node(
            loaded,
            Optional.empty(),
            directory,
            InstantSource.system(),
            LoggingSetup.apply(loaded.config().log()),
            _ -> {});
    node.start();
    admin =
        AdminClient.of(
            "127.0.0.1",
            ports.get(4),
            Optional.of(AdminTokenFiles.inDataDirectory(directory.resolve("data"))));
  }

  private String document(String hooks) {
    return "zones: { default: { host: 127.0.0.1, port: %d }, bulk: { host: 127.0.0.1, port: %d } }\n"
            .formatted(sink.port(), sink.port())
        + hooks;
  }

  /** Replaces the hooks. */
  public void apply(String hooks) throws Exception {
    var _ =
        admin.call(
            DocumentsGrpc.getApplyDocumentMethod(),
            ApplyDocumentRequest.newBuilder()
                .setYaml(document(hooks))
                .setAuthor("test")
                .setForce(true)
                .build(),
            TIMEOUT);
  }

  /** Stores a secret. */
  public void secret(String name, String value) throws Exception {
    var _ =
        admin.call(
            SecretsGrpc.getSetSecretMethod(),
            SetSecretRequest.newBuilder()
                .setName(name)
                .setValue(ByteString.copyFromUtf8(value))
                .build(),
            TIMEOUT);
  }

  /** Adds an account. */
  public void account(String name, String password, Role role) throws Exception {
    SetAccountRequest request =
        SetAccountRequest.newBuilder()
            .setAccount(AccountInfo.newBuilder().setName(name).addRoles(role))
            .setPassword(password)
            .build();
    var _ = admin.call(AccountsGrpc.getSetAccountMethod(), request, TIMEOUT);
  }

  /** Connects to a listener: 0 or 1. */
  public SmtpClientSession connect(int listener) throws IOException {
    return SmtpClientSession.open(
        new InetSocketAddress(InetAddress.getLoopbackAddress(), ports.get(1 + listener)), TIMEOUT);
  }

  /** Sends a message in a session of its own. Returns the last reply. */
  public SmtpClientSession.Reply send(int listener, String sender, String... lines)
      throws IOException {
    try (SmtpClientSession session = connect(listener)) {
      for (String command :
          List.of("MAIL FROM:<" + sender + ">", "RCPT TO:<ada@example.net>", "DATA")) {
        SmtpClientSession.Reply reply = session.command(command);
        if (reply.code() >= 400) {
          return reply;
        }
      }
      session.content(
          (String.join("\r\n", lines) + "\r\n\r\nbody\r\n").getBytes(StandardCharsets.UTF_8));
      return session.command(".");
    }
  }

  /** Returns whether the first listener accepts a message with a subject. */
  public boolean accepts(String subject) {
    try {
      return send(0, "ann@example.com", "Subject: " + subject).code() == 250;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the arrived messages that contain a text. */
  public List<String> arrived(String mark) {
    return arrived.stream().filter(content -> content.contains(mark)).collect(Collectors.toList());
  }

  /** Returns the base URL of the HTTP listener. */
  public String http() {
    return "http://127.0.0.1:" + ports.get(3);
  }

  @Override
  public void close() throws IOException {
    admin.close();
    node.close();
    sink.close();
  }
}
