package io.mailraft.policy.suppression;

import io.mailraft.api.admin.Suppression;
import io.mailraft.api.log.Envelope;
import io.mailraft.config.feedback.SuppressionSettings;
import io.mailraft.config.value.ListNames;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.OutcomeSink;
import io.mailraft.policy.suppression.SuppressionList.Author;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.SuppressedAddress;
import io.mailraft.queue.model.SuppressionEntry;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.runtime.flow.AccountIds;
import io.mailraft.runtime.task.PeriodicTasks;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adds unknown recipients and complaints to the suppression list, if the cluster document says so.
 * Always adds unsubscriptions, and complaints about lists. On the leader of the control group, also
 * removes entries that have ended.
 *
 * <p>Entries for bounces are written in the background after the outcome. If this node fails in
 * between, the entry is missing, and the next bounce of the address adds it.
 */
public final class AutomaticSuppression implements OutcomeSink {
  private static final Logger LOG = LoggerFactory.getLogger(AutomaticSuppression.class);
  private static final int WAITING_MAX = 10_000;
  private static final int BATCH = 1_000;
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  /** Ended entries have no effect, so a page of them is removed only now and then. */
  private static final Duration CLEANUP_INTERVAL = Duration.ofSeconds(10);

  private final SuppressionList list;
  private final OutcomeSink outcomes;
  private final Supplier<SuppressionSettings> settings;
  private final KeyValueStore entries;
  private final InstantSource clock;
  private final BlockingQueue<Suppression> waiting = new ArrayBlockingQueue<>(WAITING_MAX);

  /** Position up to which ended entries were removed in this round. */
  private String checkedTo = "";

  /**
   * @param outcomes receives all outcomes
   * @param settings current settings
   */
  public AutomaticSuppression(
      SuppressionList list,
      OutcomeSink outcomes,
      Supplier<SuppressionSettings> settings,
      KeyValueStore entries,
      InstantSource clock) {
    this.list = list;
    this.outcomes = outcomes;
    this.settings = settings;
    this.entries = entries;
    this.clock = clock;
  }

  /** Starts the background tasks. The node must have joined its cluster. */
  public void start(PeriodicTasks tasks) {
    tasks.every("automatic-suppression", INTERVAL, INTERVAL, this::addWaiting);
    tasks.every("suppression-cleanup", CLEANUP_INTERVAL, CLEANUP_INTERVAL, this::removeEnded);
  }

  @Override
  public void report(Outcome outcome) {
    outcomes.report(outcome);
    note(outcome);
  }

  @Override
  public void report(Outcome outcome, Duration took) {
    outcomes.report(outcome, took);
    note(outcome);
  }

  @Override
  public CompletableFuture<Void> written() {
    return outcomes.written();
  }

  private void note(Outcome outcome) {
    if (!(outcome instanceof Outcome.Bounced bounced) || !bounced.addressUnknown()) {
      return;
    }
    Claim claim = bounced.claim();
    if (claim.isCopy()
        || !SuppressedAddress.isBadAddress(
            claim.message().sender(),
            !claim.message().isReport() && !claim.flow().sender().owner().isEmpty(),
            claim.recipient())) {
      return;
    }
    Optional<Suppression> entry =
        unknownRecipient(claim.recipient(), SuppressionAccounts.of(claim), claim.messageId());
    if (entry.isPresent() && !waiting.offer(entry.get())) {
      LOG.warn(
          "recipient not added to the suppression list, too many wait id={}", claim.messageId());
    }
  }

  /**
   * Returns the entry for a recipient that does not exist; empty if there must be none.
   *
   * @param account id of the account of the message; empty if none
   * @param message id of the message that was returned
   */
  public Optional<Suppression> unknownRecipient(String recipient, String account, String message) {
    if (SuppressedAddress.isVariant(recipient)) {
      return Optional.empty();
    }
    return settings
        .get()
        .unknownRecipients()
        .map(
            time -> entry(recipient, account, SuppressionEntry.BOUNCE, message, Optional.of(time)));
  }

  /**
   * Adds a recipient who has complained. A complaint about mail of a list always stops the lists of
   * the account. Whether a complaint stops its other mail depends on the cluster document.
   *
   * @param envelope envelope of the message that the complaint is about
   * @param message id of this message
   * @throws QueueException if the result is unknown after a timeout
   */
  public void addComplaint(String recipient, Envelope envelope, String message)
      throws QueueException {
    boolean ofList = envelope.getListFields() || !envelope.getUnsubscribeList().isEmpty();
    addComplaint(recipient, SuppressionAccounts.of(envelope), ofList, message);
  }

  /**
   * Like {@link #addComplaint(String, Envelope, String)}, for a message whose envelope is gone.
   *
   * @param account id of the account of the message; empty if none
   */
  public void addComplaint(String recipient, String account, boolean ofList, String message)
      throws QueueException {
    SuppressionSettings current = settings.get();
    boolean onlyLists = ofList && !current.listComplaintsStopAllMail();
    if (onlyLists || current.complaints().isPresent()) {
      Suppression entry =
          entry(recipient, account, SuppressionEntry.COMPLAINT, message, current.complaints());
      add(
          List.of(entry.toBuilder().setList(onlyLists ? ListNames.ANY : "").build()),
          Author.RECIPIENT);
    }
  }

  /** Receiver of the event about a new unsubscription. */
  @FunctionalInterface
  public interface UnsubscriptionEvents {
    /** Stores the event. The time identifies the unsubscription if the call is repeated. */
    void add(long sinceMillis) throws QueueException;
  }

  /**
   * Adds a recipient who has unsubscribed from a list, and then the event. Writes nothing if both
   * exist. The entry comes first, because it stops the mail also if the event fails.
   *
   * @throws QueueException if one of them may be missing; a repeated call adds it
   */
  public void addUnsubscription(
      String recipient,
      String account,
      String listName,
      String message,
      UnsubscriptionEvents events)
      throws QueueException {
    Suppression entry =
        Suppression.newBuilder()
            .setAddress(recipient)
            .setAccount(account)
            .setList(listName)
            .setReason(SuppressionEntry.UNSUBSCRIBED)
            .setSource("message " + message)
            .build();
    String problem = list.add(List.of(entry), Author.RECIPIENT).problems().get(0);
    if (problem != null) {
      throw new QueueException(
          QueueException.Reason.BUSY, "the entry for the suppression list " + problem);
    }
    Optional<SuppressionEntry> pending =
        list.find(entry).filter(found -> found.stored().getEventPending());
    if (pending.isPresent()) {
      events.add(pending.get().stored().getSinceMillis());
      list.clearEventPending(pending.get());
    }
  }

  private Suppression entry(
      String recipient, String account, String reason, String message, Optional<Duration> time) {
    long now = clock.millis();
    return Suppression.newBuilder()
        .setAddress(recipient)
        .setAccount(account)
        .setReason(reason)
        .setSource("message " + message)
        .setSinceMillis(now)
        .setUntilMillis(time.map(length -> now + length.toMillis()).orElse(0L))
        .build();
  }

  /**
   * Adds entries, except for addresses that have one already.
   *
   * @throws QueueException if the result is unknown after a timeout
   */
  public void add(List<Suppression> added) throws QueueException {
    add(added, Author.BOUNCE);
  }

  private void add(List<Suppression> added, Author author) throws QueueException {
    Map<Integer, String> problems = list.add(added, author).problems();
    if (!problems.isEmpty()) {
      int first = Collections.min(problems.keySet());
      LOG.warn(
          "recipients not added to the suppression list count={} first={} account={} problem=\"{}\"",
          problems.size(),
          added.get(first).getAddress(),
          AccountIds.name(added.get(first).getAccount()),
          problems.get(first));
    }
  }

  private void addWaiting() throws QueueException {
    List<Suppression> batch = new ArrayList<>();
    try {
      do {
        batch.clear();
        waiting.drainTo(batch, BATCH);
        add(batch);
      } while (batch.size() == BATCH);
    } catch (QueueException e) {
      // The next bounce of an address that is lost here adds it again.
      batch.forEach(waiting::offer);
      throw e;
    }
  }

  private void removeEnded() throws QueueException {
    if (entries.leading()) {
      checkedTo = list.removeEnded(checkedTo, BATCH);
    }
  }
}
