package io.mailraft.ingress.smtp;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.node.ListenerAuth;
import io.mailraft.config.value.Cidr;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Sessions that begin with a header of the PROXY protocol. */
class ProxyProtocolTest {
  private static final List<Cidr> LOOPBACK = List.of(Cidr.parse("127.0.0.0/8"));
  private static final String SIGNATURE = "\r\n\r\n\0\r\nQUIT\n";

  @TempDir private Path directory;

  private static Listener behindProxy(Consumer<Settings> more) throws IOException {
    return new Listener(settings -> {
      settings.proxies = LOOPBACK;
      more.accept(settings);
    });
  }

  /** Returns a header of version 2. */
  private static byte[] binary(int versionAndCommand, int family, byte[] rest) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    bytes.writeBytes(SIGNATURE.getBytes(StandardCharsets.ISO_8859_1));
    bytes.write(versionAndCommand);
    bytes.write(family);
    bytes.write(rest.length >> 8);
    bytes.write(rest.length);
    bytes.writeBytes(rest);
    return bytes.toByteArray();
  }

  private static byte[] addresses(String source, String destination, int extensionBytes) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    bytes.writeBytes(InetAddress.ofLiteral(source).getAddress());
    bytes.writeBytes(InetAddress.ofLiteral(destination).getAddress());
    bytes.writeBytes(new byte[4 + extensionBytes]);
    return bytes.toByteArray();
  }

  /** Sends a message after the header and returns the origin that was stored. */
  private static String origin(byte[] header) throws IOException {
    try (Listener listener = behindProxy(settings -> {})) {
      RawClient client = listener.connect();
      client.send(header);
      client.expect("220 mx.example ESMTP Mailraft");
      client.ask("HELO client.example", "250 ");
      client.address();
      assertThat(client.data("Subject: x\r\n\r\n.\r\n")).startsWith("250 ");
      return listener.uploads.stored.getFirst().envelope().getOrigin();
    }
  }

  private static String origin(String header) throws IOException {
    return origin(header.getBytes(StandardCharsets.ISO_8859_1));
  }

  @Test
  void the_header_names_the_client() throws IOException {
    assertThat(origin("PROXY TCP4 192.0.2.1 198.51.100.1 56324 25\r\n")).isEqualTo("192.0.2.1");
    assertThat(origin("PROXY TCP6 2001:db8::1 2001:db8::2 56324 25\r\n"))
        .isEqualTo("2001:db8:0:0:0:0:0:1");
    assertThat(origin(binary(0x21, 0x11, addresses("192.0.2.1", "198.51.100.1", 0))))
        .isEqualTo("192.0.2.1");
    assertThat(origin(binary(0x21, 0x21, addresses("2001:db8::1", "2001:db8::2", 3000))))
        .isEqualTo("2001:db8:0:0:0:0:0:1");
  }

  @Test
  void a_proxy_that_names_no_client_keeps_its_own_address() throws IOException {
    assertThat(origin("PROXY UNKNOWN\r\n")).isEqualTo("127.0.0.1");
    assertThat(origin("PROXY UNKNOWN ffff:f...f:ffff ffff:f...f:ffff 65535 65535\r\n"))
        .isEqualTo("127.0.0.1");
    assertThat(origin(binary(0x20, 0, new byte[0]))).isEqualTo("127.0.0.1");
    assertThat(origin(binary(0x20, 0x11, addresses("192.0.2.1", "198.51.100.1", 0))))
        .isEqualTo("127.0.0.1");
    assertThat(origin(binary(0x21, 0x31, new byte[216]))).isEqualTo("127.0.0.1");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "EHLO client.example\r\nNOOP\r\n",
        "PROXY TCP4 192.0.2.1 198.51.100.1 56324\r\n",
        "PROXY TCP4 192.0.2.1 198.51.100.1 56324 65536\r\n",
        "PROXY TCP4 192.0.2.1  198.51.100.1 1 2\r\n",
        "PROXY TCP4 2001:db8::1 2001:db8::2 1 2\r\n",
        "PROXY TCP4 192.0.2.256 198.51.100.1 1 2\r\n",
        "PROXY TCP6 192.0.2.1 198.51.100.1 1 2\r\n",
        "PROXY TCP4 mx.example 198.51.100.1 1 2\r\n",
        "PROXY TCP4 192.0.2.1 198.51.100.1 1 2\n",
        "PROXY SCTP 192.0.2.1 198.51.100.1 1 2\r\n",
        SIGNATURE + "\061\021\0\0",
        SIGNATURE + "\042\021\0\0",
        SIGNATURE + "\041\021\0\004abcd",
        SIGNATURE + "\041\022\0\014abcdefghijkl",
      })
  void a_proxy_without_a_valid_header_is_refused(String start) throws IOException {
    try (Listener listener = behindProxy(settings -> {})) {
      RawClient client = listener.connect();
      client.send(start);
      client.expect("421 4.7.0 Connections from a proxy must begin with a PROXY header");
      client.expectClosed();
      assertThat(listener.events.all).contains("session refused PROXY_HEADER_MISSING");
    }
  }

  @Test
  void a_header_longer_than_the_protocol_allows_is_refused() throws IOException {
    try (Listener listener = behindProxy(settings -> {})) {
      RawClient client = listener.connect();
      client.send("PROXY UNKNOWN " + "x".repeat(93));
      client.expect("421 4.7.0 ");
    }
  }

  @Test
  void a_port_check_without_data_is_not_a_refusal() throws IOException {
    try (Listener listener = behindProxy(settings -> {})) {
      listener.connect().close();
      Listener.await(() -> listener.events.all.contains("closed"));
      assertThat(listener.events.all).containsExactly("opened", "closed");
    }
  }

  @Test
  void a_header_from_another_client_ends_the_session() throws IOException {
    try (Listener listener = new Listener()) {
      RawClient client = listener.connect();
      client.expect("220 ");
      client.ask("PROXY TCP4 192.0.2.1 198.51.100.1 56324 25", "421 4.7.0 ");
      client.expectClosed();
      client = listener.connect();
      client.send(binary(0x21, 0x11, addresses("192.0.2.1", "198.51.100.1", 0)));
      client.expect("220 ");
      client.expect("421 4.7.0 PROXY header ");
      client.expectClosed();
      assertThat(listener.events.all).contains("session refused PROXY_HEADER_UNEXPECTED");
    }
  }

  @Test
  void allow_list_and_limits_apply_to_the_client() throws IOException {
    try (Listener listener =
        behindProxy(settings -> {
          settings.allow = List.of(Cidr.parse("192.0.2.0/24"));
          settings.maxConnectionsPerAddress = 1;
        })) {
      RawClient first = listener.connect();
      first.send("PROXY TCP4 192.0.2.1 198.51.100.1 1 25\r\n");
      first.expect("220 ");
      RawClient second = listener.connect();
      second.send("PROXY TCP4 192.0.2.1 198.51.100.1 2 25\r\n");
      second.expect("421 4.7.0 Too many connections from your address");
      RawClient neighbour = listener.connect();
      neighbour.send("PROXY TCP4 192.0.2.2 198.51.100.1 3 25\r\n");
      neighbour.expect("220 ");
      RawClient stranger = listener.connect();
      stranger.send("PROXY TCP4 203.0.113.1 198.51.100.1 4 25\r\n");
      stranger.expect("554 5.7.1 ");
      stranger.expectClosed();
      first.ask("QUIT", "221 ");
      Listener.await(() -> listener.events.openSessions.get() == 1);
      RawClient third = listener.connect();
      third.send("PROXY TCP4 192.0.2.1 198.51.100.1 5 25\r\n");
      third.expect("220 ");
    }
  }

  @Test
  void a_proxy_can_check_a_listener_that_does_not_allow_its_mail() throws IOException {
    try (Listener listener =
        behindProxy(settings -> settings.allow = List.of(Cidr.parse("192.0.2.0/24")))) {
      RawClient client = listener.connect();
      client.send(binary(0x20, 0, new byte[0]));
      client.expect("220 ");
      client.ask("HELO proxy.example", "250 ");
      client.ask("MAIL FROM:<a@example.com>", "554 5.7.1 ");
      client.ask("QUIT", "221 ");
    }
  }

  @Test
  void a_running_listener_behind_a_proxy_keeps_its_allow_list_if_the_new_settings_have_none()
      throws IOException {
    List<Cidr> allow = List.of(Cidr.parse("192.0.2.0/24"));
    try (Listener listener = behindProxy(settings -> settings.allow = allow)) {
      Settings changed = new Settings();
      changed.proxies = LOOPBACK;
      changed.allow = List.of();
      assertThat(listener.door.change("allow", changed.config())).isFalse();
      RawClient client = listener.connect();
      client.send("PROXY TCP4 203.0.113.1 198.51.100.1 56324 25\r\n");
      client.expect("554 5.7.1 ");
    }
  }

  @Test
  void the_header_precedes_implicit_tls() throws Exception {
    AccessRun run = new AccessRun(directory);
    try {
      Listener listener =
          run.withTls()
              .listen(
                  ListenerAuth.OPTIONAL,
                  settings -> {
                    settings.implicitTls = true;
                    settings.proxies = LOOPBACK;
                  });
      RawClient plain = listener.connect();
      plain.send("PROXY TCP4 192.0.2.1 198.51.100.1 56324 465\r\n");
      RawClient client = plain.underTls();
      client.expect("220 ");
      client.ask("HELO client.example", "250 ");
      client.address();
      assertThat(client.data("Subject: x\r\n\r\n.\r\n")).startsWith("250 ");
      assertThat(listener.uploads.stored.getFirst().envelope().getOrigin()).isEqualTo("192.0.2.1");
    } finally {
      run.close();
    }
  }
}
