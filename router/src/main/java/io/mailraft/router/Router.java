package io.mailraft.router;

import io.mailraft.config.problem.ConfigProblems;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.router.SkippedZone.Reason;
import io.mailraft.runtime.text.AsciiCase;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Router that assigns a sending zone to each recipient of a message. Equal zones, message and
 * recipient always give the same result.
 *
 * <p>The rules apply in the order of {@link RoutingRule}, unless the operator moves some to the
 * front. The own zone of the account and X-Sending-Zone are always first. The first rule that
 * matches a usable zone decides. All other mail goes to {@link #DEFAULT_ZONE}. Mail for a suspended
 * zone waits there.
 *
 * <p>A suspended zone is not skipped, because its mail would then leave from the wrong addresses.
 */
public final class Router {
  /** Name of the zone for mail that no rule assigns. */
  public static final String DEFAULT_ZONE = "default";

  private static final int SHOWN_CHARS_MAX = 63;

  private final Set<String> zones;
  private final HeaderTable headers = new HeaderTable();
  private final List<RoutingRule> order;
  private final AddressTable senders = new AddressTable();
  private final AddressTable recipients = new AddressTable();
  private final DomainTable senderDomains = new DomainTable();
  private final DomainTable recipientDomains = new DomainTable();
  private final NetworkTable originAddresses = new NetworkTable();

  /** Creates a router with the default order of the rules. */
  public Router(Map<String, ZoneConfig> zones) {
    this(zones, List.of());
  }

  /**
   * Creates the lookup tables of the zones. If two zones have an equal routing key, the first keeps
   * it; validation refuses such documents earlier.
   *
   * @param zones by name, in the order of the document; contains {@link #DEFAULT_ZONE}
   * @param first keys of the rules that are tried first, in this order
   * @throws IllegalArgumentException if there is no default zone
   */
  public Router(Map<String, ZoneConfig> zones, List<String> first) {
    if (!zones.containsKey(DEFAULT_ZONE)) {
      throw new IllegalArgumentException("there is no zone '" + DEFAULT_ZONE + "'");
    }
    this.zones = Set.copyOf(zones.keySet());
    this.order =
        Stream.of(RoutingRule.values())
            .sorted(
                Comparator.comparingInt(
                    rule -> first.contains(rule.key()) ? first.indexOf(rule.key()) : first.size()))
            .toList();
    zones.forEach((name, zone) -> {
      headers.add(name, zone.routing().headers());
      senders.add(name, zone.routing().senders());
      recipients.add(name, zone.routing().recipients());
      senderDomains.add(name, zone.routing().senderDomains());
      recipientDomains.add(name, zone.routing().recipientDomains());
      originAddresses.add(name, zone.routing().originAddresses());
    });
  }

  /** Returns whether a rule is tried before another one. */
  public boolean precedes(RoutingRule rule, RoutingRule other) {
    return order.indexOf(rule) < order.indexOf(other);
  }

  /** Returns the names of the zones, sorted. */
  public Set<String> zones() {
    return new TreeSet<>(zones);
  }

  /**
   * Starts to route a message.
   *
   * @return the router for the recipients
   */
  public MessageRouter route(RoutingInput submission) {
    List<SkippedZone> skipped = new ArrayList<>();
    Optional<String> named = sendingZone(submission, skipped);
    Optional<String> own = submission.ownZone();
    if (own.isPresent()) {
      named
          .filter(zone -> !zone.equals(own.get()))
          .ifPresent(zone ->
              skipped.add(new SkippedZone(zone, RoutingRule.SENDING_ZONE, Reason.OWN_ZONE)));
      ZoneDecision decision = new ZoneDecision(own.get(), RoutingRule.OWN_ZONE, "", skipped);
      return (address, domain) -> decision;
    }
    if (named.isPresent()) {
      ZoneDecision decision = new ZoneDecision(named.get(), RoutingRule.SENDING_ZONE, "", skipped);
      return (address, domain) -> decision;
    }
    return new ByRules(submission, skipped);
  }

  private Optional<String> sendingZone(RoutingInput submission, List<SkippedZone> skipped) {
    Optional<String> value = submission.headers().sendingZone();
    if (value.isEmpty()) {
      return Optional.empty();
    }
    String name = AsciiCase.lower(value.get().strip());
    if (!submission.trusted()) {
      skipped.add(
          new SkippedZone(
              ConfigProblems.printable(value.get(), SHOWN_CHARS_MAX),
              RoutingRule.SENDING_ZONE,
              Reason.NOT_TRUSTED));
    } else if (!zones.contains(name) || !submission.open().test(name)) {
      // The timeline must not reveal the zones of other accounts.
      skipped.add(
          new SkippedZone(
              ConfigProblems.printable(value.get(), SHOWN_CHARS_MAX),
              RoutingRule.SENDING_ZONE,
              Reason.UNKNOWN));
    } else {
      return Optional.of(name);
    }
    return Optional.empty();
  }

  /** Rules of the zones for one message. */
  private final class ByRules implements MessageRouter {
    private final RoutingInput submission;
    private final List<SkippedZone> skipped;

    /** Results of the rules that are equal for all recipients, as far as they were needed. */
    private final Map<RoutingRule, Optional<Match>> common = new EnumMap<>(RoutingRule.class);

    ByRules(RoutingInput submission, List<SkippedZone> skipped) {
      this.submission = submission;
      this.skipped = List.copyOf(skipped);
    }

    @Override
    public ZoneDecision decide(String address, String domain) {
      for (RoutingRule rule : order) {
        Optional<Match> match =
            switch (rule) {
              case RECIPIENTS -> recipients.find(address, domain);
              case RECIPIENT_DOMAINS -> recipientDomains.find(domain);
              case ROUTING_HEADERS ->
                  common.computeIfAbsent(rule, _ -> headers.find(submission.headers()));
              case SENDERS ->
                  common.computeIfAbsent(rule, _ -> senders.findSender(submission.sender()));
              case SENDER_DOMAINS ->
                  common.computeIfAbsent(
                      rule, _ -> submission.senderDomain().flatMap(senderDomains::find));
              case ORIGIN_ADDRESSES ->
                  common.computeIfAbsent(
                      rule, _ -> submission.origin().flatMap(originAddresses::find));
              case SENDING_ZONE, OWN_ZONE, DEFAULT -> Optional.empty();
            };
        if (match.isPresent() && submission.open().test(match.get().zone())) {
          return new ZoneDecision(match.get().zone(), rule, match.get().text(), skipped);
        }
      }
      return new ZoneDecision(DEFAULT_ZONE, RoutingRule.DEFAULT, "", skipped);
    }
  }
}
