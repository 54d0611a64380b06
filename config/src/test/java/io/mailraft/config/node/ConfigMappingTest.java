package io.mailraft.config.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.ConfigLoader;
import io.mailraft.config.MailraftConfig;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.receiver.ReceiverKey;
import io.mailraft.config.receiver.ReceiverSettings;
import io.mailraft.config.receiver.RetrySchedule;
import io.mailraft.config.value.Cidr;
import io.mailraft.config.value.HostPort;
import io.mailraft.config.value.PublicAddress;
import io.mailraft.config.zone.ZoneConfig;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Sets every key to a value other than its default, and checks that it reaches its field. */
final class ConfigMappingTest {
  @TempDir Path directory;

  @Test
  void every_key_lands_in_its_field() throws Exception {
    Path certificate = Files.writeString(directory.resolve("n2.crt"), "c");
    Path key = Files.writeString(directory.resolve("n2.key"), "k");
    Path authority = Files.writeString(directory.resolve("ca.crt"), "a");
    Path file = directory.resolve("mailraft.yaml");
    Files.writeString(
        file,
        """
        node:
          id: n2
          dataDir: /srv/mailraft
          addresses: [192.0.2.10, "2001:db8::1"]
          rack: fra-1
          secretsKeyFile: /etc/mailraft/secrets.key
        cluster:
          name: Example.net
          shards: 3
          replicas: 7
          peers: { n9: "192.0.2.9:7100", n2: "[2001:db8::2]:7101", n1: "mail-1.example.net:7102" }
          tls: { certificate: %1$s, key: %2$s, authority: %3$s }
          listen: "0.0.0.0:7200"
          secretFile: /srv/mailraft/cluster.secret
          electionTimeout: 1500ms
          leaseTerm: 10s
        smtp:
          name: submission
          listen: "0.0.0.0:587"
          hostname: mx.example
          postmaster: admin@example.com
          allow: [192.0.2.0/24, "2001:db8::/32", 198.51.100.7]
          proxies: [203.0.113.1]
          xclient: [203.0.113.2]
          trustRouting: true
          maxMessageBytes: 3GiB
          maxRecipients: 200
          maxLineBytes: 998
          maxHeaderBytes: 512KiB
          maxReceivedHeaders: 50
          maxConnections: 300
          maxConnectionsPerAddress: 7
          publicAddresses: [192.0.2.1, "[2001:db8::1]:25"]
          commandTimeout: 30s
          dataTimeout: 2h
          hideClientAddress: true
          scheduleByDate: true
          auth: { required: true, allowPlaintext: true }
          tls: { certificate: %1$s, key: %2$s, implicit: true }
        http: { maxMessageBytes: 2KiB, maxRecipients: 3, maxLineBytes: 1004, maxHeaderBytes: 5KiB,
          maxReceivedHeaders: 6, readTimeout: 7m, dataTimeout: 8h,
          listen: "[::]:8081", allow: [198.51.100.0/24], trustRouting: true, proxies: [198.51.100.8], anonymous: [read], hideClientAddress: true, scheduleByDate: true, names: [Relay.example], auth: { required: false, allowPlaintext: true }, tls: { certificate: %1$s, key: %2$s } }
        access:
          usersFile: /srv/users
          loginCacheTime: 4s
          failuresPerAddress: 5
          failuresPerAccount: 6
          failuresWithin: 7m
          maxPasswordChecks: 8
        admin: { listen: "[::1]:9091" }
        dns: { servers: ["127.0.0.1:5353", 192.0.2.53, "2001:db8::53", "[2001:db8::54]:54"], timeout: 2s }
        zones:
          bulk: { connections: 5, host: relay.example, port: 2526 }
          local: { host: 127.0.0.1 }
          default: { connections: 9 }
        delivery:
          helo: out.example
          retry: [10s, 1m]
          expireAfter: 1d
          connectTimeout: 1s
          greetingTimeout: 2s
          commandTimeout: 3s
          dataStartTimeout: 4s
          dataBlockTimeout: 5s
          dataEndTimeout: 6s
          idleTimeout: 7s
          maxMessagesPerConnection: 8
          maxRecipientsPerTransaction: 9
          refusedNetworks: [198.51.100.0/24]
          allowedNetworks: [10.1.0.0/16]
        queue:
          submitTimeout: 10s
          uploadTimeout: 11s
          keepCompletedIds: 12s
          snapshotLogBytes: 13MiB
          memoryBytes: 14MiB
          minFreeBytes: 15MB
          timeline: { keep: 3d, maxBytes: 16MiB }
        log: { format: json, level: warn, messages: false }
        """
            .formatted(certificate, key, authority));

    MailraftConfig config = ConfigLoader.load(file);

    assertThat(config.node())
        .isEqualTo(
            new NodeConfig(
                "n2",
                "fra-1",
                Path.of("/srv/mailraft"),
                List.of(InetAddress.ofLiteral("192.0.2.10"), InetAddress.ofLiteral("2001:db8::1")),
                Optional.empty(),
                Optional.of(Path.of("/etc/mailraft/secrets.key")),
                Optional.empty()));
    assertThat(config.secretsKeyFile()).isEqualTo(Path.of("/etc/mailraft/secrets.key"));
    assertThat(config.cluster())
        .isEqualTo(
            new ClusterConfig(
                "Example.net",
                3,
                7,
                Map.of(
                    "n9", new HostPort("192.0.2.9", 7100),
                    "n2", new HostPort("2001:db8::2", 7101),
                    "n1", new HostPort("mail-1.example.net", 7102)),
                Optional.of(new HostPort("0.0.0.0", 7200)),
                Optional.of(new PeerCertificateFiles(certificate, key, authority)),
                Path.of("/srv/mailraft/cluster.secret"),
                Duration.ofMillis(1500),
                Duration.ofSeconds(10)));
    assertThat(config.smtp())
        .containsExactly(
            new SmtpConfig(
                "submission",
                new HostPort("0.0.0.0", 587),
                "mx.example",
                false,
                "admin@example.com",
                List.of(
                    Cidr.parse("192.0.2.0/24"),
                    Cidr.parse("2001:db8::/32"),
                    Cidr.parse("198.51.100.7/32")),
                List.of(Cidr.parse("203.0.113.1/32")),
                List.of(Cidr.parse("203.0.113.2/32")),
                true,
                new MessageLimits(3_221_225_472L, 200, 998, 524_288, 50, false),
                300,
                false,
                7,
                Duration.ofSeconds(30),
                Duration.ofHours(2),
                new ListenerAuth(true, true),
                Optional.of(new ListenerCertificate.Files(certificate, key)),
                true,
                false,
                BareNewline.NORMALIZE,
                true,
                true,
                true,
                List.of(
                    new PublicAddress(InetAddress.ofLiteral("192.0.2.1"), OptionalInt.empty()),
                    new PublicAddress(InetAddress.ofLiteral("2001:db8::1"), OptionalInt.of(25)))));
    assertThat(config.http())
        .isEqualTo(
            new HttpConfig(
                new HostPort("::", 8081),
                List.of(Cidr.parse("198.51.100.0/24")),
                true,
                List.of(Cidr.parse("198.51.100.8/32")),
                new ListenerAuth(false, true),
                Optional.of(new ListenerCertificate.Files(certificate, key)),
                Set.of(AccessRight.READ),
                HttpConfig.AnonymousScope.ALL,
                true,
                true,
                Set.of("relay.example", "mx.example", LocalHostName.get().toLowerCase(Locale.ROOT)),
                List.of("Relay.example"),
                new MessageLimits(2048, 3, 1004, 5120, 6, false),
                Duration.ofMinutes(7),
                Duration.ofHours(8)));
    assertThat(config.access())
        .isEqualTo(
            new AccessConfig(
                Optional.of(Path.of("/srv/users")),
                Duration.ofSeconds(4),
                5,
                6,
                Duration.ofMinutes(7),
                8));
    assertThat(config.admin()).isEqualTo(new AdminConfig(new HostPort("::1", 9091)));
    assertThat(config.dns())
        .isEqualTo(
            new DnsConfig(
                List.of(
                    new HostPort("127.0.0.1", 5353),
                    new HostPort("192.0.2.53", 53),
                    new HostPort("2001:db8::53", 53),
                    new HostPort("2001:db8::54", 54)),
                Duration.ofSeconds(2)));
    assertThat(config.zones())
        .isEqualTo(
            Map.of(
                "bulk", new ZoneConfig("bulk", 5, Optional.of("relay.example"), 2526),
                "local", new ZoneConfig("local", 20, Optional.of("127.0.0.1"), 25),
                "default", new ZoneConfig("default", 9, Optional.empty(), 25)));
    assertThat(config.delivery())
        .isEqualTo(
            new DeliveryConfig(
                Optional.of("out.example"),
                ReceiverSettings.BUILT_IN
                    .with(
                        ReceiverKey.RETRY,
                        new RetrySchedule(List.of(Duration.ofSeconds(10), Duration.ofMinutes(1))))
                    .with(ReceiverKey.EXPIRE_AFTER, Duration.ofDays(1))
                    .with(ReceiverKey.CONNECT_TIMEOUT, Duration.ofSeconds(1))
                    .with(ReceiverKey.GREETING_TIMEOUT, Duration.ofSeconds(2))
                    .with(ReceiverKey.COMMAND_TIMEOUT, Duration.ofSeconds(3))
                    .with(ReceiverKey.DATA_START_TIMEOUT, Duration.ofSeconds(4))
                    .with(ReceiverKey.DATA_BLOCK_TIMEOUT, Duration.ofSeconds(5))
                    .with(ReceiverKey.DATA_END_TIMEOUT, Duration.ofSeconds(6))
                    .with(ReceiverKey.IDLE_TIMEOUT, Duration.ofSeconds(7))
                    .with(ReceiverKey.MAX_MESSAGES_PER_CONNECTION, 8)
                    .with(ReceiverKey.MAX_RECIPIENTS_PER_TRANSACTION, 9),
                List.of(Cidr.parse("198.51.100.0/24")),
                List.of(Cidr.parse("10.1.0.0/16")),
                Optional.empty()));
    assertThat(config.queue())
        .isEqualTo(
            new QueueConfig(
                Duration.ofSeconds(10),
                Duration.ofSeconds(11),
                Duration.ofSeconds(12),
                13L << 20,
                Optional.of(14L << 20),
                15_000_000L,
                Duration.ofDays(1),
                new TimelineConfig(Duration.ofDays(3), 16L << 20)));
    assertThat(config.log())
        .isEqualTo(new LogConfig(LogConfig.Format.JSON, LogConfig.Level.WARN, false, false));
  }

  @Test
  void peers_and_zones_keep_the_order_of_the_file() throws ConfigException {
    MailraftConfig config =
        ConfigLoader.parse(
            """
            node: { id: b }
            cluster: { peers: { c: "127.0.0.1:1", b: "127.0.0.1:2", a: "localhost:3" } }
            zones: { z: {}, y: {}, x: }
            """,
            "f");
    assertThat(config.cluster().peers().keySet()).containsExactly("c", "b", "a");
    assertThat(config.zones().keySet()).containsExactly("z", "y", "x", "default");
  }

  @Test
  void smtp_may_be_a_list_whose_entries_have_their_own_defaults() throws ConfigException {
    MailraftConfig config =
        ConfigLoader.parse(
            """
            smtp:
              - maxRecipients: 5
              - name: second
                listen: "127.0.0.1:2526"
            """,
            "f");
    assertThat(config.smtp()).extracting(SmtpConfig::name).containsExactly("feeder", "second");
    assertThat(config.smtp())
        .extracting(smtp -> smtp.limits().maxRecipients())
        .containsExactly(5, 10_000);
  }

  @Test
  void settings_with_one_line_for_each_section_are_read() throws ConfigException {
    MailraftConfig config =
        ConfigLoader.parse(
            """
            node:    { id: n1, dataDir: data, addresses: [127.0.0.1] }
            cluster: { name: demo, shards: 1, peers: { n1: "127.0.0.1:7100", n2: "127.0.0.1:7101", n3: "127.0.0.1:7102" } }
            smtp:    { name: feeder, listen: "127.0.0.1:2525", hostname: mx.example, maxMessageBytes: 1GiB, maxRecipients: 10000 }   # or a list of such
            http:    { listen: "127.0.0.1:8080" }     # health and metrics
            admin:   { listen: "127.0.0.1:9090" }     # gRPC
            dns:     { servers: [] }                  # empty: the system's resolver
            zones:   { default: { connections: 50, host: 127.0.0.1, port: 2526 } }
            """,
            "f");
    assertThat(config.cluster().peers()).hasSize(3);
    assertThat(config.zones().get("default"))
        .isEqualTo(new ZoneConfig("default", 50, Optional.of("127.0.0.1"), 2526));
  }

  @Test
  void several_listeners_may_ask_for_a_free_port() throws ConfigException {
    MailraftConfig config =
        ConfigLoader.parse(
            "smtp: [{name: a, listen: \"127.0.0.1:0\"}, {name: b, listen: \"127.0.0.1:0\"}]", "f");
    assertThat(config.smtp()).hasSize(2);
  }
}
