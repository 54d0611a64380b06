package io.mailraft.queue.raft.member;

import io.mailraft.config.value.HostPort;
import java.util.Collections;
import java.util.Set;
import java.util.TreeSet;

/**
 * Member of the cluster: a node that stores a replica of each Raft group.
 *
 * @param name id of the node in its settings
 * @param address address of its Raft port
 * @param generation lowest generation of its storage ({@link StorageMembership}). It grows each
 *     time that the name joins, so that the storage of an earlier member is not accepted
 * @param replaces joining node: member that is removed when this one is active; empty: none
 * @param keys fingerprints ({@code PeerCertificates.fingerprint}) of the public keys of its
 *     certificates: one, or two during a rotation. Empty if the cluster does not issue the
 *     certificates
 */
public record Member(
    String name,
    HostPort address,
    State state,
    long generation,
    String replaces,
    Set<String> keys) {

  public Member {
    keys = Collections.unmodifiableSet(new TreeSet<>(keys));
  }

  /** Progress of a member from its admission to its removal. */
  public enum State {
    /** Admitted, and not yet a voter in all groups. */
    JOINING,
    /** Voter in all groups. */
    ACTIVE,
    /** Still a voter in at least one group. */
    REMOVING,
    /** Left all groups. Its calls are rejected until it joins again. */
    REMOVED
  }

  /** Creates an active member of a cluster whose members were never changed. */
  static Member first(String name, HostPort address) {
    return new Member(name, address, State.ACTIVE, 0, "", Set.of());
  }

  /** Returns the same member in another state. */
  public Member with(State next) {
    return new Member(name, address, next, generation, next == State.JOINING ? replaces : "", keys);
  }

  /** Returns the same member with another address. */
  public Member with(HostPort next) {
    return new Member(name, next, state, generation, replaces, keys);
  }

  /** Returns the same member with other keys. */
  public Member withKeys(Set<String> next) {
    return new Member(name, address, state, generation, replaces, next);
  }

  /** Returns whether the member can have a certificate for the key with this fingerprint. */
  public boolean canHave(String key) {
    return keys.isEmpty() || keys.contains(key);
  }

  /** Returns whether the node belongs to the cluster. */
  public boolean isPresent() {
    return state != State.REMOVED;
  }
}
