package io.mailraft.api;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Lookup of the user that owns the other end of a local TCP connection (Linux). A client that sends
 * a secret to a port of this machine checks the owner first, because any user can listen on the
 * port while the node is down. The HTTP listener checks the owner before it shows mail.
 */
public final class SocketOwner {
  private static final List<Path> TABLES =
      List.of(Path.of("/proc/net/tcp6"), Path.of("/proc/net/tcp"));

  private static final int STATE_COLUMN = 3;
  private static final int USER_COLUMN = 7;
  private static final int INODE_COLUMN = 9;

  /** States of a connection that waits to be accepted: ESTABLISHED and SYN_RECV. */
  private static final List<String> OPENING_STATES = List.of("01", "03");

  /**
   * Number of reads before a connection counts as unknown. The kernel returns a table page by page,
   * and can skip a line if another socket closes between two pages.
   */
  private static final int MAX_READS = 8;

  private static final byte[] MAPPED_PREFIX = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, -1, -1};

  private SocketOwner() {}

  /** Returns the user id of this process. */
  public static int self() throws IOException {
    return (Integer) Files.getAttribute(Path.of("/proc/self"), "unix:uid");
  }

  /**
   * Returns the user id of the process at the other end of a connection.
   *
   * @param here address and port of this end
   * @param there address and port of the other end
   * @return empty if the kernel lists no such connection: it is closed, or not on this machine
   */
  public static Optional<Integer> of(InetSocketAddress here, InetSocketAddress there)
      throws IOException {
    Optional<Integer> owner = Optional.empty();
    for (int read = 0; read < MAX_READS && owner.isEmpty(); read++) {
      owner = search(here, there);
    }
    return owner;
  }

  private static Optional<Integer> search(InetSocketAddress here, InetSocketAddress there)
      throws IOException {
    for (Path table : TABLES) {
      boolean six = table.endsWith("tcp6");
      Optional<String> local = text(there, six);
      Optional<String> remote = text(here, six);
      if (local.isEmpty() || remote.isEmpty() || !Files.exists(table)) {
        continue;
      }
      // The kernel walks through all its connections for a table, so nothing is read after the
      // right line.
      String ends = " " + local.get() + " " + remote.get() + " ";
      try (Stream<String> lines = Files.lines(table, ISO_8859_1)) {
        Optional<String[]> found =
            lines
                .filter(line -> line.contains(ends))
                .map(line -> line.strip().split(" +", INODE_COLUMN + 2))
                .filter(columns -> !isClosed(columns))
                .findFirst();
        if (found.isPresent()) {
          return found.map(columns -> Integer.parseUnsignedInt(columns[USER_COLUMN]));
        }
      }
    }
    return Optional.empty();
  }

  /** The kernel lists a socket that its process has closed with the user id of root. */
  private static boolean isClosed(String[] columns) {
    return columns[INODE_COLUMN].equals("0") && !OPENING_STATES.contains(columns[STATE_COLUMN]);
  }

  /** Formats an end like the kernel: the address as words in native byte order, and the port. */
  private static Optional<String> text(InetSocketAddress end, boolean six) {
    InetAddress address = end.getAddress();
    byte[] bytes = address.getAddress();
    if (!six && !(address instanceof Inet4Address)) {
      return Optional.empty();
    }
    if (six && address instanceof Inet4Address) {
      byte[] mapped = new byte[MAPPED_PREFIX.length + bytes.length];
      System.arraycopy(MAPPED_PREFIX, 0, mapped, 0, MAPPED_PREFIX.length);
      System.arraycopy(bytes, 0, mapped, MAPPED_PREFIX.length, bytes.length);
      bytes = mapped;
    }
    boolean little = java.nio.ByteOrder.nativeOrder() == java.nio.ByteOrder.LITTLE_ENDIAN;
    byte[] words = new byte[bytes.length];
    for (int i = 0; i < bytes.length; i++) {
      words[little ? i - i % 4 + 3 - i % 4 : i] = bytes[i];
    }
    HexFormat hex = HexFormat.of().withUpperCase();
    return Optional.of(hex.formatHex(words) + ":" + hex.toHexDigits((short) end.getPort()));
  }
}
