package io.mailraft.node.adapter;

import com.google.protobuf.ByteString;
import io.mailraft.api.log.BodyForm;
import io.mailraft.api.log.DkimKey;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.Others;
import io.mailraft.api.log.OutcomeKind;
import io.mailraft.api.log.ReplyCategory;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.api.stored.StoredIncidents;
import io.mailraft.config.value.ListNames;
import io.mailraft.delivery.AttemptDetails;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.DsnParameters;
import io.mailraft.delivery.MailingList;
import io.mailraft.delivery.MessageContentReader;
import io.mailraft.delivery.MessageMetadata;
import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.OutcomeSink;
import io.mailraft.ingress.submission.SigningDecision;
import io.mailraft.mail.mime.BodyProperties;
import io.mailraft.queue.QueueClaims;
import io.mailraft.queue.model.ClaimedDelivery;
import io.mailraft.queue.model.Flows;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.MessageOwner;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.ReplyCategories;
import io.mailraft.queue.replica.MessageContent;
import io.mailraft.queue.shard.Shard;
import io.mailraft.runtime.flow.Flow;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adapter between the queue and delivery. Converts claims to the types of delivery, and outcomes to
 * the types of the queue, because neither module imports the other.
 */
public final class QueueDeliveryAdapter implements MessageContentReader, OutcomeSink {
  private static final Logger LOG = LoggerFactory.getLogger(QueueDeliveryAdapter.class);

  private final QueueClaims queue;
  private final Consumer<Outcome> onOutcome;

  public QueueDeliveryAdapter(QueueClaims queue, Consumer<Outcome> onOutcome) {
    this.onOutcome = onOutcome;
    this.queue = queue;
  }

  /** Converts claims to the type of delivery. Claims of one message share its metadata. */
  public List<Claim> claims(List<ClaimedDelivery> claimed) {
    Map<MessageId, MessageMetadata> metadata = new HashMap<>();
    Map<MessageId, MessageMetadata> ofCopies = new HashMap<>();
    List<Claim> claims = new ArrayList<>(claimed.size());
    for (ClaimedDelivery delivery : claimed) {
      Flow flow = Flows.of(delivery.delivery());
      claims.add(
          new Claim(
              delivery.id().toString(),
              delivery.seq(),
              delivery.epoch(),
              delivery.delivery().getZone(),
              delivery.delivery().getDomain(),
              delivery.delivery().getAddress(),
              (delivery.delivery().getCopy() ? ofCopies : metadata)
                  .computeIfAbsent(delivery.id(), id -> metadata(delivery)),
              delivery.delivery().getAttempts(),
              greylistedFrom(delivery.delivery()),
              others(delivery.others()),
              delivery.delivery().getZoneChanges(),
              queue.accounts().keepsZone(flow.sender().submitter(), delivery.delivery().getZone()),
              dsn(delivery),
              incidents(delivery),
              flow,
              queue.weight(flow.sender().account()),
              Duration.ofMillis(delivery.uncountedMillis()),
              delivery.delivery().getReply()));
    }
    return claims;
  }

  private static Claim.Incidents incidents(ClaimedDelivery delivery) {
    StoredIncidents stored = delivery.message().getIncidents();
    return new Claim.Incidents(
        stored.getRound(),
        stored.getCount(),
        stored.getBlamedSeq() == delivery.seq() && delivery.message().getRecipients() > 1);
  }

  private static DsnParameters dsn(ClaimedDelivery delivery) {
    Envelope envelope = delivery.message().getEnvelope();
    StoredDelivery row = delivery.delivery();
    return envelope.getReturned().isEmpty()
            && envelope.getEnvelopeId().isEmpty()
            && row.getNotify().isEmpty()
            && row.getOriginal().isEmpty()
        ? DsnParameters.NONE
        : new DsnParameters(
            envelope.getReturned(), envelope.getEnvelopeId(), row.getNotify(), row.getOriginal());
  }

  private static Claim.OtherSources others(Others others) {
    return switch (others) {
      case NO_OTHERS, UNRECOGNIZED -> Claim.OtherSources.NONE;
      case OTHERS_LEFT -> Claim.OtherSources.LEFT;
      case ALL_OTHERS -> Claim.OtherSources.ALL;
    };
  }

  /** Returns the source that a greylisting host expects the next attempt from. */
  private static Optional<String> greylistedFrom(StoredDelivery delivery) {
    return Optional.of(delivery.getSource())
        .filter(source -> !source.isEmpty() && delivery.getCategory() == ReplyCategory.GREYLISTED);
  }

  private MessageMetadata metadata(ClaimedDelivery delivery) {
    Envelope envelope = delivery.message().getEnvelope();
    BodyProperties body = body(envelope);
    // The deadline and the list of the account do not apply to a blind copy.
    boolean isCopy = delivery.delivery().getCopy();
    return new MessageMetadata(
        envelope.getSender(),
        delivery.message().getBodyBytes(),
        envelope.getEightBit() || body.eightBit(),
        envelope.getSmtpUtf8(),
        envelope.getSmtpUtf8() && isHeaderBeyondAscii(delivery.id()),
        envelope.getHelo(),
        envelope.getHideClient() ? "" : envelope.getOrigin(),
        envelope.getOriginHost(),
        envelope.getProtocol(),
        envelope.getListener(),
        envelope.getTls(),
        MessageOwner.userName(envelope),
        body,
        SigningDecision.stored(envelope),
        envelope.getDkim().getKeysList().stream()
            .map(DkimKey::getId)
            .filter(id -> !id.isEmpty())
            .toList(),
        System.nanoTime() - TimeUnit.MILLISECONDS.toNanos(delivery.ageMillis()),
        isCopy ? OptionalLong.empty() : deadlineNanos(delivery),
        "",
        isCopy ? Optional.empty() : list(envelope),
        envelope.getTagsList().stream().findFirst().orElse(""),
        MessageOwner.isReport(envelope));
  }

  private static Optional<MailingList> list(Envelope envelope) {
    if (!envelope.getUnsubscribeList().isEmpty()) {
      return Optional.of(
          new MailingList(envelope.getUnsubscribeList(), envelope.getOwnUnsubscribe()));
    }
    return envelope.getListFields()
        ? Optional.of(new MailingList(ListNames.ANY, true))
        : Optional.empty();
  }

  private static OptionalLong deadlineNanos(ClaimedDelivery delivery) {
    long deliverBy = delivery.message().getEnvelope().getDeliverByMillis();
    if (deliverBy == 0) {
      return OptionalLong.empty();
    }
    long nowMillis = Shard.startMillis(delivery.message()) + delivery.ageMillis();
    return OptionalLong.of(
        System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(deliverBy - nowMillis));
  }

  private static BodyProperties body(Envelope envelope) {
    BodyForm form = envelope.getBodyForm();
    return new BodyProperties(
        Base64.getEncoder().encodeToString(envelope.getBodyHash().toByteArray()),
        form == BodyForm.EIGHT_BIT_BODY || form == BodyForm.EIGHT_BIT_LONG_LINES,
        form == BodyForm.SEVEN_BIT_LONG_LINES || form == BodyForm.EIGHT_BIT_LONG_LINES);
  }

  /**
   * Reads the header section of a message and checks it for non-ASCII bytes. Few messages need
   * this, so the result is not stored.
   */
  private boolean isHeaderBeyondAscii(MessageId id) {
    try {
      MessageContent content = queue.open(id);
      byte last = '\n';
      for (byte[] chunk = content.next(); chunk.length > 0; chunk = content.next()) {
        for (byte b : chunk) {
          if (b < 0) {
            return true;
          }
          if (b == '\n' && last == '\n') {
            return false;
          }
          last = b == '\r' ? last : b;
        }
      }
      return false;
    } catch (QueueException e) {
      // The attempt reads the content again and reports the failure.
      LOG.debug("cannot read header section id={}", id, e);
      return true;
    }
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
      case Outcome.Delivered(Claim _, String _, String source, String host, var _, var _) ->
          report.setKind(OutcomeKind.DELIVERED).setSource(source).setHost(host);
      case Outcome.Deferred(
              Claim _,
              String _,
              String source,
              String host,
              Duration delay,
              var _,
              var category,
              var nextZone,
              var _) ->
          report
              .setKind(OutcomeKind.DEFERRED)
              .setCategory(ReplyCategories.stored(category))
              .setSource(source)
              .setHost(host)
              .setNextZone(nextZone.orElse(""))
              .setUncountedMillis(claim.uncounted().toMillis())
              .setDelayMillis(delay.toMillis());
      case Outcome.Bounced(
              Claim _,
              String _,
              String source,
              String host,
              var _,
              var category,
              boolean addressUnknown,
              var _) ->
          report
              .setKind(OutcomeKind.BOUNCED)
              .setAddressUnknown(addressUnknown)
              .setCategory(ReplyCategories.stored(category))
              .setSource(source)
              .setHost(host);
      case Outcome.Expired(
              Claim _,
              String _,
              String source,
              String host,
              var _,
              var category,
              var _) ->
          report
              .setKind(OutcomeKind.EXPIRED)
              .setCategory(ReplyCategories.stored(category))
              .setSource(source)
              .setHost(host);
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
