package io.mailraft.ingress.http.zonemta;

import io.mailraft.http.json.JsonReader;
import io.mailraft.http.server.HttpCall;
import io.mailraft.ingress.compose.MessageDraft;
import io.mailraft.ingress.compose.MessageDraftReader;
import io.mailraft.ingress.http.submission.ApiClient;
import io.mailraft.ingress.http.submission.DraftSubmitter;
import io.mailraft.ingress.http.submission.HttpSubmissionContext;
import io.mailraft.ingress.http.submission.RefusalLog;
import io.mailraft.ingress.http.submission.RequestPreconditions;
import io.mailraft.ingress.submission.SubmissionOptions;
import io.mailraft.mail.address.AddressLimit;
import io.mailraft.mail.spool.Spool;
import io.mailraft.mail.spool.SpoolFile;
import io.mailraft.queue.model.QueueException;
import io.mailraft.runtime.memory.HeapReservation;
import java.io.IOException;

/** POST /send: submits a message in JSON. */
record SendEndpoint(HttpSubmissionContext context, Spool spools) implements RefusalLog.Call {
  @Override
  public void serve(HttpCall exchange, RefusalLog log) throws IOException, QueueException {
    RequestPreconditions.json(exchange, context);
    ApiClient client = RequestPreconditions.sender(exchange, context, log);
    try (HeapReservation heap = context.heap().share(exchange.clientName());
        SpoolFile spool = spools.begin();
        JsonReader reader =
            new JsonReader(exchange.body(), spool, heap, context.maxMessageBytes())) {
      MessageDraft draft =
          MessageDraftReader.read(reader, AddressLimit.of(context.maxRecipients(), heap));
      DraftSubmitter.Submitted submitted =
          DraftSubmitter.submit(draft, context, client, SubmissionOptions.NONE, heap, log);
      log.onAccepted();
      // The response follows the return of submit: a majority now has the message on disk (I1).
      SubmissionSupport.respond(exchange, submitted.mail(), submitted.id());
    }
  }
}
