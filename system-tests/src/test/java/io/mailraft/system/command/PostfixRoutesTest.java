package io.mailraft.system.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.address.MailDomain;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.config.zone.RoutingHeaders;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.config.zone.ZoneSecurity;
import io.mailraft.demo.FakeDnsServer;
import io.mailraft.demo.FreePorts;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.ops.migration.ImportedSettings;
import io.mailraft.ops.migration.ImportedSettings.Omission;
import io.mailraft.ops.migration.PostfixImport;
import io.mailraft.router.Router;
import io.mailraft.router.RoutingInput;
import io.mailraft.router.ZoneDecision;
import io.mailraft.testkit.PostfixProcess;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * For generated tables, the imported zones give each sender and recipient the next hop and login
 * that a running Postfix uses, or the import says that they do not.
 */
@Needs({Prerequisite.ROOT, Prerequisite.POSTFIX, Prerequisite.SASL})
final class PostfixRoutesTest {
  private static final Pattern ID = Pattern.compile("\\sid (\\w+)");
  private static final List<String> SENDERS =
      List.of(
          "ann@shop.example",
          "ann+x@shop.example",
          "joe@shop.example",
          "ann@news.example",
          "ann@other.example",
          "");
  private static final List<String> RECIPIENTS =
      List.of(
          "bob@bank.example",
          "bob+x@bank.example",
          "eve@bank.example",
          "bob@a.bank.example",
          "bob@b.a.bank.example",
          "bob@city.example",
          "bob@far.example");
  private static final List<String> SENDER_KEYS =
      List.of("ann@shop.example", "@shop.example", "@news.example", "<>");
  private static final List<String> RECIPIENT_KEYS =
      List.of(
          "bob@bank.example", "bank.example", ".bank.example", "a.bank.example", "city.example");
  private static final List<String> TRANSPORTS = List.of("smtp", "relay", "slow");

  /** Address of all hosts. Postfix takes 127.0.0.1 for itself. */
  private static final String HOSTS = "127.0.0.2";

  /** Next hop and login by the id of each message. */
  private final Map<String, String> arrivals = new ConcurrentHashMap<>();

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7, 8})
  void next_hop_and_login_equal_those_of_postfix(int seed, @TempDir Path directory)
      throws Exception {
    String nameServer = PostfixProcess.nameServerAddress();
    try (FakeDnsServer dns = FakeDnsServer.on(nameServer, 53);
        SmtpSink mx = host(true);
        SmtpSink first = host(false);
        SmtpSink second = host(false);
        SmtpSink third = host(false)) {
      RECIPIENTS.stream()
          .map(address -> address.substring(address.indexOf('@') + 1))
          .distinct()
          .forEach(domain -> dns.address(domain, HOSTS));
      List<String> hops =
          Stream.of(first, second, third).map(sink -> "[" + HOSTS + "]:" + sink.port()).toList();
      String settings =
          settings(new Random(seed * 0x9E3779B97F4A7C15L), hops, directory)
              + "smtp_tcp_port = "
              + mx.port()
              + "\n";
      try (PostfixProcess postfix =
              new PostfixProcess(directory, settings, "slow unix - - n - 5 smtp\n", nameServer);
          SmtpClientSession client =
              SmtpClientSession.open(SmtpSink.loopback(postfix.port()), Duration.ofSeconds(60))) {
        ImportedSettings imported = PostfixImport.read(directory);
        ClusterDocumentSettings document =
            ClusterDocumentYaml.parse(imported.clusterYaml(), "cluster.yaml");
        Router router = new Router(document.zones(), document.routingOrder());
        assertThat(imported.tasks() + "" + imported.omissions()).doesNotContain("s3cret");
        int equal = 0;
        for (String sender : SENDERS) {
          for (String recipient : RECIPIENTS) {
            String id = send(client, sender, recipient);
            assertThat(postfix.outcomes(id)).containsExactly("delivered");
            ZoneDecision decision =
                router
                    .route(new RoutingInput(RoutingHeaders.NONE, sender, Optional.empty(), false))
                    .decide(recipient, MailDomain.ofAddress(recipient).orElseThrow());
            ZoneConfig zone = document.zones().get(decision.zone());
            String route =
                (zone.host().isPresent() ? zone.port() : mx.port())
                    + " "
                    + zone.security().login().map(ZoneSecurity.Login::user).orElse("");
            if (route.equals(arrivals.get(id))) {
              equal++;
            } else {
              assertThat(
                      imported.omissions().stream()
                          .filter(Omission::restricts)
                          .map(Omission::toString))
                  .as(
                      "from <%s> to %s: %s, Postfix has %s%n%s%n%s",
                      sender, recipient, route, arrivals.get(id), settings, imported.clusterYaml())
                  .anyMatch(line -> namesDifference(line, sender, decision));
            }
          }
        }
        System.out.printf(
            "seed=%d equal=%d of %d%n", seed, equal, SENDERS.size() * RECIPIENTS.size());
        assertThat(equal).isGreaterThan(SENDERS.size() * RECIPIENTS.size() / 2);
      }
    }
  }

  /** Returns whether a note of the import names the table entries of recipient and sender. */
  private static boolean namesDifference(String line, String sender, ZoneDecision decision) {
    List<String> keys =
        sender.isEmpty()
            ? List.of("<>")
            : List.of(sender.replace("+x", ""), " " + sender.substring(sender.indexOf('@')));
    return line.contains(": " + decision.match().replace("*", "") + ": ")
        && keys.stream().anyMatch(line::contains);
  }

  private static String send(SmtpClientSession client, String sender, String recipient)
      throws IOException {
    for (String command :
        List.of("MAIL FROM:<" + sender + ">", "RCPT TO:<" + recipient + ">", "DATA")) {
      client.command(command);
    }
    client.content("Subject: Test\r\n\r\nText\r\n".getBytes(UTF_8));
    String reply = client.command(".").text().strip();
    return reply.substring(reply.lastIndexOf(' ') + 1);
  }

  /** Starts a host that records logins. MX hosts offer none. */
  private SmtpSink host(boolean isMx) throws IOException {
    int port = FreePorts.free(1).getFirst();
    Map<Long, String> users = new ConcurrentHashMap<>();
    return SmtpSink.start(
        SmtpSink.Options.of(message ->
                arrivals.put(
                    ID.matcher(new String(message.content(), UTF_8))
                        .results()
                        .findFirst()
                        .orElseThrow()
                        .group(1),
                    port + " " + users.getOrDefault(message.connection(), "")))
            .withListen(new InetSocketAddress(HOSTS, port))
            .withScript(point -> {
              if (point.stage() == SessionStage.AUTH) {
                users.put(
                    point.connection(),
                    new String(
                            Base64.getDecoder()
                                .decode(point.argument().substring("PLAIN ".length())),
                            UTF_8)
                        .split("\0", -1)[1]);
              }
              return point.stage() == SessionStage.EHLO && !isMx
                  ? SinkAction.reply("250-host\n250 AUTH PLAIN")
                  : SinkAction.PROCEED;
            }));
  }

  private static String settings(Random random, List<String> hops, Path directory)
      throws IOException {
    Supplier<String> hop = () -> pick(random, hops);
    Supplier<String> transport =
        () -> pick(random, TRANSPORTS) + ":" + (random.nextInt(3) == 0 ? "" : hop.get());
    Supplier<String> login = () -> "user" + random.nextInt(100) + ":s3cret";
    List<String> recipientKeys = new ArrayList<>(RECIPIENT_KEYS);
    if (random.nextInt(4) == 0) {
      recipientKeys.add("*");
    }
    List<String> loginKeys = new ArrayList<>(hops);
    loginKeys.addAll(SENDER_KEYS.subList(0, 3));
    return "relayhost = "
        + (random.nextInt(3) == 0 ? "" : hop.get())
        + table(
            directory,
            "transport_maps",
            random,
            recipientKeys,
            () ->
                random.nextInt(6) == 0
                    ? pick(random, List.of(":", ":" + hop.get()))
                    : transport.get())
        + table(
            directory,
            "sender_dependent_relayhost_maps",
            random,
            SENDER_KEYS,
            () -> random.nextInt(5) == 0 ? "DUNNO" : hop.get())
        + table(
            directory, "sender_dependent_default_transport_maps", random, SENDER_KEYS, transport)
        + table(directory, "smtp_sasl_password_maps", random, loginKeys, login)
        + "\nsmtp_sender_dependent_authentication = "
        + (random.nextBoolean() ? "yes" : "no")
        + "\nsmtp_sasl_auth_enable = yes\nsmtp_sasl_security_options =\nrecipient_delimiter = +\n";
  }

  /** Writes a table with half of the keys, and returns its parameter on a new line. */
  private static String table(
      Path directory, String parameter, Random random, List<String> keys, Supplier<String> values)
      throws IOException {
    List<String> lines =
        keys.stream()
            .filter(_ -> random.nextBoolean())
            .map(key -> key + " " + values.get())
            .toList();
    return "\n" + parameter + " = texthash:" + Files.write(directory.resolve(parameter), lines);
  }

  private static String pick(Random random, List<String> values) {
    return values.get(random.nextInt(values.size()));
  }
}
