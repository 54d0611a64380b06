package io.mailraft.mail.mime;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Base64;
import java.util.Random;

/**
 * Random message for tests: unusual folding, 8-bit characters, empty bodies, empty lines at the
 * end, deep MIME structures, long lines.
 */
public final class GeneratedMessage {
  private static final String[] BLANKS = {" ", "  ", "\t", "\r\n ", "\r\n\t \t", " \r\n  "};
  private static final String[] WORDS = {
    "a",
    "word",
    "Gr\u00fc\u00dfe",
    "\u4f60\u597d",
    "=",
    "==",
    "=3D",
    ".",
    "..",
    "--",
    "--x",
    "From ",
    ";",
    ":"
  };

  private final Random random;
  private final boolean latin1;
  private int boundaries;

  private GeneratedMessage(Random random) {
    this.random = random;
    this.latin1 = random.nextInt(10) == 0;
  }

  /**
   * Returns a message as it is stored, lines ending in CRLF.
   *
   * @param from address of the From field
   */
  public static byte[] of(Random random, String from) {
    GeneratedMessage message = new GeneratedMessage(random);
    String text = message.header(from) + message.part(0, true);
    return text.getBytes(message.latin1 ? ISO_8859_1 : UTF_8);
  }

  private <T> T any(T[] values) {
    return values[random.nextInt(values.length)];
  }

  private String header(String from) {
    StringBuilder header = new StringBuilder();
    header.append(any(new String[] {"From:", "FROM: ", "From:\r\n ", "from:\t"}));
    header.append("Ada").append(any(BLANKS)).append("<").append(from).append(">\r\n");
    String[] names = {"Subject", "To", "Cc", "X-Other", "References", "List-Unsubscribe", "Sender"};
    for (int i = random.nextInt(8); i > 0; i--) {
      header.append(any(names)).append(":");
      int words = random.nextInt(20) == 0 ? 400 : random.nextInt(12);
      for (int word = 0; word < words; word++) {
        header.append(any(BLANKS)).append(any(WORDS));
      }
      header.append(" end").append(any(new String[] {"", " ", "\t "})).append("\r\n");
    }
    return header.append("Message-ID: <").append(random.nextLong()).append("@x>\r\n").toString();
  }

  /** Returns the fields of a part that describe its content, an empty line and the content. */
  private String part(int depth, boolean root) {
    if (root && random.nextInt(12) == 0) {
      return "\r\n" + "\r\n".repeat(random.nextInt(3)); // An empty body.
    }
    if (root && random.nextInt(4) == 0) {
      return "\r\n" + lines(); // No MIME.
    }
    String version = root && random.nextBoolean() ? "MIME-Version: 1.0\r\n" : "";
    boolean nests = depth < 12 && random.nextInt(10) < (depth == 0 ? 6 : 5);
    if (nests && !root && random.nextInt(5) == 0) {
      return "Content-Type: message/rfc822\r\n\r\nFrom: b@example.net\r\n" + part(depth + 1, false);
    }
    return version + (nests ? multipart(depth) : leaf());
  }

  private String multipart(int depth) {
    String boundary = any(new String[] {"b", "=_b ", "a'b()+_,-./:=?"}) + boundaries++ + "x";
    StringBuilder text = new StringBuilder("Content-Type: multipart/mixed;");
    text.append(any(BLANKS)).append("boundary=\"").append(boundary).append("\"\r\n");
    text.append(random.nextBoolean() ? "Content-Transfer-Encoding: 8bit\r\n" : "").append("\r\n");
    text.append(random.nextInt(3) == 0 ? "This is a multipart message.\r\n" : "");
    for (int i = 1 + random.nextInt(3); i > 0; i--) {
      text.append("--").append(boundary).append(any(new String[] {"", " "})).append("\r\n");
      text.append(part(depth + 1, false)).append("\r\n");
    }
    text.append("--").append(boundary).append("--\r\n");
    return text.append(random.nextInt(4) == 0 ? "\r\nafter\r\n\r\n" : "").toString();
  }

  private String leaf() {
    return switch (random.nextInt(5)) {
      case 0 -> "Content-Type: text/html; charset=utf-8\r\n\r\n" + lines();
      case 1 ->
          "Content-type: TEXT/plain; charset=\"utf-8\"\r\nContent-Transfer-Encoding: 8BIT\r\n\r\n"
              + lines();
      case 2 -> "Content-Type: application/x-any; name=\"a;b\"\r\n\r\n" + lines();
      case 3 -> {
        byte[] bytes = new byte[random.nextInt(3_000)];
        random.nextBytes(bytes);
        String encoded =
            (random.nextBoolean() ? Base64.getMimeEncoder() : Base64.getEncoder())
                .encodeToString(bytes);
        yield "Content-Type: image/png\r\nContent-Transfer-Encoding: base64\r\n\r\n"
            + encoded
            + any(new String[] {"", "\r\n"});
      }
      default ->
          "Content-Type: text/plain\r\nContent-Transfer-Encoding: quoted-printable\r\n\r\n"
              + "a=3Db=\r\n c=20\r\n"
              + "=C3=BC".repeat(random.nextInt(20) == 0 ? 500 : 5)
              + "\r\n";
    };
  }

  private String lines() {
    StringBuilder text = new StringBuilder();
    for (int line = random.nextInt(12); line > 0; line--) {
      int words = random.nextInt(15) == 0 ? 700 : random.nextInt(10);
      for (int word = 0; word < words; word++) {
        text.append(any(WORDS)).append(any(new String[] {"", " ", " ", "  ", "\t"}));
      }
      text.append("\r\n");
    }
    return text.append(any(new String[] {"", "", "x", "\r\n\r\n", " \r\n"})).toString();
  }
}
