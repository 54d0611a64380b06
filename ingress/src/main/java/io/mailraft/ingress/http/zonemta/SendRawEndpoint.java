package io.mailraft.ingress.http.zonemta;

import io.mailraft.http.server.HttpCall;
import io.mailraft.ingress.compose.MailEnvelope;
import io.mailraft.ingress.http.submission.ApiClient;
import io.mailraft.ingress.http.submission.HeaderEnvelope;
import io.mailraft.ingress.http.submission.HttpSubmissionContext;
import io.mailraft.ingress.http.submission.RefusalLog;
import io.mailraft.ingress.http.submission.RequestPreconditions;
import io.mailraft.ingress.http.submission.StreamedSubmission;
import io.mailraft.ingress.submission.SubmissionOptions;
import io.mailraft.mail.InputException;
import io.mailraft.mail.InputException.Fault;
import io.mailraft.mail.address.AddressLimit;
import io.mailraft.mail.smtp.DsnOptions;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.runtime.memory.HeapReservation;
import java.io.IOException;

/**
 * POST /send-raw: submits a complete message. The envelope is in the query or in the header fields.
 */
record SendRawEndpoint(HttpSubmissionContext context) implements RefusalLog.Call {
  @Override
  public void serve(HttpCall exchange, RefusalLog log) throws IOException, QueueException {
    RequestPreconditions.check(
        exchange,
        context,
        type ->
            type.type().equals("message")
                && (type.subtype().equals("rfc822") || type.subtype().equals("global")),
        "Content-Type: message/rfc822");
    ApiClient client = RequestPreconditions.sender(exchange, context, log);
    try (HeapReservation heap = context.heap().share(exchange.clientName())) {
      submit(exchange, client, heap, log);
    }
  }

  private void submit(HttpCall exchange, ApiClient client, HeapReservation heap, RefusalLog log)
      throws IOException, QueueException {
    // The query is checked before the body is read.
    HeaderEnvelope envelope =
        new HeaderEnvelope(
            exchange.query("from"),
            exchange.queries("to"),
            AddressLimit.of(context.maxRecipients(), heap));
    try (StreamedSubmission submission =
        new StreamedSubmission(context, client, SubmissionOptions.NONE, true, heap)) {
      submission.copy(exchange.body());
      if (submission.isEmpty()) {
        throw new InputException(Fault.INVALID_CONTENT, "the body is empty");
      }
      submission.end();
      MailEnvelope mail = envelope.with(submission.headerFields());
      log.onEnvelope(mail);
      MessageId id = submission.commit(mail, DsnOptions.NONE);
      log.onAccepted();
      // The response follows the return of commit: a majority now has the message on disk (I1).
      SubmissionSupport.respond(exchange, mail, id);
    }
  }
}
