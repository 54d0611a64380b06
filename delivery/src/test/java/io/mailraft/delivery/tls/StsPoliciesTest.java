package io.mailraft.delivery.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.mailraft.config.node.DnsConfig;
import io.mailraft.config.value.Cidr;
import io.mailraft.config.value.HostPort;
import io.mailraft.delivery.dns.AddressCheck;
import io.mailraft.delivery.dns.DnsResolver;
import io.mailraft.demo.FakeDnsServer;
import io.mailraft.demo.TestAuthority;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.RunsAlone;
import io.mailraft.harness.Tier;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Policies from a real HTTPS server and a store that outlives the process. */
@InTier(Tier.STRESS)
final class StsPoliciesTest {
  private static final String DOMAIN = "to.example";
  private static final String ENFORCE =
      "version: STSv1\nmode: enforce\nmx: mx.to.example\nmax_age: 86400\n";

  private final TestAuthority authority = TestAuthority.create("authority");
  private final PolicyHost host = new PolicyHost(authority, DOMAIN);
  private final FakeDnsServer dns = FakeDnsServer.start().address("mta-sts." + DOMAIN, "127.0.0.1");
  private final Store store = new Store();
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private AddressCheck addresses = new AddressCheck(true, List.of(), List.of());
  private Instant now = Instant.parse("2026-12-01T00:00:00Z");

  StsPoliciesTest() throws IOException {}

  private static final class Store implements StsPolicyStore {
    private final Map<String, Stored> policies = new ConcurrentHashMap<>();

    @Override
    public Optional<Stored> read(String domain) {
      return Optional.ofNullable(policies.get(domain));
    }

    @Override
    public void write(String domain, Stored policy) {
      policies.put(domain, policy);
    }
  }

  @AfterEach
  void close() throws IOException {
    host.close();
    dns.close();
    threads.shutdownNow();
  }

  private DnsResolver resolver() {
    return new DnsResolver(
        new DnsConfig(List.of(new HostPort("127.0.0.1", dns.port())), Duration.ofSeconds(5)),
        threads);
  }

  /** Returns the policy as a process sees it that has just started. */
  private Optional<StsPolicy.Mode> found() throws IOException {
    try (StsPolicies policies =
        new StsPolicies(
            resolver(), addresses, store, authority.trust(), host.port(), () -> now, threads)) {
      return policies.of(DOMAIN).join().map(StsPolicy::mode);
    }
  }

  private void publish(String id) {
    dns.forget("_mta-sts." + DOMAIN).txt("_mta-sts." + DOMAIN, "v=STSv1; id=" + id + ";");
  }

  @Test
  void a_policy_survives_restarts_failures_and_a_missing_record_until_it_expires()
      throws Exception {
    publish("1");
    host.policy(DOMAIN, ENFORCE);
    assertThat(found()).contains(StsPolicy.Mode.ENFORCE);
    assertThat(found()).contains(StsPolicy.Mode.ENFORCE);
    assertThat(host.requests()).isEqualTo(1);

    host.remove(DOMAIN);
    publish("2");
    assertThat(found()).contains(StsPolicy.Mode.ENFORCE);
    dns.forget("_mta-sts." + DOMAIN);
    assertThat(found()).contains(StsPolicy.Mode.ENFORCE);
    now = now.plus(Duration.ofDays(1));
    assertThat(found()).isEmpty();
  }

  @Test
  void a_new_id_replaces_the_policy() throws Exception {
    publish("1");
    host.policy(DOMAIN, ENFORCE);
    assertThat(found()).contains(StsPolicy.Mode.ENFORCE);
    host.policy(DOMAIN, ENFORCE.replace("enforce", "none"));
    assertThat(found()).contains(StsPolicy.Mode.ENFORCE);
    publish("2");
    assertThat(found()).contains(StsPolicy.Mode.NONE);
  }

  @Test
  void without_a_record_the_policy_host_gets_no_request() throws Exception {
    host.policy(DOMAIN, ENFORCE);
    assertThat(found()).isEmpty();
    dns.txt("_mta-sts." + DOMAIN, "v=STSv1; id=1").txt("_mta-sts." + DOMAIN, "v=STSv1; id=2");
    assertThat(found()).isEmpty();
    assertThat(host.requests()).isZero();
  }

  @Test
  void a_policy_host_on_this_machine_or_in_a_refused_network_gets_no_request() throws Exception {
    publish("1");
    host.policy(DOMAIN, ENFORCE);
    addresses = new AddressCheck(false, List.of(), List.of());
    assertThat(found()).isEmpty();
    addresses = new AddressCheck(true, List.of(Cidr.parse("127.0.0.0/8")), List.of());
    assertThat(found()).isEmpty();
    assertThat(host.requests()).isZero();
  }

  @Test
  void a_policy_host_needs_a_certificate_for_its_name() throws Exception {
    dns.address("mta-sts.other.example", "127.0.0.1");
    host.policy("other.example", ENFORCE);
    try (StsPolicyFetcher fetcher =
        new StsPolicyFetcher(resolver(), addresses, authority.trust(), host.port())) {
      assertThat(catchThrowable(() -> fetcher.fetch("other.example")))
          .hasMessageContaining("mta-sts.other.example");
    }
    assertThat(host.requests()).isZero();
  }

  @Test
  void an_oversized_policy_is_ignored() throws Exception {
    publish("1");
    host.policy(DOMAIN, ENFORCE + "x: y\n".repeat(20_000));
    assertThat(found()).isEmpty();
    assertThat(host.requests()).isEqualTo(1);
  }

  @RunsAlone
  @Test
  void silent_policy_hosts_delay_other_domains_only_shortly() throws Exception {
    String[] silent = new String[StsPolicyFetcher.REQUESTS_MAX];
    for (int i = 0; i < silent.length; i++) {
      silent[i] = "silent" + i + ".example";
      dns.address("mta-sts." + silent[i], "127.0.0.1");
    }
    try (PolicyHost hosts = new PolicyHost(authority, silent);
        StsPolicyFetcher fetcher =
            new StsPolicyFetcher(resolver(), addresses, authority.trust(), hosts.port())) {
      Queue<String> failures = new ConcurrentLinkedQueue<>();
      for (String domain : silent) {
        hosts.policy(domain, "version: STSv1\n...");
        threads.execute(
            () -> failures.add(catchThrowable(() -> fetcher.fetch(domain)).getMessage()));
      }
      Duration timeout = Duration.ofSeconds(60);
      Await.until(timeout, "requests", () -> hosts.requests() + failures.size() >= silent.length);
      assumeTrue(failures.isEmpty(), "the first requests ended before the last ones began");
      hosts.policy("silent0.example", ENFORCE);
      assertThat(fetcher.fetch("silent0.example")).isEqualTo(ENFORCE);
      Await.until(timeout, "a failure", () -> !failures.isEmpty());
      assertThat(failures.peek()).contains("other policy hosts wait");
    }
  }

  @Test
  void i13_a_policy_with_very_many_hosts_is_ignored() throws Exception {
    publish("1");
    host.policy(DOMAIN, ENFORCE + "mx:a\n".repeat(100));
    assertThat(found()).isEmpty();
    host.policy(DOMAIN, ENFORCE + "mx:a\n".repeat(99));
    assertThat(found()).isPresent();
  }
}
