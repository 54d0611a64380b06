package io.mailraft.security.domain;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.api.credentials.StoredDomain;
import io.mailraft.api.log.EntryBackup;
import io.mailraft.api.log.EntryChange;
import io.mailraft.config.node.DnsConfig;
import io.mailraft.config.value.HostPort;
import io.mailraft.delivery.dkim.KeyAlgorithm;
import io.mailraft.delivery.dns.AddressCheck;
import io.mailraft.delivery.dns.AuthoritativeLookups;
import io.mailraft.delivery.dns.DnsResolver;
import io.mailraft.demo.FakeDnsServer;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.LoneQueue;
import io.mailraft.queue.Queue;
import io.mailraft.queue.control.Namespace;
import io.mailraft.security.account.AccountException;
import io.mailraft.security.secrets.SealedEntries;
import io.mailraft.security.secrets.SecretsKey;
import io.mailraft.security.secrets.SecretsKeyAgreement;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Stored domains in a real control group: their repairs, and writers that interfere. */
@InTier(Tier.CLUSTER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class DomainStoreTest {
  private static final Namespace<String> NAMES =
      Namespace.ofText("domain-names", EntryBackup.BACKUP_INCLUDED);
  private static final Namespace<StoredDomain> ROWS =
      Namespace.of("domains", StoredDomain.parser(), EntryBackup.BACKUP_INCLUDED);

  private final AtomicLong days = new AtomicLong();
  private final String fileKey = newKey();
  private volatile List<String> liveNodes = List.of("n1");
  private Queue queue;
  private FakeDnsServer dns;
  private DomainStore store;
  private Domains domains;
  private DomainVerifier verifier;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    queue = LoneQueue.start(Files.createDirectory(directory.resolve("data")));
    dns = FakeDnsServer.start();
    InstantSource clock = () -> Instant.now().plus(Duration.ofDays(days.get()));
    SecretsKey key = SecretsKey.open(directory.resolve("secrets.key"));
    SecretsKeyAgreement agreement =
        new SecretsKeyAgreement("n1", key, false, queue.entries(), () -> liveNodes);
    store = new DomainStore(queue.entries());
    domains =
        new Domains(store, new DkimKeys(key, agreement, store, clock), queue::settings, clock);
    DnsResolver resolver =
        new DnsResolver(
            new DnsConfig(List.of(new HostPort("127.0.0.1", dns.port())), Duration.ofSeconds(5)),
            Runnable::run);
    verifier =
        new DomainVerifier(
            domains,
            () -> new AuthoritativeLookups(resolver, new AddressCheck(true, List.of(), List.of())),
            _ -> false,
            queue,
            clock);
    Await.until(
        Duration.ofMinutes(1), "secrets can be stored", () -> agreement.problem().isEmpty());
  }

  @AfterAll
  void stop() throws Exception {
    dns.close();
    queue.close();
  }

  private static String newKey() {
    return "-----BEGIN PRIVATE KEY-----\n"
        + Base64.getEncoder()
            .encodeToString(DkimKeyPair.generate(KeyAlgorithm.ED25519).privateKey())
        + "\n-----END PRIVATE KEY-----\n";
  }

  private List<String> selectors(String name) throws AccountException {
    return domains.get(name).keys().stream().map(DkimKey::selector).toList();
  }

  /** Stores the rows that a restore of an earlier release leaves, and returns the restored one. */
  private Domain restoredBesideKeyFile(String name) throws Exception {
    domains.importKey(name, "s1", fileKey, true);
    domains.addOwner(name, "shop:1", false);
    Domain restored = domains.get(name);
    queue.entries().delete(NAMES, name);
    days.incrementAndGet();
    domains.importKey(name, "s1", fileKey, true);
    domains.importKey(name, "s2", newKey(), true);
    queue.entries().put(NAMES, name, restored.id());
    return restored;
  }

  private Domain duplicate(String name) {
    return store.rows(name).stream().filter(store::isDuplicate).findFirst().orElseThrow();
  }

  @Test
  void i12_the_check_of_a_second_row_does_not_take_the_name() throws Exception {
    Domain restored = restoredBesideKeyFile("checked.example");
    days.incrementAndGet();
    assertThat(
            verifier.verify(duplicate("checked.example")).orElseThrow().stored().getCheckedMillis())
        .isPositive();
    assertThat(domains.get("checked.example").id()).isEqualTo(restored.id());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void two_rows_become_one_with_the_owner_and_all_keys(boolean nameWasTaken) throws Exception {
    String name = nameWasTaken + ".example";
    Domain restored = restoredBesideKeyFile(name);
    if (nameWasTaken) {
      queue.entries().put(NAMES, name, duplicate(name).id());
    }
    liveNodes = List.of("n1", "silent");
    try {
      verifier.verifyDue();
      assertThat(store.find(name).orElseThrow().accounts()).containsExactly("shop:1");
    } finally {
      liveNodes = List.of("n1");
    }
    verifier.verifyDue();
    assertThat(store.rows(name)).extracting(Domain::id).containsExactly(restored.id());
    assertThat(store.ofAccount("shop:1", name)).map(Domain::id).contains(restored.id());
    assertThat(selectors(name)).containsExactly("s1", "s2");
    assertThat(store.wasRemoved(name, "s1")).isFalse();
    for (DkimKey key : domains.get(name).keys()) {
      assertThat(domains.keys().signingKey(domains.get(name), key)).hasToString(key.recordName());
    }
  }

  @Test
  void i12_a_second_row_does_not_bring_back_a_removed_domain() throws Exception {
    restoredBesideKeyFile("removed.example");
    domains.remove("removed.example", false);
    assertThat(store.rows("removed.example")).isEmpty();

    Domain restored = restoredBesideKeyFile("earlier.example");
    store.edit("earlier.example", write -> write.delete(restored));
    verifier.verifyDue();
    assertThat(store.rows("earlier.example")).isEmpty();
    assertThat(store.named("earlier.example").orElseThrow().isRemoved()).isTrue();
  }

  @Test
  void a_domain_gets_its_key_when_secrets_can_be_stored_but_not_after_a_removal() throws Exception {
    liveNodes = List.of("n1", "silent");
    try {
      domains.addOwner("late.example", "shop:1", false);
      verifier.verifyDue();
      assertThat(selectors("late.example")).isEmpty();
    } finally {
      liveNodes = List.of("n1");
    }
    verifier.verifyDue();
    assertThat(selectors("late.example")).hasSize(1);

    domains.removeKey("late.example", selectors("late.example").getFirst());
    domains.addOwner("late.example", "blog:1", true);
    days.addAndGet(2);
    verifier.verifyDue();
    assertThat(selectors("late.example")).isEmpty();
  }

  @Test
  void a_key_file_is_imported_again_if_a_restore_has_replaced_its_domain(@TempDir Path files)
      throws Exception {
    Files.writeString(files.resolve("file.example.s1.pem"), fileKey);
    Files.setLastModifiedTime(files, FileTime.from(Instant.now().minus(Duration.ofHours(1))));
    KeyFiles imports = new KeyFiles(files, domains);
    imports.importNew();
    Domain imported = domains.get("file.example");
    List<EntryChange> deletions =
        List.of(
            NAMES.delete("file.example", 0),
            ROWS.delete(imported.id(), 0),
            SealedEntries.DKIM_KEY.namespace().delete(DomainStore.keyName(imported, "s1"), 0));
    queue.entries().overwrite(deletions);
    imports.importNew();
    domains.addOwner("file.example", "shop:1", false);
    verifier.verifyDue();
    assertThat(selectors("file.example")).containsExactly("s1");
  }

  @Test
  void a_key_file_does_not_bring_back_a_key_that_is_removed_during_its_import() throws Exception {
    AtomicBoolean first = new AtomicBoolean(true);
    store.<Exception>edit(
        "raced.example",
        write -> {
          if (first.getAndSet(false)) {
            write.requireNeverRemoved("s1");
            write.serializeClaimsOf("raced:1");
            domains.importKey("raced.example", "s1", fileKey, true);
            domains.remove("raced.example", true);
          } else {
            first.set(true);
          }
        });
    assertThat(first).as("the write was repeated").isTrue();
    assertThatThrownBy(() -> domains.importFile("raced.example", "s1", fileKey))
        .hasMessageStartingWith("this key was removed");
    assertThat(store.named("raced.example")).isEmpty();
  }

  @Test
  void i12_a_call_of_an_account_is_refused_if_the_domain_has_changed_hands_since_its_check()
      throws Exception {
    domains.importKey("sold.example", "s1", fileKey, true);
    Domain read = domains.addOwner("sold.example", "seller:1", false);
    domains.set(
        "sold.example",
        new OwnerChange(Optional.of(List.of("buyer:1")), List.of(), List.of(), false),
        Optional.empty(),
        "");
    assertThatThrownBy(() -> domains.rotateKeys(read)).hasMessageContaining("other owners now");
    assertThatThrownBy(() -> domains.removeOwn(read)).hasMessageContaining("other owners now");
    verifier.verify(read);
    assertThat(domains.get("sold.example").owners()).containsExactly("buyer:1");
    assertThat(selectors("sold.example")).containsExactly("s1");
  }
}
