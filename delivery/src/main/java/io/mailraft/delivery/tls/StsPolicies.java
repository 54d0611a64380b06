package io.mailraft.delivery.tls;

import com.github.benmanes.caffeine.cache.AsyncLoadingCache;
import io.mailraft.delivery.cache.HeapCaches;
import io.mailraft.delivery.dns.AddressCheck;
import io.mailraft.delivery.dns.DnsResolver;
import io.mailraft.runtime.memory.HeapShare;
import io.mailraft.runtime.text.AsciiCase;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import javax.net.ssl.TrustManagerFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.xbill.DNS.Record;
import org.xbill.DNS.TXTRecord;
import org.xbill.DNS.Type;

/**
 * MTA-STS policies of recipient domains (RFC 8461).
 *
 * <p>A policy applies until its {@code max_age} ends, even if the TXT record disappears or the
 * policy host fails, because an attacker can cause both. A new id in the TXT record replaces the
 * policy. Thread-safe.
 */
public final class StsPolicies implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(StsPolicies.class);

  private static final int DOMAIN_BYTES = 300;
  private static final int PATTERN_BYTES = 80;

  /** Time until the TXT record is read again. Limits requests to a policy host that fails. */
  private static final Duration CHECKED_EVERY = Duration.ofMinutes(5);

  /** Age at which a policy is fetched again, so that it does not expire while it is in use. */
  private static final Duration REFRESHED_AFTER = Duration.ofDays(1);

  private final DnsResolver dns;
  private final StsPolicyStore store;
  private final StsPolicyFetcher fetcher;
  private final InstantSource clock;
  private final Executor executor;
  private final AsyncLoadingCache<String, Optional<StsPolicy>> policies;
  private volatile boolean closed;

  /**
   * @param port port of the policy hosts: 443, except in tests
   * @param clock wall clock, because policies outlive the process
   * @param executor runs tasks that block
   */
  public StsPolicies(
      DnsResolver dns,
      AddressCheck addresses,
      StsPolicyStore store,
      TrustManagerFactory authorities,
      int port,
      InstantSource clock,
      Executor executor) {
    this.dns = dns;
    this.store = store;
    this.fetcher = new StsPolicyFetcher(dns, addresses, authorities, port);
    this.clock = clock;
    this.executor = executor;
    this.policies =
        HeapCaches.builder(HeapShare.STS_CACHE)
            .weigher(
                (String domain, Optional<StsPolicy> policy) -> domain.length() + heapBytes(policy))
            .expireAfterWrite(CHECKED_EVERY)
            .executor(executor)
            .buildAsync((domain, _) -> find(domain));
    HeapCaches.observe(HeapShare.STS_CACHE, policies.synchronous());
  }

  /** Returns the approximate heap use. */
  private static int heapBytes(Optional<StsPolicy> policy) {
    return DOMAIN_BYTES
        + policy.stream()
            .flatMap(one -> one.mxPatterns().stream())
            .mapToInt(pattern -> PATTERN_BYTES + pattern.length())
            .sum();
  }

  /**
   * Returns the policy of a domain; empty if it has none. Waits for the policy host for at most 10
   * seconds. Never completes exceptionally.
   */
  public CompletableFuture<Optional<StsPolicy>> of(String domain) {
    return policies
        .get(AsciiCase.lower(domain))
        .exceptionally(e -> {
          if (closed) {
            LOG.debug("MTA-STS lookup cancelled domain={}", domain, e);
          } else {
            LOG.error("MTA-STS lookup failed domain={}", domain, e);
          }
          return Optional.empty();
        });
  }

  private CompletableFuture<Optional<StsPolicy>> find(String domain) {
    return dns.lookup("_mta-sts." + domain, Type.TXT)
        // A stage of its own, so that the answer is not kept while the policy host is silent.
        .thenApply(StsPolicies::id)
        .thenApplyAsync(id -> current(domain, id), executor);
  }

  /** Returns the id of the domain's TXT record. Several such records count as none. */
  private static Optional<String> id(DnsResolver.Answer answer) {
    if (answer instanceof DnsResolver.Answer.Found(List<Record> records, _)) {
      List<String> ids =
          records.stream()
              .filter(TXTRecord.class::isInstance)
              .map(record -> String.join("", ((TXTRecord) record).getStrings()))
              .flatMap(text -> StsPolicy.id(text).stream())
              .toList();
      return ids.size() == 1 ? Optional.of(ids.getFirst()) : Optional.empty();
    }
    return Optional.empty();
  }

  private Optional<StsPolicy> current(String domain, Optional<String> id) {
    Instant now = clock.instant();
    Optional<StsPolicyStore.Stored> stored = store.read(domain);
    Optional<StsPolicy> known = stored.flatMap(one -> valid(domain, one, now));
    if (id.isEmpty()) {
      return known;
    }
    if (known.isPresent() && stored.orElseThrow().id().equals(id.get())) {
      if (stored.orElseThrow().fetched().plus(REFRESHED_AFTER).isBefore(now)) {
        executor.execute(() -> fetch(domain, id.get()));
      }
      return known;
    }
    return fetch(domain, id.get()).or(() -> known);
  }

  private static Optional<StsPolicy> valid(
      String domain, StsPolicyStore.Stored stored, Instant now) {
    try {
      StsPolicy policy = StsPolicy.parse(stored.text());
      return stored.fetched().plus(policy.maxAge()).isAfter(now)
          ? Optional.of(policy)
          : Optional.empty();
    } catch (IllegalArgumentException e) {
      LOG.warn("stored MTA-STS policy is invalid domain={}", domain, e);
      return Optional.empty();
    }
  }

  private Optional<StsPolicy> fetch(String domain, String id) {
    try {
      String text = fetcher.fetch(domain);
      StsPolicy policy = StsPolicy.parse(text);
      store.write(domain, new StsPolicyStore.Stored(id, text, clock.instant()));
      LOG.debug("MTA-STS policy fetched domain={} id={} policy={}", domain, id, policy);
      return Optional.of(policy);
    } catch (IOException | IllegalArgumentException e) {
      LOG.info("no MTA-STS policy fetched domain={} error=\"{}\"", domain, e.getMessage());
      return Optional.empty();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Optional.empty();
    }
  }

  @Override
  public void close() {
    closed = true;
    fetcher.close();
  }
}
