package io.mailraft.delivery.reach;

import io.mailraft.delivery.dns.DnsResolver;
import io.mailraft.mail.smtp.SmtpReply;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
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

  /** Used only by {@link #check}. */
  private boolean wasSick;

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
   * Returns a node that may reach a receiver; empty if no other node serves the zone, or if none of
   * them gets an answer.
   */
  public OptionalInt otherNode(String zone, String receiver) {
    List<OtherNodes.Peer> candidates =
        others.serving(zone).stream().filter(peer -> !hasFailed(peer, receiver)).toList();
    return candidates.isEmpty()
        ? OptionalInt.empty()
        : OptionalInt.of(
            candidates.get(ThreadLocalRandom.current().nextInt(candidates.size())).number());
  }

  private static boolean hasFailed(OtherNodes.Peer peer, String receiver) {
    return peer.contacts().stream()
        .anyMatch(contact -> contact.host().isEmpty() && contact.receiver().equals(receiver));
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
    return hasRecovered;
  }
}
