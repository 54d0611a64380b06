package io.mailraft.ingress.submission;

import io.mailraft.config.feedback.NotificationSettings;
import io.mailraft.config.node.MessageLimits;
import io.mailraft.policy.hook.HookChain;
import io.mailraft.queue.grants.QuotaReservation;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.submit.MessageSubmission;
import io.mailraft.runtime.flow.AccountIds;
import io.mailraft.runtime.memory.HeapBudget;
import java.time.InstantSource;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Objects and limits that all submissions of one listener share. Thread-safe. */
public final class SubmissionContext {
  private final String listener;
  private final MessageLimits limits;
  private final boolean hideClientAddress;
  private final boolean scheduleByDate;
  private final SubmissionPath path;
  private final IdempotencyLocks idempotencyLocks;
  private final MessageSubmission uploads;
  private final Consumer<QuotaReservation> onCharge;

  /**
   * @param listener name of the listener in envelopes
   * @param limits size limits of messages
   * @param hideClientAddress whether the Received header omits address and names of the client
   * @param scheduleByDate whether a message with a Date in the future is sent at that time
   */
  public SubmissionContext(
      String listener,
      MessageLimits limits,
      boolean hideClientAddress,
      boolean scheduleByDate,
      SubmissionPath path) {
    this.idempotencyLocks = new IdempotencyLocks();
    this.uploads = path.uploads();
    this.onCharge = _ -> {};
    this.listener = listener;
    this.limits = limits;
    this.hideClientAddress = hideClientAddress;
    this.scheduleByDate = scheduleByDate;
    this.path = path;
  }

  /** Copies a context for a caller that delays the commit, and may have to return the charge. */
  public SubmissionContext(
      SubmissionContext base, MessageSubmission uploads, Consumer<QuotaReservation> onCharge) {
    this.idempotencyLocks = base.idempotencyLocks;
    this.uploads = uploads;
    this.onCharge = onCharge;
    this.listener = base.listener;
    this.limits = base.limits;
    this.hideClientAddress = base.hideClientAddress;
    this.scheduleByDate = base.scheduleByDate;
    this.path = base.path;
  }

  /** Returns the current hooks. The caller closes them after the last call. */
  public HookChain hooks() {
    return path.hooks().get();
  }

  /** See {@link SubmissionRules#isRestoring}. */
  public boolean isRestoring() {
    return rules().isRestoring();
  }

  /** Returns the size limits of messages. */
  public MessageLimits limits() {
    return rules().untrustedAccounts() ? limits.forUntrustedAccounts() : limits;
  }

  /** Returns the clock for Date fields and the time of acceptance. */
  public InstantSource clock() {
    return path.clock();
  }

  /**
   * Returns the memory budget for header sections, recipients and requests that are being received.
   */
  public HeapBudget heap() {
    return path.heap();
  }

  /**
   * Checks that a client may send now. Called before the content of a message is received.
   *
   * @throws QueueException with the reason {@code SUSPENDED} if the client's account is suspended
   */
  public void checkAccount(ClientInfo client) throws QueueException {
    path.rules().checkAccount(AccountIds.userName(client.user()));
  }

  /**
   * Returns the message of an earlier request with the same idempotency key, if this node has
   * already applied it.
   *
   * @throws QueueException with the reason {@code KEY_USED} if the key belongs to a different
   *     request
   */
  public Optional<MessageId> known(SubmissionOptions options) throws QueueException {
    return options.key().isPresent()
        ? path.uploads().findByIdempotencyKey(options.key().get())
        : Optional.empty();
  }

  /**
   * Returns the conditions of notifications for recipients without their own (RFC 3461), like
   * FAILURE,DELAY; empty if there are none.
   *
   * @param automatic whether the message was sent by a program, which a delay does not concern
   */
  String conditions(boolean automatic) {
    return path.rules().notificationReasons().stream()
        .filter(reason -> !automatic || reason == NotificationSettings.Reason.FAILURE)
        .map(Enum::name)
        .collect(Collectors.joining(","));
  }

  /** Keeps a refused submission for searches. */
  public void onRefused(RefusedMessage message) {
    path.onRefused().accept(message);
  }

  public String listener() {
    return listener;
  }

  boolean hideClientAddress() {
    return hideClientAddress;
  }

  boolean scheduleByDate() {
    return scheduleByDate;
  }

  String node() {
    return path.node();
  }

  /** Returns the entry point to the queue. */
  public MessageSubmission uploads() {
    return uploads;
  }

  QuotaReservation charge(String account, Set<String> senderDomains, int recipients, long bytes)
      throws QueueException {
    QuotaReservation reservation = rules().charge(account, senderDomains, recipients, bytes);
    onCharge.accept(reservation);
    return reservation;
  }

  SubmissionRules rules() {
    return path.rules();
  }

  ZoneChooser zones() {
    return path.zones();
  }

  IdempotencyLocks idempotencyLocks() {
    return idempotencyLocks;
  }
}
