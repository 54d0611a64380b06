package io.mailraft.delivery;

import io.mailraft.config.receiver.ReplyCategory;
import java.time.Duration;
import java.util.Optional;

/** Result of an attempt. */
public sealed interface Outcome {

  /** Returns the claim that was attempted. */
  Claim claim();

  /**
   * Returns the reply of the host, or this node's own reason in the same form: code, enhanced code
   * if there is one, text. At most 2 KiB.
   */
  String reply();

  /** Returns details of the transaction; empty if none had begun. */
  Optional<AttemptDetails> details();

  /** Returns the name of the site in the statistics; empty if the domain has no known route. */
  default String receiver() {
    return "";
  }

  /** The host accepted the message. */
  record Delivered(
      Claim claim,
      String reply,
      String source,
      String host,
      Optional<AttemptDetails> details,
      String receiver)
      implements Outcome {}

  /**
   * The attempt failed temporarily. The next one follows after the delay.
   *
   * @param nextZone zone in which the delivery continues; empty: the same
   */
  record Deferred(
      Claim claim,
      String reply,
      String source,
      String host,
      Duration delay,
      Optional<AttemptDetails> details,
      ReplyCategory category,
      Optional<String> nextZone,
      String receiver)
      implements Outcome {

    /** Creates an outcome without an attempt. */
    public Deferred(Claim claim, String reply, Duration delay, ReplyCategory category) {
      this(claim, reply, "", "", delay, Optional.empty(), category, Optional.empty(), "");
    }
  }

  /**
   * The attempt failed permanently.
   *
   * @param addressUnknown whether a host has said that exactly this recipient does not exist
   */
  record Bounced(
      Claim claim,
      String reply,
      String source,
      String host,
      Optional<AttemptDetails> details,
      ReplyCategory category,
      boolean addressUnknown,
      String receiver)
      implements Outcome {

    /** Creates an outcome that says nothing about the recipient's address. */
    public Bounced(
        Claim claim,
        String reply,
        String source,
        String host,
        Optional<AttemptDetails> details,
        ReplyCategory category) {
      this(claim, reply, source, host, details, category, false, "");
    }
  }

  /** The attempt failed temporarily, and the message is too old for another one. */
  record Expired(
      Claim claim,
      String reply,
      String source,
      String host,
      Optional<AttemptDetails> details,
      ReplyCategory category,
      String receiver)
      implements Outcome {}

  /**
   * The delivery ends without an attempt, because its recipient is on the suppression list.
   *
   * @param optedOut whether the recipient does not want the mail; the sender is then not notified
   */
  record Suppressed(Claim claim, String reply, boolean optedOut) implements Outcome {
    @Override
    public Optional<AttemptDetails> details() {
      return Optional.empty();
    }
  }

  /**
   * The claim returns to the queue without an attempt, for example because the node stops or its
   * lease has expired.
   *
   * @param onward nodes that may claim the delivery next
   */
  record Returned(Claim claim, String reply, Reassignment onward) implements Outcome {

    /** Creates an outcome after which any node may claim the delivery. */
    public Returned(Claim claim, String reply) {
      this(claim, reply, new ToAny());
    }

    @Override
    public Optional<AttemptDetails> details() {
      return Optional.empty();
    }
  }

  /** Nodes that may claim a returned delivery. */
  sealed interface Reassignment {}

  /** Any node with capacity. */
  record ToAny() implements Reassignment {}

  /** Any node that serves another zone, in which the delivery continues. */
  record ToZone(String zone) implements Reassignment {}

  /** The node that owns a source, because the delivery must use that source. */
  record ToSource(String source) implements Reassignment {}

  /** One other node, because this node got no answer from the receiver. */
  record ToNode(int number) implements Reassignment {}

  /** Any other node that has not returned the delivery, because this node has no usable source. */
  record ToOthers() implements Reassignment {}
}
