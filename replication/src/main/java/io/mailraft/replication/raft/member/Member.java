package io.mailraft.replication.raft.member;

import io.mailraft.api.stored.StoredMember;
import io.mailraft.api.stored.StoredMemberState;
import io.mailraft.config.value.HostPort;
import java.util.Collections;
import java.util.Set;
import java.util.TreeSet;

/**
 * Member of the cluster: a node that stores a replica of each Raft group.
 *
 * @param name id of the node in its settings
 * @param address address of its Raft port
 * @param moves grows with each change of the address
 * @param rack failure domain; empty: the node is one of its own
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
    long moves,
    String rack,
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
    return new Member(name, address, 0, "", State.ACTIVE, 0, "", Set.of());
  }

  /**
   * Converts the stored form.
   *
   * @throws IllegalArgumentException if the address or state is invalid
   */
  static Member of(StoredMember stored) {
    return new Member(
        stored.getName(),
        HostPort.parse(stored.getAddress()),
        stored.getMoves(),
        stored.getRack(),
        switch (stored.getState()) {
          case STORED_MEMBER_ACTIVE -> State.ACTIVE;
          case STORED_MEMBER_JOINING -> State.JOINING;
          case STORED_MEMBER_REMOVING -> State.REMOVING;
          case STORED_MEMBER_REMOVED -> State.REMOVED;
          case UNRECOGNIZED ->
              throw new IllegalArgumentException("unknown state of " + stored.getName());
        },
        stored.getGeneration(),
        stored.getReplaces(),
        Set.copyOf(stored.getKeysList()));
  }

  StoredMember stored() {
    return StoredMember.newBuilder()
        .setName(name)
        .setAddress(address.toString())
        .setMoves(moves)
        .setRack(rack)
        .setState(
            switch (state) {
              case ACTIVE -> StoredMemberState.STORED_MEMBER_ACTIVE;
              case JOINING -> StoredMemberState.STORED_MEMBER_JOINING;
              case REMOVING -> StoredMemberState.STORED_MEMBER_REMOVING;
              case REMOVED -> StoredMemberState.STORED_MEMBER_REMOVED;
            })
        .setGeneration(generation)
        .setReplaces(replaces)
        .addAllKeys(keys)
        .build();
  }

  /** Returns the same member in another state. */
  public Member with(State next) {
    return new Member(
        name, address, moves, rack, next, generation, next == State.JOINING ? replaces : "", keys);
  }

  /** Returns the same member with another address. */
  public Member with(HostPort next) {
    return new Member(name, next, moves + 1, rack, state, generation, replaces, keys);
  }

  /**
   * Returns the same member after a move of its stopped node, whose data can lack earlier moves.
   */
  Member movedTo(HostPort next, long nowMillis) {
    return new Member(
        name, next, Math.max(moves + 1, nowMillis), rack, state, generation, replaces, keys);
  }

  /** Returns the same member with an address that only the operator has named so far. */
  Member expectedAt(HostPort next) {
    return new Member(name, next, moves, rack, state, generation, replaces, keys);
  }

  /** Returns this member with the address of another state of it, unless that state is older. */
  public Member withAddressOf(Member other) {
    return other.generation == generation && other.moves >= moves
        ? new Member(name, other.address, other.moves, rack, state, generation, replaces, keys)
        : this;
  }

  /** Returns the same member with other keys. */
  public Member withKeys(Set<String> next) {
    return new Member(name, address, moves, rack, state, generation, replaces, next);
  }

  /** Returns the same member in another rack. */
  public Member withRack(String next) {
    return new Member(name, address, moves, next, state, generation, replaces, keys);
  }

  /** Returns what can fail together with the node, like {@code rack a}, or else {@code node n1}. */
  public String failureDomain() {
    return rack.isEmpty() ? "node " + name : "rack " + rack;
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
