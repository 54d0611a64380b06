package io.mailraft.delivery.engine.rig;

import io.mailraft.delivery.Claim;
import io.mailraft.delivery.MessageMetadata;
import java.util.Optional;

/** Claims for tests. */
public final class Claims {
  private Claims() {}

  /** Returns a claim that no node has returned yet. */
  public static Claim fresh(
      String messageId,
      int seq,
      long epoch,
      String zone,
      String domain,
      String recipient,
      MessageMetadata message,
      int attempts,
      Optional<String> lastSource) {
    return new Claim(
        messageId,
        seq,
        epoch,
        zone,
        domain,
        recipient,
        message,
        attempts,
        lastSource,
        Claim.OtherSources.ALL);
  }
}
