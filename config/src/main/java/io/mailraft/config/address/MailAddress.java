package io.mailraft.config.address;

import com.google.common.base.CharMatcher;
import io.mailraft.config.problem.ConfigProblems;
import io.mailraft.config.value.DomainName;
import io.mailraft.runtime.text.AsciiCase;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Mail address in its normal form.
 *
 * @param localPart with the case of its letters; in quotes only if they are necessary
 * @param domain in the form of {@link MailDomain}
 * @param text address for the envelope and the queue. It has this domain, unless the local part
 *     needs SMTPUTF8 anyway and the domain was written in Unicode. Then it has the U-labels.
 */
public record MailAddress(String localPart, String domain, String text) {
  /** Characters of names, comments and quoted local parts, which settings cannot have. */
  private static final CharMatcher NOT_IN_SETTINGS =
      CharMatcher.anyOf("\"<(").or(CharMatcher.whitespace());

  /**
   * Reads one address, which can have angle brackets, a display name and comments.
   *
   * @return empty if the text is anything else, or the domain cannot receive mail
   */
  public static Optional<MailAddress> of(String text) {
    return path(text).flatMap(MailAddress::of);
  }

  /** Returns the address of a path; empty if it has no domain that can receive mail. */
  public static Optional<MailAddress> of(SmtpPath path) {
    if (!path.hasDomain()) {
      return Optional.empty();
    }
    String local = path.localPart();
    return MailDomain.ofAddress(path.address())
        .map(domain -> {
          boolean unicode = !isAscii(local) && !isAscii(path.address().substring(local.length()));
          return new MailAddress(
              local, domain, local + '@' + (unicode ? DomainName.unicode(domain) : domain));
        });
  }

  /**
   * Returns whether an unquoted word of a display name is another address than that of its mailbox.
   * Such a word can be a recipient before a missing comma.
   */
  public static boolean isOtherAddress(String word, String address) {
    int at = word.indexOf('@');
    return at > 0
        && word.indexOf('.', at) > 0
        && of(word).isPresent()
        && !key(word).equals(key(address));
  }

  private static Optional<SmtpPath> path(String text) {
    String bracketed = "<" + text.strip() + ">";
    return bracketed.startsWith("<@") // A source route exists only in SMTP.
        ? Optional.empty()
        : SmtpPath.parseOfClient(bracketed, 0).filter(path -> path.end() == bracketed.length());
  }

  /**
   * Reads an address like {@link #of(String)}.
   *
   * @throws IllegalArgumentException if the text is no address
   */
  public static MailAddress parse(String text) {
    return of(text)
        .orElseThrow(
            () -> new IllegalArgumentException(ConfigProblems.quoted(text) + " " + problem(text)));
  }

  /** Returns why a text is no address, as the rest of a sentence that begins with the text. */
  public static String problem(String text) {
    if (path(text).filter(path -> path.hasDomain() && !path.address().isEmpty()).isPresent()) {
      return "has a domain that cannot receive mail";
    }
    return "is not an address such as user@example.com"
        + (CharMatcher.whitespace().matchesAnyOf(text)
            ? "; it has a space. After a name, the address needs angle brackets: Ann Lee <ann@example.com>"
            : "");
  }

  /**
   * Returns the {@link #text} of an address in a setting. The address stands alone, and its local
   * part is ASCII, so that mail of the node itself needs no SMTPUTF8.
   *
   * @throws IllegalArgumentException if the text is no such address
   */
  public static String parseSetting(String text) {
    return of(text)
        .filter(address -> !address.needsUtf8() && NOT_IN_SETTINGS.matchesNoneOf(text))
        .map(MailAddress::text)
        .orElseThrow(() ->
            new IllegalArgumentException(
                ConfigProblems.quoted(text)
                    + " is not a mail address, like postmaster@example.com"));
  }

  /** Returns whether the address requires SMTPUTF8 (RFC 6531). */
  public boolean needsUtf8() {
    return !isAscii(localPart);
  }

  /** Returns the text that is equal for recipients who get only one delivery. */
  public String mailbox() {
    return localPart + '@' + domain;
  }

  /**
   * Returns the {@link #mailbox()} of an address that has been read before.
   *
   * @param domain its domain in the form of {@link MailDomain}
   */
  public static String mailbox(String address, String domain) {
    return address.substring(0, address.lastIndexOf('@') + 1) + domain;
  }

  /**
   * Returns the text by which filters, rules and lists compare addresses. It ignores the case of
   * ASCII letters. RFC 5321 2.4 permits hosts to distinguish the case, but no large receiver does.
   */
  public String key() {
    return key(text, domain);
  }

  /**
   * Returns the {@link #key()} of an address that has been read before.
   *
   * @param domain its domain in the form of {@link MailDomain}
   */
  public static String key(String address, String domain) {
    return AsciiCase.lower(address.substring(0, address.lastIndexOf('@') + 1)) + domain;
  }

  /**
   * Returns the {@link #key()} of any text. A text that is no address is its own key, because
   * refused submissions and invalid recipients of a batch are kept as their client wrote them.
   */
  public static String key(String text) {
    return of(text).map(MailAddress::key).orElseGet(() -> AsciiCase.lower(text));
  }

  /**
   * Returns the texts in lower case under which an index or a log can have an address: with
   * A-labels, with U-labels, and as it is written.
   */
  public static List<String> spellings(String text) {
    return Stream.concat(
            Stream.of(text),
            of(text).stream()
                .flatMap(address ->
                    Stream.of(address.domain, DomainName.unicode(address.domain))
                        .map(domain -> address.localPart + '@' + domain)))
        .map(AsciiCase::lower)
        .distinct()
        .toList();
  }

  /** Returns the {@link #text} of an address; any other text is returned unchanged. */
  public static String normalized(String text) {
    return of(text).map(MailAddress::text).orElse(text);
  }

  private static boolean isAscii(String text) {
    return CharMatcher.ascii().matchesAllOf(text);
  }
}
