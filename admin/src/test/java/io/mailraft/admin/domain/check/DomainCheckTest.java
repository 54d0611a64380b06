package io.mailraft.admin.domain.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.admin.domain.dns.DnsFailureException;
import io.mailraft.admin.domain.dns.DnsLookups;
import io.mailraft.admin.domain.dns.TxtRecord;
import io.mailraft.admin.domain.dns.ZoneData;
import io.mailraft.delivery.dkim.KeyAlgorithm;
import io.mailraft.mail.header.HeaderFields;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks of sender domains. */
class DomainCheckTest {
  private static final ExpectedDkimRecord KEY = DkimCheckTest.newKey(KeyAlgorithm.RSA);

  private static final String VALID =
      """
      example.com MX mail.example.com
      example.com TXT v=spf1 ip4:192.0.2.10 -all
      mail.example.com A 192.0.2.10
      10.2.0.192.in-addr.arpa PTR mail.example.com
      s1._domainkey.example.com TXT %s
      _dmarc.example.com TXT v=DMARC1; p=quarantine
      """
          .formatted(KEY.text());

  private static final String HEADER =
      """
      From: Shop <shop@example.com>
      To: ada@example.net
      Date: Thu, 31 Jan 2030 08:00:00 +0000
      Message-ID: <1@example.com>
      Subject: News
      List-Unsubscribe: <mailto:u@example.com>, <https://example.com/u/1>
      List-Unsubscribe-Post: List-Unsubscribe=One-Click
      """;

  private static SenderSource source(String address, String helo) {
    InetAddress ip = InetAddress.ofLiteral(address);
    return new SenderSource("address: " + address, ip, helo, "default");
  }

  private static List<Finding> check(String records, String header, SenderSource... sources) {
    byte[] bytes = header.replace("\n", "\r\n").getBytes(StandardCharsets.UTF_8);
    return new DomainCheck(
            () -> ZoneData.of(records),
            domain -> BlockedCheck.direct(domain, List.of(sources), List.of(KEY)))
        .check(
            "example.com",
            header.isEmpty() ? Optional.empty() : Optional.of(HeaderFields.parse(bytes)));
  }

  /** Returns the lines that did not pass. */
  private static String problems(List<Finding> findings) {
    return findings.stream()
        .filter(finding -> finding.status() != Finding.Status.PASS)
        .map(finding ->
            finding.status()
                + " "
                + finding.topic()
                + ": "
                + finding.text()
                + finding.remedy().map(remedy -> " => " + remedy).orElse(""))
        .collect(Collectors.joining("\n"));
  }

  @Test
  void a_domain_that_meets_all_requirements_passes() {
    List<Finding> findings = check(VALID, HEADER, source("192.0.2.10", "mail.example.com"));
    assertThat(problems(findings)).isEmpty();
    assertThat(DomainCheck.failed(findings)).isFalse();
    assertThat(findings)
        .extracting(Finding::topic)
        .contains(
            "reverse DNS", "HELO name", "SPF", "DKIM", "DMARC", "MX", "header", "unsubscribe");
  }

  @Test
  void a_record_that_allows_everybody_gets_a_warning() {
    assertThat(
            problems(
                check("example.com TXT v=spf1 +all", "", source("192.0.2.10", "mail.example.com"))))
        .contains("WARN SPF: the record of example.com allows every address");
  }

  @Test
  void a_domain_without_records_fails_with_the_records_to_publish() {
    List<Finding> findings = check("", "", source("192.0.2.10", "mail.example.com"));
    assertThat(DomainCheck.failed(findings)).isTrue();
    assertThat(problems(findings))
        .contains(
            "=> 10.2.0.192.in-addr.arpa. PTR mail.example.com.",
            "=> mail.example.com. A 192.0.2.10",
            "=> example.com. TXT \"v=spf1 ip4:192.0.2.10 ?all\"",
            "=> s1._domainkey.example.com. TXT \"" + KEY.text().substring(0, 100),
            "=> _dmarc.example.com. TXT \"v=DMARC1; p=none",
            "=> publish an MX record for example.com");
    assertThat(findings)
        .filteredOn(finding -> finding.status() == Finding.Status.FAIL)
        .allSatisfy(finding -> assertThat(finding.consequence()).isNotEmpty());
  }

  @Test
  void without_a_known_source_no_record_is_proposed_that_forbids_all_mail() {
    assertThat(problems(check("", "")))
        .contains("FAIL SPF: example.com has no SPF record => publish an SPF record that allows")
        .doesNotContain("-all");
    SenderSource known = source("192.0.2.10", "mail.example.com");
    assertThat(problems(check("", "", known, source("10.0.0.1", "mail.example.com"))))
        .contains("=> example.com. TXT \"v=spf1 ip4:192.0.2.10 ?all\"")
        .doesNotContain("-all");
  }

  @Test
  void a_source_that_the_spf_record_does_not_allow_fails() {
    List<Finding> findings =
        check(
            VALID
                + "11.2.0.192.in-addr.arpa PTR mail2.example.com\n"
                + "mail2.example.com A 192.0.2.11\n",
            "",
            source("192.0.2.10", "mail.example.com"),
            source("192.0.2.11", "mail2.example.com"));
    assertThat(problems(findings))
        .contains("FAIL SPF: example.com does not allow 192.0.2.11")
        .contains("\"v=spf1 ip4:192.0.2.11 ip4:192.0.2.10 -all\"");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          example.com TXT v=spf1 ip4:192.0.2.99 ~all       | SPF   | v=spf1 ip4:192.0.2.10 ip4:192.0.2.99 ~all
          example.com TXT V=SPF1 mx -ALL exp=a.example.com | SPF   | v=spf1 ip4:192.0.2.10 mx -all
          example.com TXT v=spf1 redirect=a.example.com    | SPF   | v=spf1 ip4:192.0.2.10 include:a.example.com ?all
          _dmarc.example.com TXT v=DMARC1; p=none          | DMARC | v=DMARC1; p=quarantine
          _dmarc.example.com TXT v=DMARC1; p=reject        | DMARC | v=DMARC1; p=reject
          """)
  void a_second_record_fails_with_one_record_that_replaces_both(
      String second, String topic, String kept) {
    String name = second.substring(0, second.indexOf(' '));
    assertThat(check(VALID + second, "", source("192.0.2.10", "mail.example.com")))
        .filteredOn(finding -> finding.topic().equals(topic))
        .singleElement()
        .satisfies(finding -> {
          assertThat(finding.status()).isEqualTo(Finding.Status.FAIL);
          assertThat(finding.text()).startsWith(name + " has 2 " + topic + " records");
          assertThat(finding.remedy())
              .contains("replace all of them with this one record: " + TxtRecord.of(name, kept));
        });
  }

  @Test
  void a_private_address_needs_its_public_one() {
    assertThat(problems(check(VALID, "", source("10.0.0.5", "mail.example.com"))))
        .contains("FAIL source: 10.0.0.5 is a private address")
        .contains("publicAddress");
    SenderSource behindNat =
        new SenderSource(
            "node: n1", InetAddress.ofLiteral("192.0.2.10"), "mail.example.com", "default");
    assertThat(problems(check(VALID, "", behindNat))).isEmpty();
  }

  @Test
  void long_texts_are_split_for_zone_files() {
    assertThat(TxtRecord.of("a.example", "x".repeat(300)))
        .isEqualTo("a.example. TXT \"" + "x".repeat(255) + "\" \"" + "x".repeat(45) + "\"");
  }

  @Test
  void a_failed_lookup_is_a_warning() {
    List<Finding> findings =
        check(
            VALID.replace("PTR mail.example.com", "PTR FAIL"),
            "",
            source("192.0.2.10", "mail.example.com"));
    assertThat(problems(findings)).startsWith("WARN reverse DNS: not checked: ");
    assertThat(DomainCheck.failed(findings)).isFalse();
  }

  @Test
  void missing_fields_of_a_message_fail() {
    String header =
        HEADER
            .replace("Message-ID", "X-ID")
            .replace("List-Unsubscribe-Post", "X-Post")
            .replace("shop@example.com", "shop@example.org");
    assertThat(problems(check(VALID, header, source("192.0.2.10", "mail.example.com"))))
        .contains(
            "FAIL header: Message-ID is missing",
            "FAIL header: From is not one address of example.com",
            "FAIL unsubscribe: List-Unsubscribe-Post is missing");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "_dmarc.example.com TXT v=DMARC1 rua=mailto:a@example.com; p=reject | FAIL a.b.example.com has no DMARC record",
        "_dmarc.example.com TXT v=DMARC12; p=reject | FAIL a.b.example.com has no DMARC record",
        "_dmarc.example.com TXT V = DMARC1 ; p = Reject | PASS _dmarc.example.com has the policy reject",
        "_dmarc.example.com TXT v=DMARC1; p=reject; sp=all | FAIL _dmarc.example.com has no valid policy: sp=all",
        "_dmarc.example.com TXT v=DMARC1; rua=mailto:a@example.com | WARN _dmarc.example.com has no valid policy: p=",
        "_dmarc.example.com TXT v=DMARC1; p=reject; t=y | PASS _dmarc.example.com has the policy reject in test mode, which receivers apply as quarantine",
        "_dmarc.example.com TXT v=DMARC1; p=none; sp=quarantine; np=reject | PASS _dmarc.example.com has the policy reject",
        "_dmarc.example.com TXT v=DMARC1; p=none; sp=quarantine; np=reject/a.b.example.com A 192.0.2.1 | PASS _dmarc.example.com has the policy quarantine",
        "_dmarc.example.com TXT v=DMARC1; p=reject/_dmarc.b.example.com TXT v=DMARC1; p=none | PASS _dmarc.example.com has the policy reject",
        "_dmarc.example.com TXT v=DMARC1; p=reject/_dmarc.b.example.com TXT v=DMARC1; p=none; psd=n | PASS _dmarc.b.example.com has the policy none",
        "_dmarc.example.com TXT v=DMARC1; p=reject; psd=y/_dmarc.b.example.com TXT v=DMARC1; p=none | PASS _dmarc.b.example.com has the policy none",
        "_dmarc.com TXT v=DMARC1; p=reject; psd=y | PASS _dmarc.com has the policy reject",
        "_dmarc.example.com TXT v=DMARC1; p=reject/_dmarc.a.b.example.com TXT v=DMARC1; p=none; sp=reject | PASS _dmarc.a.b.example.com has the policy none"
      })
  void the_dmarc_record_is_found_and_read_by_rfc_9989(String records, String verdict) {
    List<Finding> findings =
        new DmarcCheck(ZoneData.of(records.replace('/', '\n')))
            .check("a.b.example.com", Map.of("example.com", Optional.empty()), Set.of());

    assertThat(findings)
        .extracting(finding -> finding.status() + " " + finding.text())
        .containsExactly(verdict);
  }

  @Test
  void an_spf_error_after_the_term_of_a_source_does_not_fail() {
    String records =
        VALID.replace("-all", "exists:a.example exists:b.example exists:c.example -all");

    assertThat(problems(check(records, "", source("192.0.2.10", "mail.example.com"))))
        .startsWith("WARN SPF: the record of example.com cannot be evaluated for other senders")
        .doesNotContain("FAIL");
  }

  @Test
  void a_failed_lookup_for_one_source_is_no_verdict() {
    ZoneData zone = ZoneData.of("example.com TXT v=spf1 exists:%{i}.list.example -all");
    DnsLookups dns =
        (name, type) -> {
          if (name.startsWith("192.0.2.10.")) {
            throw new DnsFailureException("no answer");
          }
          return zone.lookup(name, type);
        };

    SpfCheck.Result result =
        new SpfCheck(dns).check("example.com", List.of(source("192.0.2.10", "mail.example.com")));

    assertThat(result.findings()).extracting(Finding::status).containsExactly(Finding.Status.WARN);
    assertThat(result.passes()).isEmpty();
  }
}
