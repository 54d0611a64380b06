package io.mailraft.ingress.http.submission;

import io.mailraft.ingress.compose.MailEnvelope;
import io.mailraft.ingress.compose.MessageDraft;
import io.mailraft.ingress.submission.SubmissionOptions;
import io.mailraft.mail.address.AddressLimit;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.runtime.memory.HeapReservation;
import java.io.IOException;
import java.util.Optional;

/** Submitter of messages that a client has described by fields. */
public final class DraftSubmitter {
  private DraftSubmitter() {}

  /**
   * Message that was committed to the queue.
   *
   * @param mail envelope
   * @param id id of the message, or of the earlier one that the request repeats
   */
  public record Submitted(MailEnvelope mail, MessageId id) {}

  /**
   * Composes a message and submits it. Returns after a majority of nodes has the message on disk
   * (I1).
   *
   * @param heap heap reservation for the envelope
   * @param log receives the envelope
   * @throws QueueException if the queue rejected the message, or if the result is unknown
   * @throws IOException if the message is invalid or cannot be read
   */
  public static Submitted submit(
      MessageDraft draft,
      HttpSubmissionContext context,
      ApiClient client,
      SubmissionOptions options,
      HeapReservation heap,
      RefusalLog log)
      throws IOException, QueueException {
    draft.check();
    Optional<MailEnvelope> named = draft.envelope();
    if (named.isPresent()) {
      log.onEnvelope(named.get());
      StreamedSubmission.check(named.get(), draft.dsn(), context);
      Optional<Submitted> earlier = findRepeated(named.get(), context, options);
      if (earlier.isPresent()) {
        return earlier.get();
      }
    }
    try (StreamedSubmission submission =
        new StreamedSubmission(context, client, options, named.isEmpty(), heap)) {
      submission.copy(draft);
      submission.end();
      MailEnvelope mail =
          named.isPresent()
              ? named.get()
              : HeaderEnvelope.of(
                  submission.headerFields(), AddressLimit.of(context.maxRecipients(), heap));
      if (named.isEmpty()) {
        // For a raw message, the envelope is known only after its header fields are read.
        log.onEnvelope(mail);
        StreamedSubmission.check(mail, draft.dsn(), context);
        Optional<Submitted> earlier = findRepeated(mail, context, options);
        if (earlier.isPresent()) {
          return earlier.get();
        }
      }
      return new Submitted(mail, submission.commit(mail, draft.dsn()));
    }
  }

  /**
   * Returns the result of an earlier request with the same idempotency key, if this node knows it.
   */
  private static Optional<Submitted> findRepeated(
      MailEnvelope mail, HttpSubmissionContext context, SubmissionOptions options)
      throws QueueException {
    return context.context().known(options).map(id -> new Submitted(mail, id));
  }
}
