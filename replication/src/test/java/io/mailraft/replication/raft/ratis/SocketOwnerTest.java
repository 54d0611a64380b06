package io.mailraft.replication.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.mailraft.api.SocketOwner;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.harness.Tier;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SocketOwnerTest {
  private static final int NOBODY = 65534;

  private static Optional<Integer> owner(Socket socket) throws Exception {
    return SocketOwner.of(
        (InetSocketAddress) socket.getLocalSocketAddress(),
        (InetSocketAddress) socket.getRemoteSocketAddress());
  }

  @ParameterizedTest
  @ValueSource(strings = {"127.0.0.1", "127.0.0.9", "::1"})
  void a_connection_to_this_process_is_its_users(String address) throws Exception {
    InetAddress listen = InetAddress.ofLiteral(address);
    try (ServerSocket server = new ServerSocket(0, 1, listen);
        Socket client = new Socket(listen, server.getLocalPort());
        Socket accepted = server.accept()) {
      assertThat(owner(client)).contains(SocketOwner.self());
      assertThat(owner(accepted)).contains(SocketOwner.self());
    }
  }

  @Test
  @Needs({Prerequisite.ROOT, Prerequisite.PYTHON})
  void a_connection_to_another_users_process_is_that_users() throws Exception {
    String program =
        "import socket,sys; s=socket.socket(); s.bind(('127.0.0.1',0)); s.listen();"
            + " print(s.getsockname()[1], flush=True); c=s.accept()[0]; c.send(b'x'); c.recv(1)";
    Process other =
        new ProcessBuilder("runuser", "-u", "nobody", "--", "python3", "-c", program)
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    try (BufferedReader out =
        new BufferedReader(
            new InputStreamReader(other.getInputStream(), StandardCharsets.US_ASCII))) {
      int port = Integer.parseInt(out.readLine());
      try (Socket client = new Socket(InetAddress.ofLiteral("127.0.0.1"), port)) {
        assertThat(client.getInputStream().read()).isEqualTo('x');
        assertThat(owner(client)).contains(NOBODY);
      }
    } finally {
      other.destroyForcibly().waitFor();
    }
  }

  /** The network namespace has so few hash buckets that the sockets share them. */
  @Test
  @InTier(Tier.VOLUME)
  @Needs(Prerequisite.NETWORK_NAMESPACES)
  void a_connection_is_found_while_others_close() throws Exception {
    String buckets = "/proc/sys/net/ipv4/tcp_child_ehash_entries";
    assumeTrue(Files.isWritable(Path.of(buckets)), "needs tcp_child_ehash_entries of Linux 6.1");
    List<String> command = new ArrayList<>();
    for (String step : List.of("echo 128 >" + buckets, "ip link set lo up")) {
      command.addAll(List.of("unshare", "--net", "sh", "-c", step + " && exec \"$@\"", "sh"));
    }
    command.addAll(
        List.of(
            ProcessHandle.current().info().command().orElseThrow(),
            "-Xint", // A slow reader leaves more time between two pages of the table.
            "-cp",
            System.getProperty("java.class.path"),
            LookupsDuringChurn.class.getName()));
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    try {
      assertThat(new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
          .endsWith("missed 0\n");
    } finally {
      process.destroyForcibly().waitFor();
    }
  }

  /** Program that looks up open connections while it opens and resets others. */
  static final class LookupsDuringChurn {
    static void main() throws Exception {
      try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
        List<Socket> open = connect(server, 100);
        FutureTask<Integer> lookups =
            new FutureTask<>(() -> {
              int missed = 0;
              for (int i = 0; i < 5_000; i++) {
                missed += owner(open.get(i % open.size())).isEmpty() ? 1 : 0;
              }
              return missed;
            });
        Thread.ofPlatform().daemon().start(lookups);
        while (!lookups.isDone()) {
          for (Socket socket : connect(server, 100)) {
            socket.close();
          }
        }
        IO.println("missed " + lookups.get());
      }
    }

    /** Returns both ends of new connections. They leave the table as soon as they are closed. */
    private static List<Socket> connect(ServerSocket server, int count) throws IOException {
      List<Socket> ends = new ArrayList<>();
      for (int i = 0; i < count; i++) {
        Socket client = new Socket(server.getInetAddress(), server.getLocalPort());
        client.setSoLinger(true, 0);
        ends.add(client);
        ends.add(server.accept());
      }
      return ends;
    }
  }

  /** The kernel lists such a socket with the user id of root. */
  @Test
  void a_connection_that_the_other_end_has_closed_has_no_owner() throws Exception {
    try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      new Socket(server.getInetAddress(), server.getLocalPort()).close();
      try (Socket accepted = server.accept()) {
        assertThat(owner(accepted)).isEmpty();
      }
    }
  }

  @Test
  void an_unknown_connection_has_no_owner() throws Exception {
    assertThat(
            SocketOwner.of(
                new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 1),
                new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 2)))
        .isEmpty();
  }
}
