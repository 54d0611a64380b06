package io.mailraft.feedback.report;

import com.fasterxml.jackson.core.JsonToken;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.server.ServerBuilder;
import io.mailraft.config.address.MailAddress;
import io.mailraft.config.node.AccessRight;
import io.mailraft.http.json.JsonReader;
import io.mailraft.http.server.ApiException;
import io.mailraft.http.server.BlockingCalls;
import io.mailraft.http.server.HttpCall;
import io.mailraft.ingress.http.submission.HttpSubmissionContext;
import io.mailraft.ingress.http.submission.LongReads;
import io.mailraft.ingress.http.submission.QueueAccess;
import io.mailraft.ingress.http.submission.RequestPreconditions;
import io.mailraft.ingress.http.submission.SubmissionEndpoints;
import io.mailraft.ingress.http.v1.MessageOperationEndpoints;
import io.mailraft.ingress.http.v1.ProblemDetails;
import io.mailraft.ingress.http.v1.QueryParameters;
import io.mailraft.mail.InputException;
import io.mailraft.mail.InputException.Fault;
import io.mailraft.mail.spool.Spool;
import io.mailraft.mail.spool.SpoolFile;
import io.mailraft.queue.model.ListedDelivery;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.MessageSummary;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.query.MessageHistory;
import io.mailraft.queue.query.QueueBrowser;
import io.mailraft.runtime.json.Json;
import io.mailraft.runtime.memory.HeapReservation;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * POST /v1/messages/{id}/complaint: records a spam complaint that an application has received. It
 * counts for the complaint rate of the account, unlike an unsubscription.
 */
public final class ComplaintEndpoint implements BlockingCalls.Call {
  private static final int BODY_BYTES_MAX = 4 << 10;
  private static final int RECIPIENT_CHARS_MAX = 320;
  private static final int REASON_CHARS_MAX = 200;
  private static final String REASON = "complaint";

  private final HttpSubmissionContext context;
  private final Spool spools;
  private final QueueAccess access;
  private final ReportRecorder recorder;

  private ComplaintEndpoint(SubmissionEndpoints shared, ReportRecorder recorder) {
    this.context = shared.context();
    this.spools = shared.spools();
    this.access = shared.access();
    this.recorder = recorder;
  }

  /** Registers the call with a server. */
  public static void register(
      ServerBuilder server, SubmissionEndpoints shared, ReportRecorder recorder) {
    server
        .route()
        .post("/v1/messages/{id}/complaint")
        .build(
            shared.service(
                AccessRight.OPERATE,
                new ComplaintEndpoint(shared, recorder),
                ProblemDetails.FORMAT));
  }

  private record Complaint(String recipient, String reason) {}

  @Override
  public void serve(HttpCall exchange) throws IOException, QueueException {
    QueryParameters.of(exchange);
    RequestPreconditions.json(exchange, context);
    Complaint complaint = read(exchange);
    String text = exchange.path("id");
    Optional<MessageId> id = MessageOperationEndpoints.parse(text);
    MessageHistory history = access.changeable(exchange, id, "record complaint");
    Optional<MessageSummary> message = id.flatMap(history::message);
    if (message.isEmpty()) {
      throw QueueAccess.notFound(text);
    }
    ListedDelivery delivery =
        find(exchange, message.get().id(), complaint.recipient())
            .orElseThrow(() ->
                notFound(
                    "the message has no recipient "
                        + InputException.quoted(complaint.recipient())));
    recorder.complaint(message.get(), delivery, complaint.reason());
    exchange.json(
        HttpStatus.OK,
        Json.of(
            new Recorded(
                message.get().id().toString(), delivery.seq(), delivery.delivery().getAddress())));
  }

  private static ApiException notFound(String text) {
    return new ApiException(HttpStatus.NOT_FOUND, "NotFound", text);
  }

  private Complaint read(HttpCall exchange) throws IOException {
    String recipient = "";
    String reason = REASON;
    try (HeapReservation heap = context.heap().share(exchange.clientName());
        SpoolFile spool = spools.begin();
        JsonReader reader = new JsonReader(exchange.body(), spool, heap, BODY_BYTES_MAX)) {
      if (reader.next() != JsonToken.START_OBJECT) {
        throw new InputException(
            Fault.INVALID_CONTENT,
            "the body must be an object such as {\"recipient\": \"ada@example.com\"}");
      }
      while (reader.next() != JsonToken.END_OBJECT) {
        String field = reader.name();
        reader.next();
        switch (field) {
          case "recipient" -> recipient = reader.text().string(RECIPIENT_CHARS_MAX);
          case "reason" -> reason = reader.text().string(REASON_CHARS_MAX);
          default -> throw reader.invalid("is unknown; known are recipient and reason");
        }
      }
      reader.end();
    }
    if (recipient.isEmpty()) {
      throw InputException.field("recipient", "is missing; give the address that complained");
    }
    return new Complaint(recipient, reason);
  }

  private Optional<ListedDelivery> find(HttpCall exchange, MessageId id, String recipient)
      throws ApiException {
    try (LongReads.Read read = access.beginRead(exchange)) {
      return find(access.operable(exchange, read), id, recipient);
    }
  }

  private static Optional<ListedDelivery> find(
      QueueBrowser browser, MessageId id, String recipient) {
    String wanted = MailAddress.key(recipient);
    int next = 1;
    List<ListedDelivery> page;
    do {
      page = browser.deliveries(id, next, QueueBrowser.PAGE_MAX);
      for (ListedDelivery delivery : page) {
        if (wanted.equals(MailAddress.key(delivery.delivery().getAddress()))) {
          return Optional.of(delivery);
        }
      }
      next = page.isEmpty() ? next : page.getLast().seq() + 1;
    } while (page.size() == QueueBrowser.PAGE_MAX);
    return Optional.empty();
  }

  private record Recorded(String id, int seq, String recipient) {}
}
