package io.mailraft.node.postfix;

import static io.mailraft.demo.SessionStage.CONNECT;
import static io.mailraft.demo.SessionStage.DATA;
import static io.mailraft.demo.SessionStage.DOT;
import static io.mailraft.demo.SessionStage.EHLO;
import static io.mailraft.demo.SessionStage.MAIL;
import static io.mailraft.demo.SessionStage.QUIT;
import static io.mailraft.demo.SessionStage.RCPT;

import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.node.postfix.Comparison.Case;
import io.mailraft.node.rig.TestNode;
import io.mailraft.testkit.PostfixProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Postfix and a node deliver, defer and bounce the same mail at hosts with unusual replies. */
@Needs({Prerequisite.ROOT, Prerequisite.POSTFIX})
final class PostfixHostsTest {
  private final Map<String, SinkScript> hosts = new LinkedHashMap<>();

  @Test
  void the_differences_are_those_in_the_documentation(@TempDir Path ours, @TempDir Path theirs)
      throws Exception {
    acceptances();
    refusals();
    Comparison comparison = new Comparison();
    List<SmtpSink> sinks = new ArrayList<>();
    List<Case> cases = new ArrayList<>();
    StringBuilder transports = new StringBuilder();
    StringBuilder zones = new StringBuilder("zones:\n");
    try {
      for (Map.Entry<String, SinkScript> host : hosts.entrySet()) {
        sinks.add(comparison.sink(host.getValue()));
        int port = sinks.getLast().port();
        transports.append("h%1$d.example smtp:[127.0.0.1]:%1$d\n".formatted(port));
        zones.append(
            "  h%1$d: { host: 127.0.0.1, port: %1$d, recipientDomains: [h%1$d.example] }\n"
                .formatted(port));
        cases.add(
            Case.of(
                host.getKey(),
                "EHLO client.example",
                "MAIL FROM:<ann@example.com>",
                List.of("RCPT TO:<bob@h" + port + ".example> NOTIFY=NEVER"),
                Comparison.HEADER + "Text\r\n"));
      }
      Path table = Files.writeString(theirs.resolve("transport"), transports);
      try (PostfixProcess postfix =
              new PostfixProcess(
                  theirs,
                  "transport_maps = texthash:" + table + "\n",
                  "",
                  PostfixProcess.nameServerAddress());
          TestNode node = Comparison.startNode(ours, zones.toString())) {
        comparison.run("Remote hosts", cases, Comparison.Replies.EACH, postfix, node);
      }
    } finally {
      for (SmtpSink sink : sinks) {
        sink.close();
      }
    }
  }

  /** Adds a host for each reply. LF separates lines. */
  private void replies(String key, SessionStage stage, String... replies) {
    for (String reply : replies) {
      hosts.put(
          key
              + ": "
              + stage
              + " "
              + reply.substring(0, Math.min(60, reply.length())).replace("\n", "|"),
          SinkScript.at(stage, SinkAction.reply(reply)));
    }
  }

  private void acceptances() {
    Map.of(CONNECT, "220", EHLO, "250", MAIL, "250", RCPT, "250", DATA, "354", DOT, "250")
        .forEach((stage, code) -> {
          for (String form :
              List.of(
                  "#",
                  "# ",
                  "\n# ok",
                  "\n\n# ok",
                  "Warning: low disk space\n# ok",
                  "#-\n# ok",
                  "#-one\nwrapped\n# two",
                  "#-one\n\n# two",
                  "# gr\u00fc\u00df Gott",
                  "# " + "x".repeat(1500))) {
            replies("acceptance", stage, form.replace("#", code));
          }
        });
    replies("acceptance", RCPT, "251 2.1.5 will forward", "252 cannot verify", "299 unusual");
    replies("acceptance", DOT, "200 ok", "451-no\n250 yes");
    replies(
        "acceptance",
        EHLO,
        "500 what?",
        "502 5.5.1 not implemented",
        "250-host\n250-SIZE\n250 pipelining",
        "250-host\n250 SIZE x",
        "250-host\n250-\n250 AUTH=LOGIN");
    hosts.put("acceptance: no reply to QUIT", SinkScript.at(QUIT, SinkAction.CLOSE));
    hosts.put(
        "acceptance: close after the reply",
        SinkScript.at(DOT, SinkAction.replyThenClose("250 ok")));
    replies("acceptance", DOT, "250 " + "y".repeat(3000));
    replies("long-reply", DOT, "250 " + "x".repeat(10_000));
  }

  private void refusals() {
    for (SessionStage stage : List.of(CONNECT, MAIL, RCPT, DATA, DOT)) {
      replies(
          "refusal",
          stage,
          "421 4.3.2 closing",
          "451 4.3.0 local error",
          "250-ok\n451 4.3.0 not stored");
      String unclear = stage == CONNECT ? "refusal" : "unclear-refusal";
      replies(unclear, stage, "550 5.7.1 not wanted", "554", "550-first\n550-\n550 ");
      replies(stage == RCPT ? "refusal" : unclear, stage, "550 4.2.2 not now");
      hosts.put("refusal: close at " + stage, SinkScript.at(stage, SinkAction.CLOSE));
    }
    hosts.put("refusal: close after the content", SinkScript.at(DOT, SinkAction.TAKE_THEN_CLOSE));
    replies("refusal", CONNECT, "220-host ESMTP\n554 5.7.1 Service unavailable");
    replies("refusal", EHLO, "421 closing", "250-host\n250 SIZE 10");
    replies(
        "refusal",
        RCPT,
        "550 5.1.1 User unknown",
        "450 4.2.0 Greylisted",
        "452 4.5.3 Too many recipients",
        "552 5.2.2 Mailbox full");
    replies("refusal", DOT, "554 5.7.1 Message rejected as spam", "552 5.3.4 Message too large");
    replies("unclear-refusal", RCPT, "550 5.7.25 The IP address has no PTR record");
    replies(
        "blocked-source", RCPT, "554 5.7.1 Client host [127.0.0.1] blocked using zen.spamhaus.org");
    replies("rate-limit", RCPT, "550 5.7.1 Rate limit exceeded");
    replies("needs-tls", MAIL, "530 5.7.0 Must issue a STARTTLS command first");
    replies("refusal", CONNECT, "521 5.3.2 This host does not accept mail");
  }
}
