package io.mailraft.ingress.compose;

import com.google.common.base.Splitter;
import com.google.common.net.PercentEscaper;
import com.google.re2j.Pattern;
import io.mailraft.ingress.compose.content.ContentAnalysis;
import io.mailraft.ingress.compose.content.ContentSource;
import io.mailraft.mail.InputException;
import io.mailraft.mail.header.HeaderField;
import io.mailraft.mail.header.HeaderFields;
import io.mailraft.mail.header.HeaderWriter;
import io.mailraft.mail.syntax.HeaderEncoder;
import io.mailraft.runtime.task.Turn;
import io.mailraft.runtime.text.AsciiCase;
import io.mailraft.runtime.text.TextForm;
import jakarta.activation.DataHandler;
import jakarta.mail.MessagingException;
import jakarta.mail.internet.ContentType;
import jakarta.mail.internet.MimeBodyPart;
import jakarta.mail.internet.MimeUtility;
import jakarta.mail.internet.ParameterList;
import jakarta.mail.internet.ParseException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.Locale;
import java.util.Optional;

/** Builder of a MIME part with content. */
final class BodyPartBuilder {
  /** Messages with fewer parts do not pause between them. */
  private static final int PARTS_PER_TURN = 8;

  private static final String BASE64 = "base64";
  private static final String QUOTED_PRINTABLE = "quoted-printable";

  /** Syntax of the type and the subtype (RFC 2045 5.1). */
  private static final TextForm TOKEN = TextForm.of("A-Za-z0-9!#$&^_.+-", 1, 127);

  private static final Pattern HTML = Pattern.compile("text/html\\b");

  private static final PercentEscaper PARAMETER_ESCAPER = new PercentEscaper("-._", false);

  private final PartSpec part;
  private final String type;
  private final String disposition;
  private final String filename;

  /** Empty to select the encoding by the content. */
  private final String transferEncoding;

  /** Whether the content is text whose line ends are converted to CRLF. */
  private final boolean normalizeLines;

  private BodyPartBuilder(
      PartSpec part,
      String type,
      String disposition,
      String filename,
      String transferEncoding,
      boolean normalizeLines) {
    this.part = part;
    this.type = type;
    this.disposition = disposition;
    this.filename = filename;
    this.transferEncoding = transferEncoding;
    this.normalizeLines = normalizeLines;
  }

  /** Returns a version of the message text with a fixed type. */
  static BodyPartBuilder text(PartSpec part, String type, String transferEncoding) {
    return new BodyPartBuilder(
        part,
        type,
        "",
        "",
        firstNonEmpty(part.transferEncoding, transferEncoding),
        part.content.isText());
  }

  /** Returns a further version of the message text. */
  static BodyPartBuilder alternative(PartSpec part, String transferEncoding) {
    String type =
        firstNonEmpty(
            part.contentType,
            part.filename.isEmpty() ? "text/plain" : FileTypes.ofName(part.filename));
    boolean text = isText(type);
    String disposition =
        firstNonEmpty(part.disposition, text && part.filename.isEmpty() ? "" : "attachment");
    String encoding =
        firstNonEmpty(
            part.transferEncoding, text ? transferEncoding : isMessage(type) ? "" : BASE64);
    return new BodyPartBuilder(
        part, type, disposition, part.filename, encoding, text && part.content.isText());
  }

  /**
   * Returns an attachment.
   *
   * @param number position among the attachments, counted from 1, for the name of an unnamed file
   */
  static BodyPartBuilder attachment(PartSpec part, int number) {
    String type =
        firstNonEmpty(
            part.contentType,
            part.filename.isEmpty() ? FileTypes.UNKNOWN : FileTypes.ofName(part.filename));
    boolean inline = isMessage(type) || (startsWith(type, "image/") && !part.cid.isEmpty());
    String filename = part.filename;
    if (filename.isEmpty() && !part.nameless && !isMessage(type)) {
      String plain = Splitter.on(';').limit(2).splitToList(type).getFirst().strip();
      filename = "attachment-" + number + "." + FileTypes.extension(plain);
    }
    return new BodyPartBuilder(
        part,
        type,
        firstNonEmpty(part.disposition, inline ? "inline" : "attachment"),
        filename,
        firstNonEmpty(part.transferEncoding, isMessage(type) ? "" : BASE64),
        false);
  }

  /** Returns the attachment of a calendar event, in addition to its text version. */
  static BodyPartBuilder calendarFile(PartSpec part, String filename) {
    return new BodyPartBuilder(
        part,
        "application/ics",
        "attachment",
        firstNonEmpty(part.filename, filename),
        BASE64,
        false);
  }

  private static String firstNonEmpty(String value, String defaultValue) {
    return value.isEmpty() ? defaultValue : value;
  }

  private static boolean startsWith(String type, String prefix) {
    return type.toLowerCase(Locale.ROOT).startsWith(prefix);
  }

  private static boolean isText(String type) {
    return startsWith(type, "text/");
  }

  private static boolean isMessage(String type) {
    return startsWith(type, "message/");
  }

  boolean isHtml() {
    return HTML.matcher(type.toLowerCase(Locale.ROOT)).lookingAt();
  }

  /**
   * Checks the type and the headers. Errors in the content are detected while it is written.
   *
   * @throws InputException if the part is invalid
   */
  void check() throws IOException {
    contentType(ContentAnalysis.NOTHING);
    headers(new Turn());
    if (transferEncoding.equals(QUOTED_PRINTABLE) && !isText(type)) {
      throw InputException.field(
          part.path + ".contentTransferEncoding",
          "quoted-printable is allowed only for text; the type is " + InputException.quoted(type));
    }
  }

  /** Returns whether the client has composed the complete part. */
  boolean isRaw() {
    return part.raw.isPresent();
  }

  /**
   * Returns the part for Angus Mail.
   *
   * @param turn turn that all parts of the message share
   */
  MimeBodyPart part(Turn turn) throws IOException, MessagingException {
    turn.spend(Turn.BYTES / PARTS_PER_TURN);
    if (part.raw.isPresent()) {
      return new RawBodyPart(part.raw.get());
    }
    boolean unencoded = isMessage(type);
    boolean hasEncoding =
        transferEncoding.equals(BASE64) || transferEncoding.equals(QUOTED_PRINTABLE);
    // A base64 file needs no analysis, unless its charset must be determined.
    boolean needsAnalysis = unencoded || !hasEncoding || (isText(type) && part.content.isText());
    ContentAnalysis analysis =
        needsAnalysis ? ContentAnalysis.of(part.content) : ContentAnalysis.NOTHING;
    String encoding =
        unencoded
            ? (analysis.ascii() ? "7bit" : "8bit")
            : hasEncoding ? transferEncoding : analysis.bestEncoding();
    boolean asLines = normalizeLines || !encoding.equals(BASE64);
    ContentType contentType = contentType(analysis);
    MimeBodyPart result = new MimeBodyPart();
    result.setDataHandler(
        new DataHandler(new ContentSource(part.content, contentType.toString(), asLines)));
    result.setHeader("Content-Type", contentType + filenameParameter("name"));
    result.setHeader("Content-Transfer-Encoding", encoding);
    if (!disposition.isEmpty()) {
      result.setHeader("Content-Disposition", disposition + filenameParameter("filename"));
    }
    if (!part.cid.isEmpty()) {
      result.setHeader("Content-ID", part.cid);
    }
    for (HeaderFields.Field field : HeaderFields.parse(headers(turn).bytes())) {
      result.addHeaderLine(field.line());
    }
    for (String line : Collections.list(result.getAllHeaderLines())) {
      HeaderWriter.checkOneField("of a part", (line + "\r\n").getBytes(StandardCharsets.UTF_8));
    }
    return result;
  }

  private HeaderWriter headers(Turn turn) throws InputException {
    HeaderWriter block = new HeaderWriter();
    for (HeaderField field : part.headers) {
      block.add(field.path(), field.name(), field.encoded());
      turn.spend(field.name().length() + field.value().length());
    }
    return block;
  }

  private ContentType contentType(ContentAnalysis analysis) throws IOException {
    String path = part.path + ".contentType";
    ContentType parsed = parsedType();
    if (parsed.getPrimaryType().equalsIgnoreCase("multipart")) {
      throw InputException.field(path, "must not be multipart; use alternatives or attachments");
    }
    ParameterList parameters =
        Optional.ofNullable(parsed.getParameterList()).orElseGet(ParameterList::new);
    if (isText(type)
        && part.content.isText()
        && (!analysis.ascii() || parameters.get("charset") != null)) {
      parameters.set("charset", "utf-8");
    }
    if (parsed.match("text/calendar")) {
      completeMethod(parameters);
    }
    parsed.setParameterList(parameters);
    return parsed;
  }

  /**
   * Makes the parameter {@code method} equal to that of the calendar (RFC 6047 2.4). An attachment
   * without the parameter stays a file, which readers do not show as an invitation.
   */
  private void completeMethod(ParameterList parameters) throws IOException {
    Optional<String> given = Optional.ofNullable(parameters.get("method"));
    if (given.isEmpty() && !disposition.isEmpty()) {
      return;
    }
    Optional<String> own = CalendarMethod.read(part.content.open());
    if (own.isPresent() && given.isEmpty()) {
      parameters.set("method", own.get());
    } else if (own.isPresent() && !AsciiCase.equal(given.get(), own.get())) {
      throw InputException.field(
          part.path,
          "has the method %s, but its content has METHOD:%s; make them equal"
              .formatted(InputException.quoted(given.get()), own.get()));
    }
  }

  /**
   * Returns the type without invalid parameters. No reader knows an invalid type, so that it
   * becomes the general one.
   */
  private ContentType parsedType() {
    return parsedType(type)
        .or(() -> parsedType(PartReader.withoutParameters(type)))
        .orElseGet(() -> new ContentType("application", "octet-stream", new ParameterList()));
  }

  private static Optional<ContentType> parsedType(String text) {
    try {
      ContentType parsed = new ContentType(text);
      boolean valid =
          HeaderEncoder.isAscii(text)
              && TOKEN.matches(parsed.getPrimaryType())
              && TOKEN.matches(parsed.getSubType());
      return valid ? Optional.of(parsed) : Optional.empty();
    } catch (ParseException e) {
      return Optional.empty(); // The caller uses another type.
    }
  }

  /**
   * Returns the file name as a parameter on its own line; empty without a file name. The name is
   * always quoted, because readers disagree on which names need quotes.
   */
  private String filenameParameter(String parameter) {
    if (filename.isEmpty()) {
      return "";
    }
    if (HeaderEncoder.isAscii(filename) && filename.contains("=?")) {
      // Readers decode encoded words also in quotes, so the name gets the encoding of RFC 2231.
      return ";\r\n\t" + parameter + "*=UTF-8''" + PARAMETER_ESCAPER.escape(filename);
    }
    if (HeaderEncoder.isAscii(filename)) {
      return ";\r\n\t" + parameter + "=" + HeaderEncoder.quoted(filename);
    }
    ParameterList encoded = new ParameterList();
    encoded.set(parameter, filename, "UTF-8");
    return ";\r\n\t" + MimeUtility.unfold(encoded.toString()).substring(1).strip();
  }
}
