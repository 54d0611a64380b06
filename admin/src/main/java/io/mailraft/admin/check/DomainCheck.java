package io.mailraft.admin.check;

import io.mailraft.admin.check.dns.DnsLookups;
import io.mailraft.admin.check.dns.ResolverLookups;
import io.mailraft.delivery.dns.DnsResolver;
import io.mailraft.delivery.route.SystemSource;
import io.mailraft.mail.header.HeaderFields;
import io.mailraft.queue.ClusterControl;
import io.mailraft.router.Router;
import io.mailraft.security.account.Account;
import io.mailraft.security.dkim.DkimKeys;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Check of a sender domain against the published requirements of large receivers. Thread-safe.
 * Calls block for DNS lookups.
 */
public final class DomainCheck {
  /** Limit of sources that are checked at a time. */
  private static final int PARALLEL_MAX = 32;

  private final Supplier<DnsLookups> lookups;
  private final Function<String, List<SenderSource>> sources;
  private final Function<String, List<ExpectedDkimRecord>> keys;

  /**
   * @param lookups returns the DNS lookups of one check
   * @param sources returns the sources that may carry mail of a domain
   * @param keys returns the records of the DKIM keys that sign mail of a domain
   */
  DomainCheck(
      Supplier<DnsLookups> lookups,
      Function<String, List<SenderSource>> sources,
      Function<String, List<ExpectedDkimRecord>> keys) {
    this.lookups = lookups;
    this.sources = sources;
    this.keys = keys;
  }

  /**
   * Returns the check of a node.
   *
   * @param router current routing rules
   * @param heloNames names in EHLO of the nodes
   */
  public static DomainCheck of(
      DnsResolver dns,
      ClusterControl queue,
      Supplier<Router> router,
      HeloNames heloNames,
      DkimKeys keys,
      Supplier<Stream<Account>> accounts) {
    return new DomainCheck(
        () -> new ResolverLookups(dns),
        domain ->
            queue
                .assignment()
                .map(
                    assignment ->
                        new SenderSources(
                                assignment.settings().zones(),
                                router.get(),
                                queue.cluster(),
                                SystemSource.defaults(),
                                heloNames.node(),
                                heloNames::of,
                                accounts
                                    .get()
                                    .map(Account::limits)
                                    .filter(limits -> limits.policy().ownZone().isPresent())
                                    .toList())
                            .of(domain))
                .orElse(List.of()),
        domain -> ExpectedDkimRecord.of(keys, domain));
  }

  /**
   * Checks a domain.
   *
   * @param domain sender domain, as a lower-case A-label
   * @param header header section of a message to check; empty for none
   */
  public List<Finding> check(String domain, Optional<HeaderFields> header) {
    DnsLookups dns = lookups.get();
    List<SenderSource> found = sources.apply(domain);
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
      Future<SpfCheck.Result> spf = threads.submit(() -> new SpfCheck(dns).check(domain, found));
      Future<DkimCheck.Result> dkim =
          threads.submit(() -> new DkimCheck(dns).check(domain, keys.apply(domain)));
      Future<Finding> mx = threads.submit(() -> new MxCheck(dns).check(domain));
      List<Finding> dmarc =
          new DmarcCheck(dns).check(domain, spf.get().passes(), dkim.get().passes());
      for (Future<List<Finding>> ofSource : ofSources) {
        findings.addAll(ofSource.get());
      }
      findings.addAll(spf.get().findings());
      findings.addAll(dkim.get().findings());
      findings.addAll(dmarc);
      findings.add(mx.get());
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
    return sources.apply(domain).stream().anyMatch(SenderSource::isPublic);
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
          threads.submit(
              () -> {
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
