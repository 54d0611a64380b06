package io.mailraft.torture.plan;

/** Loads of a run. */
public enum LoadKind {
  /** SMTP clients, and one relay host as the receiver. */
  SMTP,
  /** The same, and an application that uses the rest of the product. Needs root. */
  ALL;

  /** SMTP messages per second of {@link #SMTP}. At this rate, some delivery is always open. */
  public static final int SMTP_RATE = 60;

  /** SMTP messages per second of {@link #ALL}. At 60, a node on two cores takes minutes to join. */
  public static final int ALL_RATE = 15;

  /** Returns the default number of SMTP messages per second. */
  public int rate() {
    return this == ALL ? ALL_RATE : SMTP_RATE;
  }
}
