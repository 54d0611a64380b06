package io.mailraft.admin.domain.check;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * How the mail of a domain leaves the cluster.
 *
 * @param envelopes the domains of its envelope senders, with the sources that use each
 * @param keys keys that sign it, or will do so
 * @param waitingReturnPath its own domain for return paths, if that is not in use yet
 * @param reportsDomain the cluster's domain for return paths, if the mail has signed ones
 */
record SendingPlan(
    Map<String, List<SenderSource>> envelopes,
    List<ExpectedDkimRecord> keys,
    Optional<String> waitingReturnPath,
    Optional<String> reportsDomain) {
  /** Returns the sources of all envelopes. */
  List<SenderSource> sources() {
    return envelopes.values().stream().flatMap(List::stream).distinct().toList();
  }
}
