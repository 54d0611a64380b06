package io.mailraft.config.receiver;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.value.Rate;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Selection of the throttles that apply to a domain's mail. */
final class ThrottlesTest {
  private static final String DOCUMENT =
      """
      receivers:
        example.com: { connections: 1 }
        "*.example.com": { connections: 2 }
        "*.eu.example.com": { connections: 3 }
        www.eu.example.com: { connections: 4 }
        "mx:mx1.example.net": { connections: 5 }
        "mx:*.example.net": { connections: 6 }
        "mx:*.eu.example.net": { connections: 7 }
        default: { connections: 9 }
      """;

  private static List<String> binding(String document, String domain, String... hosts) {
    try {
      ClusterDocumentSettings settings = ClusterDocumentYaml.parse(document, "f");
      return settings
          .receivers(Objects.requireNonNull(settings.zones().get("default")))
          .of(domain, List.of(hosts))
          .limits()
          .stream()
          .map(Throttle::entry)
          .toList();
    } catch (ConfigException e) {
      throw new AssertionError(e);
    }
  }

  @ParameterizedTest
  @CsvSource({
    // The domain itself before "*.", and the longer "*." pattern before the shorter one.
    "example.com,mx.other.example,example.com",
    "a.example.com,mx.other.example,*.example.com",
    "a.b.c.example.com,mx.other.example,*.example.com",
    "eu.example.com,mx.other.example,*.example.com",
    "a.eu.example.com,mx.other.example,*.eu.example.com",
    "a.b.eu.example.com,mx.other.example,*.eu.example.com",
    "www.eu.example.com,mx.other.example,www.eu.example.com",
    "a.www.eu.example.com,mx.other.example,*.eu.example.com",
    "notexample.com,mx.other.example,default",
    // For a site, the entry that matches one of its hosts most specifically.
    "other.example,mx1.example.net,mx:mx1.example.net",
    "other.example,mx2.example.net,mx:*.example.net",
    "other.example,example.net,default",
    "other.example,a.eu.example.net,mx:*.eu.example.net",
    "other.example,mx.other.example mx1.example.net,mx:mx1.example.net",
    "other.example,a.eu.example.net mx1.example.net,mx:mx1.example.net",
    "other.example,mx2.example.net a.eu.example.net,mx:*.eu.example.net",
    // Both entries apply.
    "example.com,mx1.example.net,example.com mx:mx1.example.net",
    "a.example.com,mx2.example.net,*.example.com mx:*.example.net",
    // The default applies only without another entry.
    "other.example,mx.other.example,default",
    "[192.0.2.1],192.0.2.1,default",
    // With a fixed next hop the domain's own entry applies, but the default does not.
    "other.example,,''",
    "example.com,,example.com",
    "a.example.com,,*.example.com"
  })
  void theMostExactEntryBinds(String domain, String hosts, String entries) {
    String[] sites = hosts == null ? new String[0] : hosts.split(" ", -1);
    List<String> expected = entries.isEmpty() ? List.of() : Arrays.asList(entries.split(" ", -1));
    assertThat(binding(DOCUMENT, domain, sites)).isEqualTo(expected);
  }

  @Test
  void without_a_default_what_is_not_named_is_not_bound() {
    String document = "receivers: { example.com: { connections: 1 } }";
    assertThat(binding(document, "other.example", "mx.other.example")).isEmpty();
    assertThat(binding("", "other.example", "mx.other.example")).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "1/second,2",
    "10/second,11",
    "600/minute,11",
    "6/minute,2",
    "5/minute,1",
    "1/day,1",
    "1000000000/second,1000000001"
  })
  void aRateThatSaysNoBurstHasASecondsWorth(String rate, int burst) throws ConfigException {
    assertThat(Throttle.defaultBurst(Rate.parse(rate))).isEqualTo(burst);
    Throttle throttle =
        ClusterDocumentYaml.parse("receivers: { a.example: { rate: " + rate + " } }", "f")
            .rate("a.example")
            .orElseThrow();
    assertThat(throttle.burst()).isEqualTo(burst);
  }
}
