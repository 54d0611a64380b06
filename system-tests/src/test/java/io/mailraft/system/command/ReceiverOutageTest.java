package io.mailraft.system.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.SessionPoint;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.ops.Main;
import io.mailraft.system.cluster.ClusterRun;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine.Help.Ansi;

/** A next hop fails and returns. */
@InTier(Tier.CLUSTER)
class ReceiverOutageTest {
  private static final String REFUSAL = "421 4.3.2 Down for maintenance";

  private final AtomicBoolean isDown = new AtomicBoolean(true);
  private final AtomicInteger arrived = new AtomicInteger();

  private SinkAction answer(SessionPoint point) {
    if (point.stage() == SessionStage.DOT) {
      arrived.incrementAndGet();
    }
    return isDown.get() ? SinkAction.replyThenClose(REFUSAL) : SinkAction.PROCEED;
  }

  private static String mailraft(ClusterRun run, String... command) {
    StringWriter text = new StringWriter();
    PrintWriter out = new PrintWriter(text, true);
    String[] line =
        Stream.concat(Stream.of(command), run.cluster.node("n1").serverOptions().stream())
            .toArray(String[]::new);
    var _ = Main.run(out, out, Ansi.OFF, line);
    return text.toString();
  }

  @Test
  void deferred_mail_of_all_domains_follows_the_first_success() throws Exception {
    try (ClusterRun run =
        ClusterRun.start(
            "outage",
            1,
            this::answer,
            options -> options.withSettings("delivery: { retry: [1h] }\n"))) {
      assertThat(mailraft(run, "send", "a@example.com")).contains(REFUSAL);
      assertThat(mailraft(run, "send", "a@example.net")).contains(REFUSAL);
      isDown.set(false);

      assertThat(mailraft(run, "send", "a@example.org")).contains("delivered");

      Await.until(ClusterRun.TIMEOUT, "the deferred mail", () -> arrived.get() == 3);
    }
  }
}
