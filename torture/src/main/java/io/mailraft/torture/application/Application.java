package io.mailraft.torture.application;

import com.google.protobuf.ByteString;
import io.mailraft.api.admin.AddSuppressionsRequest;
import io.mailraft.api.admin.ApplyDocumentRequest;
import io.mailraft.api.admin.ChangeMessageRequest;
import io.mailraft.api.admin.ChangeMessageResponse;
import io.mailraft.api.admin.ChangedDelivery;
import io.mailraft.api.admin.DocumentsGrpc;
import io.mailraft.api.admin.QueueAdminGrpc;
import io.mailraft.api.admin.SecretsGrpc;
import io.mailraft.api.admin.SetSecretRequest;
import io.mailraft.api.admin.Suppression;
import io.mailraft.api.admin.SuppressionsGrpc;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.demo.cluster.TestMessage;
import io.mailraft.torture.check.Check;
import io.mailraft.torture.check.FairnessCheck;
import io.mailraft.torture.check.MailKind;
import io.mailraft.torture.check.MailRecord;
import io.mailraft.torture.check.OutcomeLedger;
import io.mailraft.torture.check.SickNodeCheck;
import io.mailraft.torture.check.ThrottleCheck;
import io.mailraft.torture.check.Violations;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Application that submits mail by HTTP with idempotency keys, and the operator who changes some of
 * this mail. Thread-safe.
 */
public final class Application implements AutoCloseable {
  /** Author of changes. */
  public static final String AUTHOR = "torture";

  private static final Duration INTERVAL = Duration.ofMillis(250);
  private static final Duration RETRY_PAUSE = Duration.ofSeconds(1);

  /** With more, the repetitions would keep a slow cluster from recovering. */
  private static final int MESSAGES_IN_PROGRESS_MAX = 40;

  /** Time for which a message is held. It ends well after the {@code sendAt} of the message. */
  private static final Duration HOLD = MailRecord.SEND_AFTER.plusSeconds(4);

  /** Time after which the operator repeats an operation for a message that has not arrived. */
  private static final Duration PATIENCE = Duration.ofSeconds(5);

  /** Throttled messages come in batches, so that they wait for the throttle. */
  private static final int THROTTLED_BATCH = 16;

  private static final int TURNS_PER_BATCH = 40;
  private static final Duration CAMPAIGN_PAUSE = Duration.ofSeconds(5);
  private static final Duration CAMPAIGN_POLL = Duration.ofMillis(100);
  private static final List<MailKind> KINDS =
      List.of(
          MailKind.ORDINARY,
          MailKind.POOLED,
          MailKind.SCHEDULED,
          MailKind.EXPIRING,
          MailKind.LINGERING,
          MailKind.POOLED,
          MailKind.HELD,
          MailKind.CANCELLED,
          MailKind.BOUNCED,
          MailKind.SUPPRESSED);

  @FunctionalInterface
  private interface Task {
    void run() throws InterruptedException;
  }

  private final ApplicationServers servers;
  private final ClusterClient client;
  private final OutcomeLedger ledger;
  private final Violations violations;
  private final FairnessCheck fairness;
  private final String defaultZone;
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final Semaphore inProgress = new Semaphore(MESSAGES_IN_PROGRESS_MAX);

  /** Number of batches of throttled mail that were submitted before their turn. */
  private final AtomicInteger earlyBatches = new AtomicInteger();

  private volatile boolean paused;
  private volatile boolean probing;

  /**
   * @param defaultZone settings of the zone for the SMTP clients
   */
  public Application(
      ApplicationServers servers,
      ClusterClient client,
      OutcomeLedger ledger,
      Violations violations,
      String defaultZone) {
    this.servers = servers;
    this.client = client;
    this.ledger = ledger;
    this.violations = violations;
    this.fairness = new FairnessCheck(violations);
    this.defaultZone = defaultZone;
  }

  /** Applies the first cluster document, and starts to submit mail. */
  public void start(Duration timeout) throws InterruptedException, TimeoutException {
    SetSecretRequest secret =
        SetSecretRequest.newBuilder()
            .setName(ApplicationServers.SECRET)
            .setValue(ByteString.copyFromUtf8(ApplicationServers.SECRET_VALUE))
            .build();
    AddSuppressionsRequest suppression =
        AddSuppressionsRequest.newBuilder()
            .addEntries(
                Suppression.newBuilder()
                    .setAddress(Receivers.domain(MailKind.SUPPRESSED))
                    .setReason("unsubscribed"))
            .build();
    try {
      Await.until(
          timeout,
          "the cluster has the document of the application",
          () ->
              client.call(SecretsGrpc.getSetSecretMethod(), secret).isPresent()
                  && client.call(SuppressionsGrpc.getAddMethod(), suppression).isPresent()
                  && applyDocument(0));
    } catch (TimeoutException e) {
      throw new TimeoutException(e.getMessage() + "; last error: " + client.lastError());
    }
    execute(this::submitInTurn);
    execute(this::sendCampaigns);
  }

  /** Makes one attempt to apply a revision of the cluster document. */
  public boolean applyDocument(int revision) {
    ApplyDocumentRequest request =
        ApplyDocumentRequest.newBuilder()
            .setYaml(servers.document(defaultZone, revision))
            .setAuthor(AUTHOR)
            .build();
    return client.call(DocumentsGrpc.getApplyDocumentMethod(), request).isPresent();
  }

  /** Returns whether the receivers have seen the effect of a revision of the cluster document. */
  public boolean hasTakenEffect(int revision) {
    return servers.receivers().hasSeenRevision(revision);
  }

  private synchronized void execute(Task task) {
    if (threads.isShutdown()) {
      return;
    }
    threads.execute(() -> {
      try {
        task.run();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    });
  }

  private void submitInTurn() throws InterruptedException {
    // All nodes apply a new document within a second. Until then, their zones are the old ones.
    sleep(Duration.ofSeconds(3));
    for (int turn = 0; ; turn++) {
      startMessage(KINDS.get(turn % KINDS.size()));
      if (turn % TURNS_PER_BATCH == 0 && earlyBatches.getAndUpdate(n -> Math.max(0, n - 1)) == 0) {
        startThrottled(THROTTLED_BATCH);
      }
      sleep(INTERVAL);
    }
  }

  private void sendCampaigns() throws InterruptedException {
    for (int number = 0; ; number++) {
      sleep(CAMPAIGN_PAUSE);
      inProgress.acquire();
      try {
        if (!paused) {
          send(new Campaign(number));
        }
      } finally {
        inProgress.release();
      }
    }
  }

  /**
   * Submits a campaign and its single messages. Cancels the rest of the campaign, so that no run
   * waits for it.
   */
  private void send(Campaign campaign) throws InterruptedException {
    servers.receivers().follow(campaign);
    String id = submit(campaign.key(), campaign.json());
    waitUntil(() -> paused || campaign.isRunning());
    if (!paused) {
      for (FairnessCheck.Kind kind : FairnessCheck.Kind.values()) {
        var _ = submit(campaign.key(kind), campaign.json(kind));
        campaign.onAccepted(kind);
      }
      waitUntil(() -> paused || campaign.isDecided());
      campaign.report(fairness);
    }
    while (!cancelAll(id)) {
      sleep(RETRY_PAUSE);
    }
    waitUntil(campaign::haveArrived);
  }

  /** Repeats a request until a node accepts it, and returns the id of the message. */
  private String submit(String key, String json) throws InterruptedException {
    Optional<String> id = client.submit(client.nextNode(), Optional.of(key), json);
    while (id.isEmpty()) {
      sleep(RETRY_PAUSE);
      id = client.submit(client.nextNode(), Optional.of(key), json);
    }
    return id.get();
  }

  /** Makes one attempt to cancel a message. Returns whether all its deliveries have ended. */
  private boolean cancelAll(String id) {
    return changeAll(id, "cancel")
        .filter(deliveries ->
            deliveries.stream()
                .allMatch(delivery ->
                    delivery.getState().equals("cancelled")
                        || delivery.getResult().equals("ended")))
        .isPresent();
  }

  /** Waits without a timeout, because a fault can last for any time. {@link #finish} has one. */
  private static void waitUntil(BooleanSupplier condition) throws InterruptedException {
    while (!condition.getAsBoolean()) {
      sleep(CAMPAIGN_POLL);
    }
  }

  /** See {@link FairnessCheck#checkEnd}. */
  public String checkFairness() {
    return fairness.checkEnd();
  }

  private void startThrottled(int messages) throws InterruptedException {
    for (int i = 0; i < messages; i++) {
      startMessage(MailKind.THROTTLED);
    }
  }

  /** Submits the next batches of throttled mail now, so that mail waits for at least this time. */
  public void fillThrottle(Duration time) {
    int batches = (int) (time.toSeconds() * Receivers.THROTTLE_PER_SECOND / THROTTLED_BATCH) + 2;
    earlyBatches.addAndGet(batches);
    execute(() -> startThrottled(batches * THROTTLED_BATCH));
  }

  /** See {@link ThrottleCheck#checkRate}. */
  public long checkRateSince(long nanos) {
    return servers.receivers().throttle().checkRate(nanos, System.nanoTime());
  }

  private void startMessage(MailKind kind) throws InterruptedException {
    inProgress.acquire();
    if (paused) {
      inProgress.release();
      return;
    }
    execute(() -> {
      try {
        send(kind);
      } finally {
        inProgress.release();
      }
    });
  }

  private void send(MailKind kind) throws InterruptedException {
    Submission submission = new Submission(kind, true);
    String id = submission.repeatUntilAccepted();
    MailRecord record = submission.record;
    switch (kind) {
      case HELD -> holdAndRelease(record, id);
      case CANCELLED -> stop(record, id, "cancel", "cancelled");
      case BOUNCED -> stop(record, id, "bounce", "bounced");
      default -> {}
    }
    // The repetition goes to the next node, like that of a client that has missed the response.
    submission.repeatUntilAccepted();
  }

  /** Repeats an operation until the delivery has its state, or has ended in another way. */
  private void stop(MailRecord record, String id, String operation, String state)
      throws InterruptedException {
    while (true) {
      Optional<ChangedDelivery> changed = change(id, operation);
      if (changed.filter(delivery -> delivery.getState().equals(state)).isPresent()) {
        record.onStopped(state, System.nanoTime());
        return;
      }
      if (changed.filter(delivery -> delivery.getResult().equals("ended")).isPresent()) {
        return;
      }
      sleep(RETRY_PAUSE);
    }
  }

  private void holdAndRelease(MailRecord record, String id) throws InterruptedException {
    stop(record, id, "hold", "held");
    var _ = change(id, "retry");
    sleep(HOLD);
    record.onRelease();
    // A hold whose call has failed can take effect after the first release.
    do {
      var _ = change(id, "release");
    } while (!record.awaitArrival(PATIENCE));
  }

  private Optional<ChangedDelivery> change(String id, String operation) {
    return changeAll(id, operation).map(List::getFirst);
  }

  private Optional<List<ChangedDelivery>> changeAll(String id, String operation) {
    ChangeMessageRequest request =
        ChangeMessageRequest.newBuilder()
            .setId(id)
            .setOperation(operation)
            .setText(operation.equals("bounce") ? "Bounced by the operator." : "")
            .setAuthor(AUTHOR)
            .setReason("torture test")
            .build();
    return client
        .call(QueueAdminGrpc.getChangeMessageMethod(), request)
        .map(ChangeMessageResponse::getDeliveriesList);
  }

  /** Begins or ends the time in which the operator does not help probes that were deferred. */
  public void setProbing(boolean probing) {
    this.probing = probing;
  }

  /**
   * Submits a probe to one node in the background.
   *
   * @param ready whether the node is ready at present
   * @param hasKey whether the request has an idempotency key
   */
  public void probe(
      NodeProcess node,
      MailKind kind,
      boolean ready,
      boolean hasKey,
      Consumer<SickNodeCheck.Probe> results) {
    execute(() -> {
      Submission submission = new Submission(kind, hasKey);
      MailRecord record = submission.record;
      long sentNanos = System.nanoTime();
      Optional<String> accepted = submission.attempt(node);
      results.accept(
          new SickNodeCheck.Probe(
              node.id(),
              sentNanos,
              System.nanoTime(),
              accepted.isPresent(),
              ready,
              record::arrivedNanos));
      while (!record.awaitArrival(PATIENCE)) {
        if (!probing && inProgress.tryAcquire()) {
          try {
            // The default retry would come after five minutes.
            var _ = change(submission.repeatUntilAccepted(), "retry");
          } finally {
            inProgress.release();
          }
        }
      }
      // A probe that has arrived was stored, even if its response was lost.
      ledger.accepted(submission.message);
    });
  }

  /** Requests for one message. */
  private final class Submission {
    private final MailRecord record;
    private final TestMessage message;
    private final String json;
    private final Optional<String> key;
    private Optional<String> acceptedId = Optional.empty();

    Submission(MailKind kind, boolean hasKey) {
      record = servers.records().create(kind);
      key = hasKey ? Optional.of(record.id()) : Optional.empty();
      String sender = record.id() + "@" + Receivers.SENDER_DOMAIN;
      String recipient = servers.receivers().addRecipient(record);
      String content =
          "From: <%s>\r\nSubject: torture\r\n%s: %s\r\n\r\nThis is %s.\r\n"
              .formatted(sender, TestMessage.ID_HEADER, record.id(), record.id());
      message =
          TestMessage.withContent(
              record.id(), sender, List.of(recipient), content.getBytes(StandardCharsets.US_ASCII));
      json =
          """
          {"envelope": {"from": "%s", "to": "%s"}, "raw": "%s", "tags": ["%s"]%s}
          """
              .formatted(
                  sender,
                  recipient,
                  content.replace("\r\n", "\\r\\n"),
                  ApplicationServers.TAG,
                  schedule(kind));
      if (kind.mustArrive()) {
        ledger.register(message);
      }
    }

    String repeatUntilAccepted() throws InterruptedException {
      Optional<String> id = attempt(client.nextNode());
      while (id.isEmpty()) {
        sleep(RETRY_PAUSE);
        id = attempt(client.nextNode());
      }
      return id.get();
    }

    Optional<String> attempt(NodeProcess node) throws InterruptedException {
      if (key.isEmpty() && acceptedId.isPresent()) {
        return acceptedId;
      }
      Optional<String> id = client.submit(node, key, json);
      if (id.isEmpty() && key.isEmpty()) {
        record.allowCopies();
        if (record.kind().mustArrive()) {
          ledger.inDoubt(message);
        }
      }
      if (id.isPresent()) {
        acceptedId = id;
        record.onAccepted(id.get(), System.nanoTime());
        if (record.kind().mustArrive()) {
          ledger.accepted(message);
        }
      }
      return id;
    }
  }

  private static String schedule(MailKind kind) {
    return switch (kind) {
      case ORDINARY -> ", \"deliverBy\": \"1h\"";
      case EXPIRING -> ", \"deliverBy\": \"" + MailRecord.DELIVER_WITHIN.toSeconds() + "s\"";
      case SCHEDULED, HELD, CANCELLED, BOUNCED ->
          ", \"sendAt\": \"" + MailRecord.SEND_AFTER.toSeconds() + "s\"";
      case POOLED, THROTTLED, LINGERING, SUPPRESSED, PROBE, POOLED_PROBE, PROXIED_PROBE -> "";
    };
  }

  /** Stops or continues to submit new messages. */
  public void setPaused(boolean paused) {
    this.paused = paused;
  }

  /** Returns whether all messages have ended, and all their events and notifications have come. */
  public boolean isSettled() {
    return inProgress.availablePermits() == MESSAGES_IN_PROGRESS_MAX
        && servers.records().all().stream().allMatch(MailRecord::isSettled);
  }

  /**
   * Stops submitting, waits for the end of all messages, and checks them.
   *
   * @return number of messages of each kind
   */
  public Map<String, Long> finish(Duration timeout) throws InterruptedException {
    setPaused(true);
    try {
      Await.until(timeout, "all mail of the application has ended", this::isSettled);
    } catch (TimeoutException e) {
      List<String> open =
          servers.records().all().stream()
              .filter(record -> !record.isSettled())
              .map(MailRecord::id)
              .toList();
      violations.add(
          Check.PROGRESS,
          "%s; %d messages, like %s; last error: %s"
              .formatted(
                  e.getMessage(),
                  open.size(),
                  open.stream().limit(5).toList(),
                  client.lastError()));
    }
    servers.records().all().forEach(MailRecord::checkEnd);
    return servers.records().all().stream()
        .collect(
            Collectors.groupingBy(
                record -> record.kind().label(), TreeMap::new, Collectors.counting()));
  }

  private static void sleep(Duration time) throws InterruptedException {
    // There is no condition to wait for: the elapsed time is the purpose.
    TimeUnit.NANOSECONDS.sleep(time.toNanos());
  }

  /** Cancels all requests. */
  @Override
  public synchronized void close() {
    threads.shutdownNow();
  }
}
