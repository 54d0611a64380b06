package io.mailraft.delivery.smtp;

import io.mailraft.mail.smtp.SmtpReply;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.stream.IntStream;

/** Login with SMTP AUTH (RFC 4954): PLAIN (RFC 4616), or LOGIN if the host has only that. */
final class SmtpLogin {
  private static final int CHALLENGE = 334;

  /** Length of the parts of a sent line that are searched in a reply, because hosts cut lines. */
  private static final int PART_CHARS = 8;

  private final String user;
  private final String password;
  private final Queue<String> answers = new ArrayDeque<>();

  SmtpLogin(String user, String password) {
    this.user = user;
    this.password = password;
  }

  /**
   * Returns the AUTH command; empty if the host offers no mechanism that this client supports.
   *
   * @param mechanisms mechanisms that the host offers, in upper case
   */
  Optional<String> start(List<String> mechanisms) {
    answers.clear();
    if (mechanisms.contains("PLAIN")) {
      return Optional.of("AUTH PLAIN " + plain());
    }
    if (mechanisms.contains("LOGIN")) {
      answers.add(base64(user));
      answers.add(base64(password));
      return Optional.of("AUTH LOGIN");
    }
    return Optional.empty();
  }

  /** Returns the next line; empty if the reply ends the login. */
  Optional<String> next(SmtpReply reply) {
    return reply.code() == CHALLENGE ? Optional.ofNullable(answers.poll()) : Optional.empty();
  }

  /**
   * Returns the text of a refusal; only its code if it repeats the password. Senders and readers
   * see this text.
   */
  String withoutPassword(SmtpReply refusal) {
    String text = String.join("", refusal.lines());
    return text.contains(password) || hasPart(text, plain()) || hasPart(text, base64(password))
        ? refusal.code() + " (text left out, because it repeats the password)"
        : refusal.text();
  }

  private static boolean hasPart(String text, String sent) {
    int chars = Math.min(PART_CHARS, sent.length());
    Set<String> parts = new HashSet<>();
    for (int i = 0; i + chars <= sent.length(); i++) {
      parts.add(sent.substring(i, i + chars));
    }
    return IntStream.rangeClosed(0, text.length() - chars)
        .anyMatch(i -> parts.contains(text.substring(i, i + chars)));
  }

  private String plain() {
    return base64("\0" + user + "\0" + password);
  }

  private static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
  }

  @Override
  public String toString() {
    return "login of " + user;
  }
}
