package io.mailraft.torture.plan;

/** Loads of a run. */
public enum LoadKind {
  /** SMTP clients, and one relay host as the receiver. */
  SMTP,
  /** The same, and an application that uses the rest of the product. Needs root. */
  ALL
}
