package io.mailraft.feedback.report;

import java.util.List;

/** Calls the former and the present parser of reports. */
public final class FormerReports {
  private FormerReports() {}

  public static List<String> both(byte[] message) {
    return List.of(
        FormerReportParser.parse(message) + " " + FormerReportParser.attachedMessage(message),
        ReportParser.parse(message) + " " + ReportParser.attachedMessage(message));
  }
}
