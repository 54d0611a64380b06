package io.mailraft.ingress.http.form;

import com.linecorp.armeria.common.MediaType;
import io.mailraft.http.server.HttpCall;
import io.mailraft.mail.InputException;
import io.mailraft.mail.InputException.Fault;
import io.mailraft.mail.spool.SpoolFile;
import io.mailraft.runtime.file.BlockInputStream;
import io.mailraft.runtime.memory.HeapReservation;
import io.mailraft.runtime.task.Turn;
import jakarta.mail.internet.ContentDisposition;
import jakarta.mail.internet.ParseException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import org.apache.james.mime4j.MimeException;
import org.apache.james.mime4j.MimeIOException;
import org.apache.james.mime4j.stream.EntityState;
import org.apache.james.mime4j.stream.Field;
import org.apache.james.mime4j.stream.MimeConfig;
import org.apache.james.mime4j.stream.MimeTokenStream;
import org.apache.james.mime4j.stream.RecursionMode;

/**
 * Reader of one form: {@code application/x-www-form-urlencoded} (URL Standard 5.1) or {@code
 * multipart/form-data} (RFC 7578). The values are in a spool file, not in the heap.
 */
public final class FormReader {
  /** Enough for the default limit of recipients, each in its own field. */
  private static final int FIELDS_MAX = 25_000;

  private static final int NAME_BYTES_MAX = 1 << 10;

  /** RFC 2046 5.1.1. */
  private static final int BOUNDARY_CHARS_MAX = 70;

  private static final int BLOCK_BYTES = 8 << 10;

  /** Heap for the objects of a field, in addition to its names. */
  private static final int FIELD_BYTES = 256;

  private static final MimeConfig PART_LIMITS =
      MimeConfig.custom()
          .setStrictParsing(true)
          .setMaxLineLen(4 << 10)
          .setMaxHeaderLen(4 << 10)
          .setMaxHeaderCount(16)
          // The limits of the body and of the number of fields bound the totals.
          .setMaxContentLen(-1)
          .setMaxPartCount(-1)
          .setMaxTotalHeaderCount(-1)
          .setMaxTotalHeaderLen(-1)
          .build();

  private final SpoolFile spool;
  private final HeapReservation heap;
  private final Turn turn = new Turn();
  private final List<FormField> fields = new ArrayList<>();

  /** Start of the current value in the spool file. */
  private long start;

  private FormReader(SpoolFile spool, HeapReservation heap) {
    this.spool = spool;
    this.heap = heap;
    this.start = spool.size();
  }

  /** Reads the body of a request whose media type is that of a form. */
  public static List<FormField> read(
      HttpCall exchange, SpoolFile spool, HeapReservation heap, long maxBytes) throws IOException {
    return read(exchange.contentType().orElseThrow(), exchange.body(), spool, heap, maxBytes);
  }

  /**
   * Reads a complete form, and returns its fields in their order.
   *
   * @param spool receives the values
   * @param heap heap reservation for the list of fields
   * @param maxBytes limit of the body, in bytes
   * @throws InputException if the form is invalid, incomplete or too large
   */
  public static List<FormField> read(
      MediaType type, InputStream body, SpoolFile spool, HeapReservation heap, long maxBytes)
      throws IOException {
    FormReader reader = new FormReader(spool, heap);
    InputStream limited = reader.new LimitedBody(body, maxBytes);
    if (type.is(MediaType.FORM_DATA)) {
      reader.new UrlDecoder().read(limited);
    } else {
      reader.readParts(type, limited);
    }
    return reader.fields;
  }

  /** Adds a field whose value is all that was written to the spool file since the last field. */
  private void add(String name, String filename, String contentType) throws InputException {
    if (fields.size() == FIELDS_MAX) {
      throw new InputException(Fault.TOO_LARGE, "the form has more than " + FIELDS_MAX + " fields");
    }
    FormField field =
        new FormField(name, filename, contentType, spool, start, spool.size() - start);
    int chars = name.length() + filename.length() + contentType.length();
    InputException.take(heap, FIELD_BYTES + (long) Character.BYTES * chars, field::path);
    turn.spend(BLOCK_BYTES);
    fields.add(field);
    start = spool.size();
  }

  private void readParts(MediaType type, InputStream body) throws IOException {
    List<String> boundary = type.parameters().getOrDefault("boundary", List.of());
    if (boundary.size() != 1
        || boundary.getFirst().isEmpty()
        || boundary.getFirst().length() > BOUNDARY_CHARS_MAX) {
      throw invalid("Content-Type needs a boundary of 1 to " + BOUNDARY_CHARS_MAX + " characters");
    }
    MimeTokenStream parts = new MimeTokenStream(PART_LIMITS);
    parts.parseHeadless(body, type.toString());
    String disposition = "";
    String contentType = "";
    try {
      for (EntityState state = parts.getState();
          state != EntityState.T_END_OF_STREAM;
          state = parts.next()) {
        switch (state) {
          // A file that is a message or a multipart itself stays one value.
          case T_START_MULTIPART -> parts.setRecursionMode(RecursionMode.M_FLAT);
          case T_FIELD -> {
            Field field = parts.getField();
            switch (field.getNameLowerCase()) {
              case "content-disposition" -> disposition = value(field);
              case "content-type" -> contentType = value(field);
              default -> {} // RFC 7578 4.8
            }
          }
          case T_BODY -> {
            parts.getDecodedInputStream().transferTo(spool.output());
            addPart(disposition, contentType);
            disposition = "";
            contentType = "";
          }
          default -> {}
        }
      }
    } catch (MimeException | MimeIOException e) {
      InputException invalid = invalid("a part is malformed, or the last boundary is missing");
      invalid.initCause(e);
      throw invalid;
    }
  }

  /** Returns the unfolded value. Clients write file names in raw UTF-8 (RFC 7578 4.2). */
  private static String value(Field field) {
    String line = new String(field.getRaw().toByteArray(), StandardCharsets.UTF_8);
    return line.substring(line.indexOf(':') + 1).replace("\r", "").replace("\n", "").strip();
  }

  private void addPart(String disposition, String contentType) throws InputException {
    ContentDisposition parsed;
    try {
      parsed = new ContentDisposition(escapeBackslashes(disposition));
    } catch (ParseException e) {
      InputException invalid =
          invalid("Content-Disposition " + InputException.quoted(disposition) + " is malformed");
      invalid.initCause(e);
      throw invalid;
    }
    String name = parsed.getParameter("name");
    if (name == null) {
      throw invalid("a part has no name");
    }
    // Clients that follow the HTML Standard write a quotation mark as %22.
    String filename = Objects.requireNonNullElse(parsed.getParameter("filename"), "");
    add(name, filename.replace("%22", "\""), contentType);
  }

  /**
   * Some clients escape backslashes and quotation marks in file names, and those that follow the
   * HTML Standard do not. So a backslash that escapes neither of them is a part of the name.
   */
  private static String escapeBackslashes(String value) {
    StringBuilder escaped = new StringBuilder();
    for (int i = 0; i < value.length(); i++) {
      escaped.append(value.charAt(i));
      if (value.charAt(i) == '\\') {
        boolean isEscape = i + 2 < value.length() && "\\\"".indexOf(value.charAt(i + 1)) >= 0;
        escaped.append(isEscape ? value.charAt(++i) : '\\');
      }
    }
    return escaped.toString();
  }

  private static InputException invalid(String problem) {
    return new InputException(Fault.INVALID_CONTENT, "the body is not a valid form: " + problem);
  }

  /** Decoder of a URL-encoded form. A percent sign without two hexadecimal digits stays. */
  private final class UrlDecoder {
    private final ByteArrayOutputStream name = new ByteArrayOutputStream();
    private final byte[] value = new byte[BLOCK_BYTES];
    private int valueBytes;
    private boolean inValue;

    /** The percent sign and the digit of an escape that has not ended. */
    private final byte[] escape = new byte[2];

    private int escapeBytes;

    void read(InputStream body) throws IOException {
      byte[] block = new byte[BLOCK_BYTES];
      for (int count = body.read(block); count >= 0; count = body.read(block)) {
        for (int i = 0; i < count; i++) {
          decode(block[i]);
        }
      }
      decode((byte) '&');
    }

    private void decode(byte next) throws IOException {
      if (escapeBytes > 0 && HexFormat.isHexDigit(next)) {
        if (escapeBytes == 1) {
          escape[escapeBytes++] = next;
        } else {
          escapeBytes = 0;
          put((byte) (HexFormat.fromHexDigit(escape[1]) << 4 | HexFormat.fromHexDigit(next)));
        }
        return;
      }
      for (int i = 0; i < escapeBytes; i++) {
        put(escape[i]);
      }
      escapeBytes = 0;
      if (next == '%') {
        escape[escapeBytes++] = next;
      } else if (next == '&') {
        endField();
      } else if (next == '=' && !inValue) {
        inValue = true;
      } else {
        put(next == '+' ? (byte) ' ' : next);
      }
    }

    private void put(byte decoded) throws IOException {
      if (inValue) {
        if (valueBytes == value.length) {
          flush();
        }
        value[valueBytes++] = decoded;
      } else if (name.size() == NAME_BYTES_MAX) {
        throw invalid("the name of a field is longer than " + NAME_BYTES_MAX + " bytes");
      } else {
        name.write(decoded);
      }
    }

    private void flush() throws IOException {
      spool.write(value, 0, valueBytes);
      valueBytes = 0;
    }

    private void endField() throws IOException {
      if (inValue || name.size() > 0) {
        flush();
        add(name.toString(StandardCharsets.UTF_8), "", "");
        name.reset();
        inValue = false;
      }
    }
  }

  /** Body that fails at its limit. A chunked request does not announce its length. */
  private final class LimitedBody extends BlockInputStream {
    private final InputStream body;
    private final long maxBytes;
    private long bytes;

    LimitedBody(InputStream body, long maxBytes) {
      this.body = body;
      this.maxBytes = maxBytes;
    }

    @Override
    protected int readBlock(byte[] to, int offset, int count) throws IOException {
      int read = body.read(to, offset, count);
      bytes += Math.max(0, read);
      if (bytes > maxBytes) {
        throw new InputException(
            Fault.TOO_LARGE, "the body is larger than the limit of " + maxBytes + " bytes");
      }
      turn.spend(Math.max(0, read));
      return read;
    }
  }
}
