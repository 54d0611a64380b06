package io.mailraft.feedback.report;

import io.mailraft.queue.model.MessageId;

/** Calls the parsers of this package for the list in {@code ForeignParsers}. */
public final class ReportParsers {

  private static final byte[] KEY = new byte[32];

  private ReportParsers() {}

  public static Object report(byte[] message) {
    ReportParser.describe(message);
    ReportParser.attachedMessage(message);
    return ReportParser.parse(message);
  }

  public static Object returnPath(String localPart) {
    return ReturnPath.verify(localPart, KEY);
  }

  /** Searches a text for a valid return path, as for a complaint. */
  public static boolean returnPathInText(String text) {
    return ReturnPath.find(text, KEY, _ -> true).isPresent();
  }

  public static String signedReturnPath() {
    return new ReturnPath(new MessageId(1, 0), 1, 1).sign(KEY);
  }
}
