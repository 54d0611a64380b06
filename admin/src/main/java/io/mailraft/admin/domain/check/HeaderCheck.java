package io.mailraft.admin.domain.check;

import com.google.re2j.Pattern;
import io.mailraft.mail.header.HeaderFields;
import io.mailraft.runtime.text.AsciiCase;
import java.util.ArrayList;
import java.util.List;

/** Check of the header fields that large receivers require of bulk senders. */
final class HeaderCheck {
  private static final String TOPIC = "header";
  private static final String UNSUBSCRIBE = "unsubscribe";
  private static final String ONE_CLICK = "List-Unsubscribe=One-Click";

  /** Fields that must occur exactly once (RFC 5322 3.6). */
  private static final List<String> REQUIRED = List.of("From", "Date", "Message-ID");

  /** Fields that must not be repeated (RFC 5322 3.6). */
  private static final List<String> SINGLE =
      List.of("Sender", "Reply-To", "To", "Cc", "Subject", "MIME-Version", "Content-Type");

  private static final Pattern MESSAGE_ID = Pattern.compile("<[^<>@\\s]+@[^<>@\\s]+>");
  private static final Pattern HTTPS =
      Pattern.compile("<\\s*https://[^>]+>", Pattern.CASE_INSENSITIVE);

  private HeaderCheck() {}

  /**
   * Checks a header section.
   *
   * @param domain domain that the mail is checked for
   */
  static List<Finding> check(HeaderFields header, String domain) {
    List<Finding> findings = new ArrayList<>();
    for (String name : REQUIRED) {
      int count = header.values(name).size();
      if (count != 1) {
        findings.add(
            Finding.fail(
                TOPIC,
                count == 0 ? name + " is missing" : name + " occurs " + count + " times",
                "Gmail rejects the mail (RFC 5322 3.6)."));
      }
    }
    for (String name : SINGLE) {
      if (header.values(name).size() > 1) {
        findings.add(
            Finding.fail(TOPIC, name + " is repeated", "Gmail rejects the mail (RFC 5322 3.6)."));
      }
    }
    if (header.values("To").size() + header.values("Cc").size() == 0) {
      findings.add(Finding.warn(TOPIC, "To is missing", "Filters treat the mail as spam."));
    }
    if (header.values("Subject").size() == 0) {
      findings.add(Finding.warn(TOPIC, "Subject is missing", "Filters treat the mail as spam."));
    }
    if (header.value("message-id").filter(id -> !MESSAGE_ID.matcher(id).matches()).isPresent()) {
      findings.add(
          Finding.fail(TOPIC, "Message-ID is invalid", "Gmail rejects the mail.")
              .remedy("Message-ID: <unique@" + domain + ">"));
    }
    if (findings.isEmpty()) {
      findings.add(Finding.pass(TOPIC, "the required fields occur once"));
    }
    findings.add(from(header, domain));
    findings.add(unsubscribe(header, domain));
    return findings;
  }

  private static Finding from(HeaderFields header, String domain) {
    List<String> addresses = header.addresses("from");
    boolean aligned =
        addresses.size() == 1 && AsciiCase.lower(addresses.getFirst()).endsWith("@" + domain);
    return aligned
        ? Finding.pass(TOPIC, "From has the domain " + domain)
        : Finding.fail(
            TOPIC,
            "From is not one address of " + domain + ": " + String.join(", ", addresses),
            "SPF and DKIM of " + domain + " do not count for the mail (DMARC).");
  }

  /** Checks one-click unsubscribe (RFC 8058). */
  private static Finding unsubscribe(HeaderFields header, String domain) {
    boolean url =
        header.value("list-unsubscribe").filter(text -> HTTPS.matcher(text).find()).isPresent();
    boolean post =
        header
            .value("list-unsubscribe-post")
            .filter(text -> AsciiCase.equal(text.replace(" ", ""), ONE_CLICK))
            .isPresent();
    return url && post
        ? Finding.pass(UNSUBSCRIBE, "one-click unsubscribe is offered (RFC 8058)")
        : Finding.fail(
                UNSUBSCRIBE,
                url
                    ? "List-Unsubscribe-Post is missing or invalid"
                    : "List-Unsubscribe has no https URL",
                "Gmail and Yahoo require one-click unsubscribe for marketing mail of bulk senders.")
            .remedy(
                "List-Unsubscribe: <https://"
                    + domain
                    + "/unsubscribe/ID>; List-Unsubscribe-Post: "
                    + ONE_CLICK);
  }
}
