package io.mailraft.security.domain;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.api.log.EntryBackup;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.config.document.CurrentSettings;
import io.mailraft.config.node.DnsConfig;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.value.HostPort;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.ContentConverter;
import io.mailraft.delivery.ContentWork;
import io.mailraft.delivery.MessageContentReader;
import io.mailraft.delivery.MessageMetadata;
import io.mailraft.delivery.content.SigningContentConverter;
import io.mailraft.delivery.content.SigningKeySelector.Selection;
import io.mailraft.delivery.dkim.KeyAlgorithm;
import io.mailraft.delivery.dkim.SigningKey;
import io.mailraft.delivery.dns.AddressCheck;
import io.mailraft.delivery.dns.AuthoritativeLookups;
import io.mailraft.delivery.dns.DnsResolver;
import io.mailraft.demo.FakeDnsServer;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.harness.Tier;
import io.mailraft.mail.address.FromDomain;
import io.mailraft.mail.dkim.BodyScanner;
import io.mailraft.mail.dkim.SigningPermission;
import io.mailraft.mail.mime.BodyProperties;
import io.mailraft.mail.mime.UnsendableContentException;
import io.mailraft.queue.LoneQueue;
import io.mailraft.queue.Queue;
import io.mailraft.queue.control.Namespace;
import io.mailraft.runtime.file.PrivateFiles;
import io.mailraft.runtime.task.PeriodicTasks;
import io.mailraft.security.secrets.SealedEntries;
import io.mailraft.security.secrets.SecretStore;
import io.mailraft.security.secrets.SecretsKey;
import io.mailraft.security.secrets.SecretsKeyAgreement;
import io.mailraft.security.secrets.SecretsUnavailableException;
import io.mailraft.testkit.DkimVerifier;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Keys in a real control group, with a name server for their records. */
@InTier(Tier.CLUSTER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class DkimKeysTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final Deque<AutoCloseable> opened = new ArrayDeque<>();
  private volatile Collection<String> liveNodes = List.of("n1");
  private Path directory;
  private Queue queue;
  private FakeDnsServer dns;
  private SecretsKeyAgreement agreement;
  private SecretStore secrets;
  private DomainStore store;
  private Domains keys;
  private ProvidedKeys provided;
  private DkimKeySelector selector;

  @BeforeAll
  void start(@TempDir Path temporary) throws Exception {
    directory = temporary;
    queue = LoneQueue.start(Files.createDirectory(directory.resolve("data")));
    opened.push(queue);
    dns = FakeDnsServer.start().ttlSeconds(1);
    opened.push(dns);
    InstantSource clock = InstantSource.system();
    SecretsKey key = SecretsKey.open(directory.resolve("secrets.key"));
    agreement = new SecretsKeyAgreement("n1", key, false, queue.entries(), () -> liveNodes);
    secrets = new SecretStore(key, agreement, queue.entries());
    store = new DomainStore(queue.entries());
    keys = domains(key);
    provided = new ProvidedKeys(key, agreement, queue.entries(), clock);
    selector =
        new DkimKeySelector(
            keys,
            provided,
            new FeedbackIds(Optional::empty, secrets),
            provider("provider.example"),
            _ -> false,
            _ -> false,
            "n1");
    DnsResolver resolver =
        new DnsResolver(
            new DnsConfig(List.of(new HostPort("127.0.0.1", dns.port())), Duration.ofSeconds(5)),
            Runnable::run);
    DkimTasks tasks =
        new DkimTasks(
            keys,
            provided,
            agreement,
            queue.entries(),
            new DomainVerifier(
                keys,
                () ->
                    new AuthoritativeLookups(
                        resolver, new AddressCheck(true, List.of(), List.of())),
                _ -> false,
                queue,
                clock),
            directory.resolve("keys"));
    PeriodicTasks runner = new PeriodicTasks();
    opened.push(runner);
    tasks.start(runner);
    // The key-value store needs the format level of this version.
    Await.until(TIMEOUT, "secrets can be stored", () -> agreement.problem().isEmpty());
  }

  private Domains domains(SecretsKey key) {
    return new Domains(
        store,
        new DkimKeys(key, agreement, store, InstantSource.system()),
        queue::settings,
        InstantSource.system());
  }

  private static CurrentSettings provider(String domain) throws ConfigException {
    ClusterDocumentSettings settings =
        ClusterDocumentYaml.parse("dkim: { provider: " + domain + " }", "cluster.yaml");
    return () -> Optional.of(settings);
  }

  private List<DkimKey> keysOf(String domain) {
    return store.named(domain).map(Domain::keys).orElse(List.of());
  }

  @AfterAll
  void stop() throws Exception {
    for (AutoCloseable each : opened) {
      each.close();
    }
  }

  private Selection select(String from, List<String> ids) throws IOException {
    return select(selector, from, ids);
  }

  private static Selection select(DkimKeySelector by, String from, List<String> ids)
      throws IOException {
    return by.select(
        claim(FromDomain.of(from.strip()).orElse("sender.example"), ids, BodyProperties.EMPTY));
  }

  private static Claim claim(String domain, List<String> ids, BodyProperties body) {
    MessageMetadata message =
        new MessageMetadata(
            "bounce@sender.example",
            0,
            false,
            false,
            false,
            "",
            "",
            "",
            "",
            "",
            "",
            "",
            body,
            new SigningPermission(
                SigningPermission.Right.TRUSTED, domain, "", false, false, false, "", ""),
            ids,
            0,
            OptionalLong.empty(),
            "",
            Optional.empty(),
            List.of(),
            "",
            false);
    return new Claim(
        "m",
        1,
        1,
        "default",
        "to.example",
        "a@to.example",
        message,
        0,
        Optional.empty(),
        Claim.OtherSources.NONE);
  }

  private List<String> selected(String from) {
    try {
      return select(from, List.of()).keys().stream().map(SigningKey::toString).toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private String state(String domain, String name) {
    return keysOf(domain).stream()
        .filter(key -> key.selector().equals(name))
        .map(key -> key.stored().getState() + " " + key.stored().getCheck())
        .findFirst()
        .orElse("none");
  }

  @Test
  void a_generated_key_signs_after_its_record_is_visible_and_rotation_replaces_it()
      throws Exception {
    DkimKey first = keys.generateKey("rotated.example", "", KeyAlgorithm.RSA, true);
    Await.until(
        TIMEOUT,
        "checked",
        () -> state("rotated.example", first.selector()).equals("DKIM_KEY_WAITING not found"));
    Selection none = select("From: a@rotated.example\r\n", List.of());
    assertThat(none.keys()).isEmpty();
    assertThat(none.reason()).isEqualTo("the key for rotated.example waits for its DNS record");
    assertThat(select("From: a@other.example\r\n", List.of()).reason())
        .isEqualTo("no key for other.example");

    DkimKey second = keys.generateKey("seen.example", "s1", KeyAlgorithm.ED25519, true);
    dns.txt(second.recordName(), second.stored().getRecord().replace("; ", ";"));
    Await.until(
        TIMEOUT, "signs", () -> state("seen.example", "s1").equals("DKIM_KEY_SIGNING visible"));
    Await.until(TIMEOUT, "selected", () -> selected("From: a@seen.example\r\n").size() == 1);
    assertThat(selected("From: Ada <a@mail.news.seen.example>\r\n"))
        .containsExactly("s1._domainkey.seen.example");

    List<DkimKey> successors = keys.rotateKeys(keys.get("seen.example"));
    assertThat(successors).hasSize(1);
    assertThat(keys.rotateKeys(keys.get("seen.example")).getFirst().selector())
        .isEqualTo(successors.getFirst().selector());
    assertThat(selected("From: a@seen.example\r\n")).containsExactly("s1._domainkey.seen.example");
    dns.txt(successors.getFirst().recordName(), successors.getFirst().stored().getRecord());
    Await.until(
        TIMEOUT,
        "the successor signs alone",
        () ->
            selected("From: a@seen.example\r\n")
                .equals(List.of(successors.getFirst().recordName())));
    assertThat(state("seen.example", "s1")).startsWith("DKIM_KEY_RETIRED");
    keys.removeKey("seen.example", "s1");
    assertThat(keysOf("seen.example")).hasSize(1);
    assertThatThrownBy(() -> keys.removeKey("seen.example", "s1"))
        .hasMessage("seen.example has no key with the selector s1");
  }

  @Test
  @Needs(Prerequisite.OPENSSL)
  void key_files_are_imported_once_and_not_again_after_their_removal() throws Exception {
    Path files = Files.createDirectories(directory.resolve("keys"));
    Path pkcs1 = files.resolve("file.example.old.pem");
    openssl("genrsa", "-traditional", "-out", pkcs1.toString(), "2048");
    assertThat(Files.readString(pkcs1)).startsWith("-----BEGIN RSA PRIVATE KEY-----");
    openssl(
        "genpkey",
        "-algorithm",
        "ed25519",
        "-out",
        files.resolve("file.example.ed.pem").toString());
    Files.writeString(files.resolve("broken.example.s1.pem"), "hello");
    Await.until(
        TIMEOUT,
        "imported",
        () ->
            selected("From: a@file.example\r\n")
                .equals(List.of("ed._domainkey.file.example", "old._domainkey.file.example")));
    assertThat(keysOf("broken.example")).isEmpty();
    keys.removeKey("file.example", "old");
    Files.setLastModifiedTime(pkcs1, FileTime.from(Instant.now().plusSeconds(60)));
    new KeyFiles(files, keys).importNew();
    assertThat(keysOf("file.example")).extracting(DkimKey::selector).containsExactly("ed");
  }

  private static void openssl(String... arguments) throws Exception {
    List<String> command = new java.util.ArrayList<>(List.of("openssl"));
    command.addAll(List.of(arguments));
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
  }

  private static String pem(DkimKeyPair pair) {
    return "-----BEGIN PRIVATE KEY-----\n"
        + java.util.Base64.getMimeEncoder().encodeToString(pair.privateKey())
        + "\n-----END PRIVATE KEY-----\n";
  }

  @Test
  void keys_of_the_application_are_stored_once_and_replace_those_of_the_domain() throws Exception {
    DkimKeyPair pair = DkimKeyPair.generate(KeyAlgorithm.RSA);
    var stored = provided.store("App.example", "s9", pem(pair));
    assertThat(provided.store("App.example", "s9", pem(pair))).isEqualTo(stored);
    assertThat(stored.toString()).doesNotContain("PRIVATE");
    assertThat(queue.entries().list(SealedEntries.PROVIDED_DKIM_KEY.namespace(), "", "", 10))
        .hasSize(1);
    Selection selection = select("From: a@seen.example\r\n", List.of(stored.getId()));
    assertThat(selection.keys())
        .extracting(SigningKey::toString)
        .containsExactly("s9._domainkey.app.example");
    assertThatThrownBy(() -> provided.store("App.example", "s9", "x"))
        .isInstanceOf(IOException.class)
        .hasMessageStartingWith("dkim.keys: no private key in PEM format found");
  }

  @Test
  @Needs({Prerequisite.DKIM_VERIFIERS, Prerequisite.OPENSSL})
  void the_provider_of_the_cluster_document_signs_in_addition() throws Exception {
    Map<String, String> records = new HashMap<>();
    for (String domain : List.of("shop.example", "relay.example")) {
      keys.importKey(domain, "s1", pem(DkimKeyPair.generate(KeyAlgorithm.RSA)), true);
      keysOf(domain).forEach(key -> records.put(key.recordName(), key.stored().getRecord()));
    }
    ContentConverter converter =
        new SigningContentConverter(
            new DkimKeySelector(
                keys,
                provided,
                new FeedbackIds(Optional::empty, secrets),
                provider("relay.example"),
                _ -> false,
                _ -> false,
                "n1"),
            ContentWork.UNRECORDED,
            InstantSource.system(),
            new SimpleMeterRegistry());
    String header = "From: Ada <ada@shop.example>\r\nSubject: Hello\r\n\r\n";
    byte[] body = "Your order\r\n".getBytes(StandardCharsets.UTF_8);
    BodyScanner scanner = new BodyScanner();
    scanner.update(body, 0, body.length);
    ByteArrayOutputStream sent = new ByteArrayOutputStream();
    try (ContentConverter.Converted converted =
        converter.convert(
            id ->
                new OneChunk(
                    "feedback-id: a:\r\n forged\r\n"
                        + header
                        + new String(body, StandardCharsets.UTF_8)),
            claim("shop.example", List.of(), scanner.finish()),
            true)) {
      assertThat(converted.signature()).isEqualTo("shop.example (s1), relay.example (s1)");
      for (byte[] chunk = converted.next(); chunk.length > 0; chunk = converted.next()) {
        sent.writeBytes(chunk);
      }
    }
    assertThat(sent.toString(StandardCharsets.UTF_8))
        .contains("d=shop.example", "d=relay.example", "feedback-id:")
        .doesNotContain("forged")
        .endsWith("\r\nFeedback-ID: none:relayexample\r\n" + header + "Your order\r\n");
    assertThat(DkimVerifier.errors(records, List.of(sent.toByteArray()))).isEmpty();
  }

  /** Content that is read at once. */
  private static final class OneChunk implements MessageContentReader.OpenContent {
    private byte[] content;

    OneChunk(String content) {
      this.content = content.getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public byte[] next() {
      byte[] next = content;
      content = new byte[0];
      return next;
    }

    @Override
    public void close() {
      // Nothing is open.
    }
  }

  @Test
  void secrets_are_refused_until_all_live_nodes_have_the_same_key() throws Exception {
    secrets.set("relay", new byte[] {1, 2});
    liveNodes = List.of("n1", "n2");
    try {
      assertThatThrownBy(() -> secrets.set("relay", new byte[] {3}))
          .isInstanceOf(SecretsUnavailableException.class)
          .hasMessageContaining("node n2 has not reported its secrets key yet");
      queue
          .entries()
          .put(
              Namespace.ofText("secrets-keys", EntryBackup.BACKUP_OMITTED),
              "n2",
              "0123456789abcdef");
      assertThatThrownBy(() -> keys.generateKey("refused.example", "", KeyAlgorithm.RSA, true))
          .hasMessageContaining("node n2 has the secrets key 0123456789abcdef");
    } finally {
      liveNodes = List.of("n1");
    }
    assertThat(secrets.get("relay")).contains(new byte[] {1, 2});
    assertThat(secrets.remove("relay")).isTrue();
    assertThat(secrets.get("relay")).isEmpty();
  }

  @Test
  void i12_a_node_with_a_key_file_from_before_a_rotation_stores_no_secrets(@TempDir Path other)
      throws Exception {
    Path file = other.resolve("secrets.key");
    PrivateFiles.replace(
        file,
        "0123456789abcdef".repeat(4) + "\n" + Files.readString(directory.resolve("secrets.key")));
    SecretsKeyAgreement rotated =
        new SecretsKeyAgreement(
            "n3", SecretsKey.open(file), false, queue.entries(), () -> List.of("n1", "n3"));
    assertThat(rotated.problem().orElseThrow()).contains("copy the key file of n3 to n1");
    liveNodes = List.of("n1", "n3");
    try {
      assertThatThrownBy(() -> secrets.set("later", new byte[] {3}))
          .hasMessageContaining("copy the key file of n3 to n1");
    } finally {
      liveNodes = List.of("n1");
    }
  }

  @Test
  void mail_waits_if_a_node_cannot_read_the_key() throws Exception {
    keys.importKey(
        "unreadable.example", "s1", pem(DkimKeyPair.generate(KeyAlgorithm.ED25519)), true);
    SecretsKey other = SecretsKey.open(directory.resolve("other.key"));
    DkimKeySelector elsewhere =
        new DkimKeySelector(
            domains(other),
            provided,
            new FeedbackIds(Optional::empty, secrets),
            Optional::empty,
            _ -> false,
            _ -> false,
            "n1");
    assertThatThrownBy(() -> select(elsewhere, "From: a@unreadable.example\r\n", List.of()))
        .isInstanceOfSatisfying(
            UnsendableContentException.class,
            e -> assertThat(e.reply().text()).startsWith("451 4.3.5 "));
    String from = "From: a@unreadable.example\r\n";
    assertThatThrownBy(() -> select(from, List.of("unreadable.example/s9")))
        .isInstanceOfSatisfying(
            UnsendableContentException.class,
            e ->
                assertThat(e.reply().text())
                    .startsWith("451 4.3.5 ")
                    .contains("unreadable.example has no signing key with the selector s9"));
  }
}
