package io.mailraft.ingress.smtp;

import io.mailraft.ingress.submission.RefusedMessage;
import io.mailraft.ingress.submission.SubmissionContext;
import java.util.ArrayList;
import java.util.List;

/**
 * Refusal of a MAIL command. A client that pipelines names its recipients anyway (RFC 2920 3.1), so
 * the refusal can be found by them. Used only by the thread of the session.
 */
final class RefusedMail {
  /** Limit of the recipients that wait in the session. Further ones make another entry. */
  private static final int RECIPIENTS_MAX = 50;

  private final SubmissionContext context;
  private final RefusedMessage refusal;
  private final List<String> recipients = new ArrayList<>();
  private boolean recorded;

  RefusedMail(SubmissionContext context, RefusedMessage refusal) {
    this.context = context;
    this.refusal = refusal;
  }

  void addRecipient(String address) {
    recipients.add(address);
    if (recipients.size() == RECIPIENTS_MAX) {
      flush();
    }
  }

  /** Records the refusal with the recipients since the last call. */
  void flush() {
    if (!recorded || !recipients.isEmpty()) {
      context.onRefused(refusal.withRecipients(recipients));
      recipients.clear();
      recorded = true;
    }
  }
}
