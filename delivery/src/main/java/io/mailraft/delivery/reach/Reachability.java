package io.mailraft.delivery.reach;

import com.google.common.collect.Sets;
import io.mailraft.delivery.dns.DnsResolver;
import io.mailraft.mail.smtp.SmtpReply;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Results of this node and of the others with receivers. Selects the node for deliveries to which
 * this node gets no answer. Thread-safe; no method blocks.
 */
public final class Reachability {
  private final OtherNodes others;
  private final ContactTable contacts = new ContactTable();
  private final ConnectionCheck connections;
  private final ResolverCheck resolver;

  /** Last handover to a spare node, by zone. */
  private final Map<String, Loan> loans = new ConcurrentHashMap<>();

  /** Used only by {@link #check}. */
  private boolean wasSick;

  private record Loan(String receiver, String borrower, long sinceNanos) {}

  public Reachability(OtherNodes others, DnsResolver dns) {
    this.others = others;
    this.connections = new ConnectionCheck(others, contacts);
    this.resolver = new ResolverCheck(dns);
  }

  /** Called when a host of a site has answered. */
  public void onAnswer(String zone, String site, String host, long nowNanos) {
    contacts.add(new Contact(zone, site, Optional.of(host), nowNanos));
    connections.onAnswer(zone);
  }

  /** Called when an attempt got no answer, which may be a fault of this node. */
  public void suspect(String zone, String receiver, SmtpReply reason, long nowNanos) {
    if (NoAnswer.isOfDns(reason)) {
      resolver.onFailure(receiver, nowNanos);
    } else {
      connections.onFailure(zone, receiver, reason.text(), nowNanos);
    }
  }

  /** Records that this node cannot deliver to a receiver, and returns {@link #otherNode}. */
  public OptionalInt onNoAnswer(String zone, String receiver, long nowNanos) {
    contacts.add(new Contact(zone, receiver, Optional.empty(), nowNanos));
    return otherNode(zone, receiver);
  }

  /**
   * Returns a node that may reach a receiver, preferably one that has connections; empty if no
   * other node can serve the zone, or if none of them gets an answer.
   */
  public OptionalInt otherNode(String zone, String receiver) {
    List<OtherNodes.Peer> candidates = withoutFailure(others.serving(zone), receiver);
    if (candidates.isEmpty()) {
      candidates = spareCandidates(zone, receiver);
    }
    if (candidates.isEmpty()) {
      return OptionalInt.empty();
    }
    // A second node can be blocked, too, before its tests have shown it.
    List<OtherNodes.Peer> working =
        candidates.stream().filter(peer -> !hasFailedLast(peer)).toList();
    List<OtherNodes.Peer> best = working.isEmpty() ? candidates : working;
    return OptionalInt.of(best.get(ThreadLocalRandom.current().nextInt(best.size())).number());
  }

  /** Prefers the present borrower, because other deliveries already wait for it. */
  private List<OtherNodes.Peer> spareCandidates(String zone, String receiver) {
    List<OtherNodes.Peer> spare = withoutFailure(others.spare(zone), receiver);
    Optional<String> borrower = borrower(zone);
    return spare.stream()
        .filter(peer -> borrower.equals(Optional.of(peer.name())))
        .findAny()
        .map(List::of)
        .orElse(spare);
  }

  private static List<OtherNodes.Peer> withoutFailure(
      List<OtherNodes.Peer> peers, String receiver) {
    return peers.stream().filter(peer -> !hasFailed(peer, receiver)).toList();
  }

  private static boolean hasFailedLast(OtherNodes.Peer peer) {
    return peer.contacts().stream()
        .reduce((one, other) -> other.nanos() - one.nanos() > 0 ? other : one)
        .filter(newest -> newest.host().isEmpty())
        .isPresent();
  }

  private static boolean hasFailed(OtherNodes.Peer peer, String receiver) {
    return peer.contacts().stream()
        .anyMatch(contact -> contact.host().isEmpty() && contact.receiver().equals(receiver));
  }

  /** Called when deliveries leave for a node. A spare node also needs connections for them. */
  public void onHandover(String zone, String receiver, int node, long nowNanos) {
    others.spare(zone).stream()
        .filter(peer -> peer.number() == node)
        .forEach(peer -> loans.put(zone, new Loan(receiver, peer.name(), nowNanos)));
  }

  /**
   * Returns the zones whose connections this node leaves to a spare node: while this node is sick,
   * and for a minute after a handover, unless the other node gets no answer either.
   */
  public Set<String> lentZones() {
    return Sets.union(loans.keySet(), connections.sickZones()).immutableCopy();
  }

  /** Returns the spare node that has got the last handover of a lent zone, if there was one. */
  public Optional<String> borrower(String zone) {
    return Optional.ofNullable(loans.get(zone)).map(Loan::borrower);
  }

  /** Returns the recent results of this node, for the other nodes. */
  public List<Contact> contacts(long nowNanos) {
    return contacts.all(nowNanos);
  }

  public ConnectionCheck connections() {
    return connections;
  }

  public ResolverCheck resolver() {
    return resolver;
  }

  /** Returns whether this node is known to reach no receivers. */
  public boolean isSick() {
    return connections.fault().isPresent() || resolver.fault().isPresent();
  }

  /**
   * Continues the tests of this node. Called periodically, by one thread at a time.
   *
   * @return whether the node has just recovered, so that its failures say nothing about receivers
   */
  public boolean check(ConnectionCheck.Tester tester, long nowNanos) {
    connections.check(tester, nowNanos);
    resolver.check(nowNanos);
    boolean isSick = isSick();
    boolean hasRecovered = wasSick && !isSick;
    wasSick = isSick;
    if (hasRecovered) {
      contacts.forgetFailures();
    }
    if (resolver.fault().isEmpty()) {
      loans.entrySet().removeIf(loan -> isOver(loan.getKey(), loan.getValue(), nowNanos));
    }
    return hasRecovered;
  }

  private boolean isOver(String zone, Loan loan, long nowNanos) {
    if (connections.sickZones().contains(zone)) {
      return false; // Otherwise the connections could move on to a spare node that is blocked.
    }
    if (nowNanos - loan.sinceNanos() >= ContactTable.FAILURE_KEPT.toNanos()) {
      return true;
    }
    return others.serving(zone).stream()
        .filter(peer -> peer.name().equals(loan.borrower()))
        .anyMatch(peer -> hasFailed(peer, loan.receiver()));
  }
}
