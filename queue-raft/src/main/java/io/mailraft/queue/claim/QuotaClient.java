package io.mailraft.queue.claim;

import io.mailraft.api.link.QuotaRequest;
import io.mailraft.api.link.RequestQuota;
import io.mailraft.config.quota.Quotas;
import io.mailraft.queue.control.ControlStateMachine;
import io.mailraft.queue.grants.OverQuotaException;
import io.mailraft.queue.grants.QuotaCounter;
import io.mailraft.queue.grants.QuotaRequestThread;
import io.mailraft.queue.grants.QuotaReservation;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueException.Reason;
import io.mailraft.queue.peer.PeerService;
import io.mailraft.queue.replica.LeaderClient;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/**
 * Client for quotas. Uses units of this node's shares, and requests more from the control leader.
 */
public final class QuotaClient implements AutoCloseable {
  /** Maximum number of domains that one message can be charged to. */
  private static final int SENDER_DOMAINS_MAX = 20;

  /** Long enough for an election. */
  private static final Duration HIGH_PRIORITY_TIMEOUT = Duration.ofSeconds(3);

  /** Short, because the notifications of other accounts wait meanwhile. */
  private static final Duration RETURNED_TIMEOUT = Duration.ofSeconds(2);

  private final LeaderClient control;
  private final Supplier<Optional<NodeLease.Lease>> held;
  private final Supplier<Quotas> quotas;
  private final Duration timeout;
  private final QuotaRequestThread thread;

  /**
   * @param held returns the latest lease of this node
   * @param quotas returns the quotas of the current cluster document
   * @param timeout maximum time that a message waits for units
   */
  public QuotaClient(
      LeaderClient control,
      ControlStateMachine stateMachine,
      Supplier<Optional<NodeLease.Lease>> held,
      Supplier<Quotas> quotas,
      Duration timeout) {
    this.control = control;
    this.held = held;
    this.quotas = quotas;
    this.timeout = timeout;
    this.thread = new QuotaRequestThread(quotas, this::send);
    stateMachine.onQuotas(decision ->
        held.get().ifPresent(lease -> thread.onDecision(decision, lease.node(), lease.epoch())));
  }

  /** Returns the thread that holds this node's shares and requests more units. */
  public QuotaRequestThread thread() {
    return thread;
  }

  private void send(List<QuotaRequest> requests) {
    Optional<NodeLease.Lease> lease = held.get();
    Optional<PeerService> leader = control.leaderPeer();
    if (lease.isPresent() && leader.isPresent()) {
      leader
          .get()
          .requestQuota(
              RequestQuota.newBuilder()
                  .setNode(lease.get().node())
                  .setEpoch(lease.get().epoch())
                  .addAllRequests(requests)
                  .build());
    }
  }

  /** See {@link io.mailraft.queue.QueueAdmission#charge}. */
  public QuotaReservation take(
      String account, Set<String> senderDomains, int recipients, long bytes) throws QueueException {
    if (senderDomains.size() > SENDER_DOMAINS_MAX && !quotas.get().senderDomains().isEmpty()) {
      String text = "The From field has mailboxes of more than " + SENDER_DOMAINS_MAX + " domains";
      throw new QueueException(Reason.INVALID, text, text);
    }
    return take(QuotaCounter.of(quotas.get(), account, senderDomains), recipients, bytes, timeout);
  }

  /** See {@link io.mailraft.queue.QueueFeedback#chargeReturned}. */
  public QuotaReservation takeReturned(String account, long bytes) throws QueueException {
    return take(QuotaCounter.ofReturned(quotas.get(), account), 1, bytes, RETURNED_TIMEOUT);
  }

  private QuotaReservation take(
      Set<QuotaCounter> counters, int recipients, long bytes, Duration wait) throws QueueException {
    try {
      return thread.reservation(counters, recipients, bytes, wait);
    } catch (OverQuotaException e) {
      throw new QueueException(e);
    } catch (TimeoutException e) {
      throw new QueueException(
          Reason.NO_MAJORITY, "no answer from the control leader about a quota in time", e);
    } catch (ExecutionException e) {
      throw new QueueException(Reason.BUSY, String.valueOf(e.getMessage()), e);
    } catch (InterruptedException e) {
      throw QueueException.interrupted(e);
    }
  }

  /** See {@link io.mailraft.queue.QueueAdmission#chargeHighPriority}. */
  public Optional<String> takeHighPriority(String account, int recipients) {
    try {
      var _ =
          thread.reservation(
              QuotaCounter.ofHighPriority(quotas.get(), account),
              recipients,
              0,
              HIGH_PRIORITY_TIMEOUT);
      return Optional.empty();
    } catch (OverQuotaException _) {
      return Optional.of("the account has used up its quota highPriority");
    } catch (TimeoutException | ExecutionException _) {
      return Optional.of("the quota highPriority of the account could not be checked in time");
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return Optional.of("the node is stopping");
    }
  }

  @Override
  public void close() {
    thread.close();
  }
}
