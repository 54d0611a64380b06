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
import com.google.common.collect.Maps;
import io.mailraft.api.admin.Role;
import io.mailraft.api.client.AdminException;
import io.mailraft.config.value.DomainName;
import io.mailraft.demo.SmtpSink.Received;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.node.rig.HttpCaller;
import io.mailraft.node.rig.TestNode;
import io.mailraft.testkit.DkimVerifier;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Random changes of accounts and domains while mail waits, compared with a model of who owns what.
 */
@Needs(Prerequisite.DKIM_VERIFIERS)
class DomainPropertyTest {
  private static final int STEPS = 120;
  private static final List<String> NAMES = List.of("ann", "bob", "eve");
  private static final List<String> DOMAINS =
      List.of("shop.example", "news.shop.example", "bank.example");
  private static final String NOBODY = "";

  /** Mail that waits, with the domains that its account owned when it was accepted. */
  private record Waiting(String id, String account, String domain, Set<String> owned) {}

  /** Ids of the owners; {@link #NOBODY} for a closed or removed domain. */
  private final Map<String, String> owners = new HashMap<>();

  private final Set<String> selfAdded = new HashSet<>();
  private final Set<String> everOwners = new HashSet<>();
  private final Map<String, String> ids = new HashMap<>();
  private final Map<String, HttpCaller> clients = new HashMap<>();
  private final Map<String, String> records = new HashMap<>();
  private final List<Waiting> waiting = new ArrayList<>();
  private final List<byte[]> signed = new ArrayList<>();
  private int withheld;
  private TestNode node;
  private Provider provider;
  private HttpCaller operator;

  @ParameterizedTest
  @ValueSource(longs = {1, 2})
  void i12_no_message_gets_a_signature_of_a_domain_that_its_sender_does_not_own(
      long seed, @TempDir Path directory) throws Exception {
    Random random = new Random(seed + Long.getLong("mailraft.seed", 0));
    try (TestNode started =
        TestNode.in(directory)
            .start("selfService: { maxDomains: 3 }\nnotifications: { default: [] }\n")) {
      node = started;
      provider = new Provider(node);
      operator = provider.customer(account("operator").clearRoles().addRoles(Role.ADMIN));
      for (String name : NAMES) {
        create(name);
      }
      for (int step = 0; step < STEPS; step++) {
        String name = NAMES.get(random.nextInt(NAMES.size()));
        String domain = DOMAINS.get(random.nextInt(DOMAINS.size()));
        switch (random.nextInt(14)) {
          case 0, 1 -> prove(name, domain);
          case 2 -> give(name, domain);
          case 3 -> remove(random.nextBoolean() ? Optional.of(name) : Optional.empty(), domain);
          case 4 -> replace(name);
          case 5 -> rotate(domain);
          case 6, 7, 8, 9 -> NAMES.forEach(each -> submit(each, domain));
          default -> {
            if (!waiting.isEmpty()) {
              deliver(waiting.remove(random.nextInt(waiting.size())));
            }
          }
        }
      }
      for (Waiting mail : waiting) {
        deliver(mail);
      }
    }
    assertThat(withheld).as("messages whose sender has lost the domain").isPositive();
    assertThat(signed).isNotEmpty();
    assertThat(DkimVerifier.errors(records, signed)).isEmpty();
  }

  private Set<String> owned(String id) {
    return Set.copyOf(Maps.filterValues(owners, id::equals).keySet());
  }

  private Optional<String> covering(String domain) {
    return Optional.of(domain)
        .filter(owners::containsKey)
        .or(() -> DomainName.parent(domain).flatMap(this::covering));
  }

  private void create(String name) throws AdminException {
    clients.put(name, provider.customer(account(name)));
    ids.put(name, json(clients.get(name).get("/v1/account")).get("id").asText());
  }

  private String publish(String name, String domain) {
    JsonNode shown = json(clients.get(name).get("/v1/domains/" + domain));
    shown
        .get("records")
        .forEach(record -> records.put(record.get("name").asText(), record.get("value").asText()));
    provider.publish(shown, "DKIM");
    return verify(clients.get(name), domain);
  }

  private void prove(String name, String domain) {
    String owner = owners.getOrDefault(domain, NOBODY);
    if (!owner.equals(ids.get(name))) {
      claim(clients.get(name), domain);
      assertThat(publish(name, domain)).isEqualTo(owner.isEmpty() ? "active" : "pending");
      if (owner.isEmpty()) {
        own(name, domain);
        selfAdded.add(domain);
      } else {
        json(clients.get(name).delete("/v1/domains/" + domain));
      }
    }
  }

  private void own(String name, String domain) {
    owners.put(domain, ids.get(name));
    everOwners.add(ids.get(name));
  }

  private void give(String name, String domain) throws AdminException {
    String owner = owners.getOrDefault(domain, NOBODY);
    if (!owner.equals(ids.get(name))) {
      var _ = owner.isEmpty() ? node.addDomain(domain, name) : node.setOwners(domain, name);
      own(name, domain);
      selfAdded.remove(domain);
      publish(name, domain);
    }
  }

  private void remove(Optional<String> name, String domain) {
    boolean allowed =
        name.map(own -> selfAdded.contains(domain) && ids.get(own).equals(owners.get(domain)))
            .orElse(owners.containsKey(domain));
    HttpResponse<String> response =
        name.isPresent()
            ? clients.get(name.get()).delete("/v1/domains/" + domain)
            : operator.delete("/v1/admin/domains/" + domain);
    assertThat(response.statusCode() == 200).as(response.body()).isEqualTo(allowed);
    if (allowed) {
      end(domain, true);
    }
  }

  /** A deleted subdomain returns to a parent with the same owner. */
  private void end(String domain, boolean deleted) {
    String owner = owners.put(domain, NOBODY);
    if (deleted
        && !owner.isEmpty()
        && owner.equals(owners.get(DomainName.parent(domain).orElseThrow()))) {
      owners.remove(domain);
    }
    selfAdded.remove(domain);
  }

  /** The customer leaves, and another one gets its name. */
  private void replace(String name) throws Exception {
    node.removeAccount(name);
    new TreeSet<>(owned(ids.get(name))).forEach(domain -> end(domain, selfAdded.contains(domain)));
    create(name);
  }

  private void rotate(String domain) {
    for (String name : NAMES) {
      boolean owns = ids.get(name).equals(owners.get(domain));
      assertThat(clients.get(name).post("/v1/domains/" + domain + "/rotate", "").statusCode())
          .isEqualTo(owns ? 200 : 404);
      if (owns) {
        publish(name, domain);
      }
    }
  }

  private void submit(String name, String domain) {
    String id = ids.get(name);
    boolean allowed =
        covering(domain).map(owners::get).map(id::equals).orElse(!everOwners.contains(id));
    HttpResponse<String> response = send(clients.get(name), domain, ", 'sendAt': '30d'");
    assertThat(response.statusCode())
        .as("%s from %s with the owners %s", id, domain, owners)
        .isEqualTo(allowed ? 202 : 403);
    if (allowed) {
      waiting.add(new Waiting(json(response).get("id").asText(), id, domain, owned(id)));
    }
  }

  private String state(Waiting mail) {
    return json(operator.get("/v1/messages/" + mail.id())).findValue("state").asText();
  }

  private void deliver(Waiting mail) throws Exception {
    if (!ids.containsValue(mail.account())) {
      Await.until(
          TIMEOUT, "the mail of a removed account is held", () -> state(mail).equals("held"));
      json(
          operator.post(
              "/v1/admin/messages/" + mail.id() + "/operations",
              "{'operation': 'release', 'reason': 'test'}"));
    }
    json(
        operator.send(
            "PATCH", "/v1/messages/" + mail.id(), "{\"sendAt\": \"2020-01-01T00:00:00Z\"}"));
    Await.until(
        TIMEOUT, "the end of " + mail, () -> Set.of("delivered", "bounced").contains(state(mail)));
    boolean owned =
        mail.owned().stream().anyMatch(domain -> DomainName.isWithin(mail.domain(), domain));
    String owner = covering(mail.domain()).map(owners::get).orElse(NOBODY);
    boolean lost = owned && !owner.equals(mail.account());
    withheld += lost ? 1 : 0;
    if (lost && !owner.isEmpty()) {
      assertThat(state(mail)).as("%s with the owners %s", mail, owners).isEqualTo("bounced");
      return;
    }
    Received message = node.inbox().awaitWith(mail.id());
    assertThat(signers(message))
        .as("%s with the owners %s", mail, owners)
        .isEqualTo(covering(mail.domain()).filter(_ -> owned && !lost).stream().toList());
    if (owned && !lost) {
      signed.add(message.content());
    }
  }
}
