package io.mailraft.security.domain;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.mailraft.api.credentials.DomainState;
import io.mailraft.api.credentials.StoredDomain;
import io.mailraft.api.log.AddClusterEvent;
import io.mailraft.api.log.ClusterEventKind;
import io.mailraft.api.secrets.DkimKeyState;
import io.mailraft.api.secrets.StoredDkimKey;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.feedback.ReportSettings;
import io.mailraft.delivery.dns.AuthoritativeLookups;
import io.mailraft.delivery.dns.DnsResolver;
import io.mailraft.delivery.dns.DnsResolver.Answer;
import io.mailraft.queue.ClusterControl;
import io.mailraft.queue.model.QueueException;
import io.mailraft.runtime.flow.AccountIds;
import io.mailraft.runtime.text.AsciiCase;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.xbill.DNS.Type;

/**
 * Follows the DNS records of domains. A visible record lets a key sign, proves a claim, or puts a
 * domain for return paths into use. A failed lookup changes nothing. Thread-safe, except for {@link
 * #verifyDue}.
 */
public final class DomainVerifier {
  /**
   * Time after which a claim without a proof is deleted, and a domain whose proof is missing
   * becomes a claim again.
   */
  public static final Duration PROOF_TIME = Duration.ofDays(7);

  private static final Logger LOG = LoggerFactory.getLogger(DomainVerifier.class);

  /**
   * Interval of the lookups of expected records: a tenth of the time since the change, within these
   * limits.
   */
  private static final Duration INTERVAL_MIN = Duration.ofSeconds(5);

  private static final Duration INTERVAL_MAX = Duration.ofSeconds(30);
  private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(4);

  /** Domains of one round, which are looked up together. */
  private static final int PAGE = 200;

  private final Domains domains;
  private final DomainStore store;
  private final DomainRepairs repairs;
  private final Supplier<AuthoritativeLookups> dns;
  private final Predicate<String> isRemovedAccount;
  private final ClusterControl queue;
  private final InstantSource clock;
  private final Cache<String, Long> lastLookupNanos =
      Caffeine.newBuilder().expireAfterWrite(INTERVAL_MAX).build();
  private String lastWaiting = "";
  private String lastDaily = "";

  /**
   * @param isRemovedAccount returns whether an id is that of a removed account
   */
  public DomainVerifier(
      Domains domains,
      Supplier<AuthoritativeLookups> dns,
      Predicate<String> isRemovedAccount,
      ClusterControl queue,
      InstantSource clock) {
    this.domains = domains;
    this.store = domains.store();
    this.repairs = new DomainRepairs(store, domains.keys());
    this.dns = dns;
    this.isRemovedAccount = isRemovedAccount;
    this.queue = queue;
    this.clock = clock;
  }

  /**
   * Verifies some of the domains that wait for records, and some of those whose daily check is due.
   * Also repairs the domains that it reads.
   */
  public void verifyDue() throws QueueException {
    List<Domain> waiting = store.waiting(lastWaiting).limit(PAGE).toList();
    List<Domain> any = store.list(lastDaily, PAGE);
    lastWaiting = waiting.size() < PAGE ? "" : waiting.getLast().id();
    lastDaily = any.size() < PAGE ? "" : any.getLast().id();
    repairs.repair(Stream.concat(waiting.stream(), any.stream()).distinct().toList());
    List<Lookup> lookups =
        Stream.concat(waiting.stream().filter(this::isDue), any.stream().filter(this::isDailyDue))
            .distinct()
            .map(Lookup::new)
            .toList();
    for (Lookup lookup : lookups) {
      store(lookup);
    }
  }

  private boolean isDue(Domain domain) {
    long intervalMillis =
        Math.clamp(
            (clock.millis() - domain.stored().getChangedMillis()) / 10,
            INTERVAL_MIN.toMillis(),
            INTERVAL_MAX.toMillis());
    Long last = lastLookupNanos.getIfPresent(domain.id());
    return last == null || Duration.ofNanos(System.nanoTime() - last).toMillis() >= intervalMillis;
  }

  private Optional<String> reportsDomain() {
    return queue.settings().flatMap(ClusterDocumentSettings::reports).map(ReportSettings::domain);
  }

  private boolean isDailyDue(Domain domain) {
    return hasPassed(domain.stored().getCheckedMillis(), Duration.ofDays(1));
  }

  private boolean hasPassed(long sinceMillis, Duration time) {
    return clock.millis() - sinceMillis >= time.toMillis();
  }

  /**
   * Looks up the records of a domain or claim now, and returns its new state; empty if it does not
   * exist any more.
   *
   * @throws QueueException if the result is unknown after a timeout
   */
  public Optional<Domain> verify(Domain domain) throws QueueException {
    store(new Lookup(domain));
    return store.withId(domain.id());
  }

  /** Lookups of all records of a domain, which begin together. */
  private final class Lookup {
    private final Domain domain;
    private final Map<String, CompletableFuture<Answer>> answers = new HashMap<>();
    private final AuthoritativeLookups servers = dns.get();

    Lookup(Domain domain) {
      this.domain = domain;
      lastLookupNanos.put(domain.id(), System.nanoTime());
      domain.keys().stream()
          .filter(key -> key.signs() || key.waits())
          .forEach(key -> begin(key.recordName(), Type.TXT));
      if (!domain.stored().getReturnPathDomain().isEmpty()) {
        begin(domain.stored().getReturnPathDomain(), Type.MX);
        reportsDomain().ifPresent(name -> begin(name, Type.MX));
        begin(domain.stored().getReturnPathDomain(), Type.TXT);
      }
    }

    private void begin(String name, int type) {
      answers.put(
          type + " " + name,
          servers
              .lookup(name, type)
              .completeOnTimeout(
                  new Answer.Failed("timeout"), LOOKUP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS));
    }

    /** Returns the texts of records; empty if their lookup has failed, or was not made. */
    Optional<List<String>> texts(String name, int type) {
      return Optional.ofNullable(answers.get(type + " " + name))
          .map(CompletableFuture::join)
          .filter(answer -> !(answer instanceof Answer.Failed))
          .map(DnsResolver::texts);
    }
  }

  private void store(Lookup lookup) throws QueueException {
    Domain before = lookup.domain;
    // A crash can have interrupted the removal of an account.
    for (String owner : before.owners().stream().filter(isRemovedAccount).toList()) {
      domains.removeOwner(before.name(), owner);
    }
    lookup.answers.values().forEach(CompletableFuture::join);
    store.edit(
        before.name(),
        write -> store.withId(before.id()).ifPresent(current -> apply(lookup, current, write)));
    Domain after = store.withId(before.id()).orElse(before);
    if (before.isPending() && after.isActive()) {
      LOG.info(
          "domain proved domain={} account=\"{}\"", after.name(), String.join(",", after.owners()));
    } else if (before.isActive() && after.isPending()) {
      report(
          after,
          "the account can no longer send from the domain, because its DKIM record is missing; publish the record again");
    } else if (after.stored().getMissingSinceMillis() > 0
        && (isDailyDue(before) || before.stored().getMissingSinceMillis() == 0)) {
      report(
          after,
          "the DKIM record is missing; without it, the account loses the domain after "
              + Instant.ofEpochMilli(after.stored().getMissingSinceMillis())
                  .plus(PROOF_TIME)
                  .truncatedTo(ChronoUnit.SECONDS));
    }
  }

  private void report(Domain domain, String text) throws QueueException {
    String owner = domain.owners().getFirst();
    LOG.warn(
        "proof of a domain is missing domain={} account=\"{}\": {}", domain.name(), owner, text);
    queue.addClusterEvent(
        AddClusterEvent.newBuilder()
            .setKind(ClusterEventKind.DOMAIN_CHECK_FAILED)
            .setDomain(domain.name())
            .setAccountId(owner)
            .setAccount(AccountIds.name(owner))
            .setText(text)
            .build());
  }

  private void apply(Lookup lookup, Domain current, DomainStore.Transaction write) {
    List<Optional<Boolean>> proofs =
        current.keys().stream()
            .filter(key -> key.signs() || key.waits())
            .map(key -> lookup.texts(key.recordName(), Type.TXT).map(key::isAmong))
            .toList();
    boolean proved = proofs.contains(Optional.of(true));
    StoredDomain.Builder next = current.stored().toBuilder();
    if (current.isPending()) {
      Optional<Domain> holder = store.named(current.name()).filter(found -> !found.isRemoved());
      if (proved && holder.filter(Domain::isActive).isEmpty()) {
        holder.ifPresent(write::delete);
        next.setState(DomainState.DOMAIN_ACTIVE);
      } else if (!proved && hasPassed(next.getChangedMillis(), PROOF_TIME)) {
        write.delete(current);
        return;
      }
    } else if (proved) {
      next.clearMissingSinceMillis();
    } else if (next.getSelfService() && !proofs.contains(Optional.<Boolean>empty())) {
      if (next.getMissingSinceMillis() == 0) {
        next.setMissingSinceMillis(clock.millis());
      } else if (hasPassed(next.getMissingSinceMillis(), PROOF_TIME)) {
        next.setState(DomainState.DOMAIN_PENDING)
            .clearMissingSinceMillis()
            .setChangedMillis(clock.millis());
      }
    }
    Optional<List<String>> hosts = lookup.texts(next.getReturnPathDomain(), Type.MX);
    Optional<List<String>> texts = lookup.texts(next.getReturnPathDomain(), Type.TXT);
    // Other hosts would come from a wildcard, or from an earlier provider.
    Optional<List<String>> ownHosts = reportsDomain().flatMap(name -> lookup.texts(name, Type.MX));
    if (hosts.isPresent() && texts.isPresent() && ownHosts.isPresent()) {
      next.setReturnPathInUse(
          hosts.get().stream()
                  .anyMatch(host ->
                      ownHosts.get().isEmpty() ? !host.isEmpty() : ownHosts.get().contains(host))
              && texts.get().stream().filter(text -> AsciiCase.startsWith(text, "v=spf1 ")).count()
                  == 1);
    }
    if (isDailyDue(current)) {
      next.setCheckedMillis(clock.millis());
    }
    Domain changed =
        current
            .with(_ -> next)
            .withKeys(checkedKeys(lookup, current, next.getState() != DomainState.DOMAIN_PENDING));
    if (!changed.equals(current)) {
      write.put(changed);
      if (changed.isPending()) {
        domains.returnToParent(write, current);
      }
    }
  }

  /**
   * A waiting key begins to sign if its record is visible, and the key that it succeeds retires.
   */
  private static List<DkimKey> checkedKeys(Lookup lookup, Domain domain, boolean maySign) {
    Set<String> retired = new HashSet<>();
    List<StoredDkimKey.Builder> keys = new ArrayList<>();
    for (DkimKey key : domain.keys()) {
      Optional<String> result =
          lookup.texts(key.recordName(), Type.TXT).map(texts -> describe(key, texts));
      StoredDkimKey.Builder next = key.stored().toBuilder();
      next.setCheck(result.orElse(next.getCheck().isEmpty() ? "lookup failed" : next.getCheck()));
      if (!maySign && key.signs()) {
        next.setState(DkimKeyState.DKIM_KEY_WAITING);
      } else if (maySign && key.waits() && result.equals(Optional.of(DkimKey.VISIBLE))) {
        retired.add(next.getSuccessorOf());
        next.setState(DkimKeyState.DKIM_KEY_SIGNING).clearSuccessorOf();
      }
      keys.add(next);
    }
    return keys.stream()
        .map(key ->
            retired.contains(key.getSelector()) ? key.setState(DkimKeyState.DKIM_KEY_RETIRED) : key)
        .map(key -> new DkimKey(key.build()))
        .toList();
  }

  private static String describe(DkimKey key, List<String> texts) {
    if (texts.isEmpty()) {
      return DkimKey.NOT_FOUND;
    }
    if (!key.isAmong(texts)) {
      return DkimKey.DIFFERS;
    }
    // Receivers can read any of several records (RFC 6376 3.6.2.2).
    return texts.size() == 1 ? DkimKey.VISIBLE : DkimKey.NOT_UNIQUE;
  }
}
