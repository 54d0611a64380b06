package io.mailraft.delivery.dns;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.config.node.DnsConfig;
import io.mailraft.config.value.HostPort;
import io.mailraft.demo.FakeDnsServer;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.xbill.DNS.ARecord;
import org.xbill.DNS.DClass;
import org.xbill.DNS.HIPRecord;
import org.xbill.DNS.Message;
import org.xbill.DNS.NSEC3Record;
import org.xbill.DNS.NSECRecord;
import org.xbill.DNS.Name;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;
import org.xbill.DNS.SimpleResolver;
import org.xbill.DNS.Type;
import org.xbill.DNS.UNKRecord;

final class DnsResolverTest {
  private static DnsResolver resolver(FakeDnsServer server) {
    return new DnsResolver(
        new DnsConfig(List.of(new HostPort("127.0.0.1", server.port())), Duration.ofSeconds(5)),
        Runnable::run);
  }

  private static boolean authenticated(DnsResolver resolver, String name) {
    return resolver.lookup(name, Type.A).join() instanceof DnsResolver.Answer.Found found
        && found.authenticated();
  }

  @Test
  void the_ad_bit_of_a_name_server_on_loopback_counts() throws Exception {
    try (FakeDnsServer server = FakeDnsServer.start()) {
      server.address("a.signed.example", "192.0.2.1").address("plain.example", "192.0.2.2");
      server.signed("signed.example");
      DnsResolver resolver = resolver(server);
      assertThat(resolver.dnssec())
          .isEqualTo(
              new DnssecStatus(
                  false,
                  "no authenticated answer yet from name server 127.0.0.1; if it does not validate,"
                      + " set dns.validate"));
      assertThat(authenticated(resolver, "plain.example")).isFalse();
      assertThat(resolver.dnssec().active()).isFalse();
      assertThat(authenticated(resolver, "a.signed.example")).isTrue();
      assertThat(resolver.dnssec())
          .isEqualTo(new DnssecStatus(true, "validated by name server 127.0.0.1"));
    }
  }

  @Test
  void an_alias_in_an_unsigned_zone_is_not_authenticated() throws Exception {
    try (FakeDnsServer server = FakeDnsServer.start()) {
      server.signed("signed.example").address("a.signed.example", "192.0.2.1");
      server.address("plain.example", "192.0.2.2");
      server.cname("out.signed.example", "plain.example");
      server.cname("in.plain.example", "a.signed.example");
      server.cname("alias.signed.example", "a.signed.example");
      DnsResolver resolver = resolver(server);
      assertThat(authenticated(resolver, "out.signed.example")).isFalse();
      assertThat(authenticated(resolver, "in.plain.example")).isFalse();
      assertThat(resolver.lookup("alias.signed.example", Type.A).join())
          .isInstanceOfSatisfying(
              DnsResolver.Answer.Found.class,
              found -> {
                assertThat(found.authenticated()).isTrue();
                assertThat(found.records())
                    .singleElement()
                    .isInstanceOf(ARecord.class)
                    .matches(record -> record.getName().toString().equals("a.signed.example."));
              });
    }
  }

  @Test
  void remote_name_servers_need_the_operators_trust() {
    List<HostPort> remote = List.of(new HostPort("192.0.2.53", 53));
    assertThat(
            new DnsResolver(new DnsConfig(remote, Duration.ofSeconds(1)), Runnable::run).dnssec())
        .isEqualTo(
            new DnssecStatus(
                false,
                "name server 192.0.2.53 is not on this machine; set dns.validate, or dns.trusted if"
                    + " the network is safe"));
    assertThat(
            new DnsResolver(
                    new DnsConfig(remote, Duration.ofSeconds(1), true, false, List.of()),
                    Runnable::run)
                .dnssec()
                .detail())
        .isEqualTo(
            "no authenticated answer yet from name server 192.0.2.53; if it does not validate, set"
                + " dns.validate");
  }

  @Test
  void only_the_preferred_hosts_of_a_very_long_answer_are_used() throws Exception {
    try (FakeDnsServer server = FakeDnsServer.start()) {
      for (int preference = 1000; preference > 0; preference--) {
        server.mx("example.com", preference, "mx" + preference + ".example.com");
      }
      assertThat(resolver(server).lookup("example.com", Type.MX).join())
          .isInstanceOfSatisfying(
              DnsResolver.Answer.Found.class,
              found ->
                  assertThat(found.records())
                      .hasSize(LimitingResolver.RECORDS_MAX)
                      .first()
                      .hasToString("example.com.\t\t300\tIN\tMX\t1 mx1.example.com."));
    }
  }

  @Test
  void long_answers_are_shortened_before_their_records_are_compared() throws Exception {
    try (FakeDnsServer server = FakeDnsServer.start()) {
      for (int i = 0; i < 1000; i++) {
        server.mx("example.com", i, "mx" + i + ".example.com");
      }
      SimpleResolver one =
          new SimpleResolver(
              new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), server.port()));
      Record question = Record.newRecord(Name.fromString("example.com."), Type.MX, DClass.IN);
      assertThat(
              new LimitingResolver(List.of(one))
                  .send(Message.newQuery(question))
                  .getSection(Section.ANSWER))
          .hasSize(LimitingResolver.RECORDS_MAX);
    }
  }

  @Test
  void i13_each_string_of_a_text_record_counts_towards_the_limit_of_the_cache() throws Exception {
    try (FakeDnsServer server = FakeDnsServer.start()) {
      server.txt("example.com", Collections.nCopies(LimitingResolver.STRINGS_MAX, ""));
      assertThat(DnsResolver.heapBytes(resolver(server).lookup("example.com", Type.TXT).join()))
          .as("an empty array and its reference need 20 bytes")
          .isGreaterThan(20 * LimitingResolver.STRINGS_MAX);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {Type.NSEC, Type.NSEC3})
  void i13_an_answer_with_very_many_types_in_its_bitmaps_is_refused(int type) throws Exception {
    try (FakeDnsServer server = FakeDnsServer.start()) {
      Name name = Name.fromString("example.com.");
      int[] types = IntStream.range(300, 5_000).toArray();
      server.address("example.com", "192.0.2.1");
      server.authority(
          type == Type.NSEC
              ? new NSECRecord(name, DClass.IN, 60, name, types)
              : new NSEC3Record(name, DClass.IN, 60, 1, 0, 0, new byte[4], new byte[20], types));
      assertThat(resolver(server).lookup("example.com", Type.A).join())
          .isInstanceOfSatisfying(
              DnsResolver.Answer.Failed.class,
              failed -> assertThat(failed.detail()).contains("too many types"));
    }
  }

  @ParameterizedTest
  @CsvSource({"A,0,4", "CNAME,0,0", "MX,2,0", "SOA,1,20", "RRSIG,18,64"})
  void i13_an_answer_with_long_chains_of_compression_pointers_is_refused(
      String typeName, int bytesBefore, int bytesAfter) {
    int type = Type.value(typeName);
    int pointers = 4_000;
    int records = 100;
    ByteBuffer answer = ByteBuffer.allocate(20_000);
    answer.putInt(0x8180).putInt(1 + records).putInt(0);
    // The first record has the root as its owner. Its data is a chain that leads there.
    int last = answer.position();
    answer.put((byte) 0).putChar((char) Type.NULL).putChar((char) DClass.IN).putInt(60);
    answer.putChar((char) (2 * pointers));
    for (int i = 0; i < pointers; i++) {
      answer.putChar((char) (0xc000 | last));
      last = answer.position() - 2;
    }
    char chain = (char) (0xc000 | last);
    for (int i = 0; i < records; i++) {
      byte[] name = ByteBuffer.allocate(2).putChar(chain).array();
      byte[] owner = type == Type.A ? name : new byte[1];
      byte[] inData = type == Type.A ? new byte[0] : name;
      answer.put(owner).putChar((char) type).putChar((char) DClass.IN).putInt(60);
      answer.putChar((char) (bytesBefore + inData.length + bytesAfter));
      answer.put(new byte[bytesBefore]).put(inData).put(new byte[bytesAfter]);
    }
    byte[] bytes = Arrays.copyOf(answer.array(), answer.position());
    assertThatThrownBy(() -> AnswerScreen.screen(bytes, Type.MX))
        .hasMessageContaining("too many labels");
  }

  @Test
  void i13_records_that_no_lookup_needs_stay_bytes() throws Exception {
    try (FakeDnsServer server = FakeDnsServer.start()) {
      Name name = Name.fromString("example.com.");
      server.address("example.com", "192.0.2.1");
      server.authority(
          new HIPRecord(
              name, DClass.IN, 60, new byte[16], 2, new byte[8], Collections.nCopies(500, name)));
      SimpleResolver one = new SimpleResolver(SmtpSink.loopback(server.port()));
      one.setIoClientFactory(new AnswerScreen());
      Message answer = one.send(Message.newQuery(Record.newRecord(name, Type.A, DClass.IN)));
      assertThat(answer.getSection(Section.ANSWER)).singleElement().isInstanceOf(ARecord.class);
      assertThat(answer.getSection(Section.AUTHORITY))
          .singleElement()
          .isInstanceOf(UNKRecord.class);
    }
  }

  @InTier(Tier.STRESS)
  @Test
  void i13_large_answers_that_wait_for_their_keys_share_limited_memory() throws Exception {
    try (FakeDnsServer server = FakeDnsServer.start()) {
      Duration timeout = Duration.ofSeconds(20);
      DnsResolver resolver =
          new DnsResolver(
              new DnsConfig(
                  List.of(new HostPort("127.0.0.1", server.port())),
                  timeout,
                  false,
                  true,
                  List.of("example. IN DS 1 13 2 " + "00".repeat(32))),
              Runnable::run);
      server.silent("example").txt("large.example", "x".repeat(60_000));
      List<CompletableFuture<DnsResolver.Answer>> lookups = new ArrayList<>();
      for (int i = 1; i <= 800; i++) {
        String name = i + ".example";
        server.cname(name, "large.example");
        lookups.add(resolver.lookup(name, Type.TXT));
        if (i % 50 == 0) {
          Await.until(timeout, "query over TCP", () -> server.queries(name) > 1);
        }
      }
      assertThat(lookups.getLast().join())
          .isInstanceOfSatisfying(
              DnsResolver.Answer.Failed.class,
              failed -> assertThat(failed.detail()).contains("too many large answers"));
    }
  }

  @InTier(Tier.VOLUME)
  @Test
  void large_answers_replace_others_in_the_cache() throws Exception {
    try (FakeDnsServer server = FakeDnsServer.start()) {
      String text = "x".repeat(60_000);
      DnsResolver resolver = resolver(server);
      for (int i = 0; i < 700; i++) {
        String name = i + ".example.com";
        server.txt(name, text);
        assertThat(resolver.lookup(name, Type.TXT).join())
            .isInstanceOf(DnsResolver.Answer.Found.class);
        server.forget(name);
      }
      assertThat(
              IntStream.range(0, 700)
                  .mapToObj(i -> resolver.lookup(i + ".example.com", Type.TXT).join())
                  .filter(DnsResolver.Answer.Found.class::isInstance)
                  .count())
          .as("answers of 60 kB in a cache of 32 MiB")
          .isBetween(100L, 600L);
    }
  }

  @Test
  void i13_very_many_strings_of_a_text_record_are_joined() throws Exception {
    try (FakeDnsServer server = FakeDnsServer.start()) {
      List<String> strings = new ArrayList<>(Collections.nCopies(60_000, ""));
      strings.addAll(Collections.nCopies(300, "ab"));
      server.txt("many.example.com", strings);
      server.txt("empty.example.com", Collections.nCopies(60_000, ""));
      DnsResolver resolver = resolver(server);
      assertThat(DnsResolver.heapBytes(resolver.lookup("many.example.com", Type.TXT).join()))
          .isLessThan(2_000);
      assertThat(DnsResolver.texts(resolver.lookupAgain("many.example.com", Type.TXT).join()))
          .containsExactly("ab".repeat(300));
      assertThat(DnsResolver.texts(resolver.lookupAgain("empty.example.com", Type.TXT).join()))
          .containsExactly("");
    }
  }
}
