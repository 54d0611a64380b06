package io.mailraft.delivery.engine.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.engine.rig.Rig;
import io.mailraft.demo.FakeDnsServer;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** Hosts that answer any command with a random reply from practice. */
class UnusualRepliesTest {
  private static final int SITES = 8;
  private static final int MESSAGES = 160;
  private static final int UNUSUAL_PERCENT = 12;

  private static final Map<SessionStage, List<SinkAction>> REPLIES =
      Map.of(
          SessionStage.MAIL,
          List.of(
              SinkAction.CLOSE,
              SinkAction.reply("250"),
              SinkAction.reply("354 What?"),
              SinkAction.reply("250-2.1.0 Ok\n451 4.3.0 Or not"),
              SinkAction.reply("451 4.3.0 Later"),
              SinkAction.reply("452 Too many messages in this session"),
              SinkAction.reply("503 5.5.1 Nested MAIL command"),
              SinkAction.reply("550 5.7.1 Not from you"),
              SinkAction.reply("hello"),
              SinkAction.replyThenClose("421 4.3.2 Closing")),
          SessionStage.RCPT,
          List.of(
              SinkAction.CLOSE,
              SinkAction.reply("251 2.1.5 Will forward"),
              SinkAction.reply("252 2.1.5 Cannot verify"),
              SinkAction.reply("450 4.2.0 Later"),
              SinkAction.reply("450 4.2.0 Greylisted"),
              SinkAction.reply("452 4.5.3 Too many recipients"),
              SinkAction.reply("550 5.1.1 Nobody"),
              SinkAction.reply("552 Too many recipients"),
              SinkAction.replyThenClose("421 4.5.3 Too many recipients")),
          SessionStage.DATA,
          List.of(
              SinkAction.CLOSE,
              SinkAction.reply("250 Ok"),
              SinkAction.reply("350 Go on"),
              SinkAction.reply("451 4.3.0 Later"),
              SinkAction.reply("452 4.5.3 Too many recipients"),
              SinkAction.reply("503 5.5.1 Bad sequence"),
              SinkAction.reply("554 5.5.1 No valid recipients"),
              SinkAction.replyThenClose("421 4.3.2 Closing")),
          SessionStage.DOT,
          List.of(
              SinkAction.CLOSE,
              SinkAction.TAKE_THEN_CLOSE,
              SinkAction.reply("250"),
              SinkAction.reply("354 What?"),
              SinkAction.reply("250 Taken\n250 Taken"),
              SinkAction.reply("451 4.3.0 Later"),
              SinkAction.reply("552 5.5.3 Too many recipients"),
              SinkAction.reply("554 5.7.1 Spam"),
              SinkAction.replyThenClose("250 Taken"),
              SinkAction.replyThenClose("250 Taken\n421 Closing"),
              SinkAction.replyThenClose("421 4.3.2 Closing")),
          SessionStage.RSET,
          List.of(
              SinkAction.CLOSE,
              SinkAction.reply("451 4.3.0 Later"),
              SinkAction.reply("500 5.5.1 What?")));

  private final Map<String, Integer> accepted = new ConcurrentHashMap<>();

  private SmtpSink sink(int host, int port, SinkScript script) throws IOException {
    return SmtpSink.start(
        SmtpSink.Options.of(
                message -> message.recipients().forEach(to -> accepted.merge(to, 1, Integer::sum)))
            .withListen(new InetSocketAddress(InetAddress.ofLiteral("127.0.1." + host), port))
            .withScript(script));
  }

  @Test
  void i2_i6_each_recipient_ends_once_and_is_accepted_once() throws Exception {
    long seed = new Random().nextLong();
    System.out.println("seed " + seed);
    AtomicLong moments = new AtomicLong(seed);
    SinkScript script =
        point -> {
          Random random = new Random(moments.incrementAndGet() * 31);
          List<SinkAction> replies = REPLIES.getOrDefault(point.stage(), List.of());
          return replies.isEmpty() || random.nextInt(100) >= UNUSUAL_PERCENT
              ? SinkAction.PROCEED
              : replies.get(random.nextInt(replies.size()));
        };
    List<SmtpSink> sinks = new ArrayList<>();
    try (FakeDnsServer dns = FakeDnsServer.start()) {
      for (int i = 0; i < 2 * SITES; i++) {
        sinks.add(sink(1 + i, i == 0 ? 0 : sinks.getFirst().port(), script));
        dns.mx("d" + i / 2 + ".example", 10, "mx" + i + ".example");
        dns.address("mx" + i + ".example", "127.0.1." + (1 + i));
      }
      try (Rig rig = Rig.byMx(sinks.getFirst().port(), dns.port()).connections(2 * SITES).start()) {
        int count = 0;
        Random random = new Random(seed);
        for (int i = 0; i < MESSAGES; i++) {
          String[] recipients = new String[1 + random.nextInt(6)];
          for (int j = 0; j < recipients.length; j++) {
            recipients[j] = "m" + i + "r" + j + "@d" + i % SITES + ".example";
          }
          rig.engine.offer(rig.message(recipients));
          count += recipients.length;
        }
        for (Outcome outcome : rig.await(count)) {
          int times = accepted.getOrDefault(outcome.claim().recipient(), 0);
          boolean inDoubt = outcome.reply().contains("In doubt");
          assertThat(times)
              .as("seed %s: %s %s", seed, outcome.claim().recipient(), outcome.reply())
              .isBetween(
                  outcome instanceof Outcome.Delivered ? 1 : 0,
                  outcome instanceof Outcome.Delivered || inDoubt ? 1 : 0);
        }
      }
    } finally {
      for (SmtpSink sink : sinks) {
        sink.close();
      }
    }
  }
}
