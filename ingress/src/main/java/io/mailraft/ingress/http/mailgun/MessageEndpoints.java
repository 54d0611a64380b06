package io.mailraft.ingress.http.mailgun;

import com.google.common.collect.Iterables;
import com.linecorp.armeria.common.HttpStatus;
import io.mailraft.config.value.DomainName;
import io.mailraft.http.server.HttpCall;
import io.mailraft.ingress.compose.MailEnvelope;
import io.mailraft.ingress.compose.MessageDraft;
import io.mailraft.ingress.compose.MessageDraftBuilder;
import io.mailraft.ingress.compose.MessageDraftBuilder.AddressField;
import io.mailraft.ingress.http.form.FormReader;
import io.mailraft.ingress.http.submission.ApiClient;
import io.mailraft.ingress.http.submission.DraftSubmitter;
import io.mailraft.ingress.http.submission.HeaderEnvelope;
import io.mailraft.ingress.http.submission.HttpSubmissionContext;
import io.mailraft.ingress.http.submission.RawMessage;
import io.mailraft.ingress.http.submission.RefusalLog;
import io.mailraft.ingress.http.submission.RequestPreconditions;
import io.mailraft.mail.InputException;
import io.mailraft.mail.header.HeaderField;
import io.mailraft.mail.header.HeaderFields;
import io.mailraft.mail.header.HeaderWriter;
import io.mailraft.mail.header.ProviderField;
import io.mailraft.mail.spool.Spool;
import io.mailraft.mail.spool.SpoolFile;
import io.mailraft.queue.model.QueueException;
import io.mailraft.runtime.json.Json;
import io.mailraft.runtime.memory.HeapReservation;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/** The calls that send mail: {@code POST /v3/DOMAIN/messages} and {@code messages.mime}. */
record MessageEndpoints(HttpSubmissionContext context, Spool spools) {
  /**
   * Request whose form has been read.
   *
   * @param idDomain right side of the Message-IDs that are generated
   */
  record Request(
      HttpCall exchange,
      ApiClient client,
      MessageForm form,
      String idDomain,
      HeapReservation heap,
      RefusalLog log) {

    /** Returns a Message-ID in brackets. */
    String messageId(UUID unique) {
      return "<" + unique + "@" + idDomain + ">";
    }
  }

  /** Submission of the mail of a request. */
  @FunctionalInterface
  private interface Submission {
    /** Returns the Message-ID after a majority of nodes has the mail on disk (I1). */
    String submit(Request request) throws IOException, QueueException;
  }

  void send(HttpCall exchange, RefusalLog log) throws IOException, QueueException {
    serve(exchange, log, this::submitFields);
  }

  void sendMime(HttpCall exchange, RefusalLog log) throws IOException, QueueException {
    serve(exchange, log, this::submitMime);
  }

  private void serve(HttpCall exchange, RefusalLog log, Submission submission)
      throws IOException, QueueException {
    RequestPreconditions.form(exchange, context);
    String id;
    try (HeapReservation heap = context.heap().share(exchange.clientName());
        SpoolFile spool = spools.begin()) {
      MessageForm form =
          new MessageForm(FormReader.read(exchange, spool, heap, context.maxMessageBytes()));
      String idDomain = DomainName.of(exchange.path("domain")).orElse(context.hostname());
      // The list of refusals has the addresses also if the account is suspended.
      log.onAddresses(form.addresses("from", heap), form.addresses(MessageForm.TO, heap));
      ApiClient client = RequestPreconditions.sender(exchange, context, log);
      id = submission.submit(new Request(exchange, client, form, idDomain, heap, log));
      log.onAccepted();
    }
    // Clients compare the status and the first word of the text.
    exchange.json(
        HttpStatus.OK, Json.of(Json.object().put("id", id).put("message", "Queued. Thank you.")));
  }

  private String submitFields(Request request) throws IOException, QueueException {
    if (!request.form().all(MessageForm.VARIABLES).isEmpty()) {
      try (SpoolFile values = spools.begin()) {
        return new Batch(context, request, values).submit();
      }
    }
    MessageDraftBuilder builder = new MessageDraftBuilder(context.maxRecipients(), request.heap());
    for (MessageForm.Field to : request.form().all(MessageForm.TO)) {
      builder.addresses(AddressField.TO, to.value());
    }
    MailgunOptions options = new MailgunOptions(context.clock());
    String id = request.messageId(UUID.randomUUID());
    MessageDraft draft =
        request.form().draft(builder, options, Substitution.NONE, id, request.heap());
    if (options.isTest(draft.providerFields())) {
      draft.check();
    } else {
      DraftSubmitter.submit(
          draft,
          context,
          request.client(),
          options.build(Optional.empty()),
          request.heap(),
          request.log());
    }
    return draft.messageId();
  }

  private String submitMime(Request request) throws IOException, QueueException {
    MailgunOptions options = new MailgunOptions(context.clock());
    List<HeaderField> added = request.form().readForMime(options, request.heap());
    List<MessageForm.Field> files = request.form().all("message");
    if (files.size() != 1) {
      throw InputException.field("message", "one MIME message is required; found " + files.size());
    }
    // Unlike other APIs, Mailgun never takes the recipients from the header section.
    List<String> to = request.form().addresses(MessageForm.TO, request.heap());
    if (to.isEmpty()) {
      throw InputException.field(MessageForm.TO, "is missing; name all recipients, including Bcc");
    }
    RawMessage message = withFields(added, files.getFirst().value().open(), request.heap());
    String id = message.messageId(request.messageId(UUID.randomUUID()));
    MailEnvelope mail =
        message.envelope(
            request.form().addresses("from", request.heap()).stream().findFirst(),
            to,
            new HeaderEnvelope.Names("from", MessageForm.TO));
    if (!options.isTest(message.providerFields())) {
      message.submit(mail, request.client(), options.build(Optional.empty()), request.log());
    }
    return id;
  }

  /** Returns a MIME message with further header fields at its start. */
  private RawMessage withFields(List<HeaderField> added, InputStream mime, HeapReservation heap)
      throws IOException {
    HeaderWriter writer = new HeaderWriter();
    Map<String, HeaderField> single = new HashMap<>();
    for (HeaderField field : added) {
      writer.add(field.path(), field.name(), field.encoded());
      if (ProviderField.of(field.name()).isEmpty()) {
        single.put(field.lowerCaseName(), field);
      }
    }
    InputStream all = new SequenceInputStream(new ByteArrayInputStream(writer.bytes()), mime);
    RawMessage message = new RawMessage("message", all, context, heap);
    for (HeaderFields.Field own : Iterables.skip(message.headers(), added.size())) {
      HeaderField repeated = single.get(own.lowerCaseName());
      if (repeated != null) {
        throw InputException.field(repeated.path(), "the MIME message has this field; remove one");
      }
    }
    return message;
  }
}
