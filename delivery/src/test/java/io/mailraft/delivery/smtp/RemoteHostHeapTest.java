package io.mailraft.delivery.smtp;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.delivery.tls.CertificateCheck;
import io.mailraft.delivery.tls.TlsaData;
import io.mailraft.demo.cluster.Await;
import io.mailraft.mail.smtp.SmtpReply;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Heap that a remote host can fill with its replies and records. */
final class RemoteHostHeapTest {
  private static final InetSocketAddress HOST =
      new InetSocketAddress(InetAddress.ofLiteral("192.0.2.1"), 25);

  @Test
  void i13_only_the_beginning_of_a_long_reply_is_kept() {
    String longest = ("550-" + "x".repeat(2000) + "\r\n").repeat(127) + "550 end\r\n";
    EmbeddedChannel channel = new EmbeddedChannel(new ReplyDecoder());

    channel.writeInbound(Unpooled.copiedBuffer(longest + longest + "250 Ok\r\n", US_ASCII));

    for (int i = 0; i < 2; i++) {
      SmtpReply reply = channel.readInbound();
      assertThat(reply.code()).isEqualTo(550);
      assertThat(String.join("", reply.lines()).length()).isBetween(2048, 8192);
    }
    assertThat(channel.<SmtpReply>readInbound()).isEqualTo(new SmtpReply(250, List.of("Ok")));
  }

  @Test
  void i13_failures_under_large_tlsa_records_displace_each_other() throws Exception {
    List<TlsaData> records = List.of(new TlsaData(3, 0, 0, new byte[60_000]));
    List<CertificateCheck.ByTlsa> checks =
        IntStream.range(0, 1000)
            .mapToObj(i -> new CertificateCheck.ByTlsa("mx" + i + ".example.com", records))
            .toList();
    TlsHistory history = new TlsHistory();

    for (CertificateCheck.ByTlsa check : checks) {
      history.onFailure(HOST, check.name(), check, SmtpReply.of(451, "4.7.5", "No match"));
    }

    Await.until(
        Duration.ofSeconds(30), // Entries expire after a minute.
        "most failures are forgotten",
        () ->
            checks.stream()
                    .filter(one -> history.failure(HOST, one.name(), one).isPresent())
                    .count()
                < 200);
  }
}
