package io.mailraft.queue.health;

import java.util.Locale;

/** Reason why a running node is sick. Each one has a row in {@code docs/operate/sick-nodes.md}. */
public enum FaultCause {
  DISK_FULL("free disk space there, or lower queue.minFreeBytes");

  private final String remedy;

  FaultCause(String remedy) {
    this.remedy = remedy;
  }

  /** Returns the name in the API, in logs and in metrics, like {@code disk-full}. */
  public String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /** Returns what an operator can do. */
  public String remedy() {
    return remedy;
  }
}
