package io.mailraft.mail.header;

import com.google.re2j.Pattern;
import io.mailraft.config.value.MimeLimits;
import io.mailraft.mail.address.FromDomain;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;

/**
 * Filter of the header section of an incoming message: removes Bcc, Resent-Bcc, X-Sending-Zone and
 * the fields X-Mailraft-Tag, X-Mailraft-Priority and X-Mailraft-Unsubscribe-List, and adds a
 * missing Message-ID and Date. An mbox separator ({@code From a@b.example Sat Jan 3 01:05:34 2026})
 * before the first field is removed.
 *
 * <p>The caller passes content to {@link #accept} until the section is {@link #complete}. The rest
 * of the content is the body. {@link #seal} then adds missing fields. After that, {@link #bytes}
 * returns the section to store.
 *
 * <p>If the section does not end with an empty line, it ends before the first line that is not a
 * header field. That line belongs to the body, and an empty line is inserted before it, as other
 * relays do.
 *
 * <p>The filter works on lines as they arrive, with the rules of {@link HeaderFields} for names and
 * values. That parser finds the same fields in the stored section.
 *
 * <p>A section that exceeds a {@link Limit} must be refused. Other long fields, like To and
 * References, pass unchanged. The filter keeps only the beginning of the values that it reads.
 */
public final class HeaderSectionFilter {
  private static final int INITIAL_BYTES = 1024;
  private static final int ADDED_BYTES_MAX = 1024;

  /** Longest address, with room for the date. */
  private static final int MBOX_SEPARATOR_BYTES_MAX = 400;

  private static final Pattern MBOX_SEPARATOR =
      Pattern.compile(
          ">?From \\S+ +[A-Z][a-z]{2} [A-Z][a-z]{2} [ 0-9][0-9] [0-9:]{5,8} .*[0-9]{4}\\s*");

  private static final DateTimeFormatter DATE =
      DateTimeFormatter.ofPattern("EEE, d MMM yyyy HH:mm:ss Z", Locale.ENGLISH)
          .withZone(ZoneOffset.UTC);

  /** Fields that decide who may send a message, and how it is converted. No part may be ignored. */
  private static final List<String> PARSED_FIELDS =
      List.of("from", "sender", "content-type", "content-transfer-encoding");

  /** Heap for the objects of a kept value, in addition to its characters. */
  private static final int VALUE_HEAP_BYTES = 64;

  /** Heap for the objects of a field in {@link EditableHeaders}, in addition to its bytes. */
  private static final int FIELD_HEAP_BYTES = 320;

  /**
   * {@link EditableHeaders} has the bytes of each field, and its value in up to twice their size.
   */
  private static final int FIELD_COPIES = 3;

  /** Limit that a section can exceed. */
  public enum Limit {
    /** Size of the whole section. */
    SECTION_BYTES,
    /** {@link MimeLimits#FIELDS_MAX}. */
    FIELDS,
    /** {@link MimeLimits#PARSED_FIELD_BYTES_MAX}. */
    PARSED_FIELD_BYTES
  }

  private final int maxBytes;
  private byte[] section;
  private int length;
  private int lineStart;
  private int fieldStart = -1;
  private int nameEnd;
  private int nextNameEnd;
  private long receivedBytes;

  /** All bytes so far, combined with OR. Negative if one of them is not ASCII. */
  private int allBytes;

  private boolean complete;
  private Optional<Limit> exceeded = Optional.empty();
  private int fieldCount;
  private int keptBytes;
  private byte[] firstBodyLine = new byte[0];

  /** Address for a From field that lacks one; empty if the field stays as it is. */
  private Optional<String> author = Optional.empty();

  private boolean firstLineRead;
  private int receivedHeaders;
  private boolean automatic;
  private Optional<String> dateValue = Optional.empty();
  private Optional<String> messageIdValue = Optional.empty();
  private Optional<String> fromValue = Optional.empty();
  private Optional<String> subjectValue = Optional.empty();
  private Optional<String> sendingZoneValue = Optional.empty();
  private final List<String> tagValues = new ArrayList<>(0);
  private Optional<String> priorityValue = Optional.empty();
  private Optional<String> unsubscribeListValue = Optional.empty();

  /**
   * Creates a filter.
   *
   * @param maxBytes limit of the received section, in bytes
   */
  public HeaderSectionFilter(int maxBytes) {
    this.maxBytes = maxBytes;
    this.section = new byte[INITIAL_BYTES];
  }

  /**
   * Completes the From field, as RFC 6409 8 allows: a missing address, and a name like "root"
   * without a domain. Must be called before the content.
   *
   * @param sender address with a domain
   */
  public void completeFrom(String sender) {
    author = Optional.of(sender);
  }

  /**
   * Processes the next bytes of the content.
   *
   * @return number of bytes that belong to the section; less than {@code count} only if the section
   *     is complete
   */
  public int accept(byte[] block, int offset, int count) {
    int position = offset;
    int end = offset + count;
    while (position < end && !complete) {
      int next = position;
      while (next < end && block[next] != '\n') {
        allBytes |= block[next];
        next++;
      }
      boolean lineEnds = next < end;
      if (lineEnds) {
        next++;
      }
      receivedBytes += next - position;
      if (receivedBytes > maxBytes) {
        exceeded = Optional.of(Limit.SECTION_BYTES);
        complete = true;
        return count;
      }
      append(block, position, next - position);
      position = next;
      if (lineEnds) {
        endLine();
        complete |= exceeded.isPresent();
      }
    }
    return position - offset;
  }

  /** Returns whether the section has ended, so that the rest is body. */
  public boolean complete() {
    return complete;
  }

  /** Returns whether a received or added byte is not ASCII. */
  public boolean beyondAscii() {
    return allBytes < 0;
  }

  /** Returns whether the section exceeds a limit. Its content is then incomplete. */
  public boolean tooLarge() {
    return exceeded.isPresent();
  }

  /** Returns the limit that the section exceeds. The result is final after {@link #seal}. */
  public Optional<Limit> exceeded() {
    return exceeded;
  }

  /**
   * Returns whether a program sent the message: it has an Auto-Submitted field (RFC 3834),
   * X-Auto-Response-Suppress, or the fields of a mailing list or newsletter.
   */
  public boolean automatic() {
    return automatic;
  }

  /** Returns the time in the received Date field; empty if it is missing or invalid. */
  public Optional<Instant> date() {
    return dateValue.flatMap(MessageDate::instant);
  }

  /** Returns the number of Received fields, which is the number of hops of the message. */
  public int receivedHeaders() {
    return receivedHeaders;
  }

  /**
   * Completes the section and adds Message-ID and Date if they are missing. Must be called after
   * the section is complete or the content has ended.
   *
   * @param defaultDomain domain of an added Message-ID if the From field has none
   * @param date time of an added Date
   */
  public ParsedHeaders seal(String defaultDomain, Instant date) {
    if (!complete) {
      if (length > lineStart) {
        append("\r\n");
        endLine();
      }
      if (!complete) {
        endField();
        complete = true;
      }
    }
    if (author.isPresent() && fromValue.isEmpty()) {
      fromValue = Optional.of(kept(author.get()));
      append("From: " + author.get() + "\r\n");
    }
    int fieldsEnd = length;
    if (messageIdValue.isEmpty()) {
      String domain = fromValue.flatMap(FromDomain::of).orElse(defaultDomain);
      String id = "<" + UUID.randomUUID() + "@" + domain + ">";
      messageIdValue = Optional.of(id);
      append("Message-ID: " + id + "\r\n");
    }
    if (dateValue.isEmpty()) {
      append("Date: " + DATE.format(date) + "\r\n");
    }
    append("\r\n");
    append(firstBodyLine, 0, firstBodyLine.length);
    return new ParsedHeaders(
        new HeaderFields(section, fieldsEnd),
        messageIdValue.get(),
        subjectValue.orElse(""),
        fromValue,
        new ParsedHeaders.Removed(
            sendingZoneValue, List.copyOf(tagValues), priorityValue, unsubscribeListValue));
  }

  /** Returns the heap use in bytes. It does not grow while a small section is read. */
  public int heldBytes() {
    return section.length + Math.max(INITIAL_BYTES, keptBytes + firstBodyLine.length);
  }

  /** Returns the heap that the result of {@link #fields} needs, in bytes. */
  public long fieldsHeapBytes() {
    return (long) FIELD_COPIES * length + (long) FIELD_HEAP_BYTES * fieldCount;
  }

  /** Releases the memory. The filter must not be used afterwards. */
  public void clear() {
    section = new byte[0];
    length = 0;
    firstBodyLine = section;
  }

  /**
   * Returns the section to store, including the empty line at its end. Must be called after {@link
   * #seal}.
   */
  public ByteBuffer bytes() {
    return ByteBuffer.wrap(section, 0, length).asReadOnlyBuffer();
  }

  /**
   * Returns the part of {@link #bytes} that belongs to the body: the line that ended the section
   * without being empty.
   */
  public byte[] firstBodyLine() {
    return firstBodyLine.clone();
  }

  /**
   * Returns the section to store without {@link #firstBodyLine}. Must be called after {@link
   * #seal}.
   */
  public ByteBuffer section() {
    return ByteBuffer.wrap(section, 0, length - firstBodyLine.length).asReadOnlyBuffer();
  }

  /** Returns the fields of the section. Must be called after {@link #seal}. */
  public EditableHeaders fields() {
    return EditableHeaders.of(new HeaderFields(section, length));
  }

  private void endLine() {
    if (length - lineStart == 2 && section[lineStart] == '\r' && section[lineStart + 1] == '\n') {
      length = lineStart;
      endField();
      complete = true;
      return;
    }
    boolean firstLine = !firstLineRead;
    firstLineRead = true;
    if (firstLine && isMboxSeparator()) {
      length = lineStart;
      return;
    }
    boolean folded = HeaderFields.isBlank(section[lineStart]);
    if (folded && fieldStart >= 0) {
      lineStart = length;
      checkField();
      return;
    }
    if (folded || !startsField()) {
      firstBodyLine = Arrays.copyOfRange(section, lineStart, length);
      length = lineStart;
      endField();
      complete = true;
      return;
    }
    endField();
    fieldStart = lineStart;
    nameEnd = nextNameEnd;
    lineStart = length;
    fieldCount++;
    checkField();
  }

  /** Checks the limits after each line of a field. */
  private void checkField() {
    if (fieldCount > MimeLimits.FIELDS_MAX) {
      exceeded = Optional.of(Limit.FIELDS);
    } else if (length - fieldStart > MimeLimits.PARSED_FIELD_BYTES_MAX && isParsedField()) {
      exceeded = Optional.of(Limit.PARSED_FIELD_BYTES);
    }
  }

  /** Runs for each line of a long field, so it allocates nothing. */
  private boolean isParsedField() {
    for (int i = 0; i < PARSED_FIELDS.size(); i++) {
      if (hasName(PARSED_FIELDS.get(i))) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns whether the current line is an mbox separator. Text that only begins with "From "
   * belongs to a body without a header section.
   */
  private boolean isMboxSeparator() {
    return length - lineStart <= MBOX_SEPARATOR_BYTES_MAX
        && !startsField()
        && MBOX_SEPARATOR
            .matcher(
                new String(section, lineStart, length - lineStart, StandardCharsets.ISO_8859_1))
            .matches();
  }

  /** Returns whether the current line begins a field, and remembers the end of its name. */
  private boolean startsField() {
    nextNameEnd = HeaderFields.nameEnd(section, lineStart, length);
    return nextNameEnd >= 0;
  }

  /**
   * Processes the field that ends before the current line, and removes it if it must not be sent.
   * Each {@code process} method returns whether its field is removed.
   */
  private void endField() {
    if (fieldStart < 0) {
      return;
    }
    boolean drop =
        switch (nameEnd - fieldStart) {
          case 3 -> hasName("bcc");
          case 4 -> processDate() || processFrom();
          case 7 -> processSubject() || processMarker("list-id", "");
          case 8 -> processReceived();
          case 10 ->
              processMessageId()
                  || processMarker("precedence", "first-class")
                  || hasName("resent-bcc");
          case 14 -> processSendingZone() || processTag() || processMarker("auto-submitted", "no");
          case 16 -> processMarker("list-unsubscribe", "");
          case 19 -> processPriority();
          case 24 -> processMarker("x-auto-response-suppress", "none");
          case 27 -> processUnsubscribeList();
          default -> false;
        };
    if (drop) {
      System.arraycopy(section, lineStart, section, fieldStart, length - lineStart);
      length -= lineStart - fieldStart;
      nextNameEnd -= lineStart - fieldStart;
      lineStart = fieldStart;
    }
    fieldStart = -1;
  }

  private boolean processDate() {
    if (!hasName("date")) {
      return false;
    }
    String value = value();
    if (value.isEmpty()) {
      return true;
    }
    if (dateValue.isEmpty()) {
      dateValue = Optional.of(kept(value));
    }
    return false;
  }

  private boolean processFrom() {
    if (fromValue.isPresent() || !hasName("from")) {
      return false;
    }
    if (author.isPresent() && exceeded.isEmpty()) {
      // One character for each byte, so that a name in an unknown charset stays as it is.
      String written =
          new HeaderFields.Field(section, fieldStart, nameEnd, lineStart)
              .value(StandardCharsets.ISO_8859_1);
      if (written.isEmpty()) {
        return true;
      }
      FromCompletion.of(
              written,
              new String(
                  author.get().getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1))
          .ifPresent(this::replaceFrom);
    }
    fromValue = Optional.of(kept(value()));
    return false;
  }

  /** Replaces the field before the current line, which moves. */
  private void replaceFrom(String value) {
    byte[] field = ("From: " + value + "\r\n").getBytes(StandardCharsets.ISO_8859_1);
    byte[] nextLine = Arrays.copyOfRange(section, lineStart, length);
    length = fieldStart;
    append(field, 0, field.length);
    for (byte b : field) {
      allBytes |= b;
    }
    nextNameEnd += length - lineStart;
    lineStart = length;
    append(nextLine, 0, nextLine.length);
  }

  private boolean processSubject() {
    if (subjectValue.isEmpty() && hasName("subject")) {
      subjectValue = Optional.of(kept(value()));
    }
    return false;
  }

  private boolean processReceived() {
    if (hasName("received")) {
      receivedHeaders++;
    }
    return false;
  }

  private boolean processMessageId() {
    if (!hasName("message-id")) {
      return false;
    }
    String value = value();
    if (value.isEmpty()) {
      return true;
    }
    if (messageIdValue.isEmpty()) {
      messageIdValue = Optional.of(kept(value));
    }
    return false;
  }

  private boolean processSendingZone() {
    if (!hasName("x-sending-zone")) {
      return false;
    }
    sendingZoneValue = sendingZoneValue.or(this::keptValue);
    return true;
  }

  private boolean processPriority() {
    if (!hasName("x-mailraft-priority")) {
      return false;
    }
    priorityValue = priorityValue.or(this::keptValue);
    return true;
  }

  private boolean processUnsubscribeList() {
    if (!hasName("x-mailraft-unsubscribe-list")) {
      return false;
    }
    unsubscribeListValue = unsubscribeListValue.or(this::keptValue);
    return true;
  }

  private Optional<String> keptValue() {
    return Optional.of(value()).filter(value -> !value.isEmpty()).map(this::kept);
  }

  private boolean processTag() {
    if (!hasName("x-mailraft-tag")) {
      return false;
    }
    tagValues.add(kept(value()));
    return true;
  }

  /** Processes a field that programs add, unless it has the value that denies it. */
  private boolean processMarker(String name, String exception) {
    automatic |= !automatic && hasName(name) && !value().equalsIgnoreCase(exception);
    return false;
  }

  private boolean hasName(String lowerCase) {
    return HeaderFields.isName(section, fieldStart, nameEnd, lowerCase);
  }

  private String value() {
    return new HeaderFields.Field(section, fieldStart, nameEnd, lineStart).value();
  }

  /** Returns the part of a value that stays in memory, and counts it. */
  private String kept(String value) {
    String start = value.substring(0, Math.min(value.length(), MimeLimits.PARSED_FIELD_BYTES_MAX));
    keptBytes += VALUE_HEAP_BYTES + Character.BYTES * start.length();
    return start;
  }

  private void append(String text) {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    for (byte b : bytes) {
      allBytes |= b;
    }
    append(bytes, 0, bytes.length);
  }

  private void append(byte[] bytes, int offset, int count) {
    if (length + count > section.length) {
      section = Arrays.copyOf(section, Math.max(length + count + ADDED_BYTES_MAX, 2 * length));
    }
    System.arraycopy(bytes, offset, section, length, count);
    length += count;
  }
}
