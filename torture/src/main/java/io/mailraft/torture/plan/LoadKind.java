package io.mailraft.torture.plan;

/** Loads of a run. */
public enum LoadKind {
  /** SMTP clients, and one relay host as the receiver. */
  SMTP,
  /** The same, and an application that uses the rest of the product. Needs root. */
  ALL;

  /** SMTP messages per second, so many that deliveries are always in progress. */
  public static final int SMTP_RATE = 60;

  /** The same beside the application. With more, nodes on two cores need minutes to start. */
  public static final int ALL_RATE = 15;

  /** Returns the default number of SMTP messages per second. */
  public int rate() {
    return this == ALL ? ALL_RATE : SMTP_RATE;
  }
}
