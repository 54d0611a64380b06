package io.mailraft.demo;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Allocator of free ports of 127.0.0.1. Thread-safe.
 *
 * <p>A port must stay free while its node starts or restarts. So the ports are below the range for
 * outgoing connections, and each process takes them from blocks of its own. A process owns a block
 * by keeping its first port bound. It returns a port again only after about 1,000 others.
 */
public final class FreePorts {
  private static final InetAddress LOOPBACK = InetAddress.ofLiteral("127.0.0.1");
  private static final int FIRST = 20_000;
  private static final int BLOCKS = 120;
  private static final int BLOCK_PORTS = 100;

  /** Leaves blocks for twelve processes. */
  private static final int OWN_BLOCKS_MAX = 10;

  /** Sockets on the first ports of the blocks of this process. They are never closed. */
  private static final List<Socket> OWN_BLOCKS = new ArrayList<>();

  private static final Deque<Integer> UNUSED = new ArrayDeque<>();

  /** Ports that were tried before, the oldest first. */
  private static final Deque<Integer> USED = new ArrayDeque<>();

  private FreePorts() {}

  /**
   * Returns distinct free ports.
   *
   * @throws IOException if too few ports are free
   */
  public static synchronized List<Integer> free(int count) throws IOException {
    List<Integer> ports = new ArrayList<>();
    for (int tries = 0; ports.size() < count; tries++) {
      if (UNUSED.isEmpty() && OWN_BLOCKS.size() < OWN_BLOCKS_MAX) {
        addBlock();
      }
      if (tries >= UNUSED.size() + USED.size()) {
        throw new IOException(
            "no %d free ports between %d and %d"
                .formatted(count, FIRST, FIRST + BLOCKS * BLOCK_PORTS));
      }
      int port = (UNUSED.isEmpty() ? USED : UNUSED).remove();
      USED.add(port);
      if (isFree(port)) {
        ports.add(port);
      }
    }
    return List.copyOf(ports);
  }

  /** Takes a block, unless other processes own all of them. */
  private static void addBlock() throws IOException {
    // A random start, because nodes of a process that has just ended can still run.
    int start = ThreadLocalRandom.current().nextInt(BLOCKS);
    for (int i = 0; i < BLOCKS; i++) {
      int first = FIRST + (start + i) % BLOCKS * BLOCK_PORTS;
      Socket owner = new Socket();
      try {
        owner.bind(new InetSocketAddress(LOOPBACK, first));
      } catch (BindException ownedByAnother) {
        owner.close();
        continue;
      }
      OWN_BLOCKS.add(owner);
      for (int port = first + 1; port < first + BLOCK_PORTS; port++) {
        UNUSED.add(port);
      }
      return;
    }
  }

  private static boolean isFree(int port) throws IOException {
    try (ServerSocket socket = new ServerSocket()) {
      socket.bind(new InetSocketAddress(LOOPBACK, port));
      return true;
    } catch (BindException inUse) {
      return false;
    }
  }
}
