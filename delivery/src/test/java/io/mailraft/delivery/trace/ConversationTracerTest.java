package io.mailraft.delivery.trace;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.mailraft.mail.smtp.SmtpReply;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.smtp.DefaultLastSmtpContent;
import io.netty.handler.codec.smtp.SmtpRequests;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ConversationTracerTest {
  private static final InetSocketAddress REMOTE =
      new InetSocketAddress(InetAddress.ofLiteral("192.0.2.1"), 25);
  private static final String HOST = "mx.example.net";

  private final ConversationTracer tracer = new ConversationTracer(InstantSource.system());
  private final ChannelInboundHandlerAdapter reader = new ChannelInboundHandlerAdapter();
  private final EmbeddedChannel channel = new EmbeddedChannel(reader);

  @AfterEach
  void close() {
    channel.finishAndReleaseAll();
  }

  private void join() {
    tracer.join(channel, reader, HOST, REMOTE, "192.0.2.9", "connected");
  }

  private List<String> texts(long trace, String host) {
    return tracer.read(trace, Set.of(host), 1).lines().stream().map(TracedLine::text).toList();
  }

  private void login(String line) {
    channel.writeOutbound(ByteBufUtil.writeAscii(channel.alloc(), line + "\r\n"));
  }

  private static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
  }

  private void reply(int code, String... lines) {
    channel.writeInbound(new SmtpReply(code, List.of(lines)));
  }

  @Test
  void a_transaction_is_traced_without_its_content() {
    assertThat(texts(1, HOST)).isEmpty();
    join();
    reply(250, "mx.example.net", "SIZE");
    channel.writeOutbound(SmtpRequests.mail("ada@example.com"));
    channel.writeOutbound(new DefaultLastSmtpContent(Unpooled.wrappedBuffer(new byte[7])));
    reply(250, "ok");
    reply(250, "not traced any more");
    assertThat(texts(1, HOST))
        .containsExactly(
            "connected",
            "250-mx.example.net",
            "250 SIZE",
            "MAIL FROM:<ada@example.com>",
            "(message of 7 bytes)",
            ".",
            "250 ok",
            "end of the transaction");
    assertThat(tracer.read(1, Set.of(HOST), 1).over()).isTrue();
    assertThat(channel.pipeline().get(TraceHandler.class)).isNull();
  }

  @Test
  void secrets_are_left_out_even_if_the_host_repeats_them() {
    texts(1, "*.example.net");
    join();
    String plain = base64("\0ada\0s3cret-word");
    login("AUTH PLAIN " + plain);
    reply(535, "no: " + plain, "s3cret-word of ada is wrong");
    login("AUTH LOGIN");
    reply(334, base64("Username:"));
    login(base64("ada"));
    List<String> lines = texts(1, "*.example.net");
    assertThat(lines).contains("AUTH LOGIN", "AUTH PLAIN (secret left out)");
    assertThat(String.join("\n", lines)).doesNotContain("s3cret", plain, base64("ada"));
  }

  @Test
  void other_hosts_and_connections_without_a_trace_have_no_handler() {
    join();
    assertThat(channel.pipeline().get(TraceHandler.class)).isNull();
    texts(1, "mx.example.org");
    join();
    assertThat(channel.pipeline().get(TraceHandler.class)).isNull();
    texts(2, "192.0.2.1");
    join();
    assertThat(channel.pipeline().get(TraceHandler.class)).isNotNull();
  }

  @Test
  void failed_connections_are_a_conversation() {
    texts(1, HOST);
    tracer.onConnectFailed(HOST, REMOTE, "451 4.4.1 refused");
    assertThat(texts(1, HOST)).containsExactly("451 4.4.1 refused");
  }

  @Test
  void lines_that_nobody_reads_are_limited() {
    texts(1, HOST);
    join();
    for (int i = 0; i < 3_000; i++) {
      reply(250, "x".repeat(2_000));
    }
    List<String> lines = new ArrayList<>(texts(1, HOST));
    assertThat(lines).hasSizeLessThanOrEqualTo(2_000);
    assertThat(lines).allSatisfy(line -> assertThat(line).hasSizeLessThan(1_100));
  }

  @Test
  void the_number_of_traces_is_limited() {
    for (int i = 0; i < 10; i++) {
      texts(i, HOST);
    }
    assertThatIllegalStateException().isThrownBy(() -> texts(10, HOST));
  }
}
