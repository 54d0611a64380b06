package io.mailraft.ingress.http.mailgun;

import io.mailraft.config.value.AsciiCase;
import io.mailraft.config.value.Dates;
import io.mailraft.ingress.http.submission.OptionsBuilder;
import io.mailraft.ingress.submission.SubmissionOptions;
import io.mailraft.mail.InputException;
import io.mailraft.queue.model.RequestKey;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;

/**
 * Options of one message: the fields {@code o:NAME} and {@code v:NAME}, and the header fields
 * {@code X-Mailgun-NAME} that mean the same.
 */
final class MailgunOptions {
  private static final String HEADER_PREFIX = "x-mailgun-";

  private final OptionsBuilder options;
  private boolean isTest;

  MailgunOptions(InstantSource clock) {
    this.options = new OptionsBuilder(clock);
  }

  /** Returns whether a field of a form is an option. */
  static boolean isOption(String field) {
    return field.startsWith("o:") || field.startsWith("v:");
  }

  /** Returns whether a header field is an option. Such a field is no part of the message. */
  static boolean isHeader(String name) {
    return AsciiCase.startsWith(name, HEADER_PREFIX);
  }

  /** Reads a field for which {@link #isOption} is true. */
  void field(String path, String name, String value) throws InputException {
    if (name.startsWith("v:")) {
      options.metadata(path, name.substring(2), value);
    } else {
      option(path, name.substring(2), value.strip());
    }
  }

  /** Reads a header field for which {@link #isHeader} is true. */
  void header(String path, String name, String value) throws InputException {
    String option = AsciiCase.lower(name).substring(HEADER_PREFIX.length());
    switch (option) {
      case "variables" -> options.metadata(path, value);
      case "deliver-by" -> option(path, "deliverytime", value);
      case "drop-message" -> option(path, "testmode", value);
      default -> option(path, option.startsWith("track") ? "tracking" : option, value);
    }
  }

  private void option(String path, String name, String value) throws InputException {
    // Ghost asks for tracking by default, and works without it.
    if (value.isEmpty() || name.startsWith("tracking")) {
      return;
    }
    switch (name) {
      case "tag" -> options.tag(path, value);
      case "deliverytime" -> options.sendAt(path, time(path, value));
      case "testmode" -> isTest |= flag(path, value);
      case "dkim" -> require(path, flag(path, value), "the owner of the domain decides about DKIM");
      case "require-tls", "skip-verification" ->
          require(path, !flag(path, value), "the operator decides about TLS to receivers");
      default -> throw InputException.field(path, "is not supported");
    }
  }

  private static Instant time(String path, String value) throws InputException {
    try {
      return Dates.withZone(value).toInstant();
    } catch (DateTimeException e) {
      InputException invalid =
          InputException.field(path, "must be a date such as Sat, 31 Jan 2026 12:00:00 +0000");
      invalid.initCause(e);
      throw invalid;
    }
  }

  private static void require(String path, boolean isDefault, String reason) throws InputException {
    if (!isDefault) {
      throw InputException.field(path, "this value is not supported; " + reason);
    }
  }

  private static boolean flag(String path, String value) throws InputException {
    String word = AsciiCase.lower(value);
    if (!List.of("yes", "true", "1", "no", "false", "0").contains(word)) {
      throw InputException.field(path, "must be yes or no");
    }
    return List.of("yes", "true", "1").contains(word);
  }

  /** Returns whether the message must only be checked, and not be sent. */
  boolean isTest() {
    return isTest;
  }

  SubmissionOptions build(Optional<RequestKey> key) {
    // As at Mailgun. Otherwise, the From of a newsletter would get a bounce for each dead address.
    return options.build(key).withoutNotifications();
  }
}
