package io.mailraft.delivery;

/**
 * Receiver of the number of claims that the engine can use. Called from any thread, under the
 * engine's locks. Implementations must not block and must not call the engine.
 */
public interface ClaimDemandListener {

  /**
   * Sets the number of claims that a zone wants to hold. Claims of limited domains do not count.
   */
  void zoneDemand(String zone, int claims);

  /**
   * Limits the claims of a domain because it is throttled, slow or unreachable, so that its claims
   * do not fill the zone's window.
   *
   * @param sender only the claims of this sender, as {@link io.mailraft.runtime.flow.Sender#text};
   *     empty for those of all other senders
   * @param claims maximum number of claims that the engine can use now, 0 or more
   * @param sharedRate whether the claims wait for a rate of the whole cluster, so that another node
   *     could not send more
   */
  void limitDomain(String zone, String domain, String sender, int claims, boolean sharedRate);

  /** Removes the limit of a domain. */
  void unlimitDomain(String zone, String domain, String sender);
}
