package io.mailraft.mail.mime;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.mailraft.mail.header.HeaderFields;
import io.mailraft.mail.header.HeaderSectionEnd;
import io.mailraft.runtime.text.AsciiCase;
import io.mailraft.runtime.text.TextForm;
import jakarta.mail.MessagingException;
import jakarta.mail.internet.MimeUtility;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Message, part, or group of fields, whose body is a range of a message in memory. Damaged
 * structure is no error.
 *
 * @param body offset of the body in the message
 * @param end offset after the body
 */
@SuppressWarnings("ArrayRecordComponent") // Parts are never compared.
public record MimePart(HeaderFields header, ContentType type, byte[] message, int body, int end) {
  private static final int DEPTH_MAX = 3;

  /** Limit of the parts of a multipart. */
  private static final int PARTS_MAX = 100;

  /** Limit of a boundary. RFC 2046 5.1.1 allows 70 characters. */
  private static final int BOUNDARY_CHARS_MAX = 200;

  private static final TextForm CHARSET_NAME = TextForm.of("A-Za-z0-9_-", 1, 40);

  /** Reads the header section at the start of a range. */
  public static MimePart of(byte[] message, int start, int end) {
    int found = new HeaderSectionEnd().find(message, start, end);
    int body = found < 0 ? end : found;
    HeaderFields header = HeaderFields.parse(Arrays.copyOfRange(message, start, body));
    return new MimePart(header, ContentType.of(header), message, body, end);
  }

  /** Returns the innermost parts in their order; this part itself if it is no multipart. */
  public Stream<MimePart> leaves() {
    return leaves(0);
  }

  private Stream<MimePart> leaves(int depth) {
    Optional<String> boundary = type.boundary().filter(text -> text.length() <= BOUNDARY_CHARS_MAX);
    return type.type().equals("multipart") && depth < DEPTH_MAX && boundary.isPresent()
        ? parts("--" + boundary.get()).stream().flatMap(part -> part.leaves(depth + 1))
        : Stream.of(this);
  }

  /** Splits the body (RFC 2046 5.1.1). The last delimiter can be missing. */
  private List<MimePart> parts(String delimiter) {
    List<MimePart> parts = new ArrayList<>();
    int partStart = -1;
    int next = body;
    while (next < end && parts.size() < PARTS_MAX) {
      int lineStart = next;
      do {
        next++;
      } while (next < end && message[next - 1] != '\n');
      String line =
          message[lineStart] == '-'
              ? new String(message, lineStart, next - lineStart, ISO_8859_1)
              : "";
      if (!line.startsWith(delimiter)) {
        continue;
      }
      String rest = line.substring(delimiter.length()).stripTrailing();
      if (partStart >= 0 && (rest.isEmpty() || rest.equals("--"))) {
        parts.add(of(message, partStart, lineStart));
      }
      if (rest.equals("--")) {
        return parts;
      }
      partStart = rest.isEmpty() ? next : partStart;
    }
    if (partStart >= 0 && parts.size() < PARTS_MAX) {
      parts.add(of(message, partStart, end));
    }
    return parts;
  }

  /** Decodes at most this number of bytes of the body. The text ends at a damaged encoding. */
  public String text(int bytesMax) {
    byte[] bytes = Arrays.copyOfRange(message, body, Math.min(end, body + bytesMax));
    ByteArrayOutputStream decoded = new ByteArrayOutputStream();
    // The library also knows uuencode, whose decoder fails on damaged input.
    String encoding =
        header
            .value("Content-Transfer-Encoding")
            .filter(name ->
                AsciiCase.equal(name, "base64") || AsciiCase.equal(name, "quoted-printable"))
            .orElse("7bit");
    try (InputStream in = MimeUtility.decode(new ByteArrayInputStream(bytes), encoding)) {
      for (int b = in.read(); b >= 0; b = in.read()) {
        decoded.write(b);
      }
      bytes = decoded.toByteArray();
    } catch (IOException | MessagingException _) {
      bytes = decoded.size() > 0 ? decoded.toByteArray() : bytes;
    }
    return new String(
        bytes,
        type.parameter("charset")
            .filter(CHARSET_NAME::matches)
            .map(name -> Charset.forName(name, UTF_8))
            .orElse(UTF_8));
  }
}
