package io.mailraft.config.hook;

import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.feedback.NotificationSettings;
import io.mailraft.config.feedback.ReportSettings;
import io.mailraft.config.feedback.SuppressionSettings;
import io.mailraft.config.quota.Quota;
import io.mailraft.config.quota.Quotas;
import io.mailraft.config.receiver.Receiver;
import io.mailraft.config.receiver.ReceiverKey;
import io.mailraft.config.receiver.ReceiverSettings;
import io.mailraft.config.receiver.ReceiverTable;
import io.mailraft.config.receiver.ReplyAction;
import io.mailraft.config.receiver.ReplyCategory;
import io.mailraft.config.receiver.ReplyRule;
import io.mailraft.config.receiver.RetrySchedule;
import io.mailraft.config.receiver.Throttle;
import io.mailraft.config.receiver.Throttles;
import io.mailraft.config.rewriting.AddressPattern;
import io.mailraft.config.rewriting.AddressRule;
import io.mailraft.config.rewriting.CopyRule;
import io.mailraft.config.rewriting.FooterRule;
import io.mailraft.config.rewriting.HeaderRule;
import io.mailraft.config.rewriting.HeaderTemplate;
import io.mailraft.config.rewriting.Rewriting;
import io.mailraft.config.rewriting.RuleCondition;
import io.mailraft.config.rewriting.SrsSettings;
import io.mailraft.config.value.Cidr;
import io.mailraft.config.value.DomainPattern;
import io.mailraft.config.value.Rate;
import io.mailraft.config.zone.PoolSource;
import io.mailraft.config.zone.WarmUp;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.config.zone.ZonePool;
import io.mailraft.config.zone.ZoneRouting;
import java.net.InetAddress;
import java.net.URI;
import java.time.Duration;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;

/** Random cluster documents that use all kinds of settings. */
public final class RandomSettings {
  private static final List<String> NAMES =
      List.of("null", "true", "123", "-", "x", "1e3", "no", "default", "eu", "_");
  private static final List<String> HOSTS =
      List.of("127.0.0.1", "::1", "2001:db8::1", "relay.example", "a_b.example");
  private static final List<String> SOURCES =
      List.of(
          "127.0.0.11",
          "192.0.2.1",
          "2001:db8::10",
          "::1",
          "fe80::1",
          "203.0.113.255",
          "n1",
          "123");
  private static final List<String> KEYS =
      List.of(
          "default",
          "gmail.com",
          "*.example.com",
          "null",
          "*.null",
          "123.example",
          "mx:mx.example",
          "mx:*.b\u00fccher.example",
          "a_b.example",
          "e1.5x",
          "mx:null");

  private RandomSettings() {}

  public static ClusterDocumentSettings of(Random random) {
    Map<String, Optional<WarmUp>> warmUps = new HashMap<>();
    SOURCES.forEach(
        address ->
            warmUps.put(
                address, random.nextBoolean() ? Optional.empty() : Optional.of(warmUp(random))));
    Map<String, ZoneConfig> zones = new LinkedHashMap<>();
    for (int i = random.nextInt(6); i >= 0; i--) {
      String name = NAMES.get(random.nextInt(NAMES.size()));
      zones.put(name, zone(name, random, warmUps));
    }
    zones.putIfAbsent("default", new ZoneConfig("default", 1, Optional.empty(), 25));
    Map<String, Throttle> throttles = new LinkedHashMap<>();
    for (int i = random.nextInt(8); i > 0; i--) {
      Throttle throttle = throttle(random);
      throttles.put(throttle.entry(), throttle);
    }
    Duration pause =
        random.nextBoolean()
            ? ClusterDocumentSettings.BLOCKLIST_PAUSE
            : Duration.ofMillis(1000 + random.nextInt(100_000_000));
    return new ClusterDocumentSettings(
        zones,
        new ReceiverTable(receivers(random, Optional.empty()), new Throttles(throttles)),
        quotas(random),
        pause,
        random.nextBoolean() ? Optional.of("provider.example") : Optional.empty(),
        webhooks(random, List.copyOf(zones.keySet())),
        replies(random),
        notifications(random),
        random.nextBoolean()
            ? SuppressionSettings.NONE
            : new SuppressionSettings(
                Optional.of(Duration.ofDays(90)), Optional.empty(), 5_000, 50_000),
        random.nextBoolean()
            ? Optional.empty()
            : Optional.of(
                new ReportSettings(
                    "bounces.example.com",
                    "postmaster@example.com",
                    List.copyOf(zones.keySet()),
                    random.nextBoolean())),
        random.nextBoolean() ? HookSettings.NONE : hooks(random),
        random.nextBoolean() ? Rewriting.NONE : rewriting(random, List.copyOf(zones.keySet())));
  }

  private static HookSettings hooks(Random random) {
    HookLimits limits =
        new HookLimits(
            Duration.ofMillis(10 + random.nextInt(1000)),
            1 + random.nextInt(9),
            HookLimits.OnError.DEFER);
    return new HookSettings(
        random.nextBoolean()
            ? List.of()
            : List.of(
                new PluginConfig(
                    "accounts",
                    Map.of("a", Map.of("true", List.of("null", 1L, 2.5, "3", true)), "b", "x: {y}"),
                    limits)),
        random.nextBoolean()
            ? List.of()
            : List.of(
                new ScriptConfig(
                    "policy",
                    "function sender(client, sender) {\n  return \"x\"; // #\n}\n",
                    HookLimits.OnError.CONTINUE)),
        List.of(
            new HttpHookConfig(
                "shop",
                URI.create("https://example.com/policy"),
                HttpHookConfig.Format.JSON,
                List.of(HttpHookConfig.Event.SENDER, HttpHookConfig.Event.OUTCOME),
                limits,
                secretHeaders(random))),
        random.nextBoolean() ? List.of() : List.of(check(random)));
  }

  private static SecretHeaders secretHeaders(Random random) {
    return random.nextBoolean() ? SecretHeaders.NONE : new SecretHeaders(Map.of("X-Key", "key.1"));
  }

  private static ContentCheck check(Random random) {
    boolean rspamd = random.nextBoolean();
    return new ContentCheck(
        "null",
        rspamd
            ? new ContentCheck.Rspamd(
                URI.create("http://127.0.0.1:11333"),
                secretHeaders(random),
                random.nextBoolean() ? Map.of() : Map.of("Settings", "{\"a\": \"b\"}"))
            : new ContentCheck.Milter(
                MilterAddress.parse(random.nextBoolean() ? "unix:/run/m.sock" : "[::1]:8891")),
        Map.of(
            "reject",
            CheckResult.parse(
                List.of("hold", "zone default", "header X-Spam: \"1\": 2").get(random.nextInt(3)))),
        random.nextBoolean() ? List.of() : List.of("7"),
        random.nextBoolean() ? List.of() : List.of("default"),
        random.nextBoolean() ? List.of() : List.of("null"),
        random.nextBoolean() ? ContentCheckReader.BYTES_MAX : 1024 + random.nextInt(1000),
        random.nextBoolean(),
        new HookLimits(
            Duration.ofMillis(1000 + random.nextInt(9000)),
            1 + random.nextInt(9),
            one(HookLimits.OnError.class, random)));
  }

  private static Rewriting rewriting(Random random, List<String> zones) {
    RuleCondition condition =
        random.nextBoolean()
            ? RuleCondition.ALL
            : new RuleCondition(zones, List.of(DomainPattern.parse("*.example.com")), List.of());
    HeaderTemplate template = new HeaderTemplate("\"[{account}]\": \u20ac");
    return new Rewriting(
        List.of(
            new AddressRule(
                AddressPattern.parse("*@*.internal"),
                "*@example.com",
                random.nextBoolean()
                    ? Set.of(AddressRule.Place.values())
                    : Set.of(AddressRule.Place.HEADER_SENDER),
                condition)),
        random.nextBoolean()
            ? Optional.empty()
            : Optional.of(
                new SrsSettings(
                    "srs.example.com",
                    List.of("srs-2026", "srs-2025"),
                    List.of(DomainPattern.parse("example.com")),
                    zones,
                    random.nextBoolean())),
        List.of(
            new HeaderRule(List.of("x-internal-*"), Map.of("X-A", template), Map.of(), condition),
            new HeaderRule(List.of(), Map.of(), Map.of("X-B", template), condition)),
        List.of(new CopyRule(List.of("archive@example.com"), condition)),
        List.of(
            new FooterRule("two\nlines: {}", Optional.of("<p>\u00fc</p>"), condition),
            new FooterRule("-- \nExample", Optional.empty(), condition)));
  }

  private static List<ReplyRule> replies(Random random) {
    List<ReplyRule> rules = new ArrayList<>();
    for (String expression :
        List.of("a \"b\": {c}", "^421 .*\\S+", "(?P<Name>Null)", "[A-Z]{3}#")) {
      if (random.nextInt(4) == 0) {
        boolean action = random.nextBoolean();
        rules.add(
            new ReplyRule(
                random.nextBoolean()
                    ? Optional.empty()
                    : Optional.of(DomainPattern.parse("*.mx.example")),
                expression,
                ReplyRule.compile(expression),
                action && random.nextBoolean()
                    ? Optional.empty()
                    : Optional.of(ReplyCategory.MAILBOX_FULL),
                action ? Optional.of(ReplyAction.SLOW_DOWN) : Optional.empty()));
      }
    }
    return rules;
  }

  private static Webhooks webhooks(Random random, List<String> zones) {
    Map<String, WebhookConfig> endpoints = new LinkedHashMap<>();
    for (String name : List.of("shop", "null", "7")) {
      if (random.nextInt(4) == 0) {
        boolean standard = random.nextBoolean();
        endpoints.put(
            name,
            new WebhookConfig(
                name,
                URI.create("https://shop.example.com/events?a=1&b=%20"),
                standard ? List.of("new", "old.1") : List.of(),
                standard ? WebhookConfig.Format.STANDARD : WebhookConfig.Format.ZONEMTA,
                new EventFilter(
                    standard ? List.of("bounced") : List.of(),
                    random.nextBoolean() ? zones : List.of(),
                    random.nextBoolean() ? List.of("a \"b\": {c}", "null") : List.of(),
                    random.nextBoolean() ? List.of("7", "caf\u00e9") : List.of()),
                standard ? 1 + random.nextInt(1000) : WebhookReader.BATCH,
                WebhookReader.REQUEST_BYTES,
                Duration.ofMillis(1000 + random.nextInt(29_000)),
                random.nextBoolean() ? List.of(Cidr.parse("fc00::/7")) : List.of(),
                secretHeaders(random)));
      }
    }
    return new Webhooks(random.nextBoolean() ? Webhooks.BYTES_MAX : 5L << 20, endpoints);
  }

  private static NotificationSettings notifications(Random random) {
    return new NotificationSettings(
        List.of(NotificationSettings.Reason.values()).subList(0, random.nextInt(3)),
        Duration.ofSeconds(1 + random.nextInt(100_000)),
        random.nextBoolean() ? "Mail Delivery System" : "Poste: \"\u00e9t\u00e9\"",
        random.nextBoolean() ? Optional.of("mailer@example.com") : Optional.empty(),
        random.nextBoolean() ? Optional.of("help@example.com") : Optional.empty());
  }

  private static Quotas quotas(Random random) {
    Map<String, Quota> accounts = new LinkedHashMap<>();
    Map<String, Quota> domains = new LinkedHashMap<>();
    for (String account : List.of("default", "shop@example.com", "a \"b\": {c}", "null", "7")) {
      if (random.nextInt(3) == 0) {
        accounts.put(account, quota(account, random));
      }
    }
    for (String domain :
        List.of("default", "example.com", "*.example.com", "xn--bcher-kva.example")) {
      if (random.nextInt(3) == 0) {
        domains.put(domain, quota(domain, random));
      }
    }
    return new Quotas(accounts, domains);
  }

  private static Quota quota(String entry, Random random) {
    return new Quota(entry, limits(random), limits(random));
  }

  private static List<Rate> limits(Random random) {
    List<Rate> limits = new ArrayList<>();
    for (long seconds : new long[] {60, 3600, 86_400}) {
      if (random.nextInt(3) == 0) {
        limits.add(new Rate(1 + random.nextInt(1_000_000_000), Duration.ofSeconds(seconds)));
      }
    }
    return limits;
  }

  private static ZoneConfig zone(
      String name, Random random, Map<String, Optional<WarmUp>> warmUps) {
    List<PoolSource> sources = new ArrayList<>();
    for (String address : SOURCES) {
      if (random.nextInt(4) == 0) {
        sources.add(
            new PoolSource(
                address,
                random.nextBoolean() ? Optional.empty() : Optional.of("a.mx.example"),
                1 + random.nextInt(1000),
                warmUps.getOrDefault(address, Optional.empty()),
                random.nextBoolean()
                    ? Optional.empty()
                    : Optional.of(InetAddress.ofLiteral("198.51.100.7"))));
      }
    }
    ZoneRouting routing =
        random.nextBoolean()
            ? ZoneRouting.NONE
            : new ZoneRouting(
                Map.of("x-zone", List.of(name)),
                List.of(new DomainPattern("z" + name.hashCode() + ".example", true)),
                List.of(),
                List.of());
    return new ZoneConfig(
        name,
        1 + random.nextInt(100_000),
        random.nextBoolean()
            ? Optional.empty()
            : Optional.of(HOSTS.get(random.nextInt(HOSTS.size()))),
        1 + random.nextInt(65_535),
        routing,
        new ZonePool(
            sources, one(ZonePool.Ipv6.class, random), one(ZonePool.PoolHash.class, random)),
        random.nextBoolean() ? Optional.empty() : Optional.of(rate(random)),
        new ReceiverTable(receivers(random, Optional.of(name)), Throttles.NONE));
  }

  private static Map<String, Receiver> receivers(Random random, Optional<String> zone) {
    Map<String, Receiver> receivers = new LinkedHashMap<>();
    for (int i = random.nextInt(5); i > 0; i--) {
      Throttle limits = throttle(random);
      String pattern = limits.entry();
      Throttle named =
          new Throttle(
              zone.map(name -> Throttle.ofZone(name, pattern)).orElse(pattern),
              limits.rate(),
              limits.burst(),
              limits.connections(),
              limits.per());
      ReceiverSettings settings = ReceiverSettings.BUILT_IN;
      if (random.nextBoolean()) {
        settings =
            settings
                .with(ReceiverKey.EXPIRE_AFTER, Duration.ofSeconds(1 + random.nextInt(1000)))
                .with(
                    ReceiverKey.RETRY,
                    new RetrySchedule(List.of(Duration.ofMinutes(1), Duration.ofMillis(1500))));
      }
      if (random.nextBoolean()) {
        settings = settings.with(ReceiverKey.MAX_MESSAGES_PER_CONNECTION, 1 + random.nextInt(9));
      }
      boolean limited = random.nextBoolean() || settings.equals(ReceiverSettings.BUILT_IN);
      receivers.put(
          pattern,
          new Receiver(pattern, limited ? Optional.of(named) : Optional.empty(), settings));
    }
    return receivers;
  }

  private static WarmUp warmUp(Random random) {
    return new WarmUp(
        LocalDate.of(2000 + random.nextInt(100), 1 + random.nextInt(12), 1 + random.nextInt(28)),
        IntStream.generate(() -> 1 + random.nextInt(1_000_000_000))
            .limit(1 + random.nextInt(20))
            .sorted()
            .boxed()
            .toList());
  }

  private static Throttle throttle(Random random) {
    String key = KEYS.get(random.nextInt(KEYS.size()));
    String entry =
        key.startsWith(Throttle.MX)
            ? Throttle.MX + DomainPattern.parse(key.substring(Throttle.MX.length()))
            : key;
    Optional<Rate> rate = random.nextBoolean() ? Optional.empty() : Optional.of(rate(random));
    int burst =
        rate.map(
                given ->
                    random.nextBoolean()
                        ? Math.min(Throttle.defaultBurst(given), 1_000_000_000)
                        : 1 + random.nextInt(1_000_000_000))
            .orElse(1);
    OptionalInt connections =
        rate.isPresent() && random.nextBoolean()
            ? OptionalInt.empty()
            : OptionalInt.of(1 + random.nextInt(100_000));
    return new Throttle(entry, rate, burst, connections, one(Throttle.Scope.class, random));
  }

  private static Rate rate(Random random) {
    List<Duration> periods =
        List.of(
            Duration.ofSeconds(1), Duration.ofMinutes(1), Duration.ofHours(1), Duration.ofDays(1));
    return new Rate(1 + random.nextInt(1_000_000_000), periods.get(random.nextInt(4)));
  }

  private static <E extends Enum<E>> E one(Class<E> type, Random random) {
    List<E> all = Arrays.asList(type.getEnumConstants());
    return all.get(random.nextInt(all.size()));
  }
}
