package io.mailraft.ingress.smtp;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.log.Envelope;
import io.mailraft.config.node.ListenerAuth;
import io.mailraft.config.value.Cidr;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Sessions in which a proxy names the client with XCLIENT. */
class XclientTest {
  private static final List<Cidr> LOOPBACK = List.of(Cidr.parse("127.0.0.0/8"));

  @TempDir private Path directory;

  private static Listener withXclient() throws IOException {
    return new Listener(settings -> settings.xclient = LOOPBACK);
  }

  private static Envelope send(Listener listener, RawClient client) throws IOException {
    client.address();
    assertThat(client.data("Subject: x\r\n\r\n.\r\n")).startsWith("250 ");
    return listener.uploads.stored.getLast().envelope();
  }

  @Test
  void the_session_restarts_for_the_named_client() throws IOException {
    try (Listener listener = withXclient()) {
      RawClient client = listener.connect();
      client.expect("220 ");
      client.send("EHLO proxy.example\r\n");
      assertThat(client.multiline())
          .contains("250-XCLIENT NAME ADDR PORT PROTO HELO LOGIN DESTADDR DESTPORT")
          .last()
          .isEqualTo("250 CHUNKING");
      client.ask(
          "XCLIENT NAME=client.example.com ADDR=IPV6:2001:db8::1 PORT=1234 destport=25"
              + " DESTADDR=192.0.2.9",
          "220 mx.example ESMTP Mailraft");

      client.send("EHLO client.example\r\n");
      assertThat(String.join(" ", client.multiline())).doesNotContain("XCLIENT");
      client.ask("XCLIENT ADDR=192.0.2.1", "550 5.7.0 ");
      Envelope envelope = send(listener, client);
      assertThat(envelope.getOrigin()).isEqualTo("2001:db8:0:0:0:0:0:1");
      assertThat(envelope.getOriginHost()).isEqualTo("client.example.com");
      assertThat(envelope.getHelo()).isEqualTo("client.example");
    }
  }

  @Test
  void a_login_by_the_proxy_is_a_login() throws Exception {
    AccessRun run = new AccessRun(directory);
    try {
      Listener listener =
          run.withUsers()
              .listen(new ListenerAuth(true, true), settings -> settings.xclient = LOOPBACK);
      RawClient client = listener.greeted();
      client.ask("MAIL FROM:<a@example.com>", "530 5.7.0 ");
      client.ask(
          "XCLIENT ADDR=192.0.2.1 LOGIN=boss HELO=c+2Bd+28e PROTO=ESMTP NAME=[UNAVAILABLE]",
          "220 ");
      Envelope envelope = send(listener, client);
      assertThat(envelope.getUser()).isEqualTo("boss");
      assertThat(envelope.getHelo()).isEqualTo("c?d?e");
      assertThat(envelope.getProtocol()).isEqualTo("ESMTPA");
      assertThat(envelope.getOriginHost()).isEqualTo("[192.0.2.1]");
      assertThat(listener.trusted).last().isEqualTo(true);
    } finally {
      run.close();
    }
  }

  @Test
  void an_unknown_address_is_not_that_of_the_proxy() throws IOException {
    try (Listener listener = withXclient()) {
      RawClient client = listener.greeted();
      client.ask("XCLIENT NAME=[TEMPUNAVAIL] ADDR=[unavailable] HELO=x", "220 ");
      assertThat(send(listener, client).getOrigin()).isEqualTo("0.0.0.0");
    }
  }

  @Test
  void a_client_outside_of_the_allow_list_is_refused() throws IOException {
    try (Listener listener =
        new Listener(settings -> {
          settings.xclient = LOOPBACK;
          settings.allow = List.of(Cidr.parse("192.0.2.0/24"));
        })) {
      RawClient allowed = listener.greeted();
      allowed.ask("MAIL FROM:<a@example.com>", "554 5.7.1 ");
      allowed.ask("XCLIENT ADDR=192.0.2.1 HELO=x", "220 ");
      send(listener, allowed);
      RawClient stranger = listener.greeted();
      stranger.ask("XCLIENT ADDR=198.51.100.1", "554 5.7.1 ");
      stranger.expectClosed();
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        " ADDR",
        " ADDR=",
        " ADDR=192.0.2.256",
        " ADDR=mx.example",
        " NAME=a+0D+0Ab",
        " NAME=a..b",
        " HELO=a+00",
        " PROTO=LMTP",
        " PORT=x",
        " LOGIN=a:b",
        " LOGIN=a+0Ab",
        " COLOUR=red",
        " ADDR=192.0.2.1 PORT=x",
      })
  void invalid_attributes_change_nothing(String attributes) throws IOException {
    try (Listener listener = withXclient()) {
      RawClient client = listener.greeted();
      client.ask("XCLIENT" + attributes, "501 5.5.4 ");
      assertThat(send(listener, client).getOrigin()).isEqualTo("127.0.0.1");
    }
  }

  @Test
  void other_clients_and_open_transactions_may_not_use_it() throws IOException {
    try (Listener listener = new Listener()) {
      listener.greeted().ask("XCLIENT ADDR=192.0.2.1", "550 5.7.0 ");
    }
    try (Listener listener = withXclient()) {
      RawClient client = listener.addressed();
      client.ask("XCLIENT ADDR=192.0.2.1", "503 5.5.1 ");
      assertThat(client.data("Subject: x\r\n\r\n.\r\n")).startsWith("250 ");
    }
  }
}
