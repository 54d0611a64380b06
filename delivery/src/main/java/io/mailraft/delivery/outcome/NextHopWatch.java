package io.mailraft.delivery.outcome;

import io.mailraft.config.receiver.ReplyCategory;
import io.mailraft.config.zone.NextHopState;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.reply.Classification;
import io.mailraft.delivery.reply.RefusalCause;
import io.mailraft.mail.smtp.ReplyContext;
import io.mailraft.mail.smtp.SmtpReply;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Detector of fixed next hops that have worked and now fail with all mail, for the alert.
 * Thread-safe.
 *
 * <p>All nodes count together. Each one stores its recent results in the shared state about once a
 * second.
 */
public final class NextHopWatch {
  private final Map<String, Results> zones = new ConcurrentHashMap<>();

  /** Results of this node that the shared state lacks. */
  public record Results(boolean hasAccepted, NextHopState failedSince) {
    private static final Results NONE = new Results(false, NextHopState.WORKS);
    private static final Results ACCEPTED = new Results(true, NextHopState.WORKS);

    /** Returns the next state. A state is empty until the next hop has accepted mail. */
    public Optional<NextHopState> applyTo(Optional<NextHopState> shared) {
      return hasAccepted ? Optional.of(failedSince) : shared.map(state -> state.plus(failedSince));
    }
  }

  /** Sets the zones with a fixed next hop. */
  public void follow(Set<String> names) {
    zones.keySet().retainAll(names);
    names.forEach(name -> zones.putIfAbsent(name, Results.NONE));
  }

  /** Returns the results since the last call, which the caller stores in the shared state. */
  public Results takeResults(String zone) {
    return Objects.requireNonNullElse(zones.replace(zone, Results.NONE), Results.NONE);
  }

  void onAccepted(Claim claim) {
    if (!claim.isProbe()) {
      zones.replace(claim.zone(), Results.ACCEPTED);
    }
  }

  /** Counts a failed attempt. */
  void onFailed(Claim claim, SmtpReply reply, Classification refusal) {
    if (claim.isProbe()
        || refusal.cause() == RefusalCause.DELIVERY
        || refusal.category() == ReplyCategory.GREYLISTED) {
      return;
    }
    // Only after RCPT is the recipient a likely cause of repeated failures.
    String subject =
        reply.context().stage() == ReplyContext.Stage.RCPT ? claim.recipient() : claim.messageId();
    NextHopState failure =
        new NextHopState(
            List.of(new NextHopState.Failure(claim.messageId().hashCode(), subject.hashCode())),
            reply.text());
    zones.computeIfPresent(
        claim.zone(),
        (_, known) -> new Results(known.hasAccepted(), known.failedSince().plus(failure)));
  }
}
