package io.mailraft.torture.faults;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Link with a fixed delay between a network interface and its bridge, for kernels without netem.
 * The interface is moved to a second bridge. Two TAP devices, one on each bridge, forward the
 * frames in order, each after the same delay.
 */
final class DelayedLink implements AutoCloseable {
  private static final long TUNSETIFF = 0x400454caL;
  private static final short IFF_TAP = 0x0002;
  private static final short IFF_NO_PI = 0x1000;
  private static final int NAME_BYTES = 16;
  private static final int REQUEST_BYTES = 40;
  private static final int FRAME_BYTES_MAX = 65_536;

  /**
   * Maximum number of delayed frames per direction. Further frames are dropped, as by a full
   * router.
   */
  private static final int FRAMES_MAX = 10_000;

  private static final int POLL_MILLIS = 100;

  private static final class Frame {
    final byte[] bytes;
    final long dueNanos;

    Frame(byte[] bytes, long dueNanos) {
      this.bytes = bytes;
      this.dueNanos = dueNanos;
    }
  }

  private final CleanupStack cleanupStack = new CleanupStack();
  private final List<Thread> threads = new ArrayList<>();
  private final long delayNanos;
  private volatile boolean closed;
  private volatile Optional<IOException> failure = Optional.empty();

  private DelayedLink(long delayNanos) {
    this.delayNanos = delayNanos;
  }

  /**
   * Inserts a delayed link between a port of a bridge and the bridge.
   *
   * @param port name of the interface, at most 14 characters
   */
  static DelayedLink insert(String port, String bridge, int millis) throws IOException {
    DelayedLink link = new DelayedLink(TimeUnit.MILLISECONDS.toNanos(millis));
    try {
      link.connect(port, bridge);
      return link;
    } catch (IOException | RuntimeException e) {
      link.closed = true;
      link.cleanupStack.after(e);
      throw e;
    }
  }

  private void connect(String port, String bridge) throws IOException {
    String innerBridge = port + "c";
    SystemCommands.run("ip", "link", "add", innerBridge, "type", "bridge");
    cleanupStack.push(() -> SystemCommands.run("ip", "link", "delete", innerBridge));
    // Otherwise this bridge answers for the addresses of the host. After its removal, the node
    // would not reach them until its ARP entries expire.
    SystemCommands.run("ip", "link", "set", innerBridge, "arp", "off", "up");
    int innerTap = tap(port + "a", innerBridge);
    int outerTap = tap(port + "b", bridge);
    cleanupStack.push(this::awaitThreads);
    forward(innerTap, outerTap, port + "-out");
    forward(outerTap, innerTap, port + "-in");
    cleanupStack.push(() -> SystemCommands.run("ip", "link", "set", port, "master", bridge));
    SystemCommands.run("ip", "link", "set", port, "master", innerBridge);
  }

  private int tap(String name, String bridge) throws IOException {
    int fd = Libc.open("/dev/net/tun", Libc.O_RDWR);
    // The kernel removes the device when the last descriptor is closed.
    cleanupStack.push(() -> Libc.close(fd));
    Libc.ioctl(
        "create TAP device " + name,
        fd,
        TUNSETIFF,
        arena -> {
          MemorySegment request = arena.allocate(REQUEST_BYTES, 8);
          request.setString(0, name);
          request.set(ValueLayout.JAVA_SHORT, NAME_BYTES, (short) (IFF_TAP | IFF_NO_PI));
          return request;
        });
    SystemCommands.run("ip", "link", "set", name, "master", bridge, "up");
    return fd;
  }

  private void forward(int from, int to, String name) {
    BlockingQueue<Frame> queue = new ArrayBlockingQueue<>(FRAMES_MAX);
    threads.add(
        Thread.ofPlatform()
            .daemon()
            .name(name + "-read")
            .start(() -> runRecordingFailure(() -> read(from, queue))));
    threads.add(
        Thread.ofPlatform()
            .daemon()
            .name(name + "-write")
            .start(() -> runRecordingFailure(() -> write(to, queue))));
  }

  private void runRecordingFailure(CleanupStack.Step step) {
    try {
      step.undo();
    } catch (IOException e) {
      failure = Optional.of(e);
    }
  }

  private void read(int fd, BlockingQueue<Frame> queue) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment buffer = arena.allocate(FRAME_BYTES_MAX);
      while (!closed) {
        if (Libc.readable(fd, POLL_MILLIS)) {
          int length = Libc.read(fd, buffer);
          byte[] bytes = buffer.asSlice(0, length).toArray(ValueLayout.JAVA_BYTE);
          // Frames are dropped if the queue is full. TCP senders then slow down.
          if (queue.remainingCapacity() > 0) {
            queue.add(new Frame(bytes, System.nanoTime() + delayNanos));
          }
        }
      }
    }
  }

  private void write(int fd, BlockingQueue<Frame> queue) throws IOException {
    while (!closed) {
      Frame frame;
      try {
        frame = queue.poll(POLL_MILLIS, TimeUnit.MILLISECONDS);
      } catch (InterruptedException e) {
        throw new InterruptedIOException("interrupted");
      }
      if (frame == null) {
        continue;
      }
      long remaining = frame.dueNanos - System.nanoTime();
      while (remaining > 0 && !closed) {
        LockSupport.parkNanos(remaining);
        remaining = frame.dueNanos - System.nanoTime();
      }
      try (Arena arena = Arena.ofConfined()) {
        Libc.write(fd, arena.allocateFrom(ValueLayout.JAVA_BYTE, frame.bytes));
      }
    }
  }

  private void awaitThreads() throws IOException {
    closed = true;
    for (Thread thread : threads) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException(
            "interrupted while waiting for the end of thread " + thread.getName());
      }
    }
  }

  /**
   * Removes the link. Delayed frames are lost.
   *
   * @throws IOException if a part cannot be removed, or if the link had stopped forwarding frames
   */
  @Override
  public void close() throws IOException {
    cleanupStack.close();
    if (failure.isPresent()) {
      throw new IOException("the delayed link had stopped forwarding frames", failure.get());
    }
  }
}
