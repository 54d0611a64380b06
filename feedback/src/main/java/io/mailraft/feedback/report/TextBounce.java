package io.mailraft.feedback.report;

import com.google.common.base.CharMatcher;
import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import io.mailraft.api.log.ReportKind;
import io.mailraft.mail.header.HeaderFields;
import io.mailraft.mail.header.SubjectText;
import io.mailraft.mail.smtp.SmtpReply;
import io.mailraft.runtime.text.AsciiCase;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Parser of bounces that are written for people, as by qmail, Exim and dma.
 *
 * <p>No rule knows a product. A bounce has three signs: its subject and its text speak of a failed
 * delivery, and it quotes a refusal. One of them is enough if it comes from a mail system.
 */
final class TextBounce {
  private static final int FIELD_CHARS_MAX = 500;
  private static final int REASON_LINES_MAX = 6;

  private static final Pattern MAIL_SYSTEM =
      ignoringCase("mailer.?daemon|post.?master|mail.?(delivery|administrator|system)|<>|^$");
  private static final Pattern FAILURE_SUBJECT =
      ignoringCase(
          "undeliver|non.?deliver|not.{0,9} deliver|delivery.{0,30} (fail|error|problem|report|notif|delay)|(failure|error) notice|returned (mail|to)|(mail|message|permanent).{0,12} (fail|error|reject)|unzustellbar|non remis");
  private static final Pattern FAILURE_TEXT =
      ignoringCase(
          "(not|n't|unable|failed|error|problems?|trouble).{0,30} (deliver|reach|sen[dt])|undeliver|deliver.{0,60} (fail|error)|fatal errors|permanent(ly)? (error|fail)|(user|recipient) unknown|unknown (user|recipient)");
  private static final Pattern DELAY =
      ignoringCase(
          "will (be retried|retry|keep|continue)|(attempts|retries) will continue|warning( message)? only|only a (temporary|warning)|not yet been delivered|has been delayed|(no|not) need to resend");

  /** Subjects of people and their absence notices, which can repeat any words of the message. */
  private static final Pattern ANSWER_SUBJECT =
      ignoringCase(
          "^(re|aw|fwd?|wg):|^auto[a-z]*.?(reply|response|antwort|:)|out of (the )?office|abwesen|vacation|automatique");

  /** Start of the returned message, whose words say nothing about the failure. */
  private static final Pattern ORIGINAL =
      ignoringCase(
          "^(received|return-path|dkim-signature):|^[^a-z]*(original (message|mail)( follows| headers| info)?|(this is|below).{0,30} copy of|(unsent )?message (headers )?follows|the header of the original)($|[^ a-z]| [^w])");

  /** Reply code at the start of a line or after punctuation, but not a part of a number or date. */
  private static final Pattern REPLY_CODE =
      Pattern.compile(
          "(?:^|[:;>(\\[\"'.] *|(?i:said|error|code|was|with|response|reply) +)([45][0-57][0-9])(?:[ :-]|$)");

  private static final Pattern STATUS =
      Pattern.compile(
          "(?:^|[^0-9A-Za-z./])([45]\\.[0-7]\\.[0-9]{1,3})(?:$|[^0-9A-Za-z.]|\\.(?:$| ))");
  private static final Pattern ADDRESS =
      Pattern.compile("[\\w.+=-]+@[A-Za-z0-9-]+(?:\\.[A-Za-z0-9-]+)+");
  private static final Pattern LINE_TAG = ignoringCase("<(br|/p|/div|/tr)[^<>]*>");
  private static final Pattern TAG = Pattern.compile("<[^<>@]*>");

  private TextBounce() {}

  private static Pattern ignoringCase(String expression) {
    return Pattern.compile(expression, Pattern.CASE_INSENSITIVE);
  }

  private static boolean has(Pattern pattern, String text) {
    return pattern.matcher(text).find();
  }

  private static String field(HeaderFields header, String name) {
    String value = ReportParser.first(header, name);
    return value.substring(0, Math.min(value.length(), FIELD_CHARS_MAX));
  }

  /** Returns whether a mail server has written a message, and not a person. */
  static boolean isFromMailSystem(HeaderFields header) {
    return header.has("X-Failed-Recipients") || has(MAIL_SYSTEM, field(header, "From"));
  }

  /** Returns the text of an HTML document. */
  static String withoutTags(String html) {
    return TAG.matcher(LINE_TAG.matcher(html).replaceAll("\n")).replaceAll(" ");
  }

  /**
   * Parses a message.
   *
   * @param text decoded beginning of its text
   * @return empty if the message is neither a bounce nor a warning about a delay
   */
  static Optional<ParsedReport> parse(HeaderFields header, String text) {
    String subject = SubjectText.of(field(header, "Subject"));
    List<String> lines = lines(text);
    String explanation = String.join(" ", lines);
    Optional<String> refusal = refusal(lines);
    boolean fromSystem = isFromMailSystem(header);
    boolean describesFailure = has(FAILURE_TEXT, explanation);
    boolean hasFailureSubject = has(FAILURE_SUBJECT, subject);
    long signs =
        Stream.of(fromSystem, hasFailureSubject, describesFailure, refusal.isPresent())
            .filter(sign -> sign)
            .count();
    // A status alone can be the number of a version.
    boolean isClear =
        describesFailure || hasFailureSubject || refusal.flatMap(SmtpReply::find).isPresent();
    boolean isBounce = signs >= (fromSystem ? 2 : 3) && isClear && !has(ANSWER_SUBJECT, subject);
    if (!isBounce && !header.has("X-Failed-Recipients")) {
      return Optional.empty();
    }
    String reason = refusal.orElseGet(() -> reasonWithoutCode(lines).orElse(subject));
    if (has(DELAY, explanation) && !reason.startsWith("5")) {
      return Optional.of(
          new ParsedReport(
              ReportKind.OTHER_REPORT, "", ReportParser.limited("delayed: " + reason)));
    }
    return Optional.of(
        new ParsedReport(
            ReportKind.BOUNCE_REPORT,
            "",
            ReportParser.limited(reason),
            reason.startsWith("4")
                ? ""
                : onlyAddress(field(header, "X-Failed-Recipients") + " " + explanation)));
  }

  /** Returns the lines that the mail system has written. */
  private static List<String> lines(String text) {
    return text.lines()
        .map(String::strip)
        .takeWhile(line -> !has(ORIGINAL, line))
        .filter(line -> !AsciiCase.startsWith(line, "subject:"))
        .toList();
  }

  /** Without a MIME structure, the fields of RFC 3464 follow the text for people. */
  private static List<String> linesBeforeFields(String text) {
    return lines(text).stream()
        .takeWhile(line ->
            !AsciiCase.startsWith(line, "reporting-mta:")
                && !AsciiCase.startsWith(line, "final-recipient:"))
        .toList();
  }

  /** Returns the first reply with a reply code in a text of a delivery status notification. */
  static Optional<String> quotedReply(String text) {
    return withReplyCode(linesBeforeFields(text));
  }

  /** Returns the reason in such a text if the text has no reply code. */
  static Optional<String> reason(String text) {
    List<String> lines = linesBeforeFields(text);
    return withStatus(lines).or(() -> reasonWithoutCode(lines));
  }

  /** Returns whether a reason has an enhanced status code. */
  static boolean hasStatus(String reason) {
    return has(STATUS, reason);
  }

  /** Returns the first quoted refusal. It begins with its reply code, or else with a status. */
  private static Optional<String> refusal(List<String> lines) {
    return withReplyCode(lines).or(() -> withStatus(lines));
  }

  private static Optional<String> withReplyCode(List<String> lines) {
    for (int i = 0; i < lines.size(); i++) {
      Matcher code = REPLY_CODE.matcher(lines.get(i));
      if (code.find()) {
        return Optional.of(
            code.group(1) + " " + continuation(paragraph(lines, i).substring(code.end(1))));
      }
    }
    return Optional.empty();
  }

  private static Optional<String> withStatus(List<String> lines) {
    for (int i = 0; i < lines.size(); i++) {
      Matcher status = STATUS.matcher(lines.get(i));
      if (status.find()) {
        // The words can be in the lines before, as in "Sorry, no mailbox here. (#5.1.1)".
        int first = i;
        while (first > 0 && i - first < REASON_LINES_MAX - 1 && !lines.get(first - 1).isEmpty()) {
          first--;
        }
        return Optional.of(status.group(1) + " " + paragraph(lines, first));
      }
    }
    return Optional.empty();
  }

  private static String continuation(String afterCode) {
    return CharMatcher.anyOf(" :-").trimLeadingFrom(afterCode);
  }

  /** Returns the text from the first line that names a recipient, which skips the introduction. */
  private static Optional<String> reasonWithoutCode(List<String> lines) {
    return Optional.of(
            lines.stream()
                .dropWhile(line -> addresses(line).isEmpty())
                .filter(line -> !line.isEmpty())
                .limit(REASON_LINES_MAX)
                .collect(Collectors.joining(" ")))
        .filter(reason -> !reason.isEmpty());
  }

  private static String paragraph(List<String> lines, int first) {
    return lines.subList(first, lines.size()).stream()
        .limit(REASON_LINES_MAX)
        .takeWhile(line -> !line.isEmpty())
        .collect(Collectors.joining(" "));
  }

  /** Returns the failed address; empty if the text has several, for example those of a list. */
  private static String onlyAddress(String text) {
    Set<String> addresses = addresses(text);
    return addresses.size() == 1 ? addresses.iterator().next() : "";
  }

  private static Set<String> addresses(String text) {
    Set<String> addresses = new HashSet<>();
    Matcher address = ADDRESS.matcher(text);
    while (address.find()) {
      if (!has(MAIL_SYSTEM, address.group())) {
        addresses.add(AsciiCase.lower(address.group()));
      }
    }
    return addresses;
  }
}
