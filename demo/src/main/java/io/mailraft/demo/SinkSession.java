package io.mailraft.demo;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/** SMTP session of a sink, from the greeting to the end of the connection. */
final class SinkSession {
  private static final int ENDLESS_FLUSH_LINES = 64;

  private final SmtpSink sink;
  private final SinkChannel channel;
  private final InetSocketAddress peer;
  private final long connection;
  private String helo = "";
  private String mailFrom = "";
  private String mailParameters = "";
  private final List<String> recipients = new ArrayList<>();
  private final List<String> recipientParameters = new ArrayList<>();
  private boolean mailGiven;
  private final Runnable onQuit;
  private boolean secure;
  private boolean refused;
  private boolean authenticated;
  private int transaction;

  /**
   * @param onQuit called before the reply to QUIT. After this reply, the client can open another
   *     connection before the sink notices the end of this one
   */
  SinkSession(SmtpSink sink, Socket socket, long connection, Runnable onQuit) throws IOException {
    this.sink = sink;
    this.onQuit = onQuit;
    this.channel = new SinkChannel(socket);
    this.peer = (InetSocketAddress) socket.getRemoteSocketAddress();
    this.connection = connection;
  }

  void run() throws IOException, InterruptedException {
    if (sink.options().implicitTls()) {
      channel.secure(sink.options().tls().orElseThrow());
      secure = true;
    }
    Answer greeting = perform(SessionStage.CONNECT, "", "220 sink.example ESMTP");
    refused = greeting == Answer.REFUSED;
    boolean isOpen = greeting != Answer.ENDED;
    while (isOpen) {
      isOpen = command(channel.line());
    }
    channel.flush();
    channel.close();
  }

  private boolean command(String line) throws IOException, InterruptedException {
    int space = line.indexOf(' ');
    String verb = (space < 0 ? line : line.substring(0, space)).toUpperCase(Locale.ROOT);
    String rest = space < 0 ? "" : line.substring(space + 1);
    if (refused && !verb.equals("QUIT")) {
      channel.reply("503 5.5.1 Connection refused, send QUIT");
      return true;
    }
    return switch (verb) {
      case "EHLO" -> hello(SessionStage.EHLO, rest, extensions());
      case "HELO" -> hello(SessionStage.HELO, rest, "250 sink.example");
      case "STARTTLS" -> startTls();
      case "AUTH" -> login(rest);
      case "MAIL" -> mail(rest);
      case "RCPT" -> recipient(rest);
      case "DATA" -> data();
      case "RSET" -> {
        reset();
        yield perform(SessionStage.RSET, "", "250 2.0.0 Reset") != Answer.ENDED;
      }
      case "NOOP" -> reply("250 2.0.0 Ok");
      case "QUIT" -> {
        SinkAction quitAction = sink.options().script().at(point(SessionStage.QUIT, ""));
        onQuit.run();
        perform(quitAction, "221 2.0.0 Bye");
        yield false;
      }
      default -> reply("500 5.5.2 Unknown command");
    };
  }

  private boolean reply(String reply) {
    channel.reply(reply);
    return true;
  }

  private String extensions() {
    String tls = sink.options().tls().isPresent() && !secure ? "250-STARTTLS\n" : "";
    return "250-sink.example\n250-PIPELINING\n250-8BITMIME\n250-SMTPUTF8\n"
        + tls
        + sink.options().login().map(login -> "250-AUTH " + login.mechanism() + "\n").orElse("")
        + "250-ENHANCEDSTATUSCODES\n250 SIZE 0";
  }

  private boolean hello(SessionStage stage, String name, String reply)
      throws IOException, InterruptedException {
    Answer answer = perform(stage, name, reply);
    if (answer == Answer.ACCEPTED) {
      helo = name;
      reset();
    }
    return answer != Answer.ENDED;
  }

  private boolean startTls() throws IOException, InterruptedException {
    if (sink.options().tls().isEmpty() || secure) {
      return reply("502 5.5.1 STARTTLS is not offered");
    }
    Answer answer = perform(SessionStage.STARTTLS, "", "220 2.0.0 Go ahead");
    if (answer == Answer.ACCEPTED) {
      channel.secure(sink.options().tls().orElseThrow());
      secure = true;
      helo = "";
      reset();
    }
    return answer != Answer.ENDED;
  }

  private boolean login(String command) throws IOException, InterruptedException {
    if (sink.options().login().isEmpty()) {
      return scriptedLogin(command);
    }
    SmtpSink.Login login = sink.options().login().get();
    List<String> given;
    String last = command;
    if (command.startsWith("PLAIN ")) {
      given = List.of(decoded(command.substring("PLAIN ".length())).split("\0", -1)).subList(1, 3);
    } else {
      channel.reply("334 VXNlcm5hbWU6");
      String user = decoded(channel.line());
      channel.reply("334 UGFzc3dvcmQ6");
      last = channel.line();
      given = List.of(user, decoded(last));
    }
    authenticated =
        command.startsWith(login.mechanism())
            && given.equals(List.of(login.user(), login.password()));
    if (given.getLast().contains("\t")) {
      // Some hosts repeat a line that they cannot use.
      return reply("501 5.5.4 Invalid parameter " + last);
    }
    return reply(authenticated ? "235 2.7.0 Ok" : "535 5.7.8 Wrong user or password");
  }

  /** Passes the command, and each line after a challenge, to the script. */
  private boolean scriptedLogin(String command) throws IOException, InterruptedException {
    SinkAction action = sink.options().script().at(point(SessionStage.AUTH, command));
    if (perform(action, "235 2.7.0 Ok") == Answer.ENDED) {
      return false;
    }
    return !(action instanceof SinkAction.Reply reply && reply.text().startsWith("334"))
        || scriptedLogin(channel.line());
  }

  private static String decoded(String base64) {
    return new String(Base64.getDecoder().decode(base64), StandardCharsets.UTF_8);
  }

  private boolean mail(String rest) throws IOException, InterruptedException {
    if (sink.options().login().isPresent() && !authenticated) {
      return reply("530 5.7.0 Authentication required");
    }
    if (mailGiven) {
      return reply("503 5.5.1 A transaction is open already");
    }
    int end = rest.indexOf('>');
    if (!rest.regionMatches(true, 0, "FROM:<", 0, 6) || end < 0) {
      return reply("501 5.5.4 Syntax: MAIL FROM:<address>");
    }
    transaction++;
    String path = rest.substring(6, end);
    Answer answer = perform(SessionStage.MAIL, path, "250 2.1.0 Ok");
    if (answer == Answer.ACCEPTED) {
      mailGiven = true;
      mailFrom = path;
      mailParameters = rest.substring(end + 1).strip();
    }
    return answer != Answer.ENDED;
  }

  private boolean recipient(String rest) throws IOException, InterruptedException {
    if (!mailGiven) {
      return reply("503 5.5.1 MAIL first");
    }
    int end = rest.lastIndexOf('>');
    if (!rest.regionMatches(true, 0, "TO:<", 0, 4) || end < 0) {
      return reply("501 5.5.4 Syntax: RCPT TO:<address>");
    }
    String path = rest.substring(4, end);
    Answer answer = perform(SessionStage.RCPT, path, "250 2.1.5 Ok");
    if (answer == Answer.ACCEPTED) {
      recipients.add(path);
      recipientParameters.add(rest.substring(end + 1).strip());
    }
    return answer != Answer.ENDED;
  }

  private boolean data() throws IOException, InterruptedException {
    String defaultReply =
        recipients.isEmpty() ? "503 5.5.1 No valid recipients" : "354 End with CRLF.CRLF";
    Answer answer = perform(SessionStage.DATA, "", defaultReply);
    if (answer != Answer.ACCEPTED) {
      return answer != Answer.ENDED;
    }
    channel.flush();
    if (perform(SessionStage.CONTENT, "", "") == Answer.ENDED) {
      return false;
    }
    ReceivedContent content = new ReceivedContent(sink.options().keep());
    channel.content(content);
    boolean isOpen = dot(content);
    reset();
    return isOpen;
  }

  private boolean dot(ReceivedContent content) throws IOException, InterruptedException {
    if (recipients.isEmpty()) {
      return reply("554 5.5.1 No valid recipients");
    }
    SinkAction action = sink.options().script().at(point(SessionStage.DOT, mailFrom));
    boolean isAccepted =
        switch (action) {
          case SinkAction.Proceed proceed -> true;
          case SinkAction.TakeThenClose take -> true;
          case SinkAction.Reply reply -> accepts(reply.text());
          case SinkAction.Trickle trickle -> accepts(trickle.text());
          case SinkAction.ReplyThenClose reply -> accepts(reply.text());
          case SinkAction.Hang hang -> false;
          case SinkAction.Close close -> false;
          case SinkAction.EndlessReply endless -> false;
        };
    if (isAccepted) {
      sink.accepted(
          new SmtpSink.Received(
              helo,
              mailFrom,
              mailParameters,
              List.copyOf(recipients),
              List.copyOf(recipientParameters),
              content.kept(),
              content.bytes(),
              content.sha256(),
              peer,
              connection,
              secure));
    }
    return perform(action, "250 2.0.0 Taken") != Answer.ENDED;
  }

  private void reset() {
    mailGiven = false;
    mailFrom = "";
    mailParameters = "";
    recipients.clear();
    recipientParameters.clear();
  }

  private SessionPoint point(SessionStage stage, String argument) {
    return new SessionPoint(
        stage, argument, connection, sink.openConnections(), transaction, secure);
  }

  private Answer perform(SessionStage stage, String argument, String defaultReply)
      throws IOException, InterruptedException {
    return perform(sink.options().script().at(point(stage, argument)), defaultReply);
  }

  private Answer perform(SinkAction action, String defaultReply)
      throws IOException, InterruptedException {
    return switch (action) {
      case SinkAction.Proceed proceed -> {
        if (defaultReply.isEmpty()) {
          yield Answer.ACCEPTED;
        }
        channel.reply(defaultReply);
        yield answer(defaultReply);
      }
      case SinkAction.Reply reply -> {
        channel.reply(reply.text());
        yield answer(reply.text());
      }
      case SinkAction.ReplyThenClose reply -> {
        channel.reply(reply.text());
        channel.flush();
        yield Answer.ENDED;
      }
      case SinkAction.Trickle trickle -> {
        channel.flush();
        for (byte b : (trickle.text() + "\r\n").getBytes(StandardCharsets.UTF_8)) {
          channel.push(b);
          if (sink.closed().await(trickle.pause().toNanos(), TimeUnit.NANOSECONDS)) {
            yield Answer.ENDED;
          }
        }
        yield answer(trickle.text());
      }
      case SinkAction.Hang hang -> {
        channel.flush();
        channel.drain();
        yield Answer.ENDED;
      }
      case SinkAction.EndlessReply endless -> {
        while (sink.closed().getCount() > 0) {
          for (int i = 0; i < ENDLESS_FLUSH_LINES; i++) {
            channel.reply("250-and so on");
          }
          channel.flush();
        }
        yield Answer.ENDED;
      }
      case SinkAction.Close close -> {
        channel.flush();
        yield Answer.ENDED;
      }
      case SinkAction.TakeThenClose take -> {
        channel.flush();
        yield Answer.ENDED;
      }
    };
  }

  private static Answer answer(String reply) {
    return accepts(reply) ? Answer.ACCEPTED : Answer.REFUSED;
  }

  private static boolean accepts(String reply) {
    // A further reply can follow the last line of this one.
    String last =
        reply.lines().filter(line -> line.matches("\\d{3}( .*)?")).findFirst().orElse(reply);
    return last.startsWith("2") || last.startsWith("3");
  }

  private enum Answer {
    ACCEPTED,
    REFUSED,
    ENDED
  }
}
