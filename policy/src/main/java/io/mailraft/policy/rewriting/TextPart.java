package io.mailraft.policy.rewriting;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.CharMatcher;
import io.mailraft.config.address.FieldTokenizer;
import io.mailraft.mail.mime.ContentType;
import io.mailraft.runtime.text.AsciiCase;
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
import java.util.Set;

/**
 * Body part with text. The footer is added to the bytes of the text, so that the text itself cannot
 * change, even if it is not valid in its charset. If the charset lacks characters of the footer,
 * the text is converted to UTF-8.
 */
final class TextPart {
  private static final int LINE_OCTETS_MAX = 998;

  /** Beginning of signed and encrypted text without MIME (RFC 4880 6.2). */
  private static final String PGP = "-----BEGIN PGP ";

  private static final String SEVEN_BIT = "7bit";
  private static final String QUOTED_PRINTABLE = "quoted-printable";
  private static final String BASE64 = "base64";
  private static final String NOT_IN_CHARSET = "the text is not valid in its charset";
  private static final Set<String> ENCODINGS =
      Set.of(SEVEN_BIT, "8bit", "binary", QUOTED_PRINTABLE, BASE64);
  private static final Set<String> WITH_ORDER_MARK = Set.of("UTF-16", "UTF-32");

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

  /** Returns the part with a footer. */
  TextPart with(FooterText footer) throws FooterException {
    byte[] text = decode();
    String octets = new String(text, ISO_8859_1);
    if (octets.startsWith(PGP) || octets.contains("\n" + PGP)) {
      throw new FooterException("the text is signed or encrypted");
    }
    Charset charset = charset();
    if (!isAsciiCompatible(charset)) {
      if (!charset.name().startsWith("UTF-")) {
        throw new FooterException("the charset of the text is neither based on ASCII nor Unicode");
      }
      // These charsets have other bytes for line ends, which only base64 keeps.
      return encoded(type, BASE64, converted(text, charset, charset, footer));
    }
    if (!isHtml() && !charset.newEncoder().canEncode(footer.text())) {
      byte[] converted = converted(text, usualMeaning(charset), UTF_8, footer);
      return encoded(type.withCharset("UTF-8"), suitableEncoding(text, converted), converted);
    }
    FooterText writable = new FooterText(footer.text(), withReferences(footer.html(), charset));
    FooterText bytes =
        new FooterText(
            new String(writable.text().getBytes(charset), ISO_8859_1),
            new String(writable.html().getBytes(charset), ISO_8859_1));
    byte[] joined = join(octets, bytes).getBytes(ISO_8859_1);
    // A text can end inside of a character, or in another mode of ISO 2022.
    if (!new String(joined, charset).equals(join(new String(text, charset), writable))) {
      throw new FooterException(NOT_IN_CHARSET);
    }
    return encoded(type, suitableEncoding(text, joined), joined);
  }

  /** Returns the text with the footer in another charset. */
  private byte[] converted(byte[] text, Charset from, Charset to, FooterText footer)
      throws FooterException {
    try {
      String decoded = from.newDecoder().decode(ByteBuffer.wrap(text)).toString();
      // Without a byte order mark, readers disagree on the order.
      if (WITH_ORDER_MARK.contains(from.name()) && !hasOrderMark(text)) {
        throw new FooterException(NOT_IN_CHARSET);
      }
      String joined =
          join(decoded, new FooterText(footer.text(), withReferences(footer.html(), to)));
      if (!to.newEncoder().canEncode(joined)) {
        throw new FooterException("the charset of the text lacks characters of the footer");
      }
      // Of these, Java writes the mark only for UTF-16.
      return (to.name().equals("UTF-32") ? '\ufeff' + joined : joined).getBytes(to);
    } catch (CharacterCodingException e) {
      throw new FooterException(NOT_IN_CHARSET, e);
    }
  }

  private static boolean hasOrderMark(byte[] text) {
    String start = new String(text, 0, Math.min(4, text.length), ISO_8859_1);
    return start.startsWith("\u00ff\u00fe")
        || start.startsWith("\u00fe\u00ff")
        || start.equals("\0\0\u00fe\u00ff");
  }

  /** Returns the charset as which readers show a text. It is a superset of the declared one. */
  private static Charset usualMeaning(Charset declared) {
    if (declared.equals(US_ASCII)) {
      return UTF_8;
    }
    return declared.equals(ISO_8859_1) ? Charset.forName("windows-1252") : declared;
  }

  private String suitableEncoding(byte[] before, byte[] after) {
    boolean isEncoded = encoding.equals(QUOTED_PRINTABLE) || encoding.equals(BASE64);
    String suitable = isEncoded || !needsEncoding(before, after) ? encoding : QUOTED_PRINTABLE;
    // The encoder of quoted-printable would turn a lone CR or LF into a line end.
    return suitable.equals(QUOTED_PRINTABLE)
            && CharMatcher.anyOf("\r\n")
                .matchesAnyOf(new String(after, ISO_8859_1).replace("\r\n", ""))
        ? BASE64
        : suitable;
  }

  private boolean isHtml() {
    return type.subtype().equals("html");
  }

  private byte[] decode() throws FooterException {
    if (!ENCODINGS.contains(encoding)) {
      throw new FooterException("the text has an unknown transfer encoding");
    }
    try (InputStream in = MimeUtility.decode(new ByteArrayInputStream(body), encoding)) {
      return in.readAllBytes();
    } catch (IOException | MessagingException e) {
      throw new FooterException("the text is not valid " + encoding, e);
    }
  }

  private static TextPart encoded(ContentType type, String encoding, byte[] text) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream(text.length + text.length / 2);
    try (OutputStream out = MimeUtility.encode(bytes, encoding)) {
      out.write(text);
    } catch (IOException | MessagingException e) {
      throw new IllegalStateException("cannot write " + encoding + " to memory", e);
    }
    return new TextPart(type, encoding, bytes.toByteArray());
  }

  /** Returns whether a line of the encoded body begins with a text. */
  boolean hasLine(String start) {
    return ("\n" + new String(body, ISO_8859_1)).contains("\n" + start);
  }

  private Charset charset() throws FooterException {
    try {
      // Not the names of the mail library, which takes us-ascii for ISO-8859-1.
      Charset charset = type.parameter("charset").map(Charset::forName).orElse(US_ASCII);
      if (charset.canEncode()) {
        return charset;
      }
      throw new FooterException("Java cannot write the charset of the text");
    } catch (IllegalArgumentException e) {
      throw new FooterException("the text has an unknown charset", e);
    }
  }

  private static boolean isAsciiCompatible(Charset charset) {
    return Arrays.equals("<a>".getBytes(charset), "<a>".getBytes(US_ASCII));
  }

  /** Replaces characters that a charset does not have with references. */
  private static String withReferences(String html, Charset charset) {
    CharsetEncoder encoder = charset.newEncoder();
    if (encoder.canEncode(html)) {
      return html;
    }
    StringBuilder result = new StringBuilder();
    html.codePoints()
        .forEach(c -> {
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
