package io.mailraft.delivery.tls;

import java.util.Optional;

/** Store without content. */
public final class EmptyPolicyStore implements StsPolicyStore {
  @Override
  public Optional<Stored> read(String domain) {
    return Optional.empty();
  }

  @Override
  public void write(String domain, Stored policy) {
    // The policy stays in the memory of this node.
  }
}
