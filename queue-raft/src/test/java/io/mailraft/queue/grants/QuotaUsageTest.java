package io.mailraft.queue.grants;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.quota.Quotas;
import io.mailraft.runtime.flow.AccountIds;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Lookup of counters by the name of an account or domain. */
final class QuotaUsageTest {

  private static List<String> counters(String yaml, String name) throws ConfigException {
    Quotas quotas = ClusterDocumentYaml.parse(yaml, "test").quotas();
    return QuotaUsage.of(new QuotaTable(), quotas, name, AccountIds.unverified(name), 0).stream()
        .map(usage -> usage.counter().name())
        .toList();
  }

  @Test
  void a_domain_is_found_however_it_is_spelled() throws ConfigException {
    String yaml = "quotas: { senderDomains: { xn--bcher-kva.example: { messages: 5/hour } } }";
    for (String name :
        List.of("b\u00fccher.example", "B\u00dcCHER.example", "xn--bcher-kva.EXAMPLE")) {
      assertThat(counters(yaml, name))
          .as(name)
          .containsExactly("domain:xn--bcher-kva.example messages/hour");
    }
  }

  @Test
  void domains_that_are_counted_together_are_found_by_the_name_that_is_shown()
      throws ConfigException {
    String yaml = "quotas: { senderDomains: { '*.example.com': { messages: 5/hour } } }";
    assertThat(counters(yaml, "*.Example.com"))
        .containsExactly("domain:*.example.com messages/hour");
    assertThat(counters(yaml, "a.example.com"))
        .containsExactly("domain:*.example.com messages/hour");
  }

  @Test
  void a_user_with_a_colon_has_its_quota_and_is_not_taken_for_the_id_of_an_account()
      throws ConfigException {
    String yaml =
        "quotas: { accounts: { 'shop:42': { messages: 5/hour }, shop: { messages: 5/day } } }";
    assertThat(counters(yaml, "shop:42")).containsExactly("account::shop:42 messages/hour");
  }

  @Test
  void an_address_is_an_account_and_no_domain() throws ConfigException {
    String yaml =
        "quotas: { accounts: { default: { messages: 5/hour } },"
            + " senderDomains: { default: { messages: 7/hour } } }";
    assertThat(counters(yaml, "shop@example.com"))
        .containsExactly("account:shop@example.com messages/hour");
    assertThat(counters(yaml, "example.com"))
        .containsExactly("account:example.com messages/hour", "domain:example.com messages/hour");
  }
}
