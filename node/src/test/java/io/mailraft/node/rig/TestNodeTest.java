package io.mailraft.node.rig;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Failures of a node in the process of a test. */
@InTier(Tier.CLUSTER)
class TestNodeTest {
  private static final Pattern SERVER_PORT =
      Pattern.compile("(?:servers: \\['127.0.0.1:|port: )(\\d+)");

  @TempDir private Path directory;

  @Test
  void a_fatal_error_fails_the_test_as_its_cause() throws Exception {
    Error error = new NoClassDefFoundError("sample");
    CountDownLatch thrown = new CountDownLatch(1);
    InstantSource clock =
        () -> {
          if (Thread.currentThread().getName().equals("statistics")) {
            thrown.countDown();
            throw error;
          }
          return Instant.now();
        };
    try (TestNode node = TestNode.in(directory).clock(clock).start()) {
      assertThat(thrown.await(TestNode.TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
      assertThatThrownBy(node::close).isInstanceOf(AssertionError.class).cause().isSameAs(error);
      assertServersAreClosed();
    }
  }

  @Test
  void invalid_settings_leave_no_servers() throws Exception {
    assertThatThrownBy(() -> TestNode.in(directory).start("nonsense: 1\n"))
        .hasMessageContaining("nonsense");
    assertServersAreClosed();
  }

  @Test
  void a_failed_start_leaves_no_servers() throws Exception {
    try (ServerSocket occupied = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"))) {
      String address = "127.0.0.1:" + occupied.getLocalPort();
      String settings = "metrics: { listen: '%s' }\n".formatted(address);
      assertThatThrownBy(() -> TestNode.in(directory).start(settings))
          .hasMessageContaining(address)
          .hasNoSuppressedExceptions();
    }
    assertServersAreClosed();
  }

  private void assertServersAreClosed() throws Exception {
    String settings = Files.readString(directory.resolve("mailraft.yaml"));
    List<Integer> ports =
        SERVER_PORT
            .matcher(settings)
            .results()
            .map(port -> Integer.valueOf(port.group(1)))
            .toList();
    assertThat(ports).as("ports of the name server and the receiver").hasSize(2);
    Await.until(
        TestNode.TIMEOUT, "closed ports", () -> ports.stream().allMatch(TestNodeTest::isClosed));
  }

  private static boolean isClosed(int port) {
    try (var _ = new Socket(InetAddress.ofLiteral("127.0.0.1"), port)) {
      return false;
    } catch (ConnectException refused) {
      return true;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
