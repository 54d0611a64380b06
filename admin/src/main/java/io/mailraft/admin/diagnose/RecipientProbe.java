package io.mailraft.admin.diagnose;

import io.mailraft.admin.diagnose.DeliveryProbes.BusyException;
import io.mailraft.admin.diagnose.DeliveryProbes.Target;
import io.mailraft.admin.domain.dns.DnsFailureException;
import io.mailraft.admin.domain.dns.DnsLookups.RecordType;
import io.mailraft.admin.domain.dns.ResolverLookups;
import io.mailraft.config.address.MailAddress;
import io.mailraft.config.problem.UnknownName;
import io.mailraft.config.zone.RoutingHeaders;
import io.mailraft.delivery.AttemptDetails;
import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.engine.DeliveryEngine;
import io.mailraft.queue.QueueClaims;
import io.mailraft.queue.control.NodeRecord;
import io.mailraft.router.Router;
import io.mailraft.router.RoutingInput;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Probe that shows how the hosts of a recipient answer, without sending a message. */
public final class RecipientProbe {
  private final String node;
  private final DeliveryProbes probes;
  private final DeliveryEngine engine;
  private final QueueClaims queue;
  private final Supplier<Router> router;

  /**
   * Creates the probe of a node.
   *
   * @param node name of this node
   * @param router current routing rules and zones
   */
  public RecipientProbe(
      String node,
      DeliveryProbes probes,
      DeliveryEngine engine,
      QueueClaims queue,
      Supplier<Router> router) {
    this.node = node;
    this.probes = probes;
    this.engine = engine;
    this.queue = queue;
    this.router = router;
  }

  /** What the hosts decided. */
  public enum Decision {
    ACCEPTED,
    DEFERRED,
    REFUSED,
    /** The node did not attempt the delivery, or there was no reply in time. */
    NOT_ATTEMPTED
  }

  /**
   * Result of a probe.
   *
   * @param mx MX hosts of the domain by preference; empty if it has none
   * @param reply reply to RCPT, or the reason why there is none
   * @param source local address; empty if no connection was opened
   * @param host remote host and address; empty if none was reached
   * @param details TLS and durations of the connection
   */
  public record Result(
      Decision decision,
      String zone,
      List<String> mx,
      String reply,
      String source,
      String host,
      Optional<AttemptDetails> details) {}

  /**
   * Runs a probe.
   *
   * @param sender envelope sender; empty for the null sender
   * @param zone sending zone; empty to select it by the routing rules
   * @throws IllegalArgumentException if the address or the zone is invalid
   * @throws IllegalStateException if too many probes are open, or the node has no lease
   */
  public Result run(String recipient, String sender, String zone, Duration timeout)
      throws InterruptedException {
    MailAddress to = MailAddress.parse(recipient);
    String from = sender.isEmpty() ? "" : MailAddress.parse(sender).text();
    Router rules = router.get();
    if (!zone.isEmpty() && !rules.zones().contains(zone)) {
      throw new IllegalArgumentException(UnknownName.ZONE.text(zone, rules.zones()));
    }
    String used =
        zone.isEmpty()
            ? rules
                .route(new RoutingInput(RoutingHeaders.NONE, from, Optional.empty(), false))
                .decide(to.text(), to.domain())
                .zone()
            : zone;
    long epoch =
        queue
            .cluster()
            .node(node)
            .map(NodeRecord::epoch)
            .filter(queue::leaseAlive)
            .orElseThrow(
                () -> new IllegalStateException("this node has no lease; try again later"));
    Optional<Outcome> outcome;
    try {
      outcome =
          probes.run(new Target(used, to.domain(), to.text(), from), epoch, engine::offer, timeout);
    } catch (BusyException e) {
      throw new IllegalStateException(e.getMessage(), e);
    }
    return result(outcome, used, mx(to.domain()), timeout);
  }

  private List<String> mx(String domain) {
    try {
      return new ResolverLookups(engine.dns()::lookupAgain).lookup(domain, RecordType.MX);
    } catch (DnsFailureException e) {
      return List.of(); // The reply of the probe describes the failure.
    }
  }

  private static Result result(
      Optional<Outcome> outcome, String zone, List<String> mx, Duration timeout) {
    if (outcome.isEmpty()) {
      String reason =
          "no reply within "
              + timeout.toSeconds()
              + " s: the host is slow, or the delivery waits for a rate limit or a connection";
      return new Result(Decision.NOT_ATTEMPTED, zone, mx, reason, "", "", Optional.empty());
    }
    return switch (outcome.get()) {
      case Outcome.Delivered delivered ->
          attempted(Decision.ACCEPTED, zone, mx, delivered, delivered.source(), delivered.host());
      case Outcome.Deferred deferred ->
          attempted(Decision.DEFERRED, zone, mx, deferred, deferred.source(), deferred.host());
      case Outcome.Expired expired ->
          attempted(Decision.DEFERRED, zone, mx, expired, expired.source(), expired.host());
      case Outcome.Bounced bounced ->
          attempted(Decision.REFUSED, zone, mx, bounced, bounced.source(), bounced.host());
      case Outcome.Returned _, Outcome.Suppressed _ ->
          new Result(
              Decision.NOT_ATTEMPTED, zone, mx, outcome.get().reply(), "", "", Optional.empty());
    };
  }

  private static Result attempted(
      Decision decision,
      String zone,
      List<String> mx,
      Outcome outcome,
      String source,
      String host) {
    return new Result(decision, zone, mx, outcome.reply(), source, host, outcome.details());
  }
}
