package io.mailraft.node.access;

import static io.mailraft.node.access.Provider.claim;
import static io.mailraft.node.access.Provider.json;
import static io.mailraft.node.access.Provider.send;
import static io.mailraft.node.access.Provider.signers;
import static io.mailraft.node.access.Provider.verify;
import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static io.mailraft.node.rig.TestNode.account;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.HttpCaller;
import io.mailraft.node.rig.TestNode;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Claims, proofs, checks and removals of domains. */
@InTier(Tier.CLUSTER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class DomainsTest {
  private TestNode node;
  private Provider provider;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    node =
        TestNode.in(directory)
            .start(
                Provider.DOCUMENT
                    + """
                    reportListener: { $LISTEN, hostname: mx1.provider.example }
                    rewriting: { copies: [{ to: all@vault.example, senderDomains: [copied.paths.example] }] }
                    zones:
                      default: { $SINK }
                      direct: { senderDomains: [bank.example], pool: [{ address: 192.0.2.11, name: mx1.provider.example }] }
                    """);
    provider = new Provider(node);
    node.dns()
        .address("mx1.provider.example", "192.0.2.11")
        .ptr("192.0.2.11", "mx1.provider.example")
        .mx("bounces.provider.example", 10, "mx1.provider.example")
        .txt("bounces.provider.example", "v=spf1 ip4:192.0.2.11 -all");
  }

  @AfterAll
  void stop() throws Exception {
    node.close();
  }

  @Test
  void i12_only_the_record_of_its_own_key_proves_a_claim() throws Exception {
    HttpCaller squatter = provider.customer(account("squatter"));
    HttpCaller owner = provider.customer(account("owner"));
    claim(squatter, "proof.example");
    assertThat(provider.prove(owner, "proof.example")).isEqualTo("active");
    assertThat(verify(squatter, "proof.example")).isEqualTo("pending");
    assertThat(send(squatter, "proof.example", "").statusCode()).isEqualTo(403);
    assertThat(signers(provider.deliver(owner, "news.proof.example")))
        .containsExactly("proof.example");
    assertThat(squatter.delete("/v1/domains/proof.example").statusCode()).isEqualTo(200);
    assertThat(squatter.get("/v1/domains/proof.example").statusCode()).isEqualTo(404);
    assertThat(signers(provider.deliver(owner, "proof.example"))).containsExactly("proof.example");
  }

  @Test
  void i12_of_two_proofs_at_once_one_wins() throws Exception {
    List<Callable<String>> proofs = new ArrayList<>();
    for (String name : List.of("first", "second", "third")) {
      HttpCaller customer = provider.customer(account(name));
      JsonNode claim = claim(customer, "race.example");
      proofs.add(() -> {
        provider.publish(claim, "DKIM");
        return verify(customer, "race.example");
      });
    }
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      assertThat(threads.invokeAll(proofs))
          .extracting(Future::resultNow)
          .containsExactlyInAnyOrder("active", "pending", "pending");
    }
  }

  @Test
  void claims_are_limited_and_never_concern_public_suffixes_or_the_operator() throws Exception {
    HttpCaller customer = provider.customer(account("greedy"));
    claim(customer, "B\u00fccher.example");
    Map.of(
            "co.uk",
            400,
            "*.a.example",
            400,
            "provider.example",
            403,
            "a.bounces.provider.example",
            403,
            "xn--bcher-kva.example",
            409)
        .forEach((name, status) ->
            assertThat(customer.post("/v1/domains", "{'name': '" + name + "'}").statusCode())
                .as(name)
                .isEqualTo(status));
    assertThat(
            customer
                .post(
                    "/v1/domains",
                    "{'name': 'a.example', 'returnPathDomain': 'bounces.bank.example'}")
                .statusCode())
        .isEqualTo(400);
    claim(customer, "a.example");
    claim(customer, "b.example");
    assertThat(customer.post("/v1/domains", "{'name': 'c.example'}").body())
        .contains("allows an account 3 domains");

    JsonNode first = json(customer.get("/v1/domains?limit=2"));
    assertThat(first.findValuesAsText("name")).containsExactly("a.example", "b.example");
    JsonNode last = json(customer.get("/v1/domains?limit=2&cursor=" + first.get("next").asText()));
    assertThat(last.findValuesAsText("name")).containsExactly("xn--bcher-kva.example");
    assertThat(last.has("next")).isFalse();
  }

  @Test
  void the_check_passes_exactly_when_the_listed_records_are_published() throws Exception {
    HttpCaller bank = provider.customer(account("bank"));
    node.addDomain("bank.example", "bank");
    String check = "/v1/domains/bank.example/check";
    JsonNode domain = json(bank.get("/v1/domains/bank.example"));
    assertThat(domain.get("zoneFile").asText()).doesNotContain("\nbank.example.", "-all");
    assertThat(bank.get(check).body()).contains("\"failed\":true", "its key waits");
    provider.publish(domain, "DKIM", "DMARC");
    assertThat(bank.get(check).body())
        .contains("\"failed\":true", "bounces.bank.example has no MX", "only DKIM passes");
    provider.publish(domain, "SPF", "bounces");
    assertThat(bank.get(check).body())
        .contains(
            "\"failed\":false",
            "bounces.bank.example allows 192.0.2.11",
            "SPF and DKIM are aligned");
    node.dns().forget("bounces.bank.example");
    assertThat(bank.get(check).body()).contains("\"failed\":true");
    assertThat(bank.delete("/v1/domains/bank.example").statusCode()).isEqualTo(403);
  }

  @Test
  void a_record_takes_effect_only_as_the_only_one_of_its_kind() throws Exception {
    HttpCaller twice = provider.customer(account("twice"));
    JsonNode claim = claim(twice, "twice.example");
    String dkim = claim.at("/records/0/name").asText();
    provider.publish(claim, "DKIM", "SPF", "bounces", "DMARC");
    node.dns()
        .txt(dkim, "v=DKIM1; p=earlier")
        .txt("bounces.twice.example", "v=spf1 ip4:192.0.2.99 -all")
        .txt("_dmarc.twice.example", "v=DMARC1; p=reject");

    assertThat(verify(twice, "twice.example")).isEqualTo("active");
    var sent = provider.deliver(twice, "twice.example");
    assertThat(signers(sent)).doesNotContain("twice.example");
    assertThat(sent.mailFrom()).endsWith("@bounces.provider.example");
    assertThat(twice.get("/v1/domains/twice.example/check").body())
        .contains("\"failed\":true", "has 2 TXT records", "has 2 DMARC records");
    assertThat(json(twice.get("/v1/domains/twice.example")).get("records"))
        .filteredOn(record -> record.get("status").asText().equals("differs"))
        .extracting(record -> record.get("value").asText())
        .containsExactly(
            claim.at("/records/0/value").asText(),
            "v=spf1 include:bounces.provider.example ip4:192.0.2.99 ~all",
            "v=DMARC1; p=reject");

    node.dns().forget(dkim);
    provider.publish(claim, "DKIM");
    assertThat(verify(twice, "twice.example")).isEqualTo("active");
    assertThat(signers(provider.deliver(twice, "twice.example"))).containsExactly("twice.example");
  }

  @Test
  void a_domain_for_return_paths_is_used_once_it_exists_and_ends_with_its_account()
      throws Exception {
    HttpCaller paths = provider.customer(account("paths"));
    provider.prove(paths, "paths.example");
    assertThat(provider.deliver(paths, "paths.example").mailFrom())
        .endsWith("@bounces.provider.example");
    provider.publish(json(paths.get("/v1/domains/paths.example")), "SPF", "bounces");
    verify(paths, "paths.example");
    String returnPath = provider.deliver(paths, "paths.example").mailFrom();
    assertThat(returnPath).endsWith("@bounces.paths.example");
    // The account could lead this domain to a host of its own, or remove it.
    var _ = json(send(paths, "copied.paths.example", ""));
    assertThat(node.inbox().awaitTo("all@vault.example").mailFrom())
        .endsWith("@bounces.provider.example");
    assertThat(node.reports().send("", "abuse@bounces.paths.example", "Subject: abuse").code())
        .isEqualTo(250);
    node.removeAccount("paths");
    node.reports().send("", returnPath, "Subject: after the removal");
    assertThat(node.inbox().awaitWith("after the removal").recipients())
        .containsExactly("postmaster@provider.example");
  }

  @Test
  void a_proposed_spf_record_keeps_the_other_senders_of_the_domain(@TempDir Path directory)
      throws Exception {
    try (TestNode direct =
        TestNode.in(directory).start("zones: { default: { pool: [{ address: 192.0.2.11 }] } }\n")) {
      direct
          .dns()
          .txt("office.example", "v=spf1 ip4:198.51.100.7 -all")
          .txt("_dmarc.office.example", "v=DMARC1; p=reject")
          .servfail("failed.example");
      assertThat(direct.addDomain("office.example").getZoneFile())
          .contains("v=spf1 ip4:192.0.2.11 ip4:198.51.100.7 -all", "p=reject")
          .doesNotContain("p=none");
      assertThat(direct.addDomain("new.example").getZoneFile())
          .contains("\nnew.example. TXT \"v=spf1 ip4:192.0.2.11 ?all\"");
      assertThat(direct.addDomain("failed.example").getZoneFile())
          .contains("\n; failed.example. TXT");
    }
  }

  @Test
  void i12_a_record_that_is_missing_for_a_week_ends_the_ownership_but_a_failed_lookup_does_not(
      @TempDir Path directory) throws Exception {
    AtomicLong days = new AtomicLong();
    try (TestNode aging =
        TestNode.in(directory)
            .clock(() -> Instant.now().plus(Duration.ofDays(days.get())))
            .start(Provider.DOCUMENT)) {
      Provider other = new Provider(aging);
      HttpCaller shop = other.customer(account("shop"));
      claim(shop, "unproved.example");
      JsonNode sold = claim(shop, "sold.example");
      JsonNode broken = claim(shop, "broken.example");
      for (JsonNode domain : List.of(sold, broken)) {
        other.publish(domain, "DKIM");
        assertThat(verify(shop, domain.get("name").asText())).isEqualTo("active");
      }
      aging
          .dns()
          .forget(sold.at("/records/0/name").asText())
          .servfail(broken.at("/records/0/name").asText());
      days.set(1);
      Await.until(
          TIMEOUT,
          "the warning",
          () -> shop.get("/v1/domains/sold.example").body().contains("loses the domain"));
      assertThat(verify(shop, "sold.example")).isEqualTo("active");
      days.set(9);
      Await.until(
          TIMEOUT,
          "the end of the claim",
          () -> !shop.get("/v1/domains").body().contains("unproved"));
      assertThat(verify(shop, "broken.example")).isEqualTo("active");
      assertThat(verify(shop, "sold.example")).isEqualTo("pending");
      assertThat(send(shop, "sold.example", "").statusCode()).isEqualTo(403);
      other.publish(sold, "DKIM");
      assertThat(verify(shop, "sold.example")).isEqualTo("active");
      assertThat(signers(other.deliver(shop, "sold.example"))).containsExactly("sold.example");
    }
  }

  @Test
  void the_operator_confirms_a_claim_with_the_key_that_the_account_may_have_published()
      throws Exception {
    HttpCaller customer = provider.customer(account("confirmed"));
    String record = claim(customer, "confirmed.example").at("/records/0/value").asText();
    assertThat(node.addDomain("confirmed.example", "confirmed").getKeys(0).getRecordText())
        .isEqualTo(record);
    assertThat(send(customer, "confirmed.example", "").statusCode()).isEqualTo(202);
  }

  @Test
  void the_records_of_an_earlier_provider_do_not_get_the_bounces() throws Exception {
    HttpCaller customer = provider.customer(account("moved"));
    node.dns()
        .mx("bounces.moved.example", 10, "mx.example.org")
        .txt("bounces.moved.example", "v=spf1 -all");
    provider.prove(customer, "moved.example");
    assertThat(provider.deliver(customer, "moved.example").mailFrom())
        .endsWith("@bounces.provider.example");
  }

  @Test
  void i12_a_list_cannot_use_the_subdomain_of_another_owner_below_its_own_domain()
      throws Exception {
    node.setAccount(account("list", "list.example").setForeignFrom(true));
    node.setAccount(account("pay", "pay.list.example"));
    assertThat(
            node.smtp()
                .as("list")
                .send("a@list.example", "ada@example.net", "From: a@pay.list.example")
                .code())
        .isEqualTo(550);
  }

  @Test
  void the_records_include_the_zone_to_which_a_rule_can_move_the_owner(@TempDir Path directory)
      throws Exception {
    try (TestNode direct =
        TestNode.in(directory)
            .start(
                """
                zones:
                  default: { pool: [{ address: 192.0.2.11 }] }
                  probation: { pool: [{ address: 192.0.2.30 }] }
                senders: { automation: [{ when: unknown_recipients, above: 10%, do: change_zone, zone: probation, for: 2d }] }
                """)) {
      direct.setAccount(account("shop"));
      assertThat(direct.addDomain("shop.example", "shop").getZoneFile())
          .contains("ip4:192.0.2.11 ip4:192.0.2.30");
    }
  }

  @Test
  void i12_no_notification_about_the_mail_of_an_earlier_owner_reaches_the_domain()
      throws Exception {
    HttpCaller seller = provider.customer(account("seller", "handed.example"));
    node.setAccount(account("buyer"));
    String id = json(send(seller, "handed.example", ", 'sendAt': '30d'")).get("id").asText();
    node.setOwners("handed.example", "buyer");
    json(seller.send("PATCH", "/v1/messages/" + id, "{\"sendAt\": \"2020-01-01T00:00:00Z\"}"));
    node.awaitTimeline(id, "has another owner now");
    Await.until(
        TIMEOUT, "the end of the message", () -> seller.get("/fetch/" + id).statusCode() == 404);
    assertThat(json(seller.get("/v1/messages")).get("messages")).hasSize(1);
  }
}
