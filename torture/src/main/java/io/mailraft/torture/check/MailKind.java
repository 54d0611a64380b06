package io.mailraft.torture.check;

import java.util.Locale;

/** Kinds of the messages that an application submits by HTTP. Each has one recipient. */
public enum MailKind {
  /** Has a distant {@code deliverBy}, which only a wrong time of the cluster can reach. */
  ORDINARY,
  /** Belongs to a zone with a pool. */
  POOLED,
  /** Goes to a receiver with a rate. */
  THROTTLED,
  /** Has a {@code sendAt}. */
  SCHEDULED,
  /** Has a near {@code deliverBy}, and a receiver that defers every attempt. */
  EXPIRING,
  /** Its receiver delays the reply to DATA until another node has delivered the message. */
  LINGERING,
  /** An operator holds it, retries it, and releases it later. */
  HELD,
  /** An operator cancels it before its {@code sendAt}. */
  CANCELLED,
  /** An operator bounces it before its {@code sendAt}. */
  BOUNCED,
  /** Its domain is on the suppression list, with the reason {@code unsubscribed}. */
  SUPPRESSED,
  /** Measures the service while a node is sick. Its zone has the default retries and timeouts. */
  PROBE,

  /** Like {@link #PROBE}, but its zone has the pool. */
  POOLED_PROBE,

  /** Like {@link #PROBE}, but the only source of its zone is behind a SOCKS5 proxy. */
  PROXIED_PROBE;

  /** Returns whether this kind measures the service while a node is sick. */
  public boolean isProbe() {
    return this == PROBE || this == POOLED_PROBE || this == PROXIED_PROBE;
  }

  /** Returns whether this kind must come from an address of the pool. */
  public boolean isPooled() {
    return this == POOLED || this == POOLED_PROBE;
  }

  /** Returns whether each accepted message of this kind must reach its receiver. */
  public boolean mustArrive() {
    return this != EXPIRING && this != CANCELLED && this != BOUNCED && this != SUPPRESSED;
  }

  /** Returns the name in ids and domains. */
  public String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
