package io.mailraft.config.receiver;

import java.util.List;
import java.util.Optional;

/**
 * Limits and settings from the cluster document for mail of one zone to one receiver.
 *
 * @param limits limits on rates and connections; all of them apply
 * @param profile settings that the receiver publishes
 * @param nextZone zone through which the mail continues because of an automatic action
 * @param domain the recipient domain, if an automatic action concerns only this domain of the site
 * @param settings all other settings. Keys that the document does not have are without a value, so
 *     that the settings of the node apply
 */
public record ReceiverPolicy(
    List<Throttle> limits,
    ReceiverSettings settings,
    ReceiverSettings profile,
    Optional<String> nextZone,
    Optional<String> domain) {
  /** No limits and no settings. */
  public static final ReceiverPolicy NONE =
      new ReceiverPolicy(List.of(), ReceiverSettings.BUILT_IN);

  /** Creates a policy without a profile and automatic actions. */
  public ReceiverPolicy(List<Throttle> limits, ReceiverSettings settings) {
    this(limits, settings, ReceiverSettings.BUILT_IN, Optional.empty(), Optional.empty());
  }

  public ReceiverPolicy {
    limits = List.copyOf(limits);
  }

  /**
   * Returns the complete settings.
   *
   * @param node settings of the node, for keys that the document does not have
   */
  public ReceiverSettings settings(ReceiverSettings node) {
    return settings.orElse(node).orElse(profile);
  }
}
