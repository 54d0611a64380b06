package io.mailraft.delivery.route;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.node.DnsConfig;
import io.mailraft.config.value.Cidr;
import io.mailraft.config.value.HostPort;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.config.zone.ZonePool;
import io.mailraft.delivery.dns.AddressCheck;
import io.mailraft.delivery.dns.DnsResolver;
import io.mailraft.delivery.route.HostAddressResolver.Result;
import io.mailraft.delivery.tls.DomainCertificates;
import io.mailraft.demo.FakeDnsServer;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which addresses a node would connect to. The tests only resolve names. */
class HostAddressResolverTest {
  private static final String DEFERRED =
      "451 4.4.4 Private network is not in delivery.allowedNetworks";

  private FakeDnsServer server;
  private ZoneConfig zone = new ZoneConfig("default", 1, Optional.empty(), 25);
  private ZonePool.Ipv6 ipv6 = ZonePool.Ipv6.AUTO;
  private List<Cidr> allowed = List.of();
  private List<Cidr> refused = List.of();

  @BeforeEach
  void start() throws IOException {
    server = FakeDnsServer.start();
  }

  @AfterEach
  void stop() throws Exception {
    server.close();
  }

  private Result resolve(String domain) {
    List<HostPort> servers = List.of(new HostPort("127.0.0.1", server.port()));
    DnsResolver dns =
        new DnsResolver(new DnsConfig(servers, Duration.ofSeconds(30)), Runnable::run);
    MxResolver routes =
        new MxResolver(
            dns,
            _ -> CompletableFuture.completedFuture(Optional.empty()),
            new DomainCertificates());
    Route.ToSite site = (Route.ToSite) routes.find(zone, domain, false).join();
    return new HostAddressResolver(
            dns, new DefaultSources(List.of()), new AddressCheck(false, refused, allowed))
        .find(site.hosts().getFirst(), site, Source.own("any", "relay.example"), ipv6)
        .join();
  }

  /** Returns the results for an address as an MX host, as an implicit MX host, and as a literal. */
  private List<String> results(String address) {
    server.mx("to.example", 10, "mx.example").address("mx.example", address);
    server.address("implicit.example", address);
    String literal = "[" + HostAddressResolver.text(InetAddress.ofLiteral(address)) + "]";
    return List.of(text("to.example"), text("implicit.example"), text(literal));
  }

  private String text(String domain) {
    return resolve(domain) instanceof Result.Unusable unusable ? unusable.reply().text() : "usable";
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "10.0.0.5",
        "172.16.0.0",
        "172.31.255.255",
        "192.168.1.1",
        "100.64.0.1",
        "100.127.255.255",
        "0.1.2.3",
        "192.0.0.8",
        "240.0.0.1",
        "fc00::1",
        "fd12::1",
        "fec0::1",
        "::10.0.0.5",
        "::ffff:0:10.0.0.5",
        "64:ff9b::10.0.0.5",
        "64:ff9b:1::a00:5",
        "2002:a00:5::1"
      })
  void mail_to_a_private_network_waits_until_the_network_is_listed(String address) {
    assertThat(results(address)).allMatch(text -> text.startsWith(DEFERRED));
    allowed = List.of(Cidr.parse("10.9.0.0/16"));
    assertThat(text("to.example")).startsWith(DEFERRED).matches(PrivateNetworkReply::matches);
    allowed = List.of(Cidr.of(InetAddress.ofLiteral(address), 24));
    assertThat(results(address)).containsOnly("usable");
  }

  @Test
  void an_ipv6_address_counts_as_the_ipv4_address_that_it_contains() {
    List<String> literals = List.of("[IPv6:::ffff:10.0.0.5]", "[IPv6:64:ff9b::a00:5]");
    assertThat(literals).allMatch(literal -> text(literal).startsWith(DEFERRED));
    allowed = List.of(Cidr.parse("10.0.0.0/8"));
    assertThat(literals).allMatch(literal -> text(literal).equals("usable"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "192.0.2.1",
        "198.51.100.1",
        "203.0.113.1",
        "198.18.0.1",
        "2001:db8::1",
        "64:ff9b::192.0.2.1"
      })
  void the_networks_for_documentation_and_benchmarks_are_usable(String address) {
    assertThat(results(address)).containsOnly("usable");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "169.254.0.1",
        "fe80::1",
        "fd00:ec2::1",
        "::169.254.0.1",
        "::ffff:0:169.254.0.1",
        "64:ff9b::169.254.0.1",
        "2002:a9fe:1::1"
      })
  void link_local_addresses_bounce_in_any_form_even_if_all_networks_are_allowed(String address) {
    allowed = List.of(Cidr.parse("0.0.0.0/0"), Cidr.parse("::/0"));
    assertThat(results(address))
        .allMatch(
            text -> text.startsWith("554 5.4.6 ") && text.endsWith("has a link-local address"));
    assertThat(text("[IPv6:::ffff:169.254.0.1]")).endsWith("has a link-local address");
  }

  @Test
  void a_refused_network_bounces_whether_or_not_it_is_allowed() {
    refused = List.of(Cidr.parse("10.0.0.0/24"));
    assertThat(results("10.0.0.5")).allMatch(text -> text.startsWith("554 5.4.6 "));
    allowed = List.of(Cidr.parse("10.0.0.0/8"));
    assertThat(results("10.0.0.5")).allMatch(text -> text.startsWith("554 5.4.6 "));
  }

  @Test
  void only_the_public_addresses_of_a_host_are_used() {
    server.address("both.example", "10.0.0.5").address("both.example", "2001:db8::1");
    assertThat(((Result.Usable) resolve("both.example")).addresses())
        .containsExactly(InetAddress.ofLiteral("2001:db8::1"));
    ipv6 = ZonePool.Ipv6.NEVER;
    assertThat(text("both.example")).startsWith(DEFERRED);
  }

  @Test
  void mail_waits_if_only_one_of_the_refused_addresses_is_private() {
    server.address("both.example", "fe80::1").address("both.example", "10.0.0.5");
    ipv6 = ZonePool.Ipv6.PREFER;
    assertThat(text("both.example")).startsWith(DEFERRED);
  }

  @Test
  void a_fixed_host_can_be_in_a_private_network() {
    zone = new ZoneConfig("default", 1, Optional.of("10.0.0.5"), 25);
    assertThat(text("to.example")).isEqualTo("usable");
  }
}
