package io.mailraft.node.extract;

import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static io.mailraft.node.rig.TestNode.account;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.mailraft.api.BackupReader;
import io.mailraft.api.admin.AddSuppressionsRequest;
import io.mailraft.api.admin.BackupsGrpc;
import io.mailraft.api.admin.ClusterGrpc;
import io.mailraft.api.admin.CreateBackupRequest;
import io.mailraft.api.admin.Suppression;
import io.mailraft.api.admin.SuppressionsGrpc;
import io.mailraft.api.admin.SuspendRequest;
import io.mailraft.api.admin.Target;
import io.mailraft.api.backup.BackupEnd;
import io.mailraft.api.backup.BackupRecord;
import io.mailraft.api.log.SetDocument;
import io.mailraft.demo.FreePorts;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.node.rig.DkimSignatures;
import io.mailraft.node.rig.HttpCaller;
import io.mailraft.node.rig.TestNode;
import io.mailraft.runtime.json.Json;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * All mail is scheduled, so that it stays in the queue, and the clock of the node is two hours
 * behind.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Needs(Prerequisite.DKIM_VERIFIERS)
class MailExtractionTest {
  private static final Pattern LINK =
      Pattern.compile("List-Unsubscribe: <https://unsubscribe.example.com(/u/[\\w-]+)>");

  private final List<BackupRecord> backup = new ArrayList<>();
  private final List<String> printed = new ArrayList<>();
  private Path directory;
  private TestNode node;
  private DkimSignatures dkim;
  private int unsubscribePort;
  private Map<String, Mail> signed;
  private List<String> summary;

  /** Files of a recipient. */
  private record Mail(String subdirectory, JsonNode envelope, Path file) {
    String content() throws IOException {
      return Files.readString(file, ISO_8859_1);
    }
  }

  @BeforeAll
  void fillAndExtract(@TempDir Path temporary) throws Exception {
    directory = temporary;
    unsubscribePort = FreePorts.free(1).getFirst();
    node =
        TestNode.in(directory)
            .clock(InstantSource.offset(InstantSource.system(), Duration.ofHours(-2)))
            .start("unsubscribeListener: { listen: '127.0.0.1:%d' }".formatted(unsubscribePort));
    node.setSecret("srs", "a secret of more than thirty-two characters");
    node.apply(
        """
        zones:
          default: {}
          plain: { dkim: false }
          paused: {}
          capture: { $SINK }
        receivers:
          bank.example: { tls: require }
          "mx:mx.strict.example": { tls: verify }
        unsubscribe: { url: "https://unsubscribe.example.com/u/" }
        reports: { domain: bounces.provider.example, postmaster: postmaster@provider.example, zones: [default] }
        dkim: { provider: provider.example }
        rewriting:
          srs: { domain: srs.provider.example, secret: srs, zones: [plain], ownDomains: [example.com] }
        """);
    for (String name : List.of("shop", "spammer", "gone", "seller", "buyer")) {
      node.setAccount(account(name));
    }
    dkim = new DkimSignatures(node, "example.com", "provider.example", "sold.example");
    node.setOwners("example.com", "*");
    node.setOwners("sold.example", "seller");
    node.dns()
        .mx("hosted.example", 10, "mx.blocked.example")
        .mx("customer.example", 10, "mx.strict.example")
        .servfail("broken.example");
    fillQueue();
    node.setOwners("sold.example", "buyer");
    node.removeAccount("gone");
    suspend(Target.newBuilder().setAccount("spammer"), Duration.ZERO);
    suspend(Target.newBuilder().setZone("paused"), Duration.ZERO);
    suspend(Target.newBuilder().setDomain("stopped.example"), Duration.ZERO);
    suspend(Target.newBuilder().setDomain("resumed.example"), Duration.ofHours(1));
    suspend(Target.newBuilder().setReceiver("*.blocked.example"), Duration.ZERO);
    AddSuppressionsRequest entries =
        AddSuppressionsRequest.newBuilder()
            .addEntries(entry("complained", "", ""))
            .addEntries(entry("of-shop", "shop", ""))
            .addEntries(entry("of-buyer", "buyer", ""))
            .addEntries(entry("left-news", "shop", "news"))
            .addEntries(entry("left-offers", "shop", "offers"))
            .build();
    var _ = node.admin().call(SuppressionsGrpc.getAddMethod(), entries, TIMEOUT);
    readBackup();
    signed = extract("signed", backup.getLast().getEnd(), Optional.empty());
    summary = List.copyOf(printed);
  }

  private void fillQueue() {
    HttpCaller shop = node.http().as("shop");
    send(
        shop,
        "ada@example.net, complained@example.net, of-shop@example.net, of-buyer@example.net",
        "");
    send(
        shop,
        "reader@example.net, left-news@example.net, left-offers@example.net",
        ", 'unsubscribeList': 'news'");
    send(shop, "x@stopped.example, x@resumed.example, x@hosted.example, x@broken.example", "");
    send(shop, "x@bank.example, x@customer.example", "");
    send(shop, "late@example.net", ", 'deliverBy': '90m'");
    send(shop, "large@example.net", ", 'html': '" + "<p>Hello</p>".repeat(60_000) + "'");
    send(node.http().as("spammer"), "spam@example.net", "");
    send(node.http().as("gone"), "orphan@example.net", "");
    send(node.http(), "paused@example.net", ", 'zone': 'paused'");
    send(node.http(), "staging@example.net", ", 'zone': 'capture'");
    send(node.http(), "plain1@example.net, plain2@example.net", ", 'zone': 'plain'");
    post(
        node.http(),
        "'from': 'bob@example.org', 'to': 'forwarded@example.net', 'sendAt': '1h', 'zone': 'plain'");
    post(shop, "'from': 'news@example.com', 'to': 'tomorrow@example.net', 'sendAt': '1d'");
    post(
        node.http().as("seller"),
        "'from': 'a@sold.example', 'to': 'sold@example.net', 'sendAt': '1h'");
  }

  private static void send(HttpCaller client, String to, String more) {
    post(client, "'from': 'news@example.com', 'sendAt': '1h', 'to': '" + to + "'" + more);
  }

  private static void post(HttpCaller client, String fields) {
    HttpResponse<String> response =
        client.post("/v1/messages", "{'text': 'Hello', " + fields + "}");
    assertThat(response.statusCode()).as(response.body()).isBetween(200, 202);
  }

  private static Suppression.Builder entry(String local, String account, String list) {
    return Suppression.newBuilder()
        .setAddress(local + "@example.net")
        .setAccount(account)
        .setList(list)
        .setReason("asked");
  }

  private void suspend(Target.Builder target, Duration duration) throws Exception {
    SuspendRequest request =
        SuspendRequest.newBuilder()
            .setTarget(target)
            .setAuthor("test")
            .setReason("test")
            .setDurationMillis(duration.toMillis())
            .build();
    var _ = node.admin().call(ClusterGrpc.getSuspendMethod(), request, TIMEOUT);
  }

  private void readBackup() throws Exception {
    ByteArrayOutputStream content = new ByteArrayOutputStream();
    node.admin().stream(
        BackupsGrpc.getCreateBackupMethod(),
        CreateBackupRequest.newBuilder().setAuthor("test").setQueue(true).setWithKeys(true).build(),
        part -> part.getContent().writeTo(content));
    try (BackupReader reader =
        new BackupReader(directory, new ByteArrayInputStream(content.toByteArray()))) {
      do {
        backup.add(reader.next());
      } while (!backup.getLast().hasEnd());
    }
  }

  /** Returns the files by recipient. */
  private Map<String, Mail> extract(String name, BackupEnd end, Optional<Path> keyFile)
      throws IOException {
    ByteArrayOutputStream records = new ByteArrayOutputStream();
    BackupRecord.newBuilder().setEnd(end).build().writeDelimitedTo(records);
    for (BackupRecord record : backup) {
      record.writeDelimitedTo(records);
    }
    Path target = Files.createDirectory(directory.resolve(name));
    printed.clear();
    new MailExtraction(node.config(), target, keyFile, List.of(), InstantSource.system())
        .run(new ByteArrayInputStream(records.toByteArray()), printed::add, printed::add);
    assertThat(target.resolve(".partial")).doesNotExist();
    Map<String, Mail> mail = new TreeMap<>();
    try (Stream<Path> files = Files.walk(target)) {
      for (Path file : files.filter(each -> each.toString().endsWith(".json")).toList()) {
        JsonNode envelope = Json.parse(Files.readAllBytes(file));
        Mail pair =
            new Mail(
                target.relativize(file.getParent()).toString(),
                envelope,
                Path.of(file.toString().replace(".json", ".eml")));
        envelope
            .get("to")
            .forEach(to -> assertThat(mail.put(to.get("address").asText(), pair)).isNull());
      }
    }
    return mail;
  }

  private static List<String> in(Map<String, Mail> mail, String subdirectory) {
    return mail.entrySet().stream()
        .filter(entry -> entry.getValue().subdirectory().equals(subdirectory))
        .map(entry -> entry.getKey().replace("@example.net", ""))
        .toList();
  }

  private static Mail to(Map<String, Mail> mail, String local) {
    return Objects.requireNonNull(mail.get(local + "@example.net"), local);
  }

  @AfterAll
  void stop() throws IOException {
    node.close();
  }

  @Test
  void mail_that_the_cluster_would_not_send_is_set_aside() {
    assertThat(in(signed, ""))
        .containsExactlyInAnyOrder(
            "ada",
            "of-buyer",
            "reader",
            "left-offers",
            "x@resumed.example",
            "large",
            "plain1",
            "plain2",
            "forwarded");
    assertThat(in(signed, "suppressed")).containsExactly("complained", "left-news", "of-shop");
    assertThat(in(signed, "refused")).containsExactly("sold");
    assertThat(in(signed, "held")).containsExactly("orphan");
    assertThat(to(signed, "orphan").envelope().toString()).contains("account gone was removed");
    assertThat(in(signed, "expired")).containsExactly("late");
    assertThat(in(signed, "suspended"))
        .containsExactly("paused", "spam", "x@hosted.example", "x@stopped.example");
    assertThat(in(signed, "next-hop/capture")).containsExactly("staging");
    assertThat(in(signed, "tls-required")).containsExactly("x@bank.example", "x@customer.example");
    assertThat(in(signed, "unchecked")).containsExactly("x@broken.example");
    assertThat(in(signed, "scheduled")).containsExactly("tomorrow");
    assertThat(String.join("\n", summary))
        .contains(
            "signed: 9 messages to send, 6 of them signed",
            "3 unsigned: the zone has dkim: false",
            "suppressed: 3 messages set aside: the recipient is on the suppression list");
  }

  @Test
  void i11_the_mail_has_the_signatures_and_senders_of_a_delivery() throws Exception {
    for (String recipient : List.of("ada", "reader", "large")) {
      Mail mail = to(signed, recipient);
      assertThat(dkim.signers(Files.readAllBytes(mail.file())))
          .containsExactlyInAnyOrder("example.com", "provider.example");
      assertThat(mail.content())
          .contains("Feedback-ID: ", "X-Mailraft-Delivery: ", "for <" + recipient);
      assertThat(mail.envelope().get("from").asText()).endsWith("@bounces.provider.example");
    }
    assertThat(to(signed, "plain1").content()).doesNotContain("DKIM-Signature");
    assertThat(to(signed, "forwarded").envelope().get("from").asText())
        .matches("SRS0=.*=example.org=bob@srs.provider.example");
  }

  @Test
  void the_cluster_accepts_the_link_of_a_recipient() throws Exception {
    Matcher link = LINK.matcher(to(signed, "reader").content());
    assertThat(link.find()).isTrue();
    HttpResponse<String> response =
        node.http()
            .onPort(unsubscribePort)
            .send(
                "POST",
                link.group(1),
                "List-Unsubscribe=One-Click",
                "Content-Type",
                "application/x-www-form-urlencoded");
    assertThat(response.statusCode()).isEqualTo(200);
    assertThat(node.http().as("shop").get("/v1/suppressions").body())
        .contains("reader@example.net");
  }

  @Test
  void without_the_key_mail_is_unsigned_and_that_of_lists_is_set_aside() throws Exception {
    // As if the key file was unreadable during the backup, so that the file of this node is not
    // used.
    BackupRecord header = backup.getFirst();
    backup.set(
        0, header.toBuilder().setHeader(header.getHeader().toBuilder().setSecretsKey("")).build());
    try {
      BackupEnd end = backup.getLast().getEnd().toBuilder().clearKeys().build();
      Map<String, Mail> unsigned = extract("unsigned", end, Optional.empty());
      assertThat(String.join("\n", printed)).contains("--key-file", "0 of them signed");
      assertThat(in(unsigned, "incomplete")).containsExactly("forwarded", "left-offers", "reader");
      assertThat(in(unsigned, "suppressed")).isEqualTo(in(signed, "suppressed"));
      assertThat(in(unsigned, "refused")).containsExactly("sold");
      assertThat(to(unsigned, "plain1")).isSameAs(to(unsigned, "plain2"));
      assertThat(to(unsigned, "ada").envelope().get("from").asText()).isEqualTo("news@example.com");

      Map<String, Mail> named = extract("named", end, Optional.of(node.config().secretsKeyFile()));
      assertThat(in(named, "")).isEqualTo(in(signed, ""));
    } finally {
      backup.set(0, header);
    }
  }

  @Test
  void the_mail_for_the_smarthost_of_the_default_zone_is_not_set_aside() throws Exception {
    List<BackupRecord> original = List.copyOf(backup);
    backup.replaceAll(record -> {
      BackupRecord.Builder changed = record.toBuilder();
      if (record.getChange().hasSetDocument()) {
        SetDocument.Builder document = changed.getChangeBuilder().getSetDocumentBuilder();
        document.setYaml(
            document
                .getYaml()
                .replaceFirst("(?s)default: \\{}(.*capture: )(\\{.*?})", "default: $2$1$2"));
      }
      return changed.build();
    });
    try {
      assertThat(in(extract("smarthost", original.getLast().getEnd(), Optional.empty()), ""))
          .contains("ada", "staging");
    } finally {
      backup.clear();
      backup.addAll(original);
    }
  }

  @Test
  void a_changed_backup_gets_no_signatures_from_the_key_of_this_machine() {
    BackupEnd changed = backup.getLast().getEnd().toBuilder().clearKeys().setMessages(1).build();
    assertThatThrownBy(() -> extract("forged", changed, Optional.empty()))
        .hasMessageContaining("not authentic");
  }
}
