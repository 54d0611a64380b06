package io.mailraft.config.quota;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.value.Rate;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Reading, refusing and writing quotas, and the selection of the entry that applies. */
final class QuotasTest {
  private static final String DOCUMENT =
      """
      quotas:
        accounts:
          default: { messages: [1000/hour, 10000/day], recipients: 20000/day }
          Shop@Example.com: { recipients: [5/minute] }
          internal: { unlimited: true }
        senderDomains:
          example.com: { messages: 10/minute }
          "*.example.com": { messages: 20/minute }
          "*.b.example.com": { messages: 30/minute }
      """;

  private static Quotas read(String yaml) throws ConfigException {
    return ClusterDocumentYaml.parse(yaml, "cluster.yaml").quotas();
  }

  @Test
  void quotas_are_read() throws ConfigException {
    ClusterDocumentSettings settings = ClusterDocumentYaml.parse(DOCUMENT, "cluster.yaml");
    Quota standard = settings.quotas().ofAccount("other").orElseThrow();
    assertThat(standard.messages())
        .containsExactly(new Rate(1000, Duration.ofHours(1)), new Rate(10_000, Duration.ofDays(1)));
    assertThat(standard.limit(Quota.Unit.RECIPIENTS, Duration.ofDays(1)))
        .isEqualTo(OptionalInt.of(20_000));
    assertThat(standard.limit(Quota.Unit.RECIPIENTS, Duration.ofHours(1))).isEmpty();
  }

  @Test
  void without_the_section_nothing_is_limited() throws ConfigException {
    assertThat(read("")).isEqualTo(Quotas.NONE);
    assertThat(read("zones: {}").ofAccount("shop")).isEmpty();
  }

  @Test
  void an_account_has_its_own_entry_or_else_the_default() throws ConfigException {
    Quotas quotas = read(DOCUMENT);
    assertThat(quotas.ofAccount("Shop@Example.com:7kq2m4xw9d").map(Quota::entry))
        .isEqualTo(Optional.of("Shop@Example.com"));
    assertThat(quotas.ofAccount("shop@example.com").map(Quota::entry)).contains("default");
    assertThat(quotas.ofAccount("other").map(Quota::entry)).isEqualTo(Optional.of("default"));
    assertThat(quotas.ofAccount("internal").map(Quota::unlimited)).isEqualTo(Optional.of(true));
  }

  @ParameterizedTest
  @CsvSource({
    "example.com, example.com",
    "a.example.com, *.example.com",
    "b.example.com, *.example.com",
    "c.b.example.com, *.b.example.com",
    "d.c.b.example.com, *.b.example.com",
    "example.org, ",
  })
  void aDomainHasTheEntryThatNamesItMostExactly(String domain, String entry)
      throws ConfigException {
    assertThat(read(DOCUMENT).ofDomain(domain).map(Quota::entry))
        .isEqualTo(Optional.ofNullable(entry));
  }

  @Test
  void the_default_binds_domains_without_an_entry() {
    Quota quota =
        new Quota(
            "default",
            java.util.List.of(Rate.parse("1/day")),
            java.util.List.of(),
            java.util.List.of());
    assertThat(new Quotas(Map.of(), Map.of("default", quota)).ofDomain("example.org"))
        .isEqualTo(Optional.of(quota));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      value = {
        "a: { messages: 10/second }|quotas.accounts.a.messages: '10/second' is not a quota; write a"
            + " number of 1 to 1000000000 and minute, hour or day, like 1000/hour",
        "a: { messages: many }|quotas.accounts.a.messages: 'many' is not a quota; write a number of"
            + " 1 to 1000000000 and minute, hour or day, like 1000/hour",
        "a: { messages: [1/day, 2/day] }|quotas.accounts.a.messages: '2/day' is a second limit for the same period, the first is in line 3; keep one",
        "a: { messages: [] }|quotas.accounts.a.messages: is empty; give limits, like [1000/hour,"
            + " 10000/day]",
        "a: {}|quotas.accounts.a: limits nothing; give messages, like 1000/hour, or recipients, or"
            + " both, or unlimited: true",
        "a: { unlimited: true, messages: 1/day }|quotas.accounts.a.unlimited: contradicts the limits of the same entry; keep one or the other",
        "DEFAULT: { messages: 1/day }|quotas.accounts.DEFAULT: write default, in lower case",
        "\"b\u00fcro\": { messages: 1/day }|quotas.accounts.b\u00fcro: an account has 1 to 256 printable ASCII characters (the login name), or default for all others",
        "a: { mesages: 1/day }|quotas.accounts.a.mesages: unknown key; did you mean messages?",
      })
  void what_cannot_be_used_is_refused_with_its_line(String entry, String message) {
    assertThatThrownBy(() -> read("quotas:\n  accounts:\n    " + entry + "\n"))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("cluster.yaml:3: " + message);
  }

  @Test
  void a_sender_domain_must_be_one() {
    assertThatThrownBy(() -> read("quotas: { senderDomains: { \"a@b\": { messages: 1/day } } }"))
        .hasMessageContaining(
            "a quota is for a sender domain, like example.com or *.example.com, or for all others:"
                + " default");
  }
}
