package io.mailraft.torture;

import io.mailraft.demo.cluster.TestMessage;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Random;

/**
 * Generator of test messages. Each message is a pure function of the seed and its number. Most are
 * small; some exceed the size of a log record, so that they are uploaded in chunks (I3).
 */
public final class MessageGenerator {
  private static final long GOLDEN = 0x9E3779B97F4A7C15L;
  private static final int RECIPIENTS_MAX = 3;
  private static final int SMALL_BYTES_MAX = 4 << 10;
  private static final int MEDIUM_BYTES_MAX = 64 << 10;
  private static final int LARGE_BYTES_MIN = 300 << 10;
  private static final int LARGE_BYTES_MAX = 900 << 10;

  private final long seed;

  public MessageGenerator(long seed) {
    this.seed = seed;
  }

  /** Returns the message with this number. */
  public TestMessage message(int number) {
    Random random = new Random(seed * 31 + number * GOLDEN);
    String id = Long.toHexString(seed) + "-" + number;
    List<String> recipients =
        random
            .ints(0, 1000)
            .distinct()
            .limit(1 + random.nextInt(RECIPIENTS_MAX))
            .mapToObj(n -> "r" + n + "@d" + n % 23 + ".example")
            .toList();
    int choice = random.nextInt(200);
    int bytes =
        choice < 2
            ? random.nextInt(LARGE_BYTES_MIN, LARGE_BYTES_MAX)
            : 1 + random.nextInt(choice < 20 ? MEDIUM_BYTES_MAX : SMALL_BYTES_MAX);
    StringBuilder text =
        new StringBuilder(bytes + 400)
            .append("From: <s@sender.example>\r\nSubject: torture ")
            .append(number)
            .append("\r\n" + TestMessage.ID_HEADER + ": ")
            .append(id)
            .append("\r\n\r\n");
    int end = text.length() + bytes;
    while (text.length() < end) {
      TestMessage.line(random, text);
    }
    return TestMessage.withContent(
        id,
        "s." + id + "@sender.example",
        recipients,
        text.toString().getBytes(StandardCharsets.US_ASCII));
  }
}
