package io.mailraft.delivery.engine.rig;

import io.mailraft.delivery.ClaimDemandListener;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Records the demand that an engine reports: the current state and every report. */
public final class RecordedDemand implements ClaimDemandListener {
  private final Map<String, Integer> wants = new HashMap<>();
  private final Map<String, Integer> limits = new HashMap<>();
  private final List<String> reports = new ArrayList<>();

  @Override
  public synchronized void zoneDemand(String zone, int claims) {
    wants.put(zone, claims);
    reports.add(zone + " wants " + claims);
  }

  @Override
  public synchronized void limitDomain(
      String zone, String name, String sender, int claims, boolean sharedRate) {
    String domain = scope(name, sender);
    if (claims < 0) {
      throw new IllegalArgumentException(domain + ": " + claims);
    }
    limits.put(zone + " " + domain, claims);
    reports.add(domain + " limited to " + claims);
  }

  @Override
  public synchronized void unlimitDomain(String zone, String name, String sender) {
    String domain = scope(name, sender);
    if (limits.remove(zone + " " + domain) == null) {
      throw new IllegalStateException(domain + " is freed and was not limited");
    }
    reports.add(domain + " freed");
  }

  /** Returns the claims wanted in a zone; 0 if nothing was reported. */
  public synchronized int wants(String zone) {
    return wants.getOrDefault(zone, 0);
  }

  /** Returns the limit of a domain in a zone; empty if there is none. */
  public synchronized Optional<Integer> limit(String zone, String domain) {
    return Optional.ofNullable(limits.get(zone + " " + domain));
  }

  /** Returns all reports. */
  public synchronized List<String> reports() {
    return List.copyOf(reports);
  }

  private static String scope(String domain, String sender) {
    return sender.isEmpty() ? domain : domain + " of " + sender;
  }
}
