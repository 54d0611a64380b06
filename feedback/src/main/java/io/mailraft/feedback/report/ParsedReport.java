package io.mailraft.feedback.report;

import io.mailraft.api.log.ReportKind;

/**
 * Content of a report.
 *
 * @param kind bounce, complaint, or other
 * @param host host or provider that reports; empty if unknown
 * @param reply for a bounce, the reply of the refusing host: enhanced code and text, or more; for
 *     others a description
 * @param finalRecipient address that was refused permanently; empty if the report names none
 */
record ParsedReport(ReportKind kind, String host, String reply, String finalRecipient) {

  /** Creates a report that names no permanently refused address. */
  ParsedReport(ReportKind kind, String host, String reply) {
    this(kind, host, reply, "");
  }
}
