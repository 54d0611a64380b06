package io.mailraft.delivery.route;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.UnixOperatingSystemMXBean;
import io.mailraft.config.node.DnsConfig;
import io.mailraft.config.value.HostPort;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.delivery.dns.DnsResolver;
import io.mailraft.delivery.tls.DomainCertificates;
import io.mailraft.delivery.tls.StsPolicy;
import io.mailraft.demo.FakeDnsServer;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.xbill.DNS.Type;

@Isolated("one test counts the descriptors of the process")
class MxResolverTest {
  @Test
  void i13_signed_domains_with_many_silent_hosts_do_not_use_up_the_sockets() throws Exception {
    try (FakeDnsServer server = FakeDnsServer.start()) {
      server.signed("example");
      List<HostPort> servers = List.of(new HostPort("127.0.0.1", server.port()));
      DnsResolver dns =
          new DnsResolver(new DnsConfig(servers, Duration.ofSeconds(3)), Runnable::run);
      List<String> domains = IntStream.range(0, 100).mapToObj(i -> "d" + i + ".example").toList();
      for (String domain : domains) {
        for (int i = 0; i < 20; i++) {
          server.mx(domain, i, i + "." + domain).silent(i + "." + domain);
        }
        assertThat(dns.lookup(domain, Type.MX).join()).isInstanceOf(DnsResolver.Answer.Found.class);
      }
      MxResolver mxResolver =
          new MxResolver(
              dns,
              domain -> CompletableFuture.completedFuture(Optional.empty()),
              new DomainCertificates());
      ZoneConfig zone = new ZoneConfig("default", 1, Optional.empty(), 25);
      UnixOperatingSystemMXBean system =
          (UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
      long before = system.getOpenFileDescriptorCount();
      List<CompletableFuture<Route>> routes =
          domains.stream().map(domain -> mxResolver.find(zone, domain, true)).toList();
      assertThat(system.getOpenFileDescriptorCount() - before).isLessThan(1000);
      assertThat(routes).allMatch(route -> ((Route.ToSite) route.join()).tls().dane());
    }
  }

  @Test
  void an_mx_record_without_a_host_name_is_skipped() throws Exception {
    try (FakeDnsServer server = FakeDnsServer.start()) {
      server.mx("one.example", 1, "a`id`b.example.com").mx("two.example", 1, "a`id`b.example.com");
      server.mx("two.example", 2, "mx_2.example.com");
      List<HostPort> servers = List.of(new HostPort("127.0.0.1", server.port()));
      MxResolver mxResolver =
          new MxResolver(
              new DnsResolver(new DnsConfig(servers, Duration.ofSeconds(3)), Runnable::run),
              domain -> CompletableFuture.completedFuture(Optional.empty()),
              new DomainCertificates());
      ZoneConfig zone = new ZoneConfig("default", 1, Optional.empty(), 25);

      assertThat(mxResolver.find(zone, "one.example", true).join())
          .isInstanceOfSatisfying(
              Route.Refused.class,
              refused -> assertThat(refused.reply().text()).startsWith("451 4.4.4 "));
      assertThat(mxResolver.find(zone, "two.example", true).join().toString())
          .contains("mx_2.example.com")
          .doesNotContain("`");
    }
  }

  @Test
  void a_failed_lookup_defers() {
    ExecutorService ended = Executors.newVirtualThreadPerTaskExecutor();
    ended.shutdown();
    DnsConfig config = new DnsConfig(List.of(new HostPort("127.0.0.1", 1)), Duration.ofMillis(500));
    MxResolver mxResolver =
        new MxResolver(
            new DnsResolver(config, ended),
            domain -> CompletableFuture.completedFuture(Optional.empty()),
            new DomainCertificates());
    Route route =
        mxResolver
            .find(new ZoneConfig("default", 1, Optional.empty(), 25), "to.example", true)
            .join();
    assertThat(((Route.Refused) route).reply().text()).startsWith("451 4.4.3 ");
  }

  @Test
  void i13_the_claims_of_a_refused_domain_wait_for_the_lookup_of_its_policy() throws Exception {
    try (FakeDnsServer server = FakeDnsServer.start()) {
      List<HostPort> servers = List.of(new HostPort("127.0.0.1", server.port()));
      DnsResolver dns =
          new DnsResolver(new DnsConfig(servers, Duration.ofSeconds(30)), Runnable::run);
      assertThat(dns.lookup("no.example", Type.MX).join())
          .isInstanceOf(DnsResolver.Answer.NoName.class);
      CompletableFuture<Optional<StsPolicy>> policy = new CompletableFuture<>();
      CompletableFuture<Route> route =
          new MxResolver(dns, _ -> policy, new DomainCertificates())
              .find(new ZoneConfig("default", 1, Optional.empty(), 25), "no.example", true);
      assertThat(route).as("only the window of the zone limits such lookups").isNotDone();
      policy.complete(Optional.empty());
      assertThat(route.join()).isInstanceOf(Route.Refused.class);
    }
  }
}
