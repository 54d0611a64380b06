package io.mailraft.ingress.http.ses;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import io.mailraft.http.json.JsonReader;
import io.mailraft.http.json.RequestFingerprint;
import io.mailraft.http.server.ApiException;
import io.mailraft.http.server.ErrorFormat;
import io.mailraft.http.server.HttpCall;
import io.mailraft.ingress.http.form.FormField;
import io.mailraft.ingress.http.form.FormReader;
import io.mailraft.ingress.http.submission.HttpSubmissionContext;
import io.mailraft.ingress.http.submission.RefusalLog;
import io.mailraft.ingress.http.submission.RequestPreconditions;
import io.mailraft.mail.InputException;
import io.mailraft.mail.spool.Spool;
import io.mailraft.mail.spool.SpoolFile;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.runtime.json.Json;
import io.mailraft.runtime.memory.HeapReservation;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/** The calls of version 1, which all have one path, and SendEmail of version 2. */
record SendEndpoints(HttpSubmissionContext context, Spool spools, SesQuota quota) {
  private static final int ACTION_CHARS_MAX = 100;

  /** Serves {@code POST /}. The field {@code Action} names the call. */
  void v1(HttpCall exchange, RefusalLog log) throws IOException, QueueException {
    RequestPreconditions.form(exchange, context);
    String action;
    Map<String, String> result;
    try (HeapReservation heap = context.heap().share(exchange.clientName());
        SpoolFile spool = spools.begin()) {
      List<FormField> form = FormReader.read(exchange, spool, heap, context.maxMessageBytes());
      SesRequest request = SesRequest.ofForm(form, heap);
      action =
          request
              .take("Action")
              .orElseThrow(() -> InputException.field("Action", "is missing"))
              .string(ACTION_CHARS_MAX, heap);
      result =
          switch (action) {
            case "SendEmail" ->
                submit(
                    exchange, request, SesRequest.Names.SEND_EMAIL, fingerprint(form), heap, log);
            case "SendRawEmail" ->
                submit(
                    exchange,
                    request,
                    SesRequest.Names.SEND_RAW_EMAIL,
                    fingerprint(form),
                    heap,
                    log);
            case "GetSendQuota" -> quota.sendQuota(exchange);
            default ->
                throw new ApiException(
                    HttpStatus.BAD_REQUEST,
                    ErrorFormat.UNSUPPORTED_CALL,
                    "Mailraft does not support the call %s; it has SendEmail, SendRawEmail and GetSendQuota"
                        .formatted(InputException.quoted(action)));
          };
    }
    exchange.respond(HttpStatus.OK, MediaType.XML_UTF_8, QueryResponse.result(action, result));
  }

  private static byte[] fingerprint(List<FormField> form) throws IOException {
    Hasher hash = Hashing.sha256().newHasher();
    for (FormField field : form) {
      field.addTo(hash);
    }
    return hash.hash().asBytes();
  }

  /** Serves {@code POST /v2/email/outbound-emails}. */
  void v2(HttpCall exchange, RefusalLog log) throws IOException, QueueException {
    RequestPreconditions.check(
        exchange,
        context,
        type -> type.subtype().contains("json"),
        "Content-Type: application/json");
    Map<String, String> result;
    try (HeapReservation heap = context.heap().share(exchange.clientName());
        SpoolFile spool = spools.begin();
        JsonReader reader =
            new JsonReader(exchange.body(), spool, heap, context.maxMessageBytes())) {
      RequestFingerprint fingerprint = reader.fingerprint();
      SesRequest request = SesRequest.ofJson(reader, heap);
      result = submit(exchange, request, SesRequest.Names.V2, fingerprint.value(), heap, log);
    }
    exchange.json(HttpStatus.OK, Json.of(result));
  }

  /** Returns the result after a majority of nodes has the message on disk (I1). */
  private Map<String, String> submit(
      HttpCall exchange,
      SesRequest request,
      SesRequest.Names names,
      byte[] fingerprint,
      HeapReservation heap,
      RefusalLog log)
      throws IOException, QueueException {
    MessageId id = new SesEmail(request, names, context, heap).submit(exchange, fingerprint, log);
    log.onAccepted();
    return Map.of("MessageId", id.toString());
  }
}
