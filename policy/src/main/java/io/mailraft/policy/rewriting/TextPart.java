package io.mailraft.policy.rewriting;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.mailraft.config.value.AsciiCase;
import io.mailraft.mail.mime.ContentType;
import io.mailraft.mail.syntax.FieldTokenizer;
import jakarta.mail.MessagingException;
import jakarta.mail.internet.MimeUtility;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.CharsetEncoder;
import java.util.Arrays;
import java.util.Optional;

/**
 * Body part with text. The footer is added to the bytes of the text, so that the text itself cannot
 * change, even if it is not valid in its charset.
 */
final class TextPart {
  private static final int LINE_OCTETS_MAX = 998;

  /** Beginning of signed and encrypted text without MIME (RFC 4880 6.2). */
  private static final String PGP = "-----BEGIN PGP ";

  private static final String SEVEN_BIT = "7bit";

  private final ContentType type;
  private final String encoding;
  private final byte[] body;

  /**
   * @param type Content-Type
   * @param encoding Content-Transfer-Encoding in lower case
   * @param body encoded body
   */
  TextPart(ContentType type, String encoding, byte[] body) {
    this.type = type;
    this.encoding = encoding;
    this.body = body;
  }

  ContentType type() {
    return type;
  }

  String encoding() {
    return encoding;
  }

  void writeTo(OutputStream out) throws IOException {
    out.write(body);
  }

  /**
   * Returns the transfer encoding in lower case.
   *
   * @param value value of the header field; empty if there is none
   */
  static String encoding(Optional<String> value) {
    return value.map(FieldTokenizer::withoutComments).map(AsciiCase::lower).orElse(SEVEN_BIT);
  }

  /**
   * Returns the part with a footer; empty if the part is signed or encrypted, or has an unknown
   * transfer encoding.
   */
  Optional<TextPart> with(FooterText footer) {
    boolean encoded = encoding.equals("base64") || encoding.equals("quoted-printable");
    if (!encoded
        && !encoding.equals(SEVEN_BIT)
        && !encoding.equals("8bit")
        && !encoding.equals("binary")) {
      return Optional.empty();
    }
    try {
      byte[] text = encoded ? decode() : body;
      String characters = new String(text, ISO_8859_1);
      if (characters.startsWith(PGP) || characters.contains("\n" + PGP)) {
        return Optional.empty();
      }
      Charset charset = charset();
      ContentType changed = type;
      if (!isAsciiCompatible(charset)) {
        // UTF-16 and its like contain all characters.
        byte[] joined = join(new String(text, charset), footer).getBytes(charset);
        return Optional.of(new TextPart(type, encoding, encode(encoding, joined)));
      }
      if (!isHtml() && !charset.newEncoder().canEncode(footer.text())) {
        Optional<String> decoded = strictlyDecoded(text, charset);
        if (decoded.isPresent()) {
          text = decoded.get().getBytes(UTF_8);
          characters = new String(text, ISO_8859_1);
          charset = UTF_8;
          changed = type.withCharset("UTF-8");
        }
      }
      FooterText bytes =
          new FooterText(
              new String(footer.text().getBytes(charset), ISO_8859_1),
              new String(withReferences(footer.html(), charset).getBytes(charset), ISO_8859_1));
      byte[] joined = join(characters, bytes).getBytes(ISO_8859_1);
      String suitable = encoded || !needsEncoding(text, joined) ? encoding : "quoted-printable";
      return Optional.of(new TextPart(changed, suitable, encode(suitable, joined)));
    } catch (IOException | MessagingException e) {
      return Optional.empty(); // The body does not have the encoding that its header names.
    }
  }

  private boolean isHtml() {
    return type.subtype().equals("html");
  }

  private byte[] decode() throws IOException, MessagingException {
    try (InputStream in = MimeUtility.decode(new ByteArrayInputStream(body), encoding)) {
      return in.readAllBytes();
    }
  }

  private static byte[] encode(String encoding, byte[] text)
      throws IOException, MessagingException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream(text.length + text.length / 2);
    try (OutputStream out = MimeUtility.encode(bytes, encoding)) {
      out.write(text);
    }
    return bytes.toByteArray();
  }

  /** Returns the charset of the text. Unknown ones are treated as ASCII. */
  private Charset charset() {
    try {
      return type.parameter("charset")
          .map(MimeUtility::javaCharset)
          .map(Charset::forName)
          .orElse(US_ASCII);
    } catch (IllegalArgumentException e) {
      return US_ASCII;
    }
  }

  private static boolean isAsciiCompatible(Charset charset) {
    return !charset.canEncode() || Arrays.equals("<a>".getBytes(charset), "<a>".getBytes(US_ASCII));
  }

  private static Optional<String> strictlyDecoded(byte[] text, Charset charset) {
    try {
      return Optional.of(charset.newDecoder().decode(ByteBuffer.wrap(text)).toString());
    } catch (CharacterCodingException e) {
      return Optional.empty();
    }
  }

  /** Replaces characters that a charset does not have with references. */
  private static String withReferences(String html, Charset charset) {
    CharsetEncoder encoder = charset.newEncoder();
    if (encoder.canEncode(html)) {
      return html;
    }
    StringBuilder result = new StringBuilder();
    html.codePoints()
        .forEach(
            c -> {
              String character = Character.toString(c);
              result.append(encoder.canEncode(character) ? character : "&#" + c + ";");
            });
    return result.toString();
  }

  /** Adds the footer below the text, or at the end of the HTML body. */
  private String join(String text, FooterText footer) {
    if (isHtml()) {
      // Unicode lower case can be longer than the text, which would shift the position.
      String lower = AsciiCase.lower(text);
      int end = lower.lastIndexOf("</body");
      end = end < 0 ? lower.lastIndexOf("</html") : end;
      return end < 0
          ? text + lineEnd(text) + footer.html() + "\r\n"
          : text.substring(0, end) + footer.html() + "\r\n" + text.substring(end);
    }
    return text + lineEnd(text) + "\r\n" + footer.text() + "\r\n";
  }

  private static String lineEnd(String text) {
    return text.isEmpty() || text.endsWith("\n") ? "" : "\r\n";
  }

  /**
   * Returns whether the footer has made an encoding necessary: non-ASCII characters in a text that
   * had none, or long lines.
   */
  private static boolean needsEncoding(byte[] before, byte[] after) {
    return (isAscii(before) && !isAscii(after))
        || (longestLine(after) > LINE_OCTETS_MAX && longestLine(before) <= LINE_OCTETS_MAX);
  }

  private static boolean isAscii(byte[] text) {
    int all = 0;
    for (byte b : text) {
      all |= b;
    }
    return all >= 0;
  }

  private static int longestLine(byte[] text) {
    int longest = 0;
    int line = 0;
    for (byte b : text) {
      line = b == '\n' ? 0 : line + 1;
      longest = Math.max(longest, line);
    }
    return longest;
  }
}
