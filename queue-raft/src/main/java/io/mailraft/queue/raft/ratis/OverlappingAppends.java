package io.mailraft.queue.raft.ratis;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * Delay of append requests for indexes that the follower still writes (I1). Thread-safe.
 *
 * <p>Ratis 3.3.0 takes a request for a repetition if it begins at the same index as one in
 * progress. It compares neither the terms nor the lengths, and acknowledges all entries of the
 * request without storing any. A leader sends such a request after an error, after a lost
 * acknowledgement, or after its election. So the request waits here until the earlier ones are on
 * disk. Like {@link UnappliedBacklog}, it blocks the thread of its call, and heartbeats pass.
 */
final class OverlappingAppends {
  /** Time after which a waiting request fails. The leader then sends it again. */
  private static final Duration WAIT_MAX = Duration.ofSeconds(5);

  private record Append(ByteString group, long lastIndex) {}

  private final RaftServer server;

  /** Requests that Ratis has not answered. Guarded by the lock of this object. */
  private final List<Append> inProgress = new ArrayList<>();

  private OverlappingAppends(RaftServer server) {
    this.server = server;
  }

  /** Returns a server that differs from the given one only by the delay. */
  static RaftServer delayedBy(RaftServer server) {
    OverlappingAppends appends = new OverlappingAppends(server);
    return (RaftServer)
        Proxy.newProxyInstance(
            RaftServer.class.getClassLoader(),
            new Class<?>[] {RaftServer.class},
            (_, method, arguments) -> {
              if (method.getName().equals("appendEntriesAsync")) {
                return appends.append((AppendEntriesRequestProto) arguments[0]);
              }
              try {
                return method.invoke(server, arguments);
              } catch (InvocationTargetException e) {
                throw e.getTargetException();
              }
            });
  }

  private CompletableFuture<AppendEntriesReplyProto> append(AppendEntriesRequestProto request)
      throws IOException {
    if (request.getEntriesCount() == 0) {
      return server.appendEntriesAsync(request);
    }
    Append append =
        new Append(
            request.getServerRequest().getRaftGroupId().getId(),
            request.getEntriesList().getLast().getIndex());
    begin(append, request.getEntries(0).getIndex());
    try {
      return server.appendEntriesAsync(request).whenComplete((_, _) -> end(append));
    } catch (IOException | RuntimeException e) {
      end(append);
      throw e;
    }
  }

  private synchronized void begin(Append append, long firstIndex) throws IOException {
    long deadline = System.nanoTime() + WAIT_MAX.toNanos();
    while (inProgress.stream()
        .anyMatch(
            other -> other.group().equals(append.group()) && other.lastIndex() >= firstIndex)) {
      long remainingNanos = deadline - System.nanoTime();
      if (remainingNanos <= 0) {
        throw new IOException("entry " + firstIndex + " is still being written; try again");
      }
      try {
        TimeUnit.NANOSECONDS.timedWait(this, remainingNanos);
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("interrupted before entry " + firstIndex);
      }
    }
    inProgress.add(append);
  }

  private synchronized void end(Append append) {
    inProgress.remove(append);
    notifyAll();
  }
}
