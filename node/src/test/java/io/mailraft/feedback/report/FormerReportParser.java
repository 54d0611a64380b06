package io.mailraft.feedback.report;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import io.mailraft.api.log.ReportKind;
import io.mailraft.mail.header.SubjectText;
import jakarta.mail.BodyPart;
import jakarta.mail.MessagingException;
import jakarta.mail.Part;
import jakarta.mail.Session;
import jakarta.mail.internet.ContentType;
import jakarta.mail.internet.InternetHeaders;
import jakarta.mail.internet.MimeMessage;
import jakarta.mail.internet.MimeMultipart;
import jakarta.mail.internet.ParseException;
import jakarta.mail.util.ByteArrayDataSource;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;

/**
 * Parser of delivery status notifications (RFC 3464, RFC 6533) and feedback reports (RFC 5965).
 *
 * <p>Real reports lack fields and parts, so each field is optional. The address of the report
 * identifies the delivery. Its final recipient can be another one, like a member of a list.
 */
final class FormerReportParser {
  private static final int TEXT_CHARS_MAX = 900;
  private static final int DEPTH_MAX = 3;

  /**
   * Limit of the lines that begin with two hyphens in a multipart. Each can begin a part, and takes
   * about as much time and memory as 10 KB of text. Anyone can send mail to the postmaster.
   */
  private static final int BOUNDARIES_MAX = 100;

  /** The library needs quadratic time for a boundary. RFC 2046 5.1.1 allows 70 characters. */
  private static final int BOUNDARY_CHARS_MAX = 200;

  /** Limit of the recipients in a report. A return path belongs to one. */
  private static final int GROUPS_MAX = 100;

  /** Feedback types that are not complaints of a recipient (RFC 5965 7.3, RFC 6430, RFC 6591). */
  private static final Set<String> OTHER_FEEDBACK = Set.of("not-spam", "auth-failure", "other");

  private FormerReportParser() {}

  /**
   * Parses a message.
   *
   * @param message beginning of the message; a report at its end may be missing
   * @return empty if the message is no report
   */
  static Optional<ParsedReport> parse(byte[] message) {
    try {
      MimeMessage parsed =
          new MimeMessage(Session.getInstance(new Properties()), new ByteArrayInputStream(message));
      Optional<ParsedReport> report = parse(parsed, 0);
      return report.isPresent() ? report : failedRecipients(parsed);
    } catch (MessagingException | IOException | RuntimeException e) {
      // The message is handled like one without a report, so nothing is lost.
      return Optional.empty();
    }
  }

  /**
   * Returns the complaint of a message to the abuse address that has another message attached. Some
   * providers and most people complain in this way.
   *
   * @return empty if no message is attached
   */
  static Optional<ParsedReport> attachedMessage(byte[] message) {
    try {
      MimeMessage parsed =
          new MimeMessage(Session.getInstance(new Properties()), new ByteArrayInputStream(message));
      return hasMessage(parsed, 0)
          ? Optional.of(
              new ParsedReport(
                  ReportKind.COMPLAINT_REPORT, "", "attached to a " + describe(message)))
          : Optional.empty();
    } catch (MessagingException | IOException | RuntimeException e) {
      return Optional.empty(); // The postmaster gets the message.
    }
  }

  private static boolean hasMessage(Part part, int depth) throws MessagingException, IOException {
    String type = type(part);
    if (type.equals("message/rfc822") || type.equals("text/rfc822-headers")) {
      return true;
    }
    if (type.startsWith("multipart/") && depth < DEPTH_MAX) {
      MimeMultipart parts = parts(part);
      for (int i = 0; i < parts.getCount(); i++) {
        if (hasMessage(parts.getBodyPart(i), depth + 1)) {
          return true;
        }
      }
    }
    return false;
  }

  private static MimeMultipart parts(Part part) throws MessagingException, IOException {
    String boundary = new ContentType(part.getContentType()).getParameter("boundary");
    if (boundary == null || boundary.length() > BOUNDARY_CHARS_MAX) {
      // Without the parameter, the library would take a line of any length as the boundary.
      throw new ParseException("the boundary is missing or too long");
    }
    byte[] content = part.getInputStream().readAllBytes();
    byte[] beginning = Arrays.copyOf(content, endOfParts(content));
    return new MimeMultipart(new ByteArrayDataSource(beginning, part.getContentType()));
  }

  /** Returns the length of a multipart up to the maximum number of boundaries. */
  private static int endOfParts(byte[] content) {
    int found = 0;
    for (int i = 0; i + 1 < content.length; i++) {
      boolean lineStart = i == 0 || content[i - 1] == '\n' || content[i - 1] == '\r';
      if (lineStart && content[i] == '-' && content[i + 1] == '-' && ++found > BOUNDARIES_MAX) {
        return i;
      }
    }
    return content.length;
  }

  /** Returns a one-line description of a message that is no report. */
  static String describe(byte[] message) {
    try {
      InternetHeaders headers = new InternetHeaders(new ByteArrayInputStream(message));
      String automatic = first(headers, "Auto-Submitted");
      boolean fromPerson = automatic.isEmpty() || automatic.equalsIgnoreCase("no");
      String sender = SubjectText.of(first(headers, "From"));
      String subject = SubjectText.of(first(headers, "Subject"));
      return limited(
          "%s from %s: %s"
              .formatted(
                  fromPerson ? "mail" : "automatic reply",
                  sender.isEmpty() ? "unknown sender" : sender,
                  subject.isEmpty() ? "(no subject)" : subject));
    } catch (MessagingException e) {
      return "message that cannot be read";
    }
  }

  private static Optional<ParsedReport> parse(Part part, int depth)
      throws MessagingException, IOException {
    String type = type(part);
    if (type.equals("message/delivery-status") || type.equals("message/global-delivery-status")) {
      return deliveryStatus(part.getInputStream());
    }
    if (type.equals("message/feedback-report")) {
      return Optional.of(feedback(new InternetHeaders(part.getInputStream())));
    }
    if (type.startsWith("multipart/") && depth < DEPTH_MAX) {
      MimeMultipart parts = parts(part);
      for (int i = 0; i < parts.getCount(); i++) {
        BodyPart next = parts.getBodyPart(i);
        Optional<ParsedReport> report = parse(next, depth + 1);
        if (report.isPresent()) {
          return report;
        }
      }
    }
    return Optional.empty();
  }

  private static String type(Part part) throws MessagingException {
    return Splitter.on(';')
        .limit(2)
        .splitToList(String.valueOf(part.getContentType()))
        .getFirst()
        .strip()
        .toLowerCase(Locale.ROOT);
  }

  /**
   * Reads the fields about the message, and then those about each recipient. A return path belongs
   * to one recipient. If its host has forwarded the message to several others, the first failure
   * counts.
   */
  private static Optional<ParsedReport> deliveryStatus(InputStream in)
      throws MessagingException, IOException {
    List<InternetHeaders> groups = new ArrayList<>();
    ByteArrayInputStream rest = new ByteArrayInputStream(in.readAllBytes());
    while (skipEmptyLines(rest) && groups.size() < GROUPS_MAX) {
      groups.add(new InternetHeaders(rest));
    }
    Optional<InternetHeaders> recipient =
        groups.stream()
            .filter(group -> first(group, "Action").equalsIgnoreCase("failed"))
            .findFirst()
            .or(
                () ->
                    groups.stream().filter(group -> !first(group, "Action").isEmpty()).findFirst());
    return recipient.map(group -> status(groups.getFirst(), group));
  }

  /** Returns false at the end. */
  private static boolean skipEmptyLines(ByteArrayInputStream in) {
    int next;
    do {
      in.mark(1);
      next = in.read();
    } while (next == '\r' || next == '\n');
    in.reset();
    return next >= 0;
  }

  private static ParsedReport status(InternetHeaders message, InternetHeaders recipient) {
    String action = first(recipient, "Action").toLowerCase(Locale.ROOT);
    String status =
        Splitter.on(CharMatcher.anyOf(" ("))
            .limit(2)
            .splitToList(first(recipient, "Status"))
            .getFirst();
    String diagnostic = withoutType(first(recipient, "Diagnostic-Code"));
    String reply = limited(diagnostic).contains(status) ? diagnostic : status + " " + diagnostic;
    String remote = withoutType(first(recipient, "Remote-MTA"));
    return new ParsedReport(
        action.equals("failed") ? ReportKind.BOUNCE_REPORT : ReportKind.OTHER_REPORT,
        limited(remote.isEmpty() ? withoutType(first(message, "Reporting-MTA")) : remote),
        limited(action.equals("failed") ? reply.strip() : action + ": " + reply.strip()),
        action.equals("failed") && !status.startsWith("4") && !diagnostic.startsWith("4")
            ? limited(finalRecipient(recipient))
            : "");
  }

  /** Returns the address that a host tried last. Sendmail has a field of its own for aliases. */
  private static String finalRecipient(InternetHeaders recipient) {
    String actual = first(recipient, "X-Actual-Recipient");
    String address = withoutType(actual.isEmpty() ? first(recipient, "Final-Recipient") : actual);
    boolean bracketed = address.startsWith("<") && address.endsWith(">");
    // The fields were decoded byte by byte; RFC 6533 allows UTF-8.
    return new String(
        (bracketed ? address.substring(1, address.length() - 1) : address).getBytes(ISO_8859_1),
        UTF_8);
  }

  private static ParsedReport feedback(InternetHeaders fields) {
    String type = first(fields, "Feedback-Type").toLowerCase(Locale.ROOT);
    String reporter = withoutType(first(fields, "Reporting-MTA"));
    return new ParsedReport(
        OTHER_FEEDBACK.contains(type) ? ReportKind.OTHER_REPORT : ReportKind.COMPLAINT_REPORT,
        limited(reporter.isEmpty() ? first(fields, "User-Agent") : reporter),
        limited("feedback report: " + (type.isEmpty() ? "abuse" : type)));
  }

  /** Reads a bounce without a machine-readable part. Exim and others name its recipients. */
  private static Optional<ParsedReport> failedRecipients(MimeMessage message)
      throws MessagingException {
    String[] failed = message.getHeader("X-Failed-Recipients");
    return failed == null
        ? Optional.empty()
        : Optional.of(
            new ParsedReport(
                ReportKind.BOUNCE_REPORT,
                "",
                SubjectText.of(String.valueOf(message.getHeader("Subject", null)))));
  }

  /** Removes the type from a value such as {@code smtp; 550 5.1.1 No such user}. */
  private static String withoutType(String value) {
    int end = value.indexOf(';');
    return end < 0 ? value : value.substring(end + 1).strip();
  }

  private static String first(InternetHeaders headers, String name) {
    String[] values = headers.getHeader(name);
    return values == null ? "" : CharMatcher.whitespace().trimAndCollapseFrom(values[0], ' ');
  }

  private static String limited(String text) {
    String printable = CharMatcher.javaIsoControl().collapseFrom(text, ' ');
    return printable.length() <= TEXT_CHARS_MAX
        ? printable
        : printable.substring(0, TEXT_CHARS_MAX) + "...";
  }
}
