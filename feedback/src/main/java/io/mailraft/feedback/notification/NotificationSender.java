package io.mailraft.feedback.notification;

import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.NotificationKind;
import io.mailraft.api.stored.StoredMessage;
import io.mailraft.config.MailraftConfig;
import io.mailraft.config.address.MailDomain;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.node.LogConfig;
import io.mailraft.config.node.MessageLimits;
import io.mailraft.ingress.submission.ClientEnvelope;
import io.mailraft.ingress.submission.ClientInfo;
import io.mailraft.ingress.submission.IncomingMessage;
import io.mailraft.ingress.submission.InvalidContentException;
import io.mailraft.ingress.submission.SenderRights;
import io.mailraft.ingress.submission.SigningDecision;
import io.mailraft.ingress.submission.SubmissionContext;
import io.mailraft.ingress.submission.SubmissionOptions;
import io.mailraft.ingress.submission.SubmissionPath;
import io.mailraft.ingress.submission.ZoneChooser;
import io.mailraft.mail.dkim.SigningPermission;
import io.mailraft.mail.dkim.SigningPermission.Right;
import io.mailraft.policy.hook.HookDecision;
import io.mailraft.policy.hook.HookException;
import io.mailraft.policy.hook.RecipientAddress;
import io.mailraft.queue.QueueFeedback;
import io.mailraft.queue.grants.QuotaReservation;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.MessageOwner;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueException.Reason;
import io.mailraft.queue.shard.ExpirySettings;
import io.mailraft.queue.shard.Shard;
import io.mailraft.queue.shard.row.Lane;
import io.mailraft.queue.shard.row.OpenNotification;
import io.mailraft.queue.submit.Notifications;
import io.mailraft.replication.store.StoreException;
import io.mailraft.runtime.memory.HeapBudget;
import io.mailraft.runtime.memory.HeapReservation;
import io.mailraft.runtime.task.PeriodicTasks;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.net.InetAddress;
import java.time.Duration;
import java.time.InstantSource;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BiPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the open notifications of the shards that this node leads, and stores them as new
 * messages. They pass through routing, signing and delivery like other mail.
 */
public final class NotificationSender implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(NotificationSender.class);
  private static final Logger MESSAGES = LoggerFactory.getLogger(LogConfig.MESSAGES);

  /** Maximum number of notifications of a shard that are written at the same time. */
  private static final int PARALLEL = 16;

  /** The same for all shards together (I13). Each one has up to 1 MiB in the heap. */
  static final int WRITERS_MAX = 32;

  private static final Duration INTERVAL = Duration.ofMillis(200);

  /** Name in place of a listener, for the Received header and the timeline. */
  private static final String LISTENER = "notifications";

  private static final String PROTOCOL = "LOCAL";

  private final QueueFeedback queue;
  private final Notifications notifications;
  private final MailraftConfig config;
  private final ZoneChooser zones;
  private final BiPredicate<String, String> isForwarded;
  private final DomainRights rights;
  private final InstantSource clock;
  private final Map<NotificationKind, Counter> counters = new EnumMap<>(NotificationKind.class);
  private final HeapBudget heap = new HeapBudget(Long.MAX_VALUE);

  private final FailedNotifications failed = new FailedNotifications();

  private volatile boolean open = true;

  /**
   * @param zones selects the zone of each notification
   * @param isForwarded returns whether mail of a sender in a zone is forwarded mail
   */
  public NotificationSender(
      QueueFeedback queue,
      MailraftConfig config,
      ZoneChooser zones,
      BiPredicate<String, String> isForwarded,
      DomainRights rights,
      InstantSource clock,
      MeterRegistry metrics) {
    for (NotificationKind kind :
        List.of(NotificationKind.FAILED, NotificationKind.DELAYED, NotificationKind.RELAYED)) {
      counters.put(
          kind,
          Counter.builder("mailraft.notifications")
              .description("Notifications to senders that this node has queued")
              .tag("about", about(kind))
              .register(metrics));
    }
    this.queue = queue;
    this.notifications = queue.notifications();
    this.config = config;
    this.zones = zones;
    this.isForwarded = isForwarded;
    this.rights = rights;
    this.clock = clock;
  }

  /** Starts to look for open notifications, because the shards have no event for them. */
  public void start(PeriodicTasks tasks) {
    tasks.every("notifications", INTERVAL, this::sendAllDue);
  }

  private void sendAllDue() {
    boolean mayHaveMore = true;
    while (open && mayHaveMore) {
      mayHaveMore = sendDue();
    }
  }

  /** Writes some notifications. Returns whether all of them are stored. */
  private boolean sendDue() {
    List<OpenNotification> due =
        notifications.due(ref -> failed.waits(ref, System.nanoTime()), PARALLEL);
    if (due.isEmpty()) {
      return false;
    }
    boolean[] complete = {true};
    try (ExecutorService writers =
        Executors.newFixedThreadPool(
            WRITERS_MAX, Thread.ofVirtual().name("notification-", 0).factory())) {
      for (OpenNotification one : due) {
        var _ =
            writers.submit(() -> {
              if (!send(one)) {
                complete[0] = false;
              }
            });
      }
    }
    return complete[0];
  }

  private boolean send(OpenNotification notification) {
    MessageId id = MessageId.of(notification.ref().getId());
    try {
      Optional<StoredMessage> original = notifications.message(notification);
      if (original.isPresent()) {
        send(notification, id, original.get());
      }
      failed.remove(notification.ref());
      return true;
    } catch (QueueException e) {
      // Another leader may have stored it, or a delivery was added. The shard knows what is left.
      LOG.debug("notification not stored message={} reason={}", id, e.reason(), e);
      return e.reason() == Reason.INVALID;
    } catch (StoreException e) {
      LOG.debug("notification not written, because the replica is closed message={}", id, e);
      return false;
    } catch (InvalidContentException | HookException | RuntimeException e) {
      if (!open) {
        return false;
      }
      if (failed.add(notification.ref(), System.nanoTime())) {
        LOG.error("cannot write a notification, retrying message={}", id, e);
        return true;
      }
      LOG.error("cannot write a notification, giving up message={}", id, e);
      return close(notification);
    }
  }

  private boolean close(OpenNotification notification) {
    try {
      notifications.close(notification);
      failed.remove(notification.ref());
      return true;
    } catch (QueueException e) {
      LOG.debug("notification not closed, retrying", e);
      return false;
    }
  }

  private void send(OpenNotification notification, MessageId id, StoredMessage original)
      throws QueueException, InvalidContentException, HookException {
    Envelope envelope = original.getEnvelope();
    Optional<String> domain = MailDomain.ofAddress(envelope.getSender());
    if (domain.isEmpty() || rights.hasLostDomain(envelope)) {
      LOG.info("sender cannot get a notification message={} from={}", id, envelope.getSender());
      notifications.close(notification);
      return;
    }
    QuotaReservation charge = QuotaReservation.NONE;
    boolean withinQuota = true;
    try {
      charge =
          queue.chargeReturned(
              envelope.getUser(),
              NotificationContent.isBodyReturned(original) ? original.getBodyBytes() : 0);
    } catch (QueueException e) {
      // No quota stops a notification (I2). Their number is limited by the charged recipients.
      withinQuota = e.reason() != Reason.OVER_QUOTA && e.reason() != Reason.FORBIDDEN;
      LOG.debug("notification not charged message={} reason={}", id, e.reason(), e);
    }
    boolean stored = false;
    try {
      store(notification, id, original, domain.get(), withinQuota);
      stored = true;
    } finally {
      if (!stored) {
        charge.giveBack(); // The next attempt is charged again.
      }
    }
  }

  private void store(
      OpenNotification notification,
      MessageId id,
      StoredMessage original,
      String domain,
      boolean mayReturnBody)
      throws QueueException, InvalidContentException, HookException {
    Envelope envelope = original.getEnvelope();
    ClusterDocumentSettings document =
        queue
            .assignment()
            .orElseThrow(() -> new QueueException(Reason.NO_MAJORITY, "no cluster document yet"))
            .settings();
    NotificationKind kind = notification.ref().getKind();
    NotificationIdentity identity =
        NotificationIdentity.of(document.notifications(), config.smtp().getFirst());
    Optional<String> ownZone =
        notifications
            .delivery(notification, notification.seqs().getFirst())
            .flatMap(row ->
                queue
                    .accounts()
                    .zoneOfReports(MessageOwner.of(envelope).orElse(""), row.getZone()));
    SubmissionContext context =
        new SubmissionContext(
            LISTENER,
            MessageLimits.DEFAULT,
            true,
            false,
            new SubmissionPath(
                config.node().id(),
                new NotificationUploads(
                    notifications, notification, unsignedReason(notification, envelope, identity)),
                input -> zones.route(input.ofAccount(ownZone, input.open())),
                clock,
                heap));

    try (HeapReservation share = heap.share(LISTENER);
        IncomingMessage message =
            new IncomingMessage(context, identity.host(), SubmissionOptions.NONE, share)) {
      NotificationContent content =
          new NotificationContent(bytes -> message.write(bytes, 0, bytes.length));
      content.write(
          new NotificationContent.Parameters(
              kind,
              id,
              original,
              notification.seqs(),
              seq ->
                  notifications
                      .delivery(notification, seq)
                      .orElseThrow(() -> new QueueException(Reason.INVALID, "message has ended")),
              expireAfter(document, notification, original),
              mayReturnBody),
          queue.open(id),
          identity);
      message.end();
      MessageId stored =
          message.submit(
              new ClientInfo(
                  InetAddress.getLoopbackAddress(),
                  "",
                  "",
                  PROTOCOL,
                  envelope.getUser(),
                  "",
                  false,
                  SenderRights.UNLIMITED),
              new ClientEnvelope(
                  "",
                  List.of(new RecipientAddress(NotificationContent.recipient(envelope), domain)),
                  content.eightBit(),
                  envelope.getSmtpUtf8()),
              HookDecision.NONE);
      Optional.ofNullable(counters.get(kind)).ifPresent(Counter::increment);
      MESSAGES
          .atInfo()
          .addKeyValue("id", id.toString())
          .addKeyValue("notification", stored.toString())
          .addKeyValue("about", about(kind))
          .addKeyValue("deliveries", notification.seqs().size())
          .log("notified");
    }
  }

  /**
   * Returns why a notification must not be signed; empty if it may be. A notification repeats text
   * of its message, and goes to an address that the author of the message has chosen (I12).
   */
  private Optional<String> unsignedReason(
      OpenNotification notification, Envelope original, NotificationIdentity identity) {
    SigningPermission permission = SigningDecision.stored(original);
    boolean forwarded =
        !permission.right().namesDomain()
            && (permission.forwarded()
                || notifications
                    .delivery(notification, notification.seqs().getFirst())
                    .map(row -> isForwarded.test(original.getSender(), row.getZone()))
                    .orElse(true));
    if (forwarded || permission.foreignFrom() || permission.right() == Right.NEVER) {
      return Optional.of("the notification is about forwarded mail, or mail that is never signed");
    }
    String own = MailDomain.ofAddress(identity.address()).orElse("");
    return original.getReturned().equals("FULL")
            && !rights.hasRight(permission, MessageOwner.of(original).orElse(""), own)
        ? Optional.of("the notification returns the body of a sender who does not own " + own)
        : Optional.empty();
  }

  private static String about(NotificationKind kind) {
    return kind.name().toLowerCase(Locale.ROOT);
  }

  /** Returns the age at which the first delivery fails. */
  private Duration expireAfter(
      ClusterDocumentSettings document, OpenNotification notification, StoredMessage original) {
    ExpirySettings settings = new ExpirySettings(document, config.delivery().receivers());
    Duration expireAfter =
        notifications
            .delivery(notification, notification.seqs().getFirst())
            .map(row -> settings.expireAfter(new Lane(row.getZone(), row.getDomain())))
            .orElse(Duration.ZERO);
    long deliverBy = original.getEnvelope().getDeliverByMillis();
    Duration allowed = Duration.ofMillis(deliverBy - Shard.startMillis(original));
    return deliverBy > 0 && allowed.compareTo(expireAfter) < 0 ? allowed : expireAfter;
  }

  @Override
  public void close() {
    open = false;
  }
}
