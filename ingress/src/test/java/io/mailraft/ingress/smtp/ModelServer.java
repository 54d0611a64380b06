package io.mailraft.ingress.smtp;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * Reference implementation of an SMTP server for {@link FuzzTest}. Parses the bytes of a whole
 * session with string searches, without states and blocks. Supports only the commands that the test
 * generates, and their corrupted forms.
 */
final class ModelServer {
  /** Recipients of each expected message. */
  final List<List<String>> recipients = new ArrayList<>();

  private static final int MAX_RECIPIENTS = new Settings().maxRecipients;

  private String rest = "";

  private boolean mail;
  private boolean chunking;
  private StringBuilder chunks = new StringBuilder();
  private Set<String> accepted = new LinkedHashSet<>();
  private int bad;
  private int excused;

  void run(String session) {
    rest = session;
    while (true) {
      int end = rest.indexOf("\r\n");
      if (end < 0 || bad >= SmtpSession.BAD_COMMANDS_MAX) {
        return;
      }
      String line = rest.substring(0, end);
      rest = rest.substring(end + 2);
      if (!command(line)) {
        return;
      }
    }
  }

  /** Executes one line. Returns false if the session is over. */
  private boolean command(String line) {
    if (line.matches("(?s)[!-9;-\\x7f]+:.*")) {
      return false; // A header field.
    }
    if (line.chars().anyMatch(c -> (c < ' ' && c != '\t') || c == 0x7f)) {
      bad++;
      return true;
    }
    String upper = line.replace('\t', ' ').strip().toUpperCase(Locale.ROOT);
    String[] words = upper.split(" +", 2);
    String argument = words.length > 1 ? words[1] : "";
    if (argument.chars().anyMatch(c -> c >= 0x80) && !words[0].matches("EHLO|HELO")) {
      bad++; // Generated non-ASCII bytes are never valid UTF-8.
      return true;
    }
    switch (words[0]) {
      case "EHLO", "HELO" -> {
        if (!argument.isEmpty()) {
          excused = 0;
          reset();
        } else {
          bad++;
        }
      }
      case "MAIL" -> mail(argument);
      case "RCPT" -> recipient(argument);
      case "DATA" -> {
        return data(argument);
      }
      case "BDAT" -> {
        return chunk(argument);
      }
      case "RSET" -> {
        if (argument.isEmpty()) {
          excused = 0;
          reset();
        } else {
          bad++;
        }
      }
      case "NOOP" -> {}
      case "VRFY" -> bad += argument.isEmpty() ? 1 : 0;
      case "QUIT" -> {
        return false;
      }
      default -> bad++;
    }
    return true;
  }

  private void mail(String argument) {
    excused = MAX_RECIPIENTS + 1;
    if (mail) {
      bad++;
    } else if (argument.matches(
        "FROM:<[AE]@(EXAMPLE.COM|EVIL.EXAMPLE)>( BODY=8BITMIME SMTPUTF8)?")) {
      mail = true;
      excused = 0;
    } else if (!argument.equals("FROM:<> SIZE=99999999999")) {
      bad++;
    }
  }

  private void recipient(String argument) {
    if (!mail) {
      withoutMail();
    } else if (chunking) {
      bad++;
    } else if (argument.matches("TO:<[BCV]@(EXAMPLE.NET|EVIL.EXAMPLE)>")) {
      accepted.add(argument.substring(4, argument.length() - 1).toLowerCase(Locale.ROOT));
    } else if (argument.equals("TO:<X>")) {
      accepted.add("x@mx.example");
    } else if (!argument.startsWith("TO:")) {
      bad++;
    }
  }

  private void withoutMail() {
    if (excused > 0) {
      excused--;
    } else {
      bad++;
    }
  }

  private boolean data(String argument) {
    if (argument.isEmpty() && !mail) {
      withoutMail();
      return true;
    }
    if (!argument.isEmpty() || chunking || accepted.isEmpty()) {
      if (argument.isEmpty() && chunking) {
        reset();
      }
      bad++;
      return true;
    }
    String content = "\r\n" + rest; // The terminator can start with the CRLF of DATA.
    int end = content.indexOf("\r\n.\r\n");
    if (end < 0) {
      return false;
    }
    rest = content.substring(end + 5);
    finish(content.substring(2, Math.max(2, end)) + "\r\n");
    return true;
  }

  private boolean chunk(String argument) {
    if (!argument.matches("\\d{1,18}( +LAST)?")) {
      return false;
    }
    boolean last = argument.endsWith("LAST");
    int size = Integer.parseInt(argument.replace("LAST", "").strip());
    if (size > rest.length()) {
      return false;
    }
    String chunk = rest.substring(0, size);
    rest = rest.substring(size);
    if (!mail) {
      withoutMail();
      return true;
    }
    if (accepted.isEmpty()) {
      bad++;
      return true;
    }
    chunking = true;
    chunks.append(chunk);
    String whole = chunks.toString();
    boolean openEnd = whole.endsWith("\r") && !last;
    if (!clean(openEnd ? whole.substring(0, whole.length() - 1) : whole)) {
      bad = 0;
      reset();
    } else if (last) {
      finish(whole);
    }
    return true;
  }

  private void finish(String content) {
    if (clean(content)) {
      recipients.add(List.copyOf(accepted));
    }
    bad = 0;
    reset();
  }

  private static boolean clean(String content) {
    String text = content.replace("\r\n", "");
    return text.indexOf('\r') < 0 && text.indexOf('\n') < 0 && text.indexOf('\0') < 0;
  }

  private void reset() {
    mail = false;
    chunking = false;
    chunks = new StringBuilder();
    accepted = new LinkedHashSet<>();
  }
}
