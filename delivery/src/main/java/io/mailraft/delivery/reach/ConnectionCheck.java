package io.mailraft.delivery.reach;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Detector of a node that cannot connect to receivers.
 *
 * <p>A failure alone proves nothing, because the receiver may be down. The node is sick if another
 * node has reached the receiver after the failure, if two rounds of test connections to this host
 * and to others then fail, and if no host has answered in the zone since the failure. The tests
 * continue until a host answers.
 *
 * <p>Thread-safe; {@link #check} is called by one thread at a time.
 */
public final class ConnectionCheck {
  /** Time between two rounds of tests. */
  static final Duration INTERVAL = Duration.ofSeconds(5);

  private static final int FAILED_ROUNDS_MIN = 2;

  /** Hosts of one round. Several are tested, because one receiver may block only this node. */
  private static final int HOSTS_MAX = 3;

  /** Number of failed receivers from which an answer of any receiver of the zone counts. */
  private static final int MANY_RECEIVERS = 3;

  /** Result of a test connection. */
  public enum Result {
    /** The host is ready for mail. */
    READY,
    /** The host was reached, but is not ready. */
    CONNECTED,
    FAILED,
    /** No connection was tried, for example because of DNS. */
    UNKNOWN
  }

  /** Opens test connections. */
  @FunctionalInterface
  public interface Tester {
    /** Starts a test with a source of the zone; empty if this node does not serve the zone. */
    Optional<CompletableFuture<Result>> test(String zone, String host);
  }

  /** A result that another node has reported. */
  private record Witness(String node, Contact contact) {}

  /** Failures of a zone since its last answer. */
  private static final class Suspicion {
    private final long sinceNanos;
    private final String reason;
    private final Set<String> receivers = ConcurrentHashMap.newKeySet();
    private volatile Optional<String> fault = Optional.empty();

    // Used only by check().
    private Optional<Witness> witness = Optional.empty();
    private List<CompletableFuture<Result>> tests = List.of();
    private long nextRoundNanos;
    private int failedRounds;

    private Suspicion(String reason, long nowNanos) {
      this.reason = reason;
      this.sinceNanos = nowNanos;
      this.nextRoundNanos = nowNanos;
    }
  }

  private final OtherNodes others;
  private final ContactTable own;
  private final Map<String, Suspicion> byZone = new ConcurrentHashMap<>();

  ConnectionCheck(OtherNodes others, ContactTable own) {
    this.others = others;
    this.own = own;
  }

  void onAnswer(String zone) {
    byZone.remove(zone);
  }

  void onFailure(String zone, String receiver, String reason, long nowNanos) {
    Set<String> receivers =
        byZone.computeIfAbsent(zone, _ -> new Suspicion(reason, nowNanos)).receivers;
    if (receivers.size() < MANY_RECEIVERS) {
      receivers.add(receiver);
    }
  }

  /** Returns what is wrong; empty if this node is not known to be sick. */
  public Optional<String> fault() {
    return byZone.values().stream().flatMap(one -> one.fault.stream()).sorted().findFirst();
  }

  /** Returns the zones in which this node is known to be sick. */
  public Set<String> sickZones() {
    return byZone.entrySet().stream()
        .filter(zone -> zone.getValue().fault.isPresent())
        .map(Map.Entry::getKey)
        .collect(Collectors.toSet());
  }

  /** Evaluates the tests that have ended, and starts those that are due. */
  void check(Tester tester, long nowNanos) {
    byZone.forEach((zone, suspicion) -> {
      if (!evaluate(zone, suspicion) || !startTests(zone, suspicion, tester, nowNanos)) {
        byZone.remove(zone, suspicion);
      }
    });
  }

  /** Returns whether the suspicion remains. */
  private static boolean evaluate(String zone, Suspicion suspicion) {
    List<Result> results =
        suspicion.tests.stream()
            .filter(CompletableFuture::isDone)
            .map(CompletableFuture::join)
            .toList();
    if (results.contains(Result.READY) || results.contains(Result.CONNECTED)) {
      return false;
    }
    if (results.size() == suspicion.tests.size()) {
      suspicion.tests = List.of();
      if (results.contains(Result.FAILED) && ++suspicion.failedRounds >= FAILED_ROUNDS_MIN) {
        suspicion.fault =
            suspicion.witness.map(witness ->
                "no connection to receivers of zone %s, although node %s reaches %s; first failure: %s"
                    .formatted(
                        zone, witness.node(), witness.contact().receiver(), suspicion.reason));
      }
    }
    return true;
  }

  /** Returns whether the suspicion remains. */
  private boolean startTests(String zone, Suspicion suspicion, Tester tester, long nowNanos) {
    if (!suspicion.tests.isEmpty() || nowNanos - suspicion.nextRoundNanos < 0) {
      return true;
    }
    List<Witness> reported =
        others.witnesses(zone).stream()
            .flatMap(peer -> peer.contacts().stream().map(one -> new Witness(peer.name(), one)))
            .toList();
    suspicion.witness = witness(zone, suspicion, reported, own.all(nowNanos));
    if (suspicion.witness.isEmpty()) {
      suspicion.failedRounds = 0;
      suspicion.fault = Optional.empty();
      return true;
    }
    Stream<Contact> recent =
        Stream.concat(reported.stream().map(Witness::contact), own.all(nowNanos).stream())
            .filter(contact -> contact.zone().equals(zone))
            .sorted(Comparator.comparingLong(contact -> nowNanos - contact.nanos()));
    suspicion.tests =
        Stream.concat(Stream.of(suspicion.witness.get().contact()), recent)
            .flatMap(contact -> contact.host().stream())
            .distinct()
            .limit(HOSTS_MAX)
            .flatMap(host -> tester.test(zone, host).stream())
            .toList();
    suspicion.nextRoundNanos = nowNanos + INTERVAL.toNanos();
    return !suspicion.tests.isEmpty();
  }

  /**
   * Returns an answer that contradicts the failures of this node. An answer no longer counts if its
   * node has failed with the same receiver afterwards. An answer in another zone does not count if
   * this node has had one, too: the receiver then blocks the addresses of this zone.
   */
  private static Optional<Witness> witness(
      String zone, Suspicion suspicion, List<Witness> reported, List<Contact> own) {
    Set<String> reached =
        own.stream()
            .filter(one -> one.host().isPresent() && one.nanos() - suspicion.sinceNanos > 0)
            .map(Contact::receiver)
            .collect(Collectors.toSet());
    Stream<Witness> fresh =
        reported.stream()
            .filter(one -> one.contact().host().isPresent())
            .filter(one -> one.contact().nanos() - suspicion.sinceNanos > 0)
            .filter(one ->
                (suspicion.receivers.size() >= MANY_RECEIVERS && one.contact().zone().equals(zone))
                    || suspicion.receivers.contains(one.contact().receiver()));
    return Stream.concat(suspicion.witness.stream(), fresh)
        .filter(
            one -> one.contact().zone().equals(zone) || !reached.contains(one.contact().receiver()))
        .filter(one -> reported.stream().noneMatch(other -> failedLater(other, one)))
        .findFirst();
  }

  private static boolean failedLater(Witness latest, Witness earlier) {
    return latest.node().equals(earlier.node())
        && latest.contact().zone().equals(earlier.contact().zone())
        && latest.contact().receiver().equals(earlier.contact().receiver())
        && latest.contact().host().isEmpty();
  }
}
