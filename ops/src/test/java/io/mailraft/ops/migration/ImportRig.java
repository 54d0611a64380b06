package io.mailraft.ops.migration;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.common.io.Closer;
import io.mailraft.demo.FakeDnsServer;
import io.mailraft.demo.FreePorts;
import io.mailraft.demo.PeerCertificate;
import io.mailraft.demo.SessionPoint;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.TestAuthority;
import io.mailraft.demo.TestCertificate;
import io.mailraft.testkit.ExternalAddress;
import io.mailraft.testkit.PostfixProcess;
import java.io.BufferedReader;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.net.ssl.SSLContext;

/**
 * Surroundings that Postfix and a node share: clients, hosts, names, a milter and a login service.
 *
 * <p>Mail is a list of words. Its client: {@code port=}, {@code server=}, {@code client=}, {@code
 * tls}, {@code starttls}, {@code login}. Its messages: {@code from=}, {@code to=}, {@code bytes=},
 * {@code messages=}. Further observations: {@code greeting}, {@code paced}, {@code largest}, and
 * {@code outcome=no}, which shows notices to the sender instead of the result of the first attempt.
 */
final class ImportRig implements AutoCloseable {
  static final Duration TIMEOUT = Duration.ofSeconds(90);
  static final String PASSWORD = "correct horse";

  /** Address of the relay hosts. Postfix takes 127.0.0.1 for itself. */
  private static final String HOSTS = "127.0.0.2";

  private static final Pattern FIELDS = Pattern.compile("(?m)^(From|To|X-Mailer|X-Milter): [^\r]*");
  private static final Pattern ACTION = Pattern.compile("(?m)^Action: (\\w+)");
  private static final Pattern NAME = Pattern.compile("%(\\w+)%");

  private final Closer resources = Closer.create();
  private final Map<String, String> names = new HashMap<>();
  private final Queue<Arrival> arrivals = new ConcurrentLinkedQueue<>();
  private final AtomicInteger probes = new AtomicInteger();
  private final AtomicInteger slowMessages = new AtomicInteger();
  private final AtomicInteger mostSlowMessages = new AtomicInteger();
  private final String nameServer = PostfixProcess.nameServerAddress();
  private final SSLContext clientTls = SSLContext.getInstance("TLS");

  private record Arrival(String host, String user, SmtpSink.Received message, long nanos) {
    String content() {
      return new String(message.content(), ISO_8859_1);
    }
  }

  /** Waits for the first attempt of a message. */
  @FunctionalInterface
  interface Outcomes {
    SortedSet<String> of(String id) throws Exception;
  }

  ImportRig(Path directory) throws Exception {
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
    PeerCertificate files = PeerCertificate.make(directory, List.of("127.0.0.1"));
    clientTls.init(null, files.issuer().trust().getTrustManagers(), null);
    names.put("CERT", files.certificate().toString());
    names.put("KEY", files.key().toString());
    names.put("CA", files.authority().toString());
    String both = Files.readString(files.key()) + Files.readString(files.certificate());
    names.put("BOTH", Files.writeString(directory.resolve("both.pem"), both).toString());
    // Nodes refuse MX hosts on loopback.
    String external = ExternalAddress.find().orElseThrow().getHostAddress();
    FakeDnsServer dns = FakeDnsServer.on(nameServer, 53);
    resources.register(dns::close);
    dns.address("named.example", HOSTS).address("six.host.example", "::1");
    for (String domain :
        List.of(
            "example.net",
            "a.h.example",
            "b.example",
            "bank.example",
            "city.example",
            "a.city.example")) {
      dns.address(domain, external);
    }
    SSLContext self = TestCertificate.selfSigned("named.example");
    TestAuthority.Server trusted = files.issuer().issue("named.example");
    names.put("MX", String.valueOf(host("MX", external, options -> options)));
    names.put("SIX", "[six.host.example]:" + host("SIX", "::1", options -> options));
    for (String name : List.of("PLAIN", "OTHER", "MUTE")) {
      names.put(name, "[" + HOSTS + "]:" + host(name, HOSTS, options -> options));
    }
    named("NAMED", options -> options);
    named("SELF", options -> options.withTls(self));
    named("TRUSTED", options -> options.withTls(trusted.context()));
    named("WRAPPED", options -> options.withImplicitTls(self));
    named(
        "LOGIN",
        options -> options.withTls(self).withLogin(new SmtpSink.Login("PLAIN", "ann", "s3cret")));
    names.put("CLOSED", String.valueOf(FreePorts.free(1).getFirst()));
    names.put("LOGINS", serveOnPort(ImportRig::acceptLogins));
    names.put("MILTER", serveOnPort(ImportRig::addField));
    Path socket = directory.resolve("milter");
    serve(
        ServerSocketChannel.open(StandardProtocolFamily.UNIX),
        UnixDomainSocketAddress.of(socket),
        ImportRig::addField);
    Files.setPosixFilePermissions(socket, PosixFilePermissions.fromString("rwxrwxrwx"));
    names.put("SOCKET", socket.toString());
  }

  String nameServer() {
    return nameServer;
  }

  /** Returns a function that replaces the names in the texts of one case. */
  UnaryOperator<String> names(Path directory) throws IOException {
    Map<String, String> all = new HashMap<>(names);
    all.put("DIR", directory.toString());
    List<Integer> ports = FreePorts.free(9);
    for (int i = 0; i < ports.size(); i++) {
      all.put("L" + (i + 1), String.valueOf(ports.get(i)));
    }
    return text ->
        NAME.matcher(text)
            .replaceAll(
                name -> Matcher.quoteReplacement(Objects.requireNonNull(all.get(name.group(1)))));
  }

  private void named(String name, UnaryOperator<SmtpSink.Options> options) throws IOException {
    names.put(name, "[named.example]:" + host(name, HOSTS, options));
  }

  private int host(String name, String address, UnaryOperator<SmtpSink.Options> options)
      throws IOException {
    Map<Long, String> users = new ConcurrentHashMap<>();
    Map<Long, String> recipients = new ConcurrentHashMap<>();
    SmtpSink sink =
        SmtpSink.start(
            options.apply(
                SmtpSink.Options.of(message ->
                        arrivals.add(
                            new Arrival(
                                name,
                                users.getOrDefault(message.connection(), "nobody"),
                                message,
                                System.nanoTime())))
                    .withListen(new InetSocketAddress(address, FreePorts.free(1).getFirst()))
                    .withScript(point -> action(name, point, users, recipients))));
    resources.register(sink::close);
    return sink.port();
  }

  /** The local part of the recipient selects the behaviour of a host. */
  private SinkAction action(
      String host, SessionPoint point, Map<Long, String> users, Map<Long, String> recipients) {
    String recipient = recipients.getOrDefault(point.connection(), "");
    return switch (point.stage()) {
      case CONNECT -> host.equals("MUTE") ? SinkAction.HANG : SinkAction.PROCEED;
      case EHLO ->
          host.matches("PLAIN|OTHER|NAMED")
              ? SinkAction.reply("250-host\n250 AUTH PLAIN")
              : SinkAction.PROCEED;
      case AUTH -> {
        if (!host.equals("LOGIN")) {
          byte[] login = Base64.getDecoder().decode(point.argument().substring("PLAIN ".length()));
          users.put(point.connection(), new String(login, ISO_8859_1).split("\0", -1)[1]);
        }
        yield SinkAction.PROCEED;
      }
      case RCPT -> {
        recipients.put(point.connection(), point.argument());
        yield point.argument().startsWith("later@")
            ? SinkAction.reply("451 4.3.0 later")
            : SinkAction.PROCEED;
      }
      case DATA -> recipient.startsWith("mute-data@") ? SinkAction.HANG : SinkAction.PROCEED;
      case DOT -> {
        if (recipient.startsWith("slow@")) {
          mostSlowMessages.accumulateAndGet(slowMessages.incrementAndGet(), Math::max);
          // Without a limit, further connections would begin in this time.
          LockSupport.parkNanos(Duration.ofMillis(700).toNanos());
          slowMessages.decrementAndGet();
        }
        yield recipient.startsWith("mute-dot@") ? SinkAction.HANG : SinkAction.PROCEED;
      }
      default -> SinkAction.PROCEED;
    };
  }

  @FunctionalInterface
  private interface Protocol {
    void talk(InputStream in, OutputStream out) throws IOException;
  }

  private String serveOnPort(Protocol protocol) throws IOException {
    int port = FreePorts.free(1).getFirst();
    serve(ServerSocketChannel.open(), SmtpSink.loopback(port), protocol);
    return "127.0.0.1:" + port;
  }

  private void serve(ServerSocketChannel server, SocketAddress address, Protocol protocol)
      throws IOException {
    resources.register(server).bind(address);
    Thread.ofVirtual()
        .start(() -> {
          try {
            while (true) {
              SocketChannel client = server.accept();
              Thread.ofVirtual().start(() -> talk(client, protocol));
            }
          } catch (ClosedChannelException _) {
            // The rig is closed.
          } catch (IOException e) {
            throw new AssertionError(e);
          }
        });
  }

  private static void talk(SocketChannel client, Protocol protocol) {
    try (client) {
      protocol.talk(Channels.newInputStream(client), Channels.newOutputStream(client));
    } catch (IOException _) {
      // The client has left. A probe shows if that was too early.
    }
  }

  /** Speaks the protocol of Dovecot, and accepts each login. */
  private static void acceptLogins(InputStream in, OutputStream out) throws IOException {
    out.write(
        "VERSION\t1\t0\nMECH\tPLAIN\tplaintext\nMECH\tCRAM-MD5\nSPID\t1\nCUID\t1\nDONE\n"
            .getBytes(ISO_8859_1));
    BufferedReader lines = new BufferedReader(new InputStreamReader(in, ISO_8859_1));
    for (String line = lines.readLine(); line != null; line = lines.readLine()) {
      if (line.startsWith("AUTH\t")) {
        out.write(("OK\t" + line.split("\t", -1)[1] + "\tuser=ann\n").getBytes(ISO_8859_1));
      }
    }
  }

  /** Speaks the milter protocol, and adds a header field. */
  private static void addField(InputStream from, OutputStream to) throws IOException {
    DataInputStream in = new DataInputStream(from);
    DataOutputStream out = new DataOutputStream(to);
    while (true) {
      List<String> replies =
          switch (in.readNBytes(in.readInt())[0]) {
            case 'O' -> List.of("O\0\0\0\6\0\0\0\1\0\0\0\0");
            case 'E' -> List.of("hX-Milter\0seen\0", "a");
            case 'D', 'A', 'Q', 'K' -> List.of();
            default -> List.of("c");
          };
      for (String reply : replies) {
        out.writeInt(reply.length());
        out.writeBytes(reply);
      }
    }
  }

  /** Submits mail, and returns a view of its result, which grows as mail arrives. */
  Supplier<String> send(String mail, int usualPort, Outcomes outcomes) throws Exception {
    Map<String, String> words = new HashMap<>();
    for (String word : mail.split(" ", -1)) {
      String[] sides = word.split("=", 2);
      words.put(sides[0], sides.length > 1 ? sides[1] : "");
    }
    String subject = "Subject: probe " + probes.incrementAndGet() + "\r\n";
    mostSlowMessages.set(0);
    List<String> ids = new ArrayList<>();
    int refused = 0;
    for (int i = Integer.parseInt(words.getOrDefault("messages", "1")); i > 0; i--) {
      try (Client client = new Client()) {
        refused += client.submit(words, usualPort, subject, ids);
      } catch (ConnectException | EOFException | RefusedException _) {
        return () -> "refused";
      }
    }
    SortedSet<String> results = new TreeSet<>();
    for (String id : words.containsKey("outcome") ? List.<String>of() : ids) {
      results.addAll(outcomes.of(id));
    }
    String begin =
        words.getOrDefault("greeting", "")
            + (refused > 0 ? refused + " refused " : "")
            + results
            + " ";
    return () -> begin + describe(subject, words);
  }

  private String describe(String subject, Map<String, String> words) {
    List<Arrival> own = arrivals.stream().filter(each -> each.content().contains(subject)).toList();
    SortedSet<String> lines = new TreeSet<>();
    for (Arrival each : own) {
      SmtpSink.Received message = each.message();
      Matcher action = ACTION.matcher(each.content());
      if (action.find()) {
        // On a busy machine, other mail can be late, too.
        if (words.containsKey("outcome")) {
          lines.add("notice " + action.group(1));
        }
        continue;
      }
      for (String recipient : message.recipients()) {
        lines.add(
            "%s %s %s from %s as %s <%s> to %s; %s."
                .formatted(
                    each.host(),
                    message.secure() ? "tls" : "clear",
                    message.helo(),
                    message.peer().getAddress().getHostAddress(),
                    each.user(),
                    message.mailFrom(),
                    recipient,
                    FIELDS
                        .matcher(each.content())
                        .results()
                        .map(field -> field.group())
                        .collect(Collectors.joining("; "))));
      }
    }
    if (own.isEmpty()) {
      return "nothing";
    }
    if (words.containsKey("largest")) {
      lines.add(
          "at most "
              + own.stream()
                  .mapToInt(each -> each.message().recipients().size())
                  .max()
                  .orElseThrow());
    }
    if (words.containsKey("paced")) {
      // Three messages need four seconds. The rest is room for a slow first message.
      long nanos = own.getLast().nanos() - own.getFirst().nanos();
      lines.add(nanos > Duration.ofMillis(1_900).toNanos() ? "with pauses" : "at once");
    }
    if (mostSlowMessages.get() > 0) {
      lines.add(mostSlowMessages.get() == 1 ? "one connection" : "several connections");
    }
    return String.join("\n", lines);
  }

  private static final class RefusedException extends IOException {
    private static final long serialVersionUID = 1;
  }

  /** SMTP client that can choose its own address. */
  private final class Client implements AutoCloseable {
    private Socket socket = new Socket();

    /** Returns the number of refused recipients. */
    int submit(Map<String, String> words, int usualPort, String subject, List<String> ids)
        throws IOException {
      socket.bind(new InetSocketAddress(words.getOrDefault("client", "127.0.0.1"), 0));
      socket.connect(
          new InetSocketAddress(
              InetAddress.ofLiteral(words.getOrDefault("server", "127.0.0.1")),
              Integer.parseInt(words.getOrDefault("port", String.valueOf(usualPort)))));
      socket.setSoTimeout((int) TIMEOUT.toMillis());
      if (words.containsKey("tls")) {
        startTls();
      }
      String greeting = reply();
      require(greeting);
      words.computeIfPresent("greeting", (_, _) -> greeting.split(" ", -1)[1] + " ");
      require(command("EHLO client.example"));
      if (words.containsKey("starttls")) {
        require(command("STARTTLS"));
        startTls();
        require(command("EHLO client.example"));
      }
      if (words.containsKey("login")) {
        require(
            command(
                "AUTH PLAIN "
                    + Base64.getEncoder()
                        .encodeToString(("\0ann\0" + PASSWORD).getBytes(ISO_8859_1))));
      }
      String from = words.getOrDefault("from", "ann@example.org");
      List<String> to = List.of(words.getOrDefault("to", "bob@example.net").split(",", -1));
      require(command("MAIL FROM:<" + from + ">"));
      int refused = 0;
      for (String recipient : to) {
        refused += command("RCPT TO:<" + recipient + ">").startsWith("2") ? 0 : 1;
      }
      require(command("DATA"));
      // Both servers complete addresses without a domain in other ways.
      UnaryOperator<String> whole = address -> address.contains("@") ? address : "eve@example.org";
      String body =
          "012345678\r\n".repeat(Integer.parseInt(words.getOrDefault("bytes", "10")) / 10);
      String reply =
          command(
              "From: %s\r\nTo: %s\r\n%sX-Mailer: test\r\n\r\n%s."
                  .formatted(whole.apply(from), whole.apply(to.getFirst()), subject, body));
      require(reply);
      ids.add(reply.replaceFirst(".*queued as (\\w+).*", "$1"));
      return refused;
    }

    private void startTls() throws IOException {
      socket =
          clientTls.getSocketFactory().createSocket(socket, "127.0.0.1", socket.getPort(), true);
    }

    private static void require(String reply) throws RefusedException {
      if (!reply.matches("[23].*")) {
        throw new RefusedException();
      }
    }

    private String command(String line) throws IOException {
      socket.getOutputStream().write((line + "\r\n").getBytes(ISO_8859_1));
      return reply();
    }

    private String reply() throws IOException {
      StringBuilder line = new StringBuilder();
      for (int next = socket.getInputStream().read();
          next != '\n';
          next = socket.getInputStream().read()) {
        if (next < 0) {
          throw new EOFException();
        }
        line.append((char) next);
      }
      return line.indexOf("-") == 3 ? reply() : line.toString().strip();
    }

    @Override
    public void close() throws IOException {
      socket.close();
    }
  }

  @Override
  public void close() throws IOException {
    resources.close();
  }
}
