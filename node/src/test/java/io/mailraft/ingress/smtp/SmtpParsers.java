package io.mailraft.ingress.smtp;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.mailraft.config.node.ListenerAuth;
import io.mailraft.config.node.SmtpConfig;
import io.mailraft.config.value.Cidr;
import io.mailraft.ingress.smtp.socket.ProxyHeader;
import io.mailraft.ingress.smtp.socket.SmtpChannel;
import io.mailraft.ingress.submission.SubmissionContext;
import io.mailraft.ingress.submission.SubmissionPath;
import io.mailraft.runtime.task.PeriodicTasks;
import io.mailraft.security.account.AccessFixtures;
import io.mailraft.security.auth.Authenticator;
import io.mailraft.security.auth.FileWatcher;
import io.mailraft.security.auth.ListenerSecurity;
import io.mailraft.security.auth.PluginLogins;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** Calls the parsers of this package for the list in {@code ForeignParsers}. */
public final class SmtpParsers {
  private static final InetAddress CLIENT = InetAddress.getLoopbackAddress();
  private static final FileWatcher WATCHER = new FileWatcher("files", new PeriodicTasks());

  private SmtpParsers() {}

  /** Runs a session on the calling thread, and returns whether a message was stored. */
  public static boolean session(byte[] input) throws IOException {
    return session(input, new Settings()).contains("queued");
  }

  /** Runs a session that needs a login, and returns whether credentials were checked. */
  public static boolean login(byte[] input) throws IOException {
    try (Authenticator authenticator =
        AccessFixtures.authenticator(
            AccessFixtures.access(Optional.empty()),
            PluginLogins.NONE,
            WATCHER,
            System::nanoTime)) {
      Settings settings = new Settings();
      settings.auth = new ListenerAuth(true, true);
      settings.security = new ListenerSecurity(Optional.of(authenticator), Optional.empty());
      return session(input, settings).contains("\r\n535 ");
    }
  }

  private static String session(byte[] input, Settings settings) throws IOException {
    settings.xclient = List.of(Cidr.of(CLIENT, 32));
    settings.maxHeaderBytes = 1 << 20;
    SmtpConfig config = settings.config();
    SubmissionContext submission = submissionContext(settings);
    ListenerContext context =
        new ListenerContext(
            config,
            submission,
            RecipientDomains.ALL,
            new RecordedEvents(),
            settings.security,
            new RefusalLines("feeder"));
    Map<String, SmtpCommand> commands = new HashMap<>();
    Stream.concat(
            Stream.of(
                HelloCommand.ehlo(context),
                HelloCommand.helo(config.hostname()),
                new StartTlsCommand(),
                new AuthCommand(),
                new XclientCommand(),
                new MailCommand(),
                new RcptCommand(),
                new DataCommand(),
                new BdatCommand()),
            SimpleCommand.all().stream())
        .forEach(command -> commands.put(command.getName(), command));
    ByteArrayOutputStream replies = new ByteArrayOutputStream();
    ConnectionLimiter.Connection connection = new ConnectionLimiter(config, 1).connection(CLIENT);
    try (Socket socket = new Socket()) {
      SmtpSession session = new SmtpSession(context, channel(socket, input, replies), connection);
      while (session.awaitCommand().length > 0) {
        Objects.requireNonNull(commands.get(session.line().verb().name()))
            .run(session, session.line().argument());
      }
      session.endTransaction();
    }
    return replies.toString(ISO_8859_1);
  }

  public static Object proxyHeader(byte[] input) throws IOException {
    try (Socket socket = new Socket()) {
      return ProxyHeader.read(channel(socket, input, OutputStream.nullOutputStream()));
    }
  }

  public static SubmissionContext submissionContext() {
    return submissionContext(new Settings());
  }

  private static SubmissionContext submissionContext(Settings settings) {
    SmtpConfig config = settings.config();
    return new SubmissionContext(
        config.name(),
        config.limits(),
        false,
        true,
        new SubmissionPath(
            "n1",
            new MemoryUploads(false),
            _ -> (_, _) -> Listener.zone("default"),
            InstantSource.fixed(Listener.NOW),
            settings.heap,
            settings.hooks));
  }

  private static SmtpChannel channel(Socket socket, byte[] input, OutputStream replies) {
    return new SmtpChannel(socket, new ByteArrayInputStream(input), replies, 0);
  }
}
