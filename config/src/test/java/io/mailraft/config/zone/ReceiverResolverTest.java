package io.mailraft.config.zone;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.problem.Setting;
import io.mailraft.config.receiver.ReceiverKey;
import io.mailraft.config.receiver.ReceiverSettings;
import io.mailraft.config.receiver.Throttle;
import io.mailraft.config.value.Durations;
import io.mailraft.config.value.Rate;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Settings that apply to mail of a zone for a receiver. */
final class ReceiverResolverTest {
  private static final ReceiverSettings NODE =
      ReceiverSettings.BUILT_IN
          .with(ReceiverKey.EXPIRE_AFTER, Duration.ofDays(9))
          .with(ReceiverKey.CONNECT_TIMEOUT, Duration.ofSeconds(9));

  private static final String DOCUMENT =
      """
      zones:
        bulk:
          receivers:
            example.com: { expireAfter: 1h, connections: 1 }
            default: { expireAfter: 2h, maxMessagesPerConnection: 2 }
        relay: { host: relay.example }
      receivers:
        example.com: { expireAfter: 3h, rate: 3/minute }
        "*.example.com": { expireAfter: 4h }
        "*.eu.example.com": { idleTimeout: 5s }
        "mx:mx1.example.net": { expireAfter: 6h }
        "mx:*.example.net": { expireAfter: 7h, connections: 7 }
        default: { commandTimeout: 8s, connections: 8 }
        rate.example: { rate: 9/minute }
        both.example: { rate: 9/minute, connections: 10, per: source }
      """;

  private static ReceiverResolver resolver(String document, String zone) {
    try {
      ClusterDocumentSettings settings = ClusterDocumentYaml.parse(document, "f");
      return settings.receivers(Objects.requireNonNull(settings.zones().get(zone)));
    } catch (ConfigException e) {
      throw new AssertionError(e);
    }
  }

  private static List<String> hosts(String text) {
    return text.isEmpty() ? List.of() : List.of(text.split(" ", -1));
  }

  @ParameterizedTest
  @CsvSource({
    // The most specific pattern comes first, whichever section contains it.
    "bulk, example.com, mx.other.example, 1h",
    "bulk, a.example.com, mx.other.example, 4h",
    "bulk, other.example, mx1.example.net, 6h",
    "bulk, other.example, mx.other.example, 2h",
    "default, example.com, mx1.example.net, 3h",
    // An entry without the key does not hide a less specific one that has it.
    "default, a.eu.example.com, mx.other.example, 4h",
    "default, other.example, mx1.example.net, 6h",
    "default, other.example, mx2.example.net, 7h",
    "default, other.example, mx2.example.net mx1.example.net, 6h",
    // No entry has the key: the setting of the node.
    "default, other.example, mx.other.example, 9d",
    "relay, other.example, '', 9d",
    "relay, example.com, '', 3h"
  })
  void each_key_comes_from_the_most_specific_entry_that_has_it(
      String zone, String domain, String mxHosts, String expireAfter) {
    ReceiverSettings settings =
        resolver(DOCUMENT, zone).of(domain, hosts(mxHosts)).settings().orElse(NODE);
    assertThat(settings.get(ReceiverKey.EXPIRE_AFTER)).isEqualTo(Durations.parse(expireAfter));
    assertThat(settings.get(ReceiverKey.COMMAND_TIMEOUT)).isEqualTo(Duration.ofSeconds(8));
    assertThat(settings.get(ReceiverKey.CONNECT_TIMEOUT)).isEqualTo(Duration.ofSeconds(9));
    assertThat(settings.get(ReceiverKey.GREETING_TIMEOUT)).isEqualTo(Duration.ofMinutes(5));
  }

  @ParameterizedTest
  @CsvSource({
    // Limits of the zone count its mail separately.
    "bulk, example.com, mx.other.example, 'example.com bulk/example.com zone=bulk'",
    "default, both.example, mx.other.example, 'both.example source=192.0.2.1'",
    // Limits for the domain and for its MX hosts are both counted.
    "default, both.example, mx1.example.net, 'both.example source=192.0.2.1 mx:*.example.net'",
    "default, other.example, mx.other.example, 'default receiver=S'",
    // An entry with only a rate does not hide the connections of default.
    "default, rate.example, mx.other.example, 'rate.example default receiver=S'",
    "relay, other.example, '', ''",
    "relay, rate.example, '', 'rate.example'"
  })
  void limits_are_counted_by_the_entry_that_has_them(
      String zone, String domain, String mxHosts, String counters) {
    List<Throttle> limits = resolver(DOCUMENT, zone).of(domain, hosts(mxHosts)).limits();
    assertThat(
            String.join(
                " ", limits.stream().map(one -> one.counter(zone, "S", "192.0.2.1")).toList()))
        .isEqualTo(counters);
  }

  @Test
  void each_value_names_its_entry() {
    assertThat(resolver(DOCUMENT, "bulk").describe("example.com", List.of("mx1.example.net")))
        .containsExactly(
            new Setting("rate", "3/minute, burst 1, per cluster", "receivers.example.com"),
            new Setting("connections", "1, per cluster", "zones.bulk.receivers.example.com"),
            new Setting("connections", "7, per cluster", "receivers.mx:*.example.net"),
            new Setting("expireAfter", "1h", "zones.bulk.receivers.example.com"),
            new Setting("commandTimeout", "8s", "receivers.default"),
            new Setting("maxMessagesPerConnection", "2", "zones.bulk.receivers.default"));
    assertThat(resolver(DOCUMENT, "default").describe("rate.example", List.of("mx.other.example")))
        .contains(new Setting("rate", "9/minute, burst 2, per cluster", "receivers.rate.example"));
  }

  @Test
  void the_limit_of_a_counter_is_found_by_its_name() throws ConfigException {
    ClusterDocumentSettings settings = ClusterDocumentYaml.parse(DOCUMENT, "f");
    assertThat(settings.rate("example.com").orElseThrow().rate()).contains(Rate.parse("3/minute"));
    assertThat(settings.connections("both.example source=192.0.2.1").orElseThrow().connections())
        .hasValue(10);
    assertThat(settings.connections("bulk/example.com zone=bulk").orElseThrow().connections())
        .hasValue(1);
    assertThat(settings.connections("gone/example.com zone=gone")).isEmpty();
    assertThat(settings.connectionsMin()).isEqualTo(1);
    assertThat(settings.expireAfterMin()).contains(Duration.ofHours(1));
  }

  @Test
  void without_known_hosts_mail_expires_after_the_longest_possible_time() {
    ReceiverResolver general = resolver(DOCUMENT, "default");
    ReceiverSettings day = NODE.with(ReceiverKey.EXPIRE_AFTER, Duration.ofHours(1));
    assertThat(general.withoutHosts("other.example", day).get(ReceiverKey.EXPIRE_AFTER))
        .isEqualTo(Duration.ofHours(7));
    assertThat(general.withoutHosts("example.com", day).get(ReceiverKey.EXPIRE_AFTER))
        .isEqualTo(Duration.ofHours(3));
    assertThat(
            resolver(DOCUMENT, "relay")
                .withoutHosts("other.example", day)
                .get(ReceiverKey.EXPIRE_AFTER))
        .isEqualTo(Duration.ofHours(1));
    String retries =
        """
        receivers:
          "mx:a.example": { retry: [1h, 2h] }
          "mx:b.example": { retry: [2h] }
          default: { retry: [1m, 1m, 5h] }
        """;
    assertThat(resolver(retries, "default").longestRetry("other.example", NODE).waits())
        .containsExactly(Duration.ofHours(2), Duration.ofHours(2), Duration.ofHours(5));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "a.example: {}|a.example: sets nothing; give a setting, like rate: 600/minute",
        "a.example: { per: zone }|a.example: per needs a limit; set rate or connections too",
        "a.example: { burst: 5 }|a.example.burst: needs a rate; set rate too",
        "a.example: { retry: [] }|a.example.retry: is empty; give at least one wait, like [5m, 1h]",
        "a.example: { expireAfter: 0s }|a.example.expireAfter: 0s is not in 1s to 30d"
      })
  void entries_without_effect_are_refused(String entry, String problem) {
    assertThatExceptionOfType(ConfigException.class)
        .isThrownBy(() -> ClusterDocumentYaml.parse("receivers:\n  " + entry, "f"))
        .withMessage("f:2: receivers." + problem);
    assertThatExceptionOfType(ConfigException.class)
        .isThrownBy(() ->
            ClusterDocumentYaml.parse("zones: { x: { receivers: {\n  " + entry + " } } }", "f"))
        .withMessage("f:2: zones.x.receivers." + problem);
  }
}
