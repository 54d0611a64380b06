package io.mailraft.node.postfix;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.node.postfix.Comparison.Case;
import io.mailraft.node.rig.TestNode;
import io.mailraft.testkit.PostfixProcess;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each action of the milter protocol has the same effect in Postfix and in a node. */
@Needs({Prerequisite.ROOT, Prerequisite.POSTFIX})
final class PostfixMiltersTest {
  /** Index 1, 2 and so on in a packet: four bytes. */
  private static final String INDEX = "\0\0\0";

  private static final String CONTENT =
      "From: ann@example.com\r\nX-Tag: one\r\nTo: bob@example.net\r\nx-tag: two\r\nSubject: Test\r\n\r\nText\r\n";

  /** Answers of the milter to one command: each a letter and its data. */
  private record Script(char command, List<String> packets) {}

  private final List<Case> cases = new ArrayList<>();
  private final List<Script> scripts = new ArrayList<>();

  @Test
  void the_differences_are_those_in_the_documentation(@TempDir Path ours, @TempDir Path theirs)
      throws Exception {
    decisions();
    headerChanges();
    otherChanges();
    Comparison comparison = new Comparison();
    try (ServerSocket milter = new ServerSocket(0, 100, InetAddress.getLoopbackAddress());
        SmtpSink sink = comparison.sink(SinkScript.OBEDIENT);
        PostfixProcess postfix =
            new PostfixProcess(
                theirs,
                "relayhost = [127.0.0.1]:%d\nsmtpd_milters = inet:127.0.0.1:%d\n"
                    .formatted(sink.port(), milter.getLocalPort()),
                "",
                PostfixProcess.nameServerAddress());
        TestNode node =
            Comparison.startNode(
                ours,
                """
                zones: { default: { host: 127.0.0.1, port: %d } }
                hooks: { checks: { scripted: { milter: "inet:127.0.0.1:%d" } } }
                """
                    .formatted(sink.port(), milter.getLocalPort()))) {
      Thread.ofVirtual().start(() -> accept(milter));
      comparison.run("Milters", cases, Comparison.Replies.FIRST_REFUSAL, postfix, node);
    }
  }

  private void add(String key, char command, String... packets) {
    String shown =
        List.of(packets).toString().replace('\0', '~').replace("\r", "\\r").replace("\n", "\\n");
    cases.add(
        Case.of(
            key + ": " + command + " " + shown.substring(0, Math.min(80, shown.length())),
            "EHLO client.example",
            "MAIL FROM:<" + scripts.size() + "@example.com>",
            List.of("RCPT TO:<bob@example.net>", "RCPT TO:<eve@example.net>"),
            CONTENT));
    scripts.add(new Script(command, List.of(packets)));
  }

  /** Adds a case in which the milter requests changes at the end, and accepts the message. */
  private void change(String key, String... packets) {
    add(key, 'E', Stream.concat(Stream.of(packets), Stream.of("c")).toArray(String[]::new));
  }

  private void decisions() {
    for (char command : "MRTLNBE".toCharArray()) {
      for (String answer : List.of("a", "r", "t", "d", "y550 5.7.1 No\0", "y451 4.7.1 Later\0")) {
        add("decision", command, answer);
      }
    }
    add("decision", 'B', "s");
    add("decision", 'E', "p", "p", "c");
    add("decision", 'R', "p", "c");
    for (String reply :
        List.of(
            "550 No enhanced code",
            "550-5.7.1 One\r\n550 5.7.1 Two",
            "550 5.7.1 100%% spam",
            "421 4.7.0 Closing",
            "250 2.0.0 Fine",
            "No code")) {
      add("reply", 'E', "y" + reply + "\0");
    }
    add("decision", 'E', "hX-Added\0a\0", "r");
    add("decision", 'E', "?");
    add("odd-refusal", 'E', "y550\0");
    add("odd-refusal", 'E', "y550 4.7.1 Mixed\0");
    change("quarantine", "qVirus\0");
    change("quarantine", "q\0", "hX-Added\0a\0");
  }

  private void headerChanges() {
    for (String value :
        List.of("value", "a\n\tfolded", "=?UTF-8?Q?J=C3=B6rg?=", "", "a\nX-Other: b")) {
      change("add-field", "hX-Added\0" + value + "\0");
    }
    for (String value :
        List.of(
            "a\r\n\tfolded",
            "J\u00c3\u00b6rg",
            "J\u00f6rg",
            "word ".repeat(30) + "end",
            "  blanks ")) {
      change("field-form", "hX-Added\0" + value + "\0");
    }
    change("add-field", "hSubject\0Second\0", "hX-Added\0a\0", "hX-Added\0b\0");
    change("invalid-name", "hX Added\0a\0");
    for (char index : "\0\1\2\3\5".toCharArray()) {
      change("insert-field", "i" + INDEX + index + "X-Added\0a\0");
    }
    change("insert-field", "i" + INDEX + "\177X-Added\0a\0");
    change("insert-field", "i" + INDEX + "\0X-First\0a\0", "i" + INDEX + "\0X-Second\0b\0");
    for (char index : "\0\1\2\3".toCharArray()) {
      change("change-field", "m" + INDEX + index + "X-Tag\0new\0");
      change("remove-field", "m" + INDEX + index + "X-Tag\0\0");
    }
    change("remove-field", "m" + INDEX + "\1X-Tag\0\0", "m" + INDEX + "\1X-Tag\0\0");
    change("remove-field", "m" + INDEX + "\1X-Tag\0\0", "m" + INDEX + "\2X-Tag\0\0");
    change("change-field", "m" + INDEX + "\1subject\0[SPAM] Test\0");
    change("change-field", "m" + INDEX + "\1From\0Eve <eve@example.com>\0");
  }

  private void otherChanges() {
    for (String body :
        List.of("New\r\n", "No end", "", ".\r\n..\r\n", "LF\nonly\n", "J\u00f6rg\r\n")) {
      change("body", "b" + body);
    }
    change("body-with-cr", "ba\rb\r\n");
    change("body", "bSplit\r", "b\nlines\r\n");
    for (String sender :
        List.of(
            "<new@example.org>",
            "new@example.org",
            "<>",
            "",
            "<new@example.org>\0SIZE=1",
            "Ann <new@example.org>",
            "<root>")) {
      change("sender", "e" + sender + "\0");
    }
    for (String recipient :
        List.of(
            "<joe@example.net>",
            "joe@example.net",
            "<bob@example.net>",
            "Joe <joe@example.net>",
            "<root>",
            "<\"joe lee\"@example.net>")) {
      change("add-recipient", "+" + recipient + "\0");
    }
    change("add-recipient", "2<joe@example.net>\0NOTIFY=NEVER\0");
    for (String recipient :
        List.of(
            "<bob@example.net>",
            "bob@example.net",
            "<BOB@example.net>",
            "<nobody@example.net>",
            "<nobody>")) {
      change("remove-recipient", "-" + recipient + "\0");
    }
    change("remove-recipient", "-<bob@example.net>\0", "-<eve@example.net>\0");
    change(
        "remove-recipient", "-<bob@example.net>\0", "-<eve@example.net>\0", "+<joe@example.net>\0");
  }

  private void accept(ServerSocket milter) {
    try {
      while (true) {
        Socket socket = milter.accept();
        Thread.ofVirtual().start(() -> serve(socket));
      }
    } catch (IOException _) {
      // The test has ended.
    }
  }

  private void serve(Socket socket) {
    try (socket) {
      socket.setTcpNoDelay(true);
      DataInputStream in = new DataInputStream(socket.getInputStream());
      DataOutputStream out =
          new DataOutputStream(new BufferedOutputStream(socket.getOutputStream()));
      Script script = new Script(' ', List.of());
      while (true) {
        String packet = new String(in.readNBytes(in.readInt()), ISO_8859_1);
        char command = packet.charAt(0);
        if (command == 'M') {
          script = scripts.get(Integer.parseInt(packet.substring(2, packet.indexOf('@'))));
        }
        List<String> answers =
            switch (command) {
              // Version 6, all actions, and the option to skip the body.
              case 'O' -> List.of("O" + INDEX + "\6\0\0\0\377\0\0\4\0");
              case 'D', 'A', 'Q', 'K' -> List.of();
              default -> command == script.command() ? script.packets() : List.of("c");
            };
        for (String answer : answers) {
          out.writeInt(answer.length());
          out.writeBytes(answer);
        }
        out.flush();
      }
    } catch (IOException _) {
      // The relay has ended the session.
    }
  }
}
