package io.mailraft.delivery.schedule;

import com.google.common.collect.EnumMultiset;
import com.google.common.collect.Multiset;
import io.mailraft.delivery.schedule.PooledConnection.State;

/** Connections of a zone, a site or a source, by their states. Guarded by the zone's lock. */
final class ConnectionCounts {
  private final Multiset<State> byState = EnumMultiset.create(State.class);
  private int encrypted;
  private int proven;
  private int unproven;
  private int completed;

  /** Adds a connection, or removes it with -1. Only the connection calls this, around a change. */
  void add(PooledConnection pooled, int change) {
    if (pooled.state() != State.CLOSED) {
      byState.setCount(pooled.state(), of(pooled.state()) + change);
      encrypted += pooled.isEncrypted() ? change : 0;
      proven += pooled.isProven() ? change : 0;
      unproven += pooled.isProven() || pooled.state() == State.IDLE ? 0 : change;
      completed += pooled.hasCompleted() ? change : 0;
    }
  }

  int of(State state) {
    return byState.count(state);
  }

  int all() {
    return byState.size();
  }

  int opening() {
    return of(State.OPENING);
  }

  int connected() {
    return all() - opening();
  }

  /** Returns the number of connections that are not idle. */
  int busy() {
    return all() - of(State.IDLE);
  }

  /** Returns the number of connections that are about to take a waiting message. */
  int taking() {
    return opening() + of(State.WAKING);
  }

  int encrypted() {
    return encrypted;
  }

  /** Returns the number of connections on which the host has answered MAIL. */
  int proven() {
    return proven;
  }

  /** Returns the number of the others, except idle ones, which have completed their work. */
  int unproven() {
    return unproven;
  }

  /** Returns the number of connections on which a transaction is over. */
  int completed() {
    return completed;
  }
}
