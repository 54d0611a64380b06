package io.mailraft.replication.raft;

import io.mailraft.config.value.HostPort;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;

/**
 * TCP proxies between nodes, which can simulate a network failure. After {@link #cut}, the proxies
 * drop all data, and the nodes get no error.
 *
 * <p>After {@link #restore}, new connections work. Earlier ones stay silent, like TCP connections
 * after a long failure, which retransmit with increasing delays of up to two minutes.
 */
public final class SilentLinks implements AutoCloseable {
  private static final int BUFFER_BYTES = 1 << 16;

  private final Map<String, HostPort> peers;
  private final Map<String, HostPort> proxies = new LinkedHashMap<>();
  private final Queue<Closeable> open = new ConcurrentLinkedQueue<>();
  private final Queue<Connection> connections = new ConcurrentLinkedQueue<>();
  private volatile boolean cut;

  public SilentLinks(Map<String, HostPort> peers) throws IOException {
    this.peers = peers;
    for (Map.Entry<String, HostPort> peer : peers.entrySet()) {
      ServerSocket proxy = new ServerSocket(0, 50, InetAddress.getByName(peer.getValue().host()));
      open.add(proxy);
      proxies.put(peer.getKey(), new HostPort(peer.getValue().host(), proxy.getLocalPort()));
      Thread.ofVirtual().start(() -> accept(proxy, peer.getValue()));
    }
  }

  /**
   * Returns the addresses with which a node is configured: its own, and the proxies of the other
   * nodes.
   */
  Map<String, HostPort> addressesFor(String node) {
    Map<String, HostPort> addresses = new LinkedHashMap<>(proxies);
    addresses.replaceAll(
        (name, proxy) -> name.equals(node) ? peers.getOrDefault(name, proxy) : proxy);
    return addresses;
  }

  public void cut() {
    cut = true;
    connections.forEach(connection -> connection.silent = true);
  }

  /** Returns the longest time in which one of the open connections has carried no data, so far. */
  public Duration longestSilence() {
    long now = System.nanoTime();
    return Duration.ofNanos(
        connections.stream()
            .filter(each -> !each.ended)
            .mapToLong(each -> Math.max(now - each.usedNanos, each.longestGapNanos.get()))
            .max()
            .orElseThrow());
  }

  /** Silences the connections that have carried at least this many bytes. New ones work. */
  public void silenceBusyConnections(long bytes) {
    connections.stream()
        .filter(each -> each.bytes.get() >= bytes)
        .forEach(each -> each.silent = true);
  }

  public void restore() {
    cut = false;
  }

  private void accept(ServerSocket proxy, HostPort target) {
    while (true) {
      Socket caller;
      try {
        caller = proxy.accept();
      } catch (IOException e) {
        return; // The test has ended.
      }
      open.add(caller);
      Connection connection = new Connection();
      connections.add(connection);
      if (cut) {
        connection.silent = true;
      }
      try {
        Socket callee = new Socket(target.host(), target.port());
        open.add(callee);
        Thread.ofVirtual().start(() -> connection.forward(caller, callee));
        Thread.ofVirtual().start(() -> connection.forward(callee, caller));
      } catch (IOException e) {
        connection.closeUnlessSilent(caller); // The node is not running.
      }
    }
  }

  @Override
  public void close() throws IOException {
    for (Closeable each : open) {
      each.close();
    }
  }

  private static final class Connection {
    private final AtomicLong bytes = new AtomicLong();
    private final AtomicLong longestGapNanos = new AtomicLong();
    private volatile long usedNanos = System.nanoTime();
    private volatile boolean ended;
    private volatile boolean silent;

    void forward(Socket from, Socket target) {
      byte[] buffer = new byte[BUFFER_BYTES];
      try {
        InputStream in = from.getInputStream();
        OutputStream out = target.getOutputStream();
        for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
          long now = System.nanoTime();
          longestGapNanos.accumulateAndGet(now - usedNanos, Math::max);
          usedNanos = now;
          bytes.addAndGet(read);
          if (!silent) {
            out.write(buffer, 0, read);
          }
        }
        closeUnlessSilent(target);
      } catch (IOException e) {
        closeUnlessSilent(target); // One side closed the connection.
      }
    }

    /** Closes a socket, unless this connection is silent. The other side would notice the close. */
    void closeUnlessSilent(Socket socket) {
      ended = true;
      if (silent) {
        return;
      }
      try {
        socket.close();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
