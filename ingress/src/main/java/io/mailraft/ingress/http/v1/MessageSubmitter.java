package io.mailraft.ingress.http.v1;

import io.mailraft.http.json.JsonReader;
import io.mailraft.http.json.RequestFingerprint;
import io.mailraft.ingress.compose.MessageDraft;
import io.mailraft.ingress.compose.MessageDraftReader;
import io.mailraft.ingress.http.submission.ApiClient;
import io.mailraft.ingress.http.submission.DraftSubmitter;
import io.mailraft.ingress.http.submission.HttpSubmissionContext;
import io.mailraft.ingress.http.submission.RefusalLog;
import io.mailraft.mail.address.AddressLimit;
import io.mailraft.mail.spool.Spool;
import io.mailraft.mail.spool.SpoolFile;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.RequestKey;
import io.mailraft.runtime.memory.HeapReservation;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/** Submitter of messages in a JSON format, including their submission options. */
public final class MessageSubmitter {
  private final HttpSubmissionContext context;
  private final Spool spools;
  private final Format format;

  /** Format of a message. */
  @FunctionalInterface
  public interface Format {
    /** Returns a reader for the fields of one message that Nodemailer does not have. */
    ApiFieldReader options(JsonReader reader, ApiClient client);
  }

  public MessageSubmitter(HttpSubmissionContext context, Spool spools, Format format) {
    this.context = context;
    this.spools = spools;
    this.format = format;
  }

  /** Creates a submitter of messages in the format of {@code POST /v1/messages}. */
  static MessageSubmitter v1(
      HttpSubmissionContext context, Spool spools, Supplier<Set<String>> zones) {
    return new MessageSubmitter(
        context,
        spools,
        (reader, client) -> new SubmissionOptionsReader(reader, context, client, zones));
  }

  /**
   * Message that was committed to the queue.
   *
   * @param sendAt requested time of delivery, if one was given
   */
  public record Submitted(DraftSubmitter.Submitted submission, Optional<Instant> sendAt) {
    /** Returns the result after the commit of a staged message has returned this id. */
    Submitted committedAs(MessageId id) {
      return new Submitted(new DraftSubmitter.Submitted(submission.mail(), id), sendAt);
    }
  }

  /**
   * Submits a message. Returns after a majority of nodes has the message on disk (I1).
   *
   * @param body JSON document
   * @param idempotencyKey key of the request, if it has one
   * @param heap heap reservation for the parsed document
   * @param log receives the envelope
   */
  public Submitted submit(
      InputStream body,
      ApiClient client,
      Optional<IdempotencyKeyHeader> idempotencyKey,
      HeapReservation heap,
      RefusalLog log)
      throws IOException, QueueException {
    try (SpoolFile spool = spools.begin();
        JsonReader reader = new JsonReader(body, spool, heap, context.maxMessageBytes())) {
      Optional<RequestFingerprint> fingerprint = idempotencyKey.map(_ -> reader.fingerprint());
      ApiFieldReader optionsReader = format.options(reader, client);
      MessageDraft draft =
          MessageDraftReader.read(
              reader, AddressLimit.of(context.maxRecipients(), heap), optionsReader);
      Optional<RequestKey> key =
          idempotencyKey.flatMap(header -> fingerprint.map(hash -> header.with(hash.value())));
      DraftSubmitter.Submitted submission =
          DraftSubmitter.submit(draft, context, client, optionsReader.options(key), heap, log);
      return new Submitted(submission, optionsReader.sendAtGiven());
    }
  }

  /** Returns a submitter whose message waits for {@link StagedMessage#commit}. */
  MessageSubmitter staging(StagedMessage message) {
    return new MessageSubmitter(context.staging(message, message::onCharge), spools, format);
  }
}
