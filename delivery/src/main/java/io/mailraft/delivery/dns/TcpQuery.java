package io.mailraft.delivery.dns;

import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * DNS query on a TCP connection of its own. The client of dnsjava keeps its connection without a
 * time limit, also after timeouts. If a firewall forgot that connection, all queries with large
 * answers would fail until the kernel gives up, after about 15 minutes.
 */
final class TcpQuery {
  private TcpQuery() {}

  /** Returns the answer. The timeout covers the connection attempt and the whole answer. */
  static CompletableFuture<byte[]> send(InetSocketAddress server, byte[] query, Duration timeout) {
    CompletableFuture<byte[]> answer = new CompletableFuture<>();
    Thread thread =
        Thread.ofVirtual()
            .name("dns-tcp-query")
            .start(() -> {
              try {
                answer.complete(exchange(server, query));
              } catch (IOException | RuntimeException e) {
                answer.completeExceptionally(e);
              }
            });
    return answer
        .orTimeout(timeout.toNanos(), TimeUnit.NANOSECONDS)
        .exceptionallyCompose(failure -> {
          if (!(failure instanceof TimeoutException)) {
            return CompletableFuture.failedFuture(failure);
          }
          thread.interrupt(); // Closes the connection.
          return CompletableFuture.failedFuture(new SocketTimeoutException("Query timed out"));
        });
  }

  private static byte[] exchange(InetSocketAddress server, byte[] query) throws IOException {
    try (SocketChannel channel = SocketChannel.open(server)) {
      // Length and query belong in one segment (RFC 7766 8).
      ByteBuffer request = ByteBuffer.allocate(Character.BYTES + query.length);
      request.putChar((char) query.length).put(query);
      Channels.newOutputStream(channel).write(request.array());
      DataInputStream in = new DataInputStream(Channels.newInputStream(channel));
      byte[] answer = new byte[in.readUnsignedShort()];
      in.readFully(answer);
      return answer;
    } catch (EOFException e) {
      throw new IOException("the name server closed the connection without a complete answer", e);
    }
  }
}
