package io.mailraft.router;

import java.util.List;

/**
 * The zone of one recipient and the rule that selected it.
 *
 * @param zone name of the zone; it exists, unless it is the own zone of an account
 * @param rule the rule that matched
 * @param match matching entry of the zone's settings, such as {@code *.example.com}; empty if the
 *     zone was selected by name or by default
 * @param refused zones that were selected before and skipped, in the order of the rules
 */
public record ZoneDecision(String zone, RoutingRule rule, String match, List<SkippedZone> refused) {
  public ZoneDecision {
    refused = List.copyOf(refused);
  }
}
