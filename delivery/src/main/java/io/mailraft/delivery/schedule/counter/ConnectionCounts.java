package io.mailraft.delivery.schedule.counter;

import com.google.common.collect.EnumMultiset;
import com.google.common.collect.Multiset;

/** Connections of a zone, a site or a source, by their states. Guarded by the zone's lock. */
public final class ConnectionCounts {
  private final Multiset<ConnectionState> byState = EnumMultiset.create(ConnectionState.class);
  private int encrypted;
  private int proven;
  private int unproven;
  private int completed;

  /** Adds a connection, or removes it with -1. Only the connection calls this, around a change. */
  public void add(
      int change,
      ConnectionState state,
      boolean isEncrypted,
      boolean isProven,
      boolean hasCompleted) {
    if (state != ConnectionState.CLOSED) {
      byState.setCount(state, of(state) + change);
      encrypted += isEncrypted ? change : 0;
      proven += isProven ? change : 0;
      unproven += isProven || state == ConnectionState.IDLE ? 0 : change;
      completed += hasCompleted ? change : 0;
    }
  }

  public int of(ConnectionState state) {
    return byState.count(state);
  }

  public int all() {
    return byState.size();
  }

  public int opening() {
    return of(ConnectionState.OPENING);
  }

  public int connected() {
    return all() - opening();
  }

  /** Returns the number of connections that are not idle. */
  public int busy() {
    return all() - of(ConnectionState.IDLE);
  }

  /** Returns the number of connections that are about to take a waiting message. */
  public int taking() {
    return opening() + of(ConnectionState.WAKING);
  }

  public int encrypted() {
    return encrypted;
  }

  /** Returns the number of connections on which the host has answered MAIL. */
  public int proven() {
    return proven;
  }

  /** Returns the number of the others, except idle ones, which have completed their work. */
  public int unproven() {
    return unproven;
  }

  /** Returns the number of connections on which a transaction is over. */
  public int completed() {
    return completed;
  }
}
