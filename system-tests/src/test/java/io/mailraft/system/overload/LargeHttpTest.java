package io.mailraft.system.overload;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.demo.cluster.TestMessage;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.HttpCalls;
import io.mailraft.system.cluster.HttpCalls.Answer;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** Submits messages over HTTP that are large compared to the heap of the node. */
@InTier(Tier.CLUSTER)
class LargeHttpTest {
  private static final int RAW_BYTES = 64 << 20;
  private static final int ATTACHED_BYTES = 20_000_000;

  @Test
  void i9_http_messages_of_64_mib_fit_through_a_heap_of_128_mib() throws Exception {
    AtomicBoolean rejectsMail = new AtomicBoolean(true);
    Queue<SmtpSink.Received> received = new ConcurrentLinkedQueue<>();
    SinkScript script =
        point ->
            rejectsMail.get() && point.stage() == SessionStage.RCPT
                ? SinkAction.reply("450 4.2.1 Come back later")
                : SinkAction.PROCEED;
    byte[] raw = raw();
    byte[] file = new byte[ATTACHED_BYTES];
    new Random(7).nextBytes(file);
    try (ClusterRun run = ClusterRun.reuse("large-http", 1, script, received::add)) {
      NodeProcess node = run.cluster.node("n1");
      try (HttpCalls calls = new HttpCalls(node)) {
        Answer first = calls.post("/send-raw?to=raw@example.net", HttpCalls.MAIL, raw);
        assertThat(first.status()).as("%s", first).isEqualTo(200);
        Answer second = calls.post("/send", HttpCalls.JSON, json(file));
        assertThat(second.status()).as("%s", second).isEqualTo(200);

        int body = bodyOffset(raw);
        String fetched = calls.get("/fetch/" + first.text("id") + "?body=yes").body();
        assertThat(
                Arrays.equals(
                    fetched.getBytes(StandardCharsets.US_ASCII),
                    Arrays.copyOfRange(raw, body, raw.length)))
            .as("the fetched body equals the submitted one")
            .isTrue();
        rejectsMail.set(false);
        Await.until(ClusterRun.TIMEOUT, "both have arrived", () -> received.size() == 2);
      }
      for (SmtpSink.Received arrived : received) {
        byte[] content = arrived.content();
        boolean same =
            arrived.recipients().contains("raw@example.net")
                ? Arrays.equals(
                    content, bodyOffset(content), content.length, raw, bodyOffset(raw), raw.length)
                : Arrays.equals(attachment(content), file);
        assertThat(same)
            .as("the delivered content equals the submitted one: %s", arrived.recipients())
            .isTrue();
      }
      assertThat(node.isAlive()).isTrue();
    }
  }

  @Test
  void i9_large_messages_of_mailgun_and_ses_fit_through_a_heap_of_128_mib() throws Exception {
    Queue<SmtpSink.Received> received = new ConcurrentLinkedQueue<>();
    String body = "a".repeat(70).concat("\r\n").repeat(40_000_000 / 72);
    String raw = "From: sender@example.com\r\nTo: ses@example.net\r\n\r\n" + body;
    String encoded = Base64.getEncoder().encodeToString(raw.getBytes(StandardCharsets.US_ASCII));
    String part = "--b\r\nContent-Disposition: form-data; name=%s\r\n\r\n%s\r\n";
    String batch =
        part.formatted("from", "sender@example.com")
            + part.formatted("to", "ann@example.net, ben@example.net")
            + part.formatted("recipient-variables", "{}")
            + part.formatted("text", body + "%recipient_email%\r\n")
            + "--b--";
    try (ClusterRun run =
            ClusterRun.reuse("large-forms", 1, _ -> SinkAction.PROCEED, received::add);
        HttpCalls calls = new HttpCalls(run.cluster.node("n1"))) {
      post(calls, "/v3/example.com/messages", "multipart/form-data; boundary=b", batch);
      post(
          calls,
          "/",
          "application/x-www-form-urlencoded",
          "Action=SendRawEmail&RawMessage.Data="
              + URLEncoder.encode(encoded, StandardCharsets.UTF_8));
      post(
          calls,
          "/v2/email/outbound-emails",
          HttpCalls.JSON,
          "{\"Content\": {\"Raw\": {\"Data\": \"" + encoded + "\"}}}");
      Await.until(ClusterRun.TIMEOUT, "all have arrived", () -> received.size() == 4);
    }
    for (SmtpSink.Received arrived : received) {
      String recipient = arrived.recipients().getFirst();
      String end = recipient.startsWith("ses") ? "" : recipient + "\r\n";
      assertThat(new String(arrived.content(), StandardCharsets.US_ASCII).endsWith(body + end))
          .as("the delivered content equals the submitted one: %s", recipient)
          .isTrue();
    }
  }

  private static void post(HttpCalls calls, String path, String type, String body)
      throws Exception {
    Answer answer = calls.post(path, type, body.getBytes(StandardCharsets.US_ASCII));
    assertThat(answer.status()).as("%s", answer).isEqualTo(200);
  }

  private static byte[] raw() {
    String header = "From: sender@example.com\r\nSubject: large\r\n\r\n";
    return TestMessage.randomContent(header, RAW_BYTES);
  }

  private static byte[] json(byte[] file) {
    return ("{\"from\": \"sender@example.com\", \"to\": \"json@example.net\", \"text\": \"see"
            + " there\", \"attachments\": [{\"filename\": \"large.bin\", \"encoding\":"
            + " \"base64\", \"content\": \""
            + Base64.getEncoder().encodeToString(file)
            + "\"}]}")
        .getBytes(StandardCharsets.US_ASCII);
  }

  /** Returns the offset of the body, which follows the first empty line. */
  private static int bodyOffset(byte[] content) {
    int at = 0;
    while (content[at] != '\r'
        || content[at + 1] != '\n'
        || content[at + 2] != '\r'
        || content[at + 3] != '\n') {
      at++;
    }
    return at + 4;
  }

  /** Returns the decoded attachment of a message. */
  private static byte[] attachment(byte[] content) {
    String text = new String(content, StandardCharsets.US_ASCII);
    int part = text.indexOf("large.bin");
    int from = text.indexOf("\r\n\r\n", part) + 4;
    int to = text.indexOf("\r\n--", from);
    return Base64.getMimeDecoder().decode(text.substring(from, to));
  }
}
