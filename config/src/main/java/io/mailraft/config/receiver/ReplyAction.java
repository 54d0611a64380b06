package io.mailraft.config.receiver;

import io.mailraft.config.value.DocumentName;

/** What follows from a refusal. */
public enum ReplyAction implements DocumentName {
  /** The delivery ends. */
  BOUNCE,
  /** The delivery is retried later. */
  DEFER,
  /** The delivery is retried at once from another source. */
  SWITCH_SOURCE,
  /** The source is not used at the site until a test. The mail continues from another source. */
  PAUSE_SOURCE,
  /** The delivery is retried later, and the site gets less mail. */
  SLOW_DOWN
}
