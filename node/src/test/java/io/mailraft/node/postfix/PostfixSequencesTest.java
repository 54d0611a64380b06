package io.mailraft.node.postfix;

import static io.mailraft.demo.SessionStage.CONNECT;
import static io.mailraft.demo.SessionStage.DOT;
import static io.mailraft.demo.SessionStage.MAIL;
import static io.mailraft.demo.SessionStage.RCPT;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.FakeDnsServer;
import io.mailraft.demo.FreePorts;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.node.rig.SmtpSender;
import io.mailraft.node.rig.TestNode;
import io.mailraft.testkit.KnownDifferences;
import io.mailraft.testkit.PostfixProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Postfix and a node treat mail alike while a host or a name server fails and returns. */
@Needs({Prerequisite.ROOT, Prerequisite.POSTFIX})
final class PostfixSequencesTest {
  private static final String HOST = "hop.example";

  private final List<Message> deferred = new ArrayList<>();
  private volatile SinkScript script = SinkScript.OBEDIENT;
  private int recipients;
  private KnownDifferences differences;
  private PostfixProcess postfix;
  private TestNode node;
  private FakeDnsServer dns;
  private int port;

  private record Message(String postfixId, String nodeId) {}

  @BeforeEach
  void start(@TempDir Path ours, @TempDir Path theirs) throws Exception {
    differences = new KnownDifferences("Sequences in time");
    port = FreePorts.free(1).getFirst();
    String nameServer = PostfixProcess.nameServerAddress();
    dns = FakeDnsServer.on(nameServer, 53).ttlSeconds(0);
    postfix =
        new PostfixProcess(theirs, "relayhost = [%s]:%d\n".formatted(HOST, port), "", nameServer);
    node =
        Comparison.startNode(
            ours,
            """
            zones: { default: { host: %s, port: %d } }
            dns: { servers: ["%s:53"] }
            delivery: { maxMessagesPerConnection: 1 }
            """
                .formatted(HOST, port, nameServer));
  }

  @AfterEach
  void stop() throws IOException {
    postfix.close();
    node.close();
    dns.close();
  }

  @Test
  void the_differences_are_those_in_the_documentation() throws Exception {
    dns.servfail(HOST);
    send("name server fails", "deferred");
    flush("name server still fails", "deferred");
    dns.forget(HOST).address(HOST, "127.0.0.1");
    try (SmtpSink _ = sink()) {
      flush("name server returns", "delivered");
    }
    for (int i = 0; i < 3; i++) {
      send("host is down", "deferred");
    }
    flush("host is still down", "deferred");
    try (SmtpSink _ = sink()) {
      flush("host returns", "delivered");
      for (SessionStage stage : List.of(CONNECT, MAIL, RCPT, DOT)) {
        failOnce(stage, SinkAction.reply("421 4.3.2 Restarting"));
        failOnce(stage, SinkAction.CLOSE);
      }
      script = SinkScript.at(MAIL, SinkAction.reply("554 5.7.1 Access denied"));
      for (int i = 0; i < 3; i++) {
        send("next-hop-refuses", "bounced");
      }
    }
    assertThat(differences.problems()).isEmpty();
  }

  private void failOnce(SessionStage stage, SinkAction failure) throws Exception {
    script = SinkScript.at(stage, failure);
    send(failure + " at " + stage, "deferred");
    script = SinkScript.OBEDIENT;
    send("new mail after a failure at " + stage, "delivered");
    flush("old mail after a failure at " + stage, "delivered");
  }

  private SmtpSink sink() throws IOException {
    return SmtpSink.start(
        new SmtpSink.Options(SmtpSink.loopback(port), _ -> {}, point -> script.at(point)));
  }

  private void send(String step, String ofPostfix) throws Exception {
    compare(step, new Message(submit(postfix.port()), submit(node.smtp().port())), ofPostfix);
  }

  private String submit(int relay) throws IOException {
    try (SmtpClientSession session =
        SmtpClientSession.open(SmtpSink.loopback(relay), TestNode.TIMEOUT)) {
      return SmtpSender.id(
          SmtpSender.send(
              session, "<>", "r" + recipients++ + "@example.net", "From: ann@example.com"));
    }
  }

  private void flush(String step, String ofPostfix) throws Exception {
    List<Message> waiting = List.copyOf(deferred);
    deferred.clear();
    postfix.flush();
    for (Message message : waiting) {
      node.retry(message.nodeId());
    }
    for (Message message : waiting) {
      compare(step, message, ofPostfix);
    }
  }

  private void compare(String step, Message message, String ofPostfix) throws Exception {
    assertThat(postfix.outcomes(message.postfixId())).as(step).containsExactly(ofPostfix);
    differences.compare(step, ofPostfix, String.join(",", node.outcomes(message.nodeId())));
    if (ofPostfix.equals("deferred")) {
      deferred.add(message);
    }
  }
}
