package io.mailraft.admin.domain.spf;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.admin.domain.dns.DnsLookups;
import io.mailraft.admin.domain.dns.ZoneData;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** SPF evaluation (RFC 7208). */
class SpfEvaluationTest {
  private static final String HOSTS =
      """
      mail.example.com A 192.0.2.10
      mail.example.com AAAA 2001:db8::10
      other.example.net A 192.0.2.99
      example.com MX mail.example.com
      10.2.0.192.in-addr.arpa PTR mail.example.com
      pass.example.net TXT v=spf1 ip4:192.0.2.0/24 -all
      deny.example.net TXT v=spf1 -all
      two.example.net TXT v=spf1 -all
      two.example.net TXT v=spf1 +all
      slow.example.net TXT FAIL
      10.2.0.192.allowed.example.net A 127.0.0.2
      shop.sender.example.net A 127.0.0.2
      """;

  private static SpfEvaluation.Outcome evaluate(String records, String client) {
    return new SpfEvaluation(
            ZoneData.of(HOSTS + records),
            InetAddress.ofLiteral(client),
            "shop@example.com",
            "mail.example.com")
        .evaluate("example.com");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "v=spf1 ip4:192.0.2.10 -all | PASS",
        "V=SPF1 IP4:192.0.2.0/28 -ALL | PASS",
        "v=spf1 ip4:192.0.2.11 ~all | SOFTFAIL",
        "v=spf1 ip4:192.0.2.11 | NEUTRAL",
        "v=spf1 | NEUTRAL",
        "v=spf10 +all | NONE",
        "v=spf1 a:mail.example.com -all | PASS",
        "v=spf1 a:other.example.net/24 -all | PASS",
        "v=spf1 mx -all | PASS",
        "v=spf1 ptr -all | PASS",
        "v=spf1 include:pass.example.net -all | PASS",
        "v=spf1 include:deny.example.net ?all | NEUTRAL",
        "v=spf1 include:none.example.net ?all | PERMERROR",
        "v=spf1 include:two.example.net ?all | PERMERROR",
        "v=spf1 include:slow.example.net ?all | TEMPERROR",
        "v=spf1 redirect=pass.example.net | PASS",
        "v=spf1 redirect=none.example.net | PERMERROR",
        "v=spf1 exists:%{ir}.allowed.example.net -all | PASS",
        "v=spf1 exists:%{l}.sender.example.net -all | PASS",
        "v=spf1 exists:%{d2}.none.example.net -all | FAIL",
        "v=spf1 unknown=%{d} -all | FAIL",
        "v=spf1 ip4:192.0.2.10 -all extra:x | PERMERROR",
        "v=spf1 ip4:192.0.2.300 -all | PERMERROR",
        "v=spf1 ip4:192.0.2.0/33 -all | PERMERROR",
        "v=spf1 a:example -all | PERMERROR",
        "v=spf1 all:x | PERMERROR",
        "v=spf1 redirect=a.example redirect=b.example | PERMERROR",
        "v=spf1 exists:%{x}.example.com -all | PERMERROR",
      })
  void a_record_has_this_result_for_a_client(String record, SpfResult result) {
    SpfEvaluation.Outcome outcome = evaluate("example.com TXT " + record, "192.0.2.10");
    assertThat(outcome.result()).as(outcome.problem()).isEqualTo(result);
  }

  @Test
  void ipv6_clients_match_addresses_of_their_family_only() {
    String record = "example.com TXT v=spf1 a:mail.example.com ip6:2001:db8:1::/48 -all";
    assertThat(evaluate(record, "2001:db8::10").result()).isEqualTo(SpfResult.PASS);
    assertThat(evaluate(record, "2001:db8:1::7").result()).isEqualTo(SpfResult.PASS);
    assertThat(evaluate(record, "2001:db8:2::7").result()).isEqualTo(SpfResult.FAIL);
  }

  @Test
  void more_than_ten_lookups_are_an_error() {
    for (int lookups : new int[] {10, 11}) {
      String includes =
          IntStream.range(0, lookups)
              .mapToObj(i -> "include:deny.example.net")
              .collect(Collectors.joining(" "));
      SpfEvaluation.Outcome outcome =
          evaluate("example.com TXT v=spf1 " + includes + " ~all", "192.0.2.10");
      assertThat(outcome.lookups()).isEqualTo(lookups);
      assertThat(outcome.result())
          .isEqualTo(lookups == 10 ? SpfResult.SOFTFAIL : SpfResult.PERMERROR);
    }
  }

  @Test
  void more_than_two_lookups_without_a_result_are_an_error() {
    String record = "example.com TXT v=spf1 a:a.example.org a:b.example.org %s ~all";
    assertThat(evaluate(record.formatted(""), "192.0.2.10").result()).isEqualTo(SpfResult.SOFTFAIL);
    assertThat(evaluate(record.formatted("a:c.example.org"), "192.0.2.10").result())
        .isEqualTo(SpfResult.PERMERROR);
  }

  @Test
  void i13_a_repeated_macro_causes_no_further_lookups() {
    DnsLookups zone =
        ZoneData.of(HOSTS + "example.com TXT v=spf1 exists:" + "%{p}".repeat(200) + ".example.net");
    List<String> asked = new ArrayList<>();
    DnsLookups counting =
        (name, type) -> {
          asked.add(name);
          return zone.lookup(name, type);
        };
    new SpfEvaluation(counting, InetAddress.ofLiteral("192.0.2.10"), "a@example.com", "example.com")
        .evaluate("example.com");
    assertThat(asked).hasSize(4);
  }

  @Test
  void i13_a_huge_record_is_not_evaluated() {
    String record = "example.com TXT v=spf1 exists:" + "%{S}".repeat(3_000) + " -all";
    assertThat(evaluate(record, "192.0.2.10").problem()).contains("more than 8192 characters");
  }
}
