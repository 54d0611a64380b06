package io.mailraft.router;

import io.mailraft.config.value.AsciiCase;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.router.SkippedZone.Reason;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Router that assigns a sending zone to each recipient of a message. Equal zones, message and
 * recipient always give the same result.
 *
 * <p>The rules apply in the order of {@link RoutingRule}. The first rule that matches a usable zone
 * decides. All other mail goes to {@link #DEFAULT_ZONE}. Mail for a suspended zone waits there.
 */
public final class Router {
  /** Name of the zone for mail that no rule assigns. */
  public static final String DEFAULT_ZONE = "default";

  private static final int SHOWN_CHARS_MAX = 63;

  private final Set<String> zones;
  private final HeaderTable headers = new HeaderTable();
  private final DomainTable senderDomains = new DomainTable();
  private final DomainTable recipientDomains = new DomainTable();
  private final NetworkTable originAddresses = new NetworkTable();

  /**
   * Creates the lookup tables of the zones. If two zones have an equal routing key, the first keeps
   * it; validation refuses such documents earlier.
   *
   * @param zones by name, in the order of the document; contains {@link #DEFAULT_ZONE}
   * @throws IllegalArgumentException if there is no default zone
   */
  public Router(Map<String, ZoneConfig> zones) {
    if (!zones.containsKey(DEFAULT_ZONE)) {
      throw new IllegalArgumentException("there is no zone '" + DEFAULT_ZONE + "'");
    }
    this.zones = Set.copyOf(zones.keySet());
    zones.forEach(
        (name, zone) -> {
          headers.add(name, zone.routing().headers());
          senderDomains.add(name, zone.routing().senderDomains());
          recipientDomains.add(name, zone.routing().recipientDomains());
          originAddresses.add(name, zone.routing().originAddresses());
        });
  }

  /** Returns the names of the zones, sorted. */
  public Set<String> zones() {
    return new TreeSet<>(zones);
  }

  /**
   * Starts to route a message. Applies the rules that are common to all recipients.
   *
   * @return the router for the recipients
   */
  public MessageRouter route(RoutingInput submission) {
    List<SkippedZone> skipped = new ArrayList<>();
    Optional<ZoneDecision> common = forAllRecipients(submission, skipped);
    if (common.isPresent()) {
      ZoneDecision decision = common.get();
      return domain -> decision;
    }
    return new ByRecipient(submission, skipped);
  }

  private Optional<ZoneDecision> forAllRecipients(
      RoutingInput submission, List<SkippedZone> skipped) {
    Optional<String> named = sendingZone(submission, skipped);
    if (named.isPresent()) {
      return Optional.of(new ZoneDecision(named.get(), RoutingRule.SENDING_ZONE, "", skipped));
    }
    return headers
        .find(submission.headers())
        .map(match -> decision(match, RoutingRule.ROUTING_HEADERS, skipped))
        .or(
            () ->
                submission
                    .senderDomain()
                    .flatMap(senderDomains::find)
                    .map(match -> decision(match, RoutingRule.SENDER_DOMAINS, skipped)));
  }

  private Optional<String> sendingZone(RoutingInput submission, List<SkippedZone> skipped) {
    Optional<String> value = submission.headers().sendingZone();
    if (value.isEmpty()) {
      return Optional.empty();
    }
    String name = AsciiCase.lower(value.get().strip());
    if (!submission.trusted()) {
      skipped.add(
          new SkippedZone(printable(value.get()), RoutingRule.SENDING_ZONE, Reason.NOT_TRUSTED));
    } else if (!zones.contains(name)) {
      skipped.add(
          new SkippedZone(printable(value.get()), RoutingRule.SENDING_ZONE, Reason.UNKNOWN));
    } else {
      return Optional.of(name);
    }
    return Optional.empty();
  }

  private static ZoneDecision decision(Match match, RoutingRule rule, List<SkippedZone> skipped) {
    return new ZoneDecision(match.zone(), rule, match.text(), skipped);
  }

  /** Returns client text shortened and without characters that could control a terminal. */
  private static String printable(String text) {
    StringBuilder safe = new StringBuilder();
    for (int i = 0; i < text.length(); i++) {
      if (i == SHOWN_CHARS_MAX) {
        return safe.append("...").toString();
      }
      char c = text.charAt(i);
      safe.append(Character.isISOControl(c) || Character.isSurrogate(c) ? '?' : c);
    }
    return safe.toString();
  }

  /** Rules that depend on the recipient. Used if no rule decided for the whole message. */
  private final class ByRecipient implements MessageRouter {
    private final RoutingInput submission;
    private final List<SkippedZone> skipped;
    private Optional<ZoneDecision> fallback = Optional.empty();

    ByRecipient(RoutingInput submission, List<SkippedZone> skipped) {
      this.submission = submission;
      this.skipped = skipped;
    }

    @Override
    public ZoneDecision decide(String domain) {
      return recipientDomains
          .find(domain)
          .map(match -> decision(match, RoutingRule.RECIPIENT_DOMAINS, skipped))
          .orElseGet(this::fallback);
    }

    /** Returns the decision for recipients whose domain matches no zone; equal for all of them. */
    private ZoneDecision fallback() {
      if (fallback.isEmpty()) {
        fallback =
            Optional.of(
                submission
                    .origin()
                    .flatMap(originAddresses::find)
                    .map(match -> decision(match, RoutingRule.ORIGIN_ADDRESSES, skipped))
                    .orElseGet(
                        () -> new ZoneDecision(DEFAULT_ZONE, RoutingRule.DEFAULT, "", skipped)));
      }
      return fallback.get();
    }
  }
}
