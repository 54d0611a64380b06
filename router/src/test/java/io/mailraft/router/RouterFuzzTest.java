package io.mailraft.router;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.value.Cidr;
import io.mailraft.config.value.DomainPattern;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.config.zone.ZonePool;
import io.mailraft.config.zone.ZoneRouting;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Compares the router with a simple loop over all rules, for random zones and messages. */
@InTier(Tier.STRESS)
final class RouterFuzzTest {
  private static final int DOCUMENTS = 400;
  private static final int MESSAGES = 60;

  private static final List<String> NAMES = List.of("default", "a", "b", "c", "d", "e");
  private static final List<String> LABELS = List.of("a", "b", "c", "x-1", "xn--bcher-kva");
  private static final List<String> VALUES = List.of("1", "Two", "two words", "\u0130", "1 ");

  @Test
  void the_tables_answer_as_a_loop_over_all_entries_does() {
    long seed = Long.getLong("mailraft.seed", 20_261_122L);
    Random random = new Random(seed);
    for (int document = 0; document < DOCUMENTS; document++) {
      Map<String, ZoneConfig> zones = zones(random);
      Router router = new Router(zones);
      for (int message = 0; message < MESSAGES; message++) {
        RoutedMessage routed = randomMessage(random);
        String domain = random.nextInt(20) == 0 ? "[192.0.2.1]" : domain(random);
        ZoneDecision decision = router.route(routed.submission()).decide(domain);
        String context =
            "seed %s, document %s, message %s: %s to %s in %s"
                .formatted(seed, document, message, routed, domain, zones);
        assertThat(new ZoneDecision(decision.zone(), decision.rule(), decision.match(), List.of()))
            .as(context)
            .isEqualTo(new Loop(zones, routed, domain).decide());
        checkRefusals(context, decision, zones, routed);
      }
    }
  }

  private static void checkRefusals(
      String context, ZoneDecision decision, Map<String, ZoneConfig> zones, RoutedMessage routed) {
    assertThat(decision.refused())
        .as(context)
        .doesNotHaveDuplicates()
        .isSortedAccordingTo((a, b) -> a.rule().compareTo(b.rule()))
        .allSatisfy(skipped -> {
          assertThat(skipped.rule()).isLessThanOrEqualTo(decision.rule());
          switch (skipped.reason()) {
            case OWN_ZONE -> throw new AssertionError("the message has no account");
            case UNKNOWN -> assertThat(zones).doesNotContainKey(skipped.zone());
            case NOT_TRUSTED -> assertThat(routed.trusted()).isFalse();
          }
        });
  }

  @Test
  void whatever_a_message_says_its_zone_exists() {
    long seed = Long.getLong("mailraft.seed", 20_260_103L);
    Random random = new Random(seed);
    Router router = new Router(zones(random));
    for (int round = 0; round < 20_000; round++) {
      RoutedMessage routed =
          new RoutedMessage(
              Map.of("x-a", noise(random)),
              Optional.of(noise(random)).filter(text -> random.nextBoolean()),
              Optional.of(noise(random)).filter(text -> random.nextBoolean()),
              random.nextBoolean(),
              noise(random),
              Optional.empty());
      ZoneDecision decision = router.route(routed.submission()).decide(noise(random));
      assertThat(router.zones()).as("seed %s, round %s", seed, round).contains(decision.zone());
    }
  }

  private static String noise(Random random) {
    List<String> parts =
        List.of("default", "A", "a", "@", ".", "..", "[", " ", "\u0130", "\ud800", ",", "x", "\0");
    StringBuilder text = new StringBuilder();
    for (int i = random.nextInt(6); i > 0; i--) {
      text.append(
          random.nextInt(4) == 0
              ? String.valueOf((char) random.nextInt(0x10000))
              : pick(random, parts));
    }
    return text.toString();
  }

  private static Map<String, ZoneConfig> zones(Random random) {
    Map<String, ZoneConfig> zones = new LinkedHashMap<>();
    Set<Object> taken = new HashSet<>();
    for (String name : NAMES) {
      Map<String, List<String>> headers = new LinkedHashMap<>();
      List<DomainPattern> senders = new ArrayList<>();
      List<DomainPattern> recipients = new ArrayList<>();
      List<Cidr> origins = new ArrayList<>();
      for (int i = random.nextInt(4); i > 0; i--) {
        String header = pick(random, List.of("x-a", "x-b"));
        String value = pick(random, VALUES);
        if (taken.add(List.of(header, lowerCase(value)))) {
          headers.computeIfAbsent(header, absent -> new ArrayList<>()).add(value);
        }
        DomainPattern sender = new DomainPattern(domain(random), random.nextBoolean());
        if (taken.add(List.of("from", sender))) {
          senders.add(sender);
        }
        DomainPattern recipient = new DomainPattern(domain(random), random.nextBoolean());
        if (taken.add(List.of("to", recipient))) {
          recipients.add(recipient);
        }
        Cidr origin = network(random);
        if (taken.add(origin)) {
          origins.add(origin);
        }
      }
      ZoneRouting routing =
          new ZoneRouting(headers, List.of(), senders, List.of(), recipients, origins);
      zones.put(
          name,
          new ZoneConfig(name, 1, Optional.empty(), 25, routing, ZonePool.NONE, Optional.empty()));
    }
    return zones;
  }

  private static RoutedMessage randomMessage(Random random) {
    Map<String, String> fields = new LinkedHashMap<>();
    for (String name : List.of("x-a", "x-b", "x-c")) {
      if (random.nextInt(4) == 0) {
        fields.put(name, pick(random, VALUES).toUpperCase(Locale.ROOT));
      }
    }
    return new RoutedMessage(
        fields,
        Optional.of(domain(random)).filter(text -> random.nextBoolean()),
        Optional.of(random.nextBoolean() ? "nowhere" : pick(random, NAMES))
            .filter(text -> random.nextInt(4) == 0),
        random.nextBoolean(),
        random.nextInt(4) == 0 ? "" : "user@" + domain(random).toUpperCase(Locale.ROOT),
        Optional.of(address(random)).filter(text -> random.nextInt(4) > 0));
  }

  private static String domain(Random random) {
    StringBuilder domain = new StringBuilder(pick(random, LABELS));
    for (int i = random.nextInt(4); i > 0; i--) {
      domain.append('.').append(pick(random, LABELS));
    }
    return domain.toString();
  }

  private static String address(Random random) {
    return random.nextBoolean()
        ? "192.0.2." + (random.nextInt(4) * 64 + random.nextInt(2))
        : "2001:db8::" + Integer.toHexString(random.nextInt(4) << 14) + ":" + random.nextInt(2);
  }

  private static Cidr network(Random random) {
    byte[] bytes = InetAddress.ofLiteral(address(random)).getAddress();
    int prefix = random.nextInt(bytes.length * 8 + 1);
    for (int bit = prefix; bit < bytes.length * 8; bit++) {
      bytes[bit >> 3] &= (byte) ~(0x80 >> (bit & 7));
    }
    try {
      return new Cidr(InetAddress.getByAddress(bytes), prefix);
    } catch (java.net.UnknownHostException e) {
      throw new AssertionError(e);
    }
  }

  private static String pick(Random random, List<String> from) {
    return from.get(random.nextInt(from.size()));
  }

  private static String lowerCase(String value) {
    return value.strip().toLowerCase(Locale.ROOT);
  }

  /** Reference implementation of the routing rules, without lookup tables. */
  private record Loop(Map<String, ZoneConfig> zones, RoutedMessage routed, String domain) {

    ZoneDecision decide() {
      Optional<String> named = routed.sendingZone().map(RouterFuzzTest::lowerCase);
      if (routed.trusted() && named.isPresent() && zones.containsKey(named.get())) {
        return new ZoneDecision(named.get(), RoutingRule.SENDING_ZONE, "", List.of());
      }
      return byHeader()
          .or(() -> routed.submission().senderDomain().flatMap(from -> byDomain(from, true)))
          .or(() -> byDomain(domain, false))
          .or(this::byOrigin)
          .orElseGet(() -> new ZoneDecision("default", RoutingRule.DEFAULT, "", List.of()));
    }

    private Optional<ZoneDecision> byHeader() {
      for (ZoneConfig zone : zones.values()) {
        for (Map.Entry<String, List<String>> header : zone.routing().headers().entrySet()) {
          String value = routed.fields().get(header.getKey());
          for (String wanted : header.getValue()) {
            if (value != null && lowerCase(value).equals(lowerCase(wanted))) {
              return Optional.of(
                  new ZoneDecision(
                      zone.name(),
                      RoutingRule.ROUTING_HEADERS,
                      header.getKey() + ": " + wanted,
                      List.of()));
            }
          }
        }
      }
      return Optional.empty();
    }

    private Optional<ZoneDecision> byDomain(String wanted, boolean sender) {
      RoutingRule rule = sender ? RoutingRule.SENDER_DOMAINS : RoutingRule.RECIPIENT_DOMAINS;
      Optional<ZoneDecision> best = Optional.empty();
      int bestRank = -1;
      for (ZoneConfig zone : zones.values()) {
        for (DomainPattern pattern :
            sender ? zone.routing().senderDomains() : zone.routing().recipientDomains()) {
          boolean matches =
              pattern.subdomains()
                  ? !wanted.startsWith("[") && wanted.endsWith("." + pattern.domain())
                  : wanted.equals(pattern.domain());
          int rank = pattern.subdomains() ? pattern.domain().split("\\.", -1).length : 1000;
          if (matches && rank > bestRank) {
            bestRank = rank;
            best = Optional.of(new ZoneDecision(zone.name(), rule, pattern.toString(), List.of()));
          }
        }
      }
      return best;
    }

    private Optional<ZoneDecision> byOrigin() {
      Optional<ZoneDecision> best = Optional.empty();
      int bestPrefix = -1;
      for (ZoneConfig zone : zones.values()) {
        for (Cidr network : zone.routing().originAddresses()) {
          if (routed.origin().map(InetAddress::ofLiteral).filter(network::contains).isPresent()
              && network.prefix() > bestPrefix) {
            bestPrefix = network.prefix();
            best =
                Optional.of(
                    new ZoneDecision(
                        zone.name(), RoutingRule.ORIGIN_ADDRESSES, network.toString(), List.of()));
          }
        }
      }
      return best;
    }
  }
}
