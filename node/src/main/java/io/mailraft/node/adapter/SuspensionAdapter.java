package io.mailraft.node.adapter;

import io.mailraft.delivery.Claim;
import io.mailraft.delivery.SuspensionCheck;
import io.mailraft.queue.control.SuspendedTargets;
import io.mailraft.queue.control.SuspensionTarget;
import io.mailraft.queue.control.SuspensionTarget.Kind;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.operation.Suspensions;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Suspensions of the cluster, in the form that delivery needs. */
public final class SuspensionAdapter implements SuspensionCheck {
  private static final Logger LOG = LoggerFactory.getLogger(SuspensionAdapter.class);

  /** Longest time for which a node keeps a claim of a suspended site. */
  private static final long TIMEOUT_SECONDS = 2;

  /** Number of domains that a node suspends at the same time. */
  private static final int WRITES_MAX = 8;

  private static final ExecutorService WRITERS =
      Executors.newFixedThreadPool(
          WRITES_MAX, Thread.ofVirtual().name("suspended-domains-", 0).factory());

  private final SuspendedTargets targets;
  private final Suspensions suspensions;

  SuspensionAdapter(SuspendedTargets targets, Suspensions suspensions) {
    this.targets = targets;
    this.suspensions = suspensions;
  }

  @Override
  public boolean isSuspended(Claim claim) {
    return target(targets, claim).isPresent();
  }

  /** Returns the suspended domain or account that stops a claim. */
  public static Optional<SuspensionTarget> target(SuspendedTargets targets, Claim claim) {
    if (targets.find(Kind.DOMAIN, claim.domain()).isPresent()) {
      return Optional.of(new SuspensionTarget(Kind.DOMAIN, claim.domain()));
    }
    String account = claim.message().account();
    return !claim.isCopy() && targets.find(Kind.ACCOUNT, account).isPresent()
        ? Optional.of(new SuspensionTarget(Kind.ACCOUNT, account))
        : Optional.empty();
  }

  @Override
  public Optional<String> site(List<String> hosts) {
    return targets.site(hosts);
  }

  @Override
  public CompletableFuture<Void> suspendDomain(String domain, String site) {
    return CompletableFuture.runAsync(
            () -> {
              try {
                suspensions.suspendWithSite(domain, site);
              } catch (QueueException e) {
                // The claim returns to the queue, is claimed again, and this is tried again.
                LOG.debug("cannot suspend domain {} of receiver {}", domain, site, e);
              }
            },
            WRITERS)
        .completeOnTimeout(null, TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }
}
