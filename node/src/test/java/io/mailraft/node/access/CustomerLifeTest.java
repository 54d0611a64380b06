package io.mailraft.node.access;

import static io.mailraft.node.access.Provider.json;
import static io.mailraft.node.access.Provider.verify;
import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static io.mailraft.node.rig.TestNode.account;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Splitter;
import io.mailraft.api.admin.AddKeyResponse;
import io.mailraft.api.admin.Role;
import io.mailraft.delivery.dns.DnsResolver;
import io.mailraft.demo.FreePorts;
import io.mailraft.demo.SmtpSink.Received;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.node.rig.HttpCaller;
import io.mailraft.node.rig.TestNode;
import io.mailraft.testkit.DkimVerifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.xbill.DNS.Type;

/**
 * Customers with the library of Resend. Their zone is on NSD, and the node's resolver is Unbound.
 */
@Needs({
  Prerequisite.RESEND,
  Prerequisite.DNSSEC_SERVERS,
  Prerequisite.DKIM_VERIFIERS,
  Prerequisite.ROOT
})
class CustomerLifeTest {
  @TempDir Path directory;

  /** Authoritative servers have port 53, so the address is the free part. */
  private final String address =
      "127.53."
          + ThreadLocalRandom.current().nextInt(256)
          + "."
          + ThreadLocalRandom.current().nextInt(1, 255);

  private final StringBuilder zone =
      new StringBuilder(
          "$ORIGIN shop.example.\n$TTL 3600\n@ SOA ns root 1 3600 600 86400 3600\n@ NS ns\nns A "
              + address
              + "\n");
  private final Map<String, String> records = new HashMap<>();
  private final Map<String, Process> servers = new HashMap<>();
  private TestNode node;

  @AfterEach
  void stop() {
    List.copyOf(servers.keySet()).forEach(this::stop);
  }

  private void stop(String program) {
    Optional.ofNullable(servers.remove(program))
        .ifPresent(process -> {
          process.destroy();
          process.onExit().join();
        });
  }

  private void serve(String program, String settings, String ready) throws Exception {
    stop(program);
    Path log = directory.resolve(program + ".log");
    servers.put(
        program,
        new ProcessBuilder(
                "/usr/sbin/" + program,
                "-d",
                "-c",
                Files.writeString(directory.resolve(program + ".conf"), settings).toString())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start());
    Await.until(TIMEOUT, program, () -> Assertions.contentOf(log.toFile()).contains(ready));
  }

  /** With this setting, the node sends no queries to NSD, which is on loopback. */
  private void setUntrustedAccounts(boolean value) throws Exception {
    String key = "untrustedAccounts: ";
    String others = node.document().replace(key + !value + "\n", "");
    node.apply(others + key + value + "\n");
  }

  private void loadZone() throws Exception {
    Files.writeString(directory.resolve("zone"), zone);
    serve(
        "nsd",
        """
        server:
          ip-address: %s
          zonesdir: "%s"
          xfrdir: "."
          username: ""
          pidfile: ""
          database: ""
          zonelistfile: "list"
          xfrdfile: ""
        remote-control:
          control-enable: no
        zone:
          name: shop.example
          zonefile: zone
        """
            .formatted(address, directory),
        "nsd started");
  }

  private void publish(JsonNode domain) throws Exception {
    for (JsonNode record : domain.at("/data/records")) {
      String name = record.get("name").asText();
      String value = record.get("value").asText();
      if (record.has("priority")) {
        zone.append(name + " MX " + record.get("priority") + " " + value + ".\n");
      } else if (records.put(name + ".shop.example", value) == null) {
        zone.append(
            name
                + " TXT \""
                + String.join("\" \"", Splitter.fixedLength(255).split(value))
                + "\"\n");
      }
    }
    loadZone();
  }

  private JsonNode resend(String key, String call) throws Exception {
    ProcessBuilder builder =
        new ProcessBuilder(
            "node",
            "-e",
            "new (require('resend').Resend)('%s').%s.then(result => console.log(JSON.stringify(result)))"
                .formatted(key, call));
    builder.environment().put("RESEND_BASE_URL", node.http().url());
    return new ObjectMapper()
        .readTree(
            builder.redirectError(directory.resolve("node.log").toFile()).start().getInputStream());
  }

  private JsonNode email(String key) throws Exception {
    return resend(
        key,
        "emails.send({from: 'news@shop.example', to: 'ada@example.net', subject: 's', text: 't'})");
  }

  /** Sends a message, and verifies that exactly one record of the zone has signed it. */
  private Received assertSigned(String key, JsonNode record) throws Exception {
    Received message = node.inbox().awaitWith(email(key).requiredAt("/data/id").asText());
    assertThat(
            DkimVerifier.errors(
                Map.of(record.get("name").asText() + ".shop.example", record.get("value").asText()),
                List.of(message.content())))
        .isEmpty();
    return message;
  }

  @Test
  void i12_a_customer_proves_a_domain_rotates_its_key_and_leaves_and_another_one_takes_the_domain()
      throws Exception {
    int port = FreePorts.free(1).getFirst();
    loadZone();
    serve(
        "unbound",
        """
        server:
          interface: 127.0.0.1@%d
          username: ""
          chroot: ""
          pidfile: ""
          use-syslog: no
          do-not-query-localhost: no
          module-config: iterator
          local-zone: "." static
          local-zone: "shop.example." transparent
        stub-zone:
          name: shop.example
          stub-addr: %s
        """
            .formatted(port, address),
        "start of service");
    try (TestNode started =
        TestNode.in(directory.resolve("node"))
            .start(Provider.DOCUMENT + "dns: { servers: ['127.0.0.1:" + port + "'] }\n")) {
      node = started;
      Provider provider = new Provider(node);
      HttpCaller first = provider.customer(account("first"));
      String key = provider.key("first", Role.MANAGE).getSecret();
      JsonNode added = resend(key, "domains.create({name: 'shop.example'})");
      String id = "('" + added.requiredAt("/data/id").asText() + "')";
      assertThat(email(key).at("/error/statusCode").asInt()).isEqualTo(403);

      // The resolver now remembers for an hour that the record is missing.
      DnsResolver resolver = new DnsResolver(node.config().dns(), Runnable::run);
      String proof = added.at("/data/records/0/name").asText() + ".shop.example";
      assertThat(resolver.lookupAgain(proof, Type.TXT).join())
          .isEqualTo(new DnsResolver.Answer.NoName());
      setUntrustedAccounts(false);
      publish(added);
      Await.until(
          TIMEOUT,
          "the proof, without a call",
          () ->
              first.get("/v1/domains").body().contains("\"returnPathInUse\":true")
                  && first.get("/v1/domains").body().contains("signing"));
      assertThat(resolver.lookupAgain(proof, Type.TXT).join())
          .isEqualTo(new DnsResolver.Answer.NoName());
      assertThat(resend(key, "domains.list()").at("/data/data/0/status").asText())
          .isEqualTo("verified");
      assertThat(assertSigned(key, added.at("/data/records/0")).mailFrom())
          .endsWith("@bounces.shop.example");

      json(first.post("/v1/domains/shop.example/rotate", ""));
      assertSigned(key, added.at("/data/records/0"));
      JsonNode rotated = resend(key, "domains.get" + id);
      publish(rotated);
      assertThat(resend(key, "domains.verify" + id).get("error").isNull()).isTrue();
      Await.until(
          TIMEOUT, "the rotation", () -> first.get("/v1/domains").body().contains("retired"));
      AddKeyResponse leaked = provider.key("first");
      assertSigned(leaked.getSecret(), rotated.at("/data/records/1"));
      for (String call : List.of("emails.list()", "domains.remove" + id)) {
        assertThat(resend(leaked.getSecret(), call).at("/error/name").asText())
            .isEqualTo("restricted_api_key");
      }
      json(first.delete("/v1/keys/" + leaked.getKey().getId()));
      assertThat(email(leaked.getSecret()).at("/error/name").asText()).isEqualTo("invalid_api_key");

      node.removeAccount("first");
      setUntrustedAccounts(true);
      HttpCaller second = provider.customer(account("second"));
      String other = provider.key("second", Role.MANAGE).getSecret();
      JsonNode taken = resend(other, "domains.create({name: 'shop.example'})");
      assertThat(verify(second, "shop.example"))
          .as("with the records of the first customer")
          .isEqualTo("pending");
      zone.append(taken.at("/data/records/0/name").asText() + " CNAME key\n");
      JsonNode aliased = taken.deepCopy();
      ((ObjectNode) aliased.at("/data/records/0")).put("name", "key");
      publish(aliased);
      assertThat(verify(second, "shop.example"))
          .as("with a name server on loopback, and a resolver that remembers the missing record")
          .isEqualTo("pending");
      setUntrustedAccounts(false);
      assertThat(verify(second, "shop.example")).isNotEqualTo("pending");
      Await.until(
          TIMEOUT,
          "the proof behind an alias",
          () -> second.get("/v1/domains").body().contains("signing"));
      assertSigned(other, taken.at("/data/records/0"));
      assertThat(resend(other, "domains.remove" + id).at("/data/deleted").asBoolean()).isTrue();
      assertThat(email(other).at("/error/statusCode").asInt()).isEqualTo(403);
    }
  }
}
