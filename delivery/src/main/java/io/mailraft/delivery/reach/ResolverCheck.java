package io.mailraft.delivery.reach;

import io.mailraft.delivery.dns.DnsResolver;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.xbill.DNS.Type;

/**
 * Detector of name servers that do not work for this node.
 *
 * <p>A failed lookup alone proves nothing, because the name servers of the domain may be down. It
 * starts tests: a query for the root zone, and the last query that had an answer. The node is sick
 * after two rounds without any answer. The tests continue until there is one.
 *
 * <p>Thread-safe; {@link #check} is called by one thread at a time.
 */
public final class ResolverCheck {
  private static final int FAILED_ROUNDS_MIN = 2;

  private final DnsResolver dns;

  /** Time of the first failure since the last answer. */
  private volatile Optional<Long> failedNanos = Optional.empty();

  private volatile String failedName = ".";
  private volatile Optional<String> fault = Optional.empty();

  // Used only by check().
  private Optional<CompletableFuture<DnsResolver.Answer>> test = Optional.empty();
  private long nextRoundNanos;
  private int failedRounds;

  ResolverCheck(DnsResolver dns) {
    this.dns = dns;
  }

  /** Called when a lookup for a domain or a host has failed. */
  void onFailure(String name, long nowNanos) {
    failedName = name;
    if (failedNanos.isEmpty()) {
      failedNanos = Optional.of(nowNanos);
    }
  }

  /** Returns what is wrong; empty if this node is not known to be sick. */
  public Optional<String> fault() {
    return fault;
  }

  /** Evaluates the last round of tests, or starts one if it is due. */
  void check(long nowNanos) {
    Optional<Long> since = failedNanos;
    if (since.isEmpty()) {
      return;
    }
    Optional<DnsResolver.AnsweredQuery> last = dns.lastAnswered();
    if (last.filter(query -> query.nanos() - since.get() > 0).isPresent()) {
      failedNanos = Optional.empty();
      fault = Optional.empty();
      test = Optional.empty();
      failedRounds = 0;
    } else if (test.isEmpty() && (failedRounds == 0 || nowNanos - nextRoundNanos >= 0)) {
      if (fault.isPresent()) {
        // Some name servers refuse the root zone, and a sick node has no mail with other lookups.
        var _ = dns.lookupAgain(failedName, Type.MX);
      }
      CompletableFuture<DnsResolver.Answer> root = dns.lookupAgain(".", Type.NS);
      test =
          Optional.of(
              last.map(query -> dns.lookupAgain(query.name(), query.type()).thenCompose(_ -> root))
                  .orElse(root));
      nextRoundNanos = nowNanos + ConnectionCheck.INTERVAL.toNanos();
    } else if (test.isPresent() && test.get().isDone()) {
      if (test.get().join() instanceof DnsResolver.Answer.Failed(String detail)
          && ++failedRounds >= FAILED_ROUNDS_MIN) {
        fault = Optional.of("all lookups at name server " + dns.servers() + " fail: " + detail);
      }
      test = Optional.empty();
    }
  }
}
