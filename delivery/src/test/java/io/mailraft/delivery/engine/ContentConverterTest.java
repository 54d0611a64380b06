package io.mailraft.delivery.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.receiver.ReplyCategory;
import io.mailraft.delivery.ContentConverter;
import io.mailraft.delivery.MessageContentReader;
import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.engine.rig.Rig;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import io.mailraft.mail.mime.UnsendableContentException;
import io.mailraft.mail.smtp.SmtpReply;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/** Content converters between the store and the remote host. */
class ContentConverterTest {
  private final List<SmtpSink.Received> received = new CopyOnWriteArrayList<>();

  /** Adds a header field, and replaces each 'a' by 'bb'. */
  private static final class Doubling implements MessageContentReader.OpenContent {
    private final MessageContentReader.OpenContent content;
    private String header;

    private Doubling(MessageContentReader.OpenContent content, String header) {
      this.content = content;
      this.header = header;
    }

    @Override
    public byte[] next() throws IOException {
      String text = header;
      header = "";
      if (text.isEmpty()) {
        text = new String(content.next(), StandardCharsets.ISO_8859_1).replace("a", "bb");
      }
      return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    @Override
    public void close() {
      content.close();
    }
  }

  @Test
  void a_converter_adds_header_fields_and_changes_content() throws Exception {
    ContentConverter converter =
        (contents, claim, eightBitMime) ->
            new ContentConverter.Converted(
                new Doubling(
                    contents.open(claim.messageId()),
                    "X-Seq: " + claim.seq() + " " + eightBitMime + "\r\n"),
                "");
    String content = "Subject: x\r\n\r\n" + "a.\r\n".repeat(100_000);
    try (SmtpSink sink =
            SmtpSink.start(SmtpSink.Options.of(received::add).withScript(SinkScript.OBEDIENT));
        Rig rig = Rig.to(sink.port()).converter(converter).start()) {
      assertThat(
              rig.deliver(rig.message(rig.metadata(content), content, "a@to.example")).getFirst())
          .isInstanceOf(Outcome.Delivered.class);
    }
    assertThat(new String(received.getFirst().content(), StandardCharsets.US_ASCII))
        .startsWith("Received: ")
        .endsWith("X-Seq: 1 true\r\n" + content.replace("a", "bb"));
  }

  @Test
  void content_that_cannot_be_converted_is_not_sent() throws Exception {
    ContentConverter broken =
        (content, claim, eightBitMime) -> {
          throw new IOException("no key");
        };
    try (SmtpSink sink =
            SmtpSink.start(SmtpSink.Options.of(received::add).withScript(SinkScript.OBEDIENT));
        Rig rig = Rig.to(sink.port()).converter(broken).start()) {
      assertThat(rig.deliverOne()).isInstanceOf(Outcome.Returned.class);
    }
    assertThat(received).isEmpty();
  }

  @Test
  void unsendable_content_bounces_with_the_reply_of_the_converter() throws Exception {
    ContentConverter picky =
        (content, claim, eightBitMime) -> {
          throw new UnsendableContentException(SmtpReply.of(554, "5.6.3", "signed part"));
        };
    try (SmtpSink sink =
            SmtpSink.start(SmtpSink.Options.of(received::add).withScript(SinkScript.OBEDIENT));
        Rig rig = Rig.to(sink.port()).converter(picky).start()) {
      assertThat(rig.deliverOne())
          .isInstanceOf(Outcome.Bounced.class)
          .extracting(Outcome::reply)
          .isEqualTo("554 5.6.3 signed part");
    }
    assertThat(received).isEmpty();
  }

  @Test
  void the_host_is_not_responsible_if_this_node_cannot_sign() throws Exception {
    ContentConverter keyless =
        (content, claim, eightBitMime) -> {
          throw new UnsendableContentException(
              SmtpReply.of(451, "4.3.5", "Node n1 cannot use a DKIM key: no such file"));
        };
    try (SmtpSink sink =
            SmtpSink.start(SmtpSink.Options.of(received::add).withScript(SinkScript.OBEDIENT));
        Rig rig = Rig.to(sink.port()).converter(keyless).start()) {
      assertThat(rig.deliverOne())
          .isInstanceOfSatisfying(
              Outcome.Deferred.class,
              outcome -> {
                assertThat(outcome.host()).isEmpty();
                assertThat(outcome.category()).isEqualTo(ReplyCategory.SIGNING_FAILED);
              });
    }
    assertThat(received).isEmpty();
  }
}
