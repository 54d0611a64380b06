package io.mailraft.node.adapter;

import com.google.protobuf.ByteString;
import io.mailraft.api.log.OutcomeKind;
import io.mailraft.delivery.AttemptDetails;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.MessageContentReader;
import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.OutcomeSink;
import io.mailraft.queue.QueueClaims;
import io.mailraft.queue.model.ClaimedDelivery;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.ReplyCategories;
import io.mailraft.queue.replica.MessageContent;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Adapter between the queue and delivery. Converts claims to the types of delivery, and outcomes to
 * the types of the queue, because neither module imports the other.
 */
public final class QueueDeliveryAdapter implements MessageContentReader, OutcomeSink {
  private final QueueClaims queue;
  private final Consumer<Outcome> onOutcome;

  public QueueDeliveryAdapter(QueueClaims queue, Consumer<Outcome> onOutcome) {
    this.onOutcome = onOutcome;
    this.queue = queue;
  }

  /** Converts claims to the type of delivery. */
  public List<Claim> claims(List<ClaimedDelivery> claimed) {
    return new ClaimConverter(this, queue.accounts(), queue::weight).claims(claimed);
  }

  @Override
  public OpenContent open(String messageId) throws IOException {
    MessageContent content;
    try {
      content = queue.open(MessageId.parse(messageId));
    } catch (QueueException e) {
      throw new IOException(e.getMessage(), e);
    }
    return new OpenContent() {
      @Override
      public byte[] next() throws IOException {
        try {
          return content.next();
        } catch (QueueException e) {
          throw new IOException(e.getMessage(), e);
        }
      }

      @Override
      public void close() {
        // Nothing stays open between two chunks.
      }
    };
  }

  @Override
  public void report(Outcome outcome, Duration took) {
    report(outcome);
    AttemptLog.attempted(outcome, took);
  }

  @Override
  public void report(Outcome outcome) {
    Claim claim = outcome.claim();
    io.mailraft.api.log.Outcome.Builder report =
        io.mailraft.api.log.Outcome.newBuilder()
            .setId(idOf(claim))
            .setSeq(claim.seq())
            .setReply(outcome.reply())
            .setReceiver(outcome.receiver());
    switch (outcome) {
      case Outcome.Delivered delivered ->
          report
              .setKind(OutcomeKind.DELIVERED)
              .setSource(delivered.source())
              .setHost(delivered.host());
      case Outcome.Deferred deferred ->
          report
              .setKind(OutcomeKind.DEFERRED)
              .setCategory(ReplyCategories.stored(deferred.category()))
              .setSource(deferred.source())
              .setHost(deferred.host())
              .setNextZone(deferred.nextZone().orElse(""))
              .setUncountedMillis(claim.uncounted().toMillis())
              .setDelayMillis(deferred.delay().toMillis());
      case Outcome.Bounced bounced ->
          report
              .setKind(OutcomeKind.BOUNCED)
              .setAddressUnknown(bounced.addressUnknown())
              .setCategory(ReplyCategories.stored(bounced.category()))
              .setSource(bounced.source())
              .setHost(bounced.host());
      case Outcome.Expired expired ->
          report
              .setKind(OutcomeKind.EXPIRED)
              .setCategory(ReplyCategories.stored(expired.category()))
              .setSource(expired.source())
              .setHost(expired.host());
      case Outcome.Suppressed(Claim _, String _, boolean optedOut) ->
          report.setKind(OutcomeKind.SUPPRESSED).setOptedOut(optedOut);
      case Outcome.Returned(Claim _, String _, Outcome.Reassignment onward) -> {
        report.setKind(OutcomeKind.RETURNED);
        switch (onward) {
          case Outcome.ToAny() -> {
            // The report has no field for it.
          }
          case Outcome.ToZone(String zone) -> report.setNextZone(zone);
          case Outcome.ToSource(String source) -> report.setSource(source);
          case Outcome.ToNode(int number) -> report.setNextNode(number);
          case Outcome.ToOthers() -> report.setUnfit(true);
        }
      }
    }
    outcome.details().ifPresent(details -> report.setAttempt(attempt(details)));
    queue.report(claim.epoch(), report.build());
    onOutcome.accept(outcome);
  }

  @Override
  public CompletableFuture<Void> written() {
    return queue.outcomesWritten();
  }

  private static io.mailraft.api.log.Attempt attempt(AttemptDetails details) {
    return io.mailraft.api.log.Attempt.newBuilder()
        .setTlsVersion(details.tlsVersion())
        .setTlsCipher(details.tlsCipher())
        .setTlsName(details.tlsName())
        .setTlsPolicy(details.tlsPolicy())
        .setReused(details.reused())
        .setConnectMillis(details.connectMillis())
        .setGreetingMillis(details.greetingMillis())
        .setTlsMillis(details.tlsMillis())
        .setEnvelopeMillis(details.envelopeMillis())
        .setContentMillis(details.contentMillis())
        .setReplyMillis(details.replyMillis())
        .setSignature(details.signature())
        .setNotifies(details.notifies())
        .build();
  }

  private static ByteString idOf(Claim claim) {
    return MessageId.parse(claim.messageId()).toByteString();
  }
}
