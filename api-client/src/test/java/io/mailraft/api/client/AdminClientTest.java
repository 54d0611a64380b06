package io.mailraft.api.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.InsecureServerCredentials;
import io.grpc.Server;
import io.grpc.okhttp.OkHttpChannelBuilder;
import io.grpc.okhttp.OkHttpServerBuilder;
import io.grpc.stub.StreamObserver;
import io.mailraft.api.admin.ClusterGrpc;
import io.mailraft.api.admin.StatusRequest;
import io.mailraft.api.admin.StatusResponse;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Calls on an overloaded machine. */
class AdminClientTest {
  private final AtomicInteger calls = new AtomicInteger();

  private final class Node extends ClusterGrpc.ClusterImplBase {
    @Override
    public void status(StatusRequest request, StreamObserver<StatusResponse> responses) {
      calls.incrementAndGet();
      responses.onNext(StatusResponse.getDefaultInstance());
      responses.onCompleted();
    }
  }

  @Test
  void a_call_arrives_once_if_a_thread_of_the_transport_starts_late(@TempDir Path directory)
      throws Exception {
    AtomicInteger tasks = new AtomicInteger();
    Executor threads = task -> Thread.ofPlatform().daemon().start(task);
    // The transport waits one second for its second thread.
    Executor late = CompletableFuture.delayedExecutor(2, TimeUnit.SECONDS, threads);
    InetAddress loopback = InetAddress.getLoopbackAddress();
    Server server =
        OkHttpServerBuilder.forPort(
                new InetSocketAddress(loopback, 0), InsecureServerCredentials.create())
            .addService(new Node())
            .build()
            .start();
    OkHttpChannelBuilder channel =
        OkHttpChannelBuilder.forAddress(loopback.getHostAddress(), server.getPort())
            .usePlaintext()
            .disableRetry()
            .transportExecutor(
                task -> (tasks.incrementAndGet() == 2 ? late : threads).execute(task));
    Path token = Files.writeString(directory.resolve("token"), "secret");
    try (AdminClient client = new AdminClient("node", channel, TokenCredentials.unchecked(token))) {
      assertThat(
              client.call(
                  ClusterGrpc.getStatusMethod(),
                  StatusRequest.getDefaultInstance(),
                  Duration.ofMinutes(1)))
          .isNotNull();
      assertThat(calls).hasValue(1);
    } finally {
      server.shutdownNow();
    }
  }
}
