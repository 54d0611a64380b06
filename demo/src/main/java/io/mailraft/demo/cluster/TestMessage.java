package io.mailraft.demo.cluster;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/**
 * Message of a load test: an envelope, and content with a unique id in its header.
 *
 * @param id unique id, the value of the header field {@value #ID_HEADER}
 * @param mailFrom reverse path
 * @param recipients distinct forward paths
 * @param content header and body with CRLF line ends, without dot-stuffing
 * @param bodySha256 SHA-256 of the body in hex
 */
@SuppressWarnings(
    "ArrayRecordComponent") // These records are never compared, and the array is not changed.
public record TestMessage(
    String id, String mailFrom, List<String> recipients, byte[] content, String bodySha256) {
  /** Name of the header field with the unique id. */
  public static final String ID_HEADER = "X-Unique-Id";

  private static final String HEADER_END = "\r\n\r\n";
  private static final int LINE_CHARACTERS_MAX = 200;
  private static final long SEED_FACTOR = 0x9E3779B97F4A7C15L;

  /** Data that a sink can read from the content of a message. */
  public record Seen(String id, String bodySha256) {}

  /**
   * Returns the message with this number. The same arguments always give the same message. The body
   * has empty lines, lines that start with a dot, and lines of different lengths, up to about the
   * given size.
   */
  public static TestMessage of(long seed, int number, int bodyBytesMax, int recipientsMax) {
    Random random = new Random(seed * 31 + number * SEED_FACTOR);
    String id = Long.toHexString(seed) + "-" + number;
    List<String> recipients =
        random
            .ints(0, 100)
            .distinct()
            .limit(1 + random.nextInt(recipientsMax))
            .mapToObj(n -> "r" + n + "@d" + n % 7 + ".example")
            .toList();
    String sender = "s" + number % 10 + "@sender.example";
    StringBuilder body = new StringBuilder();
    int bytes = 1 + random.nextInt(bodyBytesMax);
    while (body.length() < bytes) {
      line(random, body);
    }
    String header =
        "From: <"
            + sender
            + ">\r\nTo: undisclosed-recipients:;\r\nSubject: load "
            + number
            + "\r\n"
            + ID_HEADER
            + ": "
            + id;
    return withContent(
        id, sender, recipients, (header + HEADER_END + body).getBytes(StandardCharsets.US_ASCII));
  }

  /** Returns a message with this content. The array is not copied and must not be changed. */
  public static TestMessage withContent(
      String id, String mailFrom, List<String> recipients, byte[] content) {
    return new TestMessage(id, mailFrom, recipients, content, sha256(content, bodyStart(content)));
  }

  /**
   * Returns content with a body of about this size, which compression shrinks by only a quarter. No
   * line starts with a dot.
   *
   * @param header header section with its empty line
   */
  public static byte[] randomContent(String header, int bodyBytes) {
    Random random = new Random(bodyBytes);
    byte[] line = new byte[48];
    int lines = bodyBytes / 66; // 64 characters of base64, and CRLF.
    ByteBuffer content =
        ByteBuffer.allocate(header.length() + lines * 66)
            .put(header.getBytes(StandardCharsets.US_ASCII));
    while (content.hasRemaining()) {
      random.nextBytes(line);
      content.put(Base64.getEncoder().encode(line)).put((byte) '\r').put((byte) '\n');
    }
    return content.array();
  }

  /** Appends a random line with CRLF to a body. Some lines start with a dot. */
  public static void line(Random random, StringBuilder to) {
    int length = random.nextInt(LINE_CHARACTERS_MAX);
    if (random.nextInt(8) == 0) {
      to.append('.');
    }
    for (int i = 0; i < length; i++) {
      to.append((char) (' ' + random.nextInt('~' - ' ' + 1)));
    }
    to.append("\r\n");
  }

  /** Returns the data of received content; empty if the content has no unique id. */
  public static Optional<Seen> seen(byte[] content) {
    int end = bodyStart(content);
    String header = new String(content, 0, end, StandardCharsets.ISO_8859_1);
    return header
        .lines()
        .filter(line -> line.startsWith(ID_HEADER + ": "))
        .findFirst()
        .map(line -> new Seen(line.substring(ID_HEADER.length() + 2), sha256(content, end)));
  }

  private static int bodyStart(byte[] content) {
    for (int i = 0; i + 3 < content.length; i++) {
      if (content[i] == '\r'
          && content[i + 1] == '\n'
          && content[i + 2] == '\r'
          && content[i + 3] == '\n') {
        return i + 4;
      }
    }
    return content.length;
  }

  private static String sha256(byte[] content, int from) {
    try {
      MessageDigest digest = MessageDigest.getInstance("SHA-256");
      digest.update(content, from, content.length - from);
      return HexFormat.of().formatHex(digest.digest());
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java platform has SHA-256", e);
    }
  }
}
