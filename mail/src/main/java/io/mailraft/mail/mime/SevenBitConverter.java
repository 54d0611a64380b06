package io.mailraft.mail.mime;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.mailraft.config.address.FieldTokenizer;
import io.mailraft.config.value.MimeLimits;
import io.mailraft.mail.header.HeaderFields;
import io.mailraft.mail.header.HeaderSectionEnd;
import io.mailraft.mail.header.UnsubscribePlaceholder;
import io.mailraft.mail.smtp.SmtpReply;
import io.mailraft.runtime.text.AsciiCase;
import java.io.ByteArrayOutputStream;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.Function;

/**
 * Streaming converter of a message to 7-bit content with short lines (RFC 6152 3, RFC 2045 6).
 *
 * <p>Each part gets an encoding of its own: text becomes quoted-printable, everything else base64.
 * Parts that are already encoded are only corrected. Signed parts cannot be converted without
 * breaking their signature, and fragments cannot be decoded alone (RFC 2046 5.2.2.1). If they
 * contain something that the host does not accept, the message cannot be sent. Header fields keep
 * their 8-bit characters.
 *
 * <p>Memory does not depend on the size of the message, except for header sections of parts.
 *
 * <p>Parts with only short ASCII lines are encoded too, because the header of a part names its
 * encoding before the content is known.
 *
 * <p>The converter can also insert the links for an {@link UnsubscribePlaceholder} into the texts.
 * Attachments, enclosed messages and signed parts get none.
 */
public final class SevenBitConverter {
  /** Length of a line that is allowed, with its CRLF (RFC 5321 4.5.3.1.6). */
  private static final int LINE_BYTES = 1000;

  private static final int PART_HEADER_BYTES_MAX = 1 << 20;

  private static final String ENCODING = "Content-Transfer-Encoding";
  private static final String VERSION = "MIME-Version";

  /** Subtypes of {@code message} that contain a whole message. */
  private static final Set<String> MESSAGE_SUBTYPES = Set.of("rfc822", "news");

  private static final Set<String> TEXT_TYPES =
      Set.of("text/plain", "text/html", "text/x-amp-html");

  /** Start of the subtypes of {@code message} that may be encoded (RFC 6532 3.7, RFC 6533 6). */
  private static final String GLOBAL = "global";

  /**
   * Content that is sent unchanged or not at all. Its lines are checked instead of encoded.
   *
   * @param what name of the content for the reply
   */
  private record Sealed(String what) {}

  private final BodyLimits limits;
  private final Optional<Function<UnsubscribePlaceholder, String>> links;
  private final Deque<byte[]> boundaries = new ArrayDeque<>();
  private final byte[] line = new byte[LINE_BYTES];
  private int filled;

  /** Whether the buffer continues a line whose beginning was processed before. */
  private boolean continued;

  /** Header section of the current part while it is read. */
  private Optional<ByteArrayOutputStream> header = Optional.empty();

  /** Whether that part is a message in the message. */
  private boolean isMessage;

  /** Fields in that header section so far. */
  private int fields;

  private int parts;

  /** Number of boundaries around the outermost enclosed message; the maximum outside of one. */
  private int enclosedDepth = Integer.MAX_VALUE;

  private Optional<Sealed> sealed = Optional.empty();
  private PartEncoder encoder = new FillerText();

  private SevenBitConverter(
      BodyLimits limits, Optional<Function<UnsubscribePlaceholder, String>> links) {
    this.limits = limits;
    this.links = links;
  }

  /**
   * Creates a converter.
   *
   * @param section header section of the message, without the empty line
   * @param out receives the converted header section, without the empty line
   * @throws UnsendableContentException if the message cannot be converted
   */
  public static SevenBitConverter begin(
      HeaderFields section, BodyLimits limits, ByteArrayOutputStream out)
      throws UnsendableContentException {
    return begin(section, limits, Optional.empty(), out);
  }

  /**
   * Creates a converter that can insert links.
   *
   * @param links returns the link for a placeholder, in ASCII; empty if placeholders stay
   * @throws UnsendableContentException if the message cannot be converted
   */
  public static SevenBitConverter begin(
      HeaderFields section,
      BodyLimits limits,
      Optional<Function<UnsubscribePlaceholder, String>> links,
      ByteArrayOutputStream out)
      throws UnsendableContentException {
    SevenBitConverter converter = new SevenBitConverter(limits, links);
    converter.beginPart(section, true, out);
    return converter;
  }

  /**
   * Returns whether a whole message becomes 7-bit content with short lines, in all header sections
   * too.
   */
  public static boolean isConvertible(byte[] message) {
    int body = new HeaderSectionEnd().find(message, 0, message.length);
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try {
      SevenBitConverter converter =
          begin(
              HeaderFields.parse(Arrays.copyOf(message, Math.max(0, body - 2))),
              new BodyLimits(false, false),
              out);
      converter.write(message, Math.max(0, body), message.length - Math.max(0, body), out);
      converter.end(out);
    } catch (UnsendableContentException _) {
      return false;
    }
    int lineBytes = 0;
    for (byte b : out.toByteArray()) {
      lineBytes = b == '\n' ? 0 : lineBytes + 1;
      if (b < 0 || lineBytes >= LINE_BYTES) {
        return false;
      }
    }
    return true;
  }

  /** Converts the next bytes of the body. */
  public void write(byte[] bytes, int offset, int count, ByteArrayOutputStream out)
      throws UnsendableContentException {
    for (int i = offset; i < offset + count; i++) {
      if (filled == LINE_BYTES) {
        // A CR stays in the buffer because its LF may follow.
        int held = line[filled - 1] == '\r' ? 1 : 0;
        onPiece(filled - held, false, out);
        line[0] = '\r';
        filled = held;
        continued = true;
      }
      line[filled++] = bytes[i];
      if (bytes[i] == '\n') {
        int end = filled > 1 && line[filled - 2] == '\r' ? 2 : 1;
        onPiece(filled - end, true, out);
        filled = 0;
        continued = false;
      }
    }
  }

  /** Returns the size of the header section of a part that is being read; 0 outside of one. */
  public int partHeaderBytes() {
    return header.map(ByteArrayOutputStream::size).orElse(0);
  }

  /** Ends the message. */
  public void end(ByteArrayOutputStream out) throws UnsendableContentException {
    if (filled > 0) {
      onPiece(filled, false, out);
      filled = 0;
    }
    if (header.isPresent()) {
      out.writeBytes(header.get().toByteArray());
      header = Optional.empty();
    }
    encoder.end(false, out);
  }

  /** Processes a line, or a piece of a line that does not fit into the buffer. */
  private void onPiece(int count, boolean lineEnds, ByteArrayOutputStream out)
      throws UnsendableContentException {
    if (!continued && lineEnds && onBoundary(count, out)) {
      return;
    }
    if (header.isPresent()) {
      onHeader(header.get(), count, lineEnds, out);
    } else if (sealed.isPresent()) {
      check(sealed.get(), count, lineEnds);
      out.write(line, 0, count);
      if (lineEnds) {
        out.write('\r');
        out.write('\n');
      }
    } else {
      encoder.text(line, 0, count, out);
      if (lineEnds) {
        encoder.lineEnd(out);
      }
    }
  }

  private void check(Sealed content, int count, boolean lineEnds)
      throws UnsendableContentException {
    if (!limits.longLines() && (continued || !lineEnds)) {
      throw unsendable(content.what() + " has a line of more than 998 octets");
    }
    for (int i = 0; i < count && !limits.eightBit(); i++) {
      if (line[i] < 0) {
        throw unsendable(content.what() + " has 8-bit characters, which the host does not accept");
      }
    }
  }

  private static UnsendableContentException unsendable(String why) {
    return new UnsendableContentException(
        SmtpReply.of(554, "5.6.3", "The message cannot be converted: " + why));
  }

  /** Returns whether the line is a boundary, which ends the current part. */
  private boolean onBoundary(int count, ByteArrayOutputStream out) {
    if (count < 3 || line[0] != '-' || line[1] != '-') {
      return false;
    }
    int depth = 0;
    for (byte[] boundary : boundaries) {
      int end = 2 + boundary.length;
      if (count >= end && startsWith(boundary)) {
        boolean closes = count >= end + 2 && line[end] == '-' && line[end + 1] == '-';
        if (isBlank(closes ? end + 2 : end, count)) {
          endPart(out);
          isMessage = false;
          if (boundaries.size() - depth <= enclosedDepth) {
            enclosedDepth = Integer.MAX_VALUE;
          }
          for (int i = 0; i < depth + (closes ? 1 : 0); i++) {
            boundaries.pop();
          }
          header = closes ? Optional.empty() : Optional.of(new ByteArrayOutputStream(256));
          out.write(line, 0, count);
          out.write('\r');
          out.write('\n');
          return true;
        }
      }
      depth++;
    }
    return false;
  }

  private boolean startsWith(byte[] boundary) {
    for (int i = 0; i < boundary.length; i++) {
      if (line[2 + i] != boundary[i]) {
        return false;
      }
    }
    return true;
  }

  private boolean isBlank(int from, int to) {
    for (int i = from; i < to; i++) {
      if (line[i] != ' ' && line[i] != '\t') {
        return false;
      }
    }
    return true;
  }

  private void endPart(ByteArrayOutputStream out) {
    // A part without an empty line consists of its header only.
    header.ifPresent(section -> out.writeBytes(section.toByteArray()));
    encoder.end(true, out);
    encoder = new FillerText();
    sealed = Optional.empty();
  }

  private void onHeader(
      ByteArrayOutputStream section, int count, boolean lineEnds, ByteArrayOutputStream out)
      throws UnsendableContentException {
    if (count > 0 || !lineEnds || continued) {
      if (section.size() == 0) {
        fields = 0;
      }
      if (!continued && line[0] != ' ' && line[0] != '\t' && ++fields > MimeLimits.FIELDS_MAX) {
        throw unsendable("the header of a part has more than " + MimeLimits.FIELDS_MAX + " fields");
      }
      section.write(line, 0, count);
      if (lineEnds) {
        section.write('\r');
        section.write('\n');
      }
      if (section.size() > PART_HEADER_BYTES_MAX) {
        throw unsendable("the header of a part is too large");
      }
      return;
    }
    header = Optional.empty();
    beginPart(HeaderFields.parse(section.toByteArray()), isMessage, out);
    out.write('\r');
    out.write('\n');
  }

  /** Writes the header section of a part with its new encoding, and prepares for its content. */
  private void beginPart(HeaderFields section, boolean ofMessage, ByteArrayOutputStream out)
      throws UnsendableContentException {
    isMessage = false;
    checkLimits(section);
    ContentType type = ContentType.of(section);
    String encoding =
        AsciiCase.lower(
            FieldTokenizer.withoutComments(
                section.first(ENCODING).map(field -> field.value(ISO_8859_1)).orElse("7bit")));
    String newEncoding = encoding;
    boolean isIdentity =
        !encoding.equals("quoted-printable")
            && !encoding.equals("base64")
            && !encoding.startsWith("x-");
    if (type.type().equals("multipart")) {
      newEncoding = isIdentity ? "7bit" : encoding;
      beginMultipart(type);
    } else if (type.type().equals("message") && isIdentity && !type.subtype().startsWith(GLOBAL)) {
      newEncoding = "7bit";
      if (MESSAGE_SUBTYPES.contains(type.subtype())) {
        header = Optional.of(new ByteArrayOutputStream(1024));
        isMessage = true;
        enclosedDepth = Math.min(enclosedDepth, boundaries.size());
      } else {
        sealed = Optional.of(new Sealed("a part of type message/" + type.subtype()));
      }
    } else if (links.isPresent() && !encoding.startsWith("x-") && isOwnText(section, type)) {
      newEncoding = isIdentity ? "quoted-printable" : encoding;
      encoder = new PlaceholderReplacer(encoding, links.get());
    } else if (encoding.equals("quoted-printable")) {
      encoder = new QuotedPrintableRepair();
    } else if (encoding.equals("base64")) {
      encoder = new Base64Repair();
    } else if (!isIdentity) {
      sealed = Optional.of(new Sealed("a part with the encoding " + encoding));
    } else if (type.type().equals("text")
        || type.mediaType().startsWith("message/" + GLOBAL + "-")) {
      newEncoding = "quoted-printable";
      encoder = new QuotedPrintableEncoder();
    } else {
      newEncoding = "base64";
      encoder = new Base64Encoder();
    }
    if (sealed.isPresent()) {
      out.writeBytes(section.section());
      return;
    }
    SequencedMap<String, String> changed = new LinkedHashMap<>();
    if (ofMessage && !section.has(VERSION)) {
      changed.put(VERSION, "1.0");
    }
    // 7bit is the default, so it needs no new field.
    if (!newEncoding.equals("7bit") || section.has(ENCODING)) {
      changed.put(ENCODING, newEncoding);
    }
    HeaderEditor.write(section, changed, out);
  }

  private boolean isOwnText(HeaderFields section, ContentType type) {
    return enclosedDepth == Integer.MAX_VALUE
        && TEXT_TYPES.contains(type.mediaType())
        && !AsciiCase.startsWith(section.value("Content-Disposition").orElse(""), "attachment");
  }

  private void checkLimits(HeaderFields section) throws UnsendableContentException {
    if (++parts > MimeLimits.PARTS_MAX) {
      throw unsendable("more than " + MimeLimits.PARTS_MAX + " parts");
    }
    for (String name : List.of("content-type", "content-transfer-encoding")) {
      if (section.first(name).map(field -> field.value(ISO_8859_1).length()).orElse(0)
          > MimeLimits.PARSED_FIELD_BYTES_MAX) {
        throw unsendable(
            "the field "
                + name
                + " of a part is longer than "
                + MimeLimits.PARSED_FIELD_BYTES_MAX
                + " bytes");
      }
    }
  }

  private void beginMultipart(ContentType type) throws UnsendableContentException {
    if (type.subtype().equals("signed")) {
      sealed = Optional.of(new Sealed("a signed part"));
      return;
    }
    if (type.boundary().isEmpty()) {
      throw unsendable("a multipart has no boundary");
    }
    if (boundaries.size() == MimeLimits.DEPTH_MAX) {
      throw unsendable("more than " + MimeLimits.DEPTH_MAX + " nested parts");
    }
    boundaries.push(type.boundary().get().getBytes(ISO_8859_1));
  }
}
