/**
 * Reports about delivered mail: bounces and complaints that arrive by mail.
 *
 * <p>{@link io.mailraft.feedback.report.SignedReturnPaths} gives each delivery an envelope sender
 * that identifies it (VERP). {@link io.mailraft.feedback.report.ReportSubmission} receives the mail
 * to these addresses from an SMTP listener, {@link io.mailraft.feedback.report.ReportParser} reads
 * it, and {@link io.mailraft.feedback.report.ReportProcessor} adds it to the timeline of the
 * delivery and forwards it.
 */
@NullMarked
package io.mailraft.feedback.report;

import org.jspecify.annotations.NullMarked;
