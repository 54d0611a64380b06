package io.mailraft.admin.domain.check;

import com.google.common.collect.Sets;
import io.mailraft.admin.domain.dns.DnsLookups;
import io.mailraft.admin.domain.dns.ResolverLookups;
import io.mailraft.delivery.dns.AuthoritativeLookups;
import io.mailraft.mail.header.HeaderFields;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Check of a sender domain against the published requirements of large receivers. Thread-safe.
 * Calls block for DNS lookups.
 */
public final class DomainCheck {
  /** Limit of sources that are checked at a time. */
  private static final int PARALLEL_MAX = 32;

  private final Supplier<DnsLookups> lookups;
  private final Function<String, SendingPlan> plans;

  /**
   * @param lookups returns the DNS lookups of one check
   */
  DomainCheck(Supplier<DnsLookups> lookups, Function<String, SendingPlan> plans) {
    this.lookups = lookups;
    this.plans = plans;
  }

  /** Returns the check of a node. */
  public static DomainCheck of(Supplier<AuthoritativeLookups> dns, SendingPlans plans) {
    return new DomainCheck(() -> new ResolverLookups(dns.get()::lookup), plans::of);
  }

  /**
   * Checks a domain.
   *
   * @param domain sender domain, as a lower-case A-label
   * @param header header section of a message to check; empty for none
   */
  public List<Finding> check(String domain, Optional<HeaderFields> header) {
    return check(domain, header, () -> {});
  }

  /**
   * Like {@link #check(String, Optional)}, with a first step that counts towards the time limit.
   */
  public List<Finding> check(String domain, Optional<HeaderFields> header, Runnable first) {
    DnsLookups dns = lookups.get();
    first.run();
    SendingPlan plan = plans.apply(domain);
    List<SenderSource> found = plan.sources();
    List<Finding> findings = new ArrayList<>();
    if (found.isEmpty()) {
      findings.add(
          Finding.warn(
              "source",
              "no source address: the zones of this domain have a fixed host, or no node has an address for them",
              "Reverse DNS, HELO name and SPF are not checked. With a fixed host, they depend on this host. Otherwise, \"mailraft status\" shows the zones without a source."));
    }
    // In parallel, so that the check ends in time even if a name server does not answer.
    try (ExecutorService threads =
        Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("domain-check-", 0).factory())) {
      List<Future<List<Finding>>> ofSources = checkSources(found, dns, threads);
      Map<String, Future<SpfCheck.Result>> spf = new TreeMap<>();
      Map<String, Future<Finding>> mx = new TreeMap<>();
      plan.envelopes()
          .forEach((envelope, used) ->
              spf.put(envelope, threads.submit(() -> new SpfCheck(dns).check(envelope, used))));
      for (String name : Sets.union(Set.of(domain), spf.keySet())) {
        mx.put(
            name,
            threads.submit(() ->
                new MxCheck(dns)
                    .check(
                        name,
                        spf.containsKey(name),
                        plan.reportsDomain().filter(_ -> !name.equals(domain)))));
      }
      DkimCheck.Result dkim = new DkimCheck(dns).check(domain, plan.keys());
      for (Future<List<Finding>> ofSource : ofSources) {
        findings.addAll(ofSource.get());
      }
      plan.waitingReturnPath()
          .ifPresent(own ->
              findings.add(
                  Finding.fail(
                          "return path",
                          own
                              + " has no MX record that leads to this cluster, or not exactly one SPF record",
                          "Until it has both, the mail has return paths in "
                              + plan.reportsDomain().orElseThrow()
                              + ".")
                      .remedy("publish the records that are listed with the domain")));
      Map<String, Optional<Boolean>> passes = new HashMap<>();
      for (Map.Entry<String, Future<SpfCheck.Result>> result : spf.entrySet()) {
        findings.addAll(result.getValue().get().findings());
        passes.put(result.getKey(), result.getValue().get().passes());
      }
      findings.addAll(dkim.findings());
      findings.addAll(new DmarcCheck(dns).check(domain, passes, dkim.signers()));
      for (Future<Finding> result : mx.values()) {
        findings.add(result.get());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while checking " + domain, e);
    } catch (ExecutionException e) {
      throw new IllegalStateException("check of " + domain + " failed", e);
    }
    header.ifPresent(fields -> findings.addAll(HeaderCheck.check(fields, domain)));
    return findings;
  }

  /** Returns whether a source that can be checked may carry mail of a domain. */
  boolean hasSources(String domain) {
    return plans.apply(domain).sources().stream().anyMatch(SenderSource::isPublic);
  }

  /** Returns whether one of the checks failed. */
  public static boolean failed(List<Finding> findings) {
    return findings.stream().anyMatch(finding -> finding.status() == Finding.Status.FAIL);
  }

  private List<Future<List<Finding>>> checkSources(
      List<SenderSource> found, DnsLookups dns, ExecutorService threads) {
    ReverseDnsCheck check = new ReverseDnsCheck(dns);
    Semaphore permits = new Semaphore(PARALLEL_MAX);
    List<Future<List<Finding>>> running = new ArrayList<>();
    for (SenderSource source : found) {
      running.add(
          threads.submit(() -> {
            permits.acquire();
            try {
              return check.check(source);
            } finally {
              permits.release();
            }
          }));
    }
    return running;
  }
}
