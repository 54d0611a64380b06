package io.mailraft.delivery.dns;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.node.DnsConfig;
import io.mailraft.config.value.HostPort;
import io.mailraft.demo.FakeDnsServer;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.function.ToIntFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.NSRecord;
import org.xbill.DNS.Name;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

/** Cases in which lookups must behave like the resolver of the system. */
final class SystemResolverTest {
  private static DnsConfig servers(int... ports) {
    return new DnsConfig(
        Arrays.stream(ports).mapToObj(port -> new HostPort("127.0.0.1", port)).toList(),
        Duration.ofSeconds(5));
  }

  /** Starts a server whose answers have only a code and a referral to the root. */
  private static DatagramSocket answering(ToIntFunction<Message> code) throws IOException {
    DatagramSocket socket = new DatagramSocket(0, InetAddress.ofLiteral("127.0.0.1"));
    Thread.startVirtualThread(
        new FutureTask<Void>(() -> {
          while (true) {
            DatagramPacket packet = new DatagramPacket(new byte[512], 512);
            socket.receive(packet);
            Message message = new Message(packet.getData());
            message.getHeader().setRcode(code.applyAsInt(message));
            message.getHeader().setFlag(Flags.QR);
            message.addRecord(
                new NSRecord(Name.root, DClass.IN, 60, Name.fromString("ns.example.")),
                Section.AUTHORITY);
            packet.setData(message.toWire());
            socket.send(packet);
          }
        }));
    return socket;
  }

  private static DnsResolver.Answer lookup(int... ports) {
    return new DnsResolver(servers(ports), Runnable::run).lookup("example.com", Type.A).join();
  }

  @ParameterizedTest
  @ValueSource(ints = {Rcode.SERVFAIL, Rcode.REFUSED, Rcode.NOTIMP, Rcode.FORMERR, Rcode.NOERROR})
  void an_error_or_a_referral_leads_to_the_next_server_and_is_never_definite(int code)
      throws Exception {
    try (DatagramSocket first = answering(_ -> code);
        FakeDnsServer second = FakeDnsServer.start().address("example.com", "192.0.2.1")) {
      assertThat(lookup(first.getLocalPort(), second.port()))
          .isInstanceOf(DnsResolver.Answer.Found.class);
      assertThat(lookup(first.getLocalPort())).isInstanceOf(DnsResolver.Answer.Failed.class);
    }
  }

  @Test
  void a_server_without_edns_is_asked_again() throws Exception {
    try (DatagramSocket old =
        answering(query -> query.getOPT() == null ? Rcode.NXDOMAIN : Rcode.FORMERR)) {
      assertThat(lookup(old.getLocalPort())).isInstanceOf(DnsResolver.Answer.NoName.class);
    }
  }

  @Test
  void the_hosts_file_decides_for_both_address_families(@TempDir Path etc) throws Exception {
    Files.writeString(etc.resolve("hosts"), "192.0.2.1 relay.example\n");
    try (FakeDnsServer server = FakeDnsServer.start().address("relay.example", "2001:db8::1")) {
      DnsResolver dns = new DnsResolver(servers(server.port()), Runnable::run, etc);
      assertThat(DnsAddresses.in(dns.lookupWithHostsFile("relay.example", Type.A).join()))
          .containsExactly(InetAddress.ofLiteral("192.0.2.1"));
      assertThat(dns.lookupWithHostsFile("relay.example", Type.AAAA).join())
          .isInstanceOf(DnsResolver.Answer.NoData.class);
    }
  }

  @Test
  void a_changed_resolv_conf_applies_unless_it_is_empty(@TempDir Path etc) throws Exception {
    Path file = Files.writeString(etc.resolve("resolv.conf"), "nameserver 127.0.0.2\n");
    DnsResolver dns = new DnsResolver(servers(), Runnable::run, etc);
    assertThat(dns.servers()).isEqualTo("127.0.0.2");
    for (String text : List.of("nameserver 127.0.0.3\n", "")) {
      Files.writeString(file, text);
      dns.followSystemSettings();
      assertThat(dns.servers()).isEqualTo("127.0.0.3");
    }
  }
}
