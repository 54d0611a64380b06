package io.mailraft.ingress.smtp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.config.node.ListenerAuth;
import io.mailraft.config.value.Cidr;
import io.mailraft.config.value.HostPort;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.ingress.smtp.SmtpEvents.Refusal;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@InTier(Tier.STRESS)
class ConnectionLimiterTest {
  @TempDir private Path directory;

  @Test
  void connections_in_all_are_bounded_and_freed_again() throws IOException {
    try (Listener listener = new Listener(settings -> settings.maxConnections = 2)) {
      RawClient first = listener.greeted();
      listener.greeted();
      RawClient third = listener.connect();
      third.expect("421 4.7.0 ");
      third.expectClosed();
      first.ask("QUIT", "221 ");
      Listener.await(() -> listener.events.openSessions.get() == 1);
      listener.greeted();
      assertThat(listener.events.all).contains("session refused TOO_MANY_CONNECTIONS");
    }
  }

  @Test
  void connections_of_one_address_are_bounded() throws IOException {
    try (Listener listener = new Listener(settings -> settings.maxConnectionsPerAddress = 1)) {
      RawClient first = listener.greeted();
      listener.connect().expect("421 4.7.0 ");
      first.close();
      Listener.await(() -> listener.events.openSessions.get() == 0);
      listener.greeted();
      assertThat(listener.events.all).contains("session refused TOO_MANY_OF_ADDRESS");
    }
  }

  @Test
  void the_longest_idle_connection_makes_room_for_a_new_one() throws Exception {
    AccessRun run = new AccessRun(directory);
    try {
      Listener listener =
          run.withTls().listen(ListenerAuth.OPTIONAL, settings -> settings.maxConnections = 3);
      RawClient busy = listener.addressed();
      RawClient silent = listener.connect();
      silent.expect("220 ");
      RawClient handshaking = listener.greeted();
      handshaking.ask("STARTTLS", "220 ");
      // No session has been idle for long enough yet.
      listener.connect().expect("421 4.7.0 ");
      for (int i = 0; i < 2; i++) {
        Listener.await(() -> sendsMail(listener));
      }
      silent.expectClosed();
      handshaking.expectClosed();
      assertThat(busy.data("Subject: x\r\n\r\n.\r\n")).startsWith("250 ");
    } finally {
      run.close();
    }
  }

  /** Returns whether a new client is accepted. The client keeps its transaction open. */
  private static boolean sendsMail(Listener listener) {
    try {
      RawClient client = listener.connect();
      if (!client.line().startsWith("220 ")) {
        return false;
      }
      client.ask("HELO client.example", "250 ");
      client.address();
      return true;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void connections_beyond_what_the_heap_holds_are_refused() throws IOException {
    try (Listener listener = new Listener(settings -> settings.connectionsThatFitHeap = 1)) {
      listener.greeted();
      listener.connect().expect("421 4.7.0 Too many connections, try again later");
    }
  }

  @Test
  void addresses_of_one_ipv6_network_are_one_client() {
    Settings settings = new Settings();
    settings.maxConnectionsPerAddress = 2;
    ConnectionLimiter limiter = new ConnectionLimiter(settings.config(), 100);
    ConnectionLimiter.Connection first = connection(limiter, "2001:db8:1:2::1");
    assertThat(first.enter()).isEmpty();
    assertThat(connection(limiter, "2001:db8:1:2:ffff::1").enter()).isEmpty();
    ConnectionLimiter.Connection third = connection(limiter, "2001:db8:1:2::3");
    assertThat(third.enter()).contains(Refusal.TOO_MANY_OF_ADDRESS);
    assertThat(connection(limiter, "2001:db8:1:3::1").enter()).isEmpty();
    first.leave();
    assertThat(third.enter()).isEmpty();
  }

  private static ConnectionLimiter.Connection connection(ConnectionLimiter limiter, String peer) {
    return limiter.connection(InetAddress.ofLiteral(peer));
  }

  @Test
  void clients_beyond_the_allow_list_are_refused() throws IOException {
    try (Listener listener =
        new Listener(settings -> settings.allow = List.of(Cidr.parse("192.0.2.0/24")))) {
      RawClient client = listener.connect();
      client.expect("554 5.7.1 ");
      client.expectClosed();
      assertThat(listener.events.all).containsExactly("session refused NOT_ALLOWED");
    }
    try (Listener listener =
        new Listener(settings ->
            settings.allow = List.of(Cidr.parse("192.0.2.0/24"), Cidr.parse("127.0.0.0/8")))) {
      listener.greeted();
    }
  }

  @Test
  void address_in_use_is_told_by_an_exception() throws IOException {
    try (Listener listener = new Listener()) {
      int port = listener.door.address().getPort();
      assertThatThrownBy(
              () -> new Listener(settings -> settings.listen = new HostPort("127.0.0.1", port)))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("127.0.0.1:" + port);
    }
  }

  @Test
  void stopping_ends_idle_sessions_and_refuses_others() throws Exception {
    try (Listener listener = new Listener()) {
      RawClient idle = listener.greeted();
      RawClient silent = listener.connect();
      silent.expect("220 ");
      assertThat(listener.door.stopAccepting(Duration.ofSeconds(20))).isTrue();
      idle.expect("421 4.3.2 ");
      idle.expectClosed();
      silent.expect("421 4.3.2 ");
      silent.expectClosed();
      RawClient late = listener.connect();
      late.expect("421 4.3.2 ");
      late.expectClosed();
    }
  }

  @Test
  void stopping_lets_a_transaction_finish() throws Exception {
    try (Listener listener = new Listener()) {
      RawClient client = listener.addressed();
      AtomicBoolean ended = new AtomicBoolean();
      CountDownLatch stopped = new CountDownLatch(1);
      Thread.ofVirtual()
          .start(() -> {
            try {
              ended.set(listener.door.stopAccepting(Duration.ofSeconds(20)));
            } catch (InterruptedException e) {
              Thread.currentThread().interrupt();
            }
            stopped.countDown();
          });
      Listener.await(() -> refused(listener));
      assertThat(client.data("Subject: x\r\n\r\n.\r\n")).startsWith("250 2.0.0 ");
      client.expect("421 4.3.2 ");
      client.expectClosed();
      assertThat(stopped.await(20, TimeUnit.SECONDS)).isTrue();
      assertThat(ended).isTrue();
      assertThat(listener.uploads.stored).hasSize(1);
    }
  }

  private static boolean refused(Listener listener) {
    try (RawClient probe = new RawClient(listener.door.address())) {
      return probe.line().startsWith("421 4.3.2 ");
    } catch (IOException e) {
      return false;
    }
  }

  @Test
  void transaction_that_outlasts_the_grace_is_ended_with_four_twenty_one() throws Exception {
    try (Listener listener = new Listener()) {
      RawClient client = listener.addressed();
      client.ask("DATA", "354 ");
      assertThat(listener.door.stopAccepting(Duration.ofMillis(50))).isFalse();
      listener.door.close();
      client.expect("421 4.3.2 ");
      client.expectClosed();
      assertThat(listener.uploads.stored).isEmpty();
      assertThat(listener.uploads.open).hasValue(0);
    }
  }

  @Test
  void closing_does_not_wait_for_a_queue_that_does_not_answer() throws Exception {
    CountDownLatch never = new CountDownLatch(1);
    try (Listener listener = new Listener()) {
      listener.uploads.onCommit =
          () -> {
            try {
              never.await();
            } catch (InterruptedException e) {
              throw new IllegalStateException(e);
            }
          };
      RawClient client = listener.addressed();
      client.ask("DATA", "354 ");
      client.send("Subject: x\r\n\r\n.\r\n");
      listener.uploads.committing.await();
      listener.door.close();
      client.expectClosed();
    } finally {
      never.countDown();
    }
  }
}
