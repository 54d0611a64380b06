package io.mailraft.security.join;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.mailraft.api.member.JoinRequest;
import io.mailraft.api.member.JoinResponse;
import io.mailraft.config.node.ClusterConfig;
import io.mailraft.config.node.PeerCertificateFiles;
import io.mailraft.config.value.HostPort;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.LoneQueue;
import io.mailraft.queue.Queue;
import io.mailraft.replication.raft.auth.NodeAdmission.RefusedException;
import io.mailraft.replication.raft.auth.PeerCertificates;
import io.mailraft.replication.raft.member.Member;
import io.mailraft.runtime.task.PeriodicTasks;
import io.mailraft.security.secrets.SecretsKey;
import io.mailraft.security.secrets.SecretsKeyAgreement;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Join tokens and the authority of the nodes, in a real control group. */
@InTier(Tier.CLUSTER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class JoinTokensTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final byte[] MACHINE = "key of a machine".getBytes(UTF_8);

  private static final HostPort ADDRESS = new HostPort("192.0.2.2", 7100);

  private final KeyPair machine = ClusterAuthority.newKeyPair();
  private final List<String> joined = new CopyOnWriteArrayList<>();
  private volatile Instant now = Instant.now();
  private Path directory;
  private Queue queue;
  private JoinTokens tokens;
  private ClusterAuthority authority;

  @BeforeAll
  void start(@TempDir Path temporary) throws Exception {
    directory = temporary;
    queue = LoneQueue.start(Files.createDirectory(directory.resolve("data")));
    SecretsKey key = SecretsKey.open(directory.resolve("secrets.key"));
    SecretsKeyAgreement agreement =
        new SecretsKeyAgreement("n1", key, false, queue.entries(), () -> List.of("n1"));
    tokens = new JoinTokens(queue.entries(), queue.members()::member, () -> now);
    authority = new ClusterAuthority(key, agreement, queue.entries(), () -> now);
    // The key-value store needs the format level of this version.
    Await.until(TIMEOUT, "secrets can be stored", () -> agreement.problem().isEmpty());
    authority.createIfMissing("example");
  }

  @AfterAll
  void stop() {
    queue.close();
  }

  private void assertRefused(byte[] secret, byte[] key, String message) {
    assertThatThrownBy(() -> tokens.use(secret, key, "n2", ADDRESS))
        .isInstanceOf(RefusedException.class)
        .hasMessageContaining(message);
  }

  @Test
  void a_token_admits_one_machine_which_can_repeat_its_request() throws Exception {
    byte[] secret = tokens.create(Duration.ofHours(1)).toByteArray();
    assertThat(queue.entries().list(JoinTokens.NAMESPACE, "", "", 10).toString())
        .doesNotContain(ByteString.copyFrom(secret).toString());
    tokens.check(secret);
    tokens.use(secret, MACHINE, "n2", ADDRESS);
    tokens.use(secret, MACHINE, "n2", ADDRESS);
    assertRefused(
        secret, "another key".getBytes(UTF_8), "another machine has used this join token");
    assertRefused("guess".getBytes(UTF_8), MACHINE, "unknown, was used, or has expired");
  }

  @Test
  void a_token_expires() throws Exception {
    byte[] secret = tokens.create(Duration.ofMinutes(5)).toByteArray();
    Instant before = now;
    now = before.plus(Duration.ofMinutes(5));
    assertRefused(secret, MACHINE, "the join token expired at ");
    var _ = tokens.create(Duration.ofMinutes(5));
    assertRefused(secret, MACHINE, "unknown, was used, or has expired");
    now = before;
  }

  private void assertNotAdmitted(Admission admission, JoinRequest request, String message) {
    assertThatThrownBy(() -> admission.admit(JoinProof.sign(request, machine), "192.0.2.2"))
        .isInstanceOf(RefusedException.class)
        .hasMessageContaining(message);
  }

  private Admission admission() throws Exception {
    return new Admission(
        new ClusterConfig(
            "example",
            1,
            ClusterConfig.REPLICAS,
            Map.of(),
            Optional.empty(),
            Optional.empty(),
            directory,
            Duration.ofSeconds(1),
            Duration.ofSeconds(5)),
        queue.members(),
        tokens,
        Optional.of(authority),
        SecretsKey.open(directory.resolve("secrets.key")),
        queue::formatLevel,
        (caller, node) -> joined.add(node + " from " + caller),
        () -> now);
  }

  private JoinRequest request() throws Exception {
    return JoinRequest.newBuilder()
        .setSecret(tokens.create(Duration.ofHours(1)))
        .setAddress("192.0.2.2:7100")
        .setPublicKey(ByteString.copyFrom(machine.getPublic().getEncoded()))
        .setVersion("0.0.9")
        .setLevel(queue.formatLevel())
        .setClockMillis(now.toEpochMilli())
        .build();
  }

  @Test
  void i12_a_used_token_needs_the_private_key_and_keeps_its_name_and_address() throws Exception {
    Admission admission = admission();
    JoinRequest request = request().toBuilder().setNode("mx").setAddress("192.0.2.40:7100").build();
    JoinRequest signed = JoinProof.sign(request, machine);
    assertThat(admission.admit(signed, "192.0.2.40").getSecretsKey()).isNotEmpty();
    assertThat(queue.members().member("mx").orElseThrow().keys())
        .containsExactly(PeerCertificates.fingerprint(machine.getPublic()));

    KeyPair publicOnly =
        new KeyPair(machine.getPublic(), ClusterAuthority.newKeyPair().getPrivate());
    for (JoinRequest forged :
        List.of(
            request,
            JoinProof.sign(request, publicOnly),
            signed.toBuilder().setReplaced("n1").build())) {
      assertThatThrownBy(() -> admission.admit(forged, "192.0.2.66"))
          .isInstanceOf(RefusedException.class)
          .hasMessageContaining("not signed with the private key");
    }
    String bound = "was used for node mx at 192.0.2.40:7100";
    assertNotAdmitted(admission, request.toBuilder().setNode("other").build(), bound);
    assertNotAdmitted(admission, request.toBuilder().setAddress("192.0.2.41:7100").build(), bound);
    // A refusal does not free the name of an admitted machine.
    assertNotAdmitted(admission, request.toBuilder().setReplaced("nobody").build(), "unknown node");
    assertNotAdmitted(admission, request.toBuilder().setNode("other").build(), bound);

    assertThat(queue.members().remove("mx", true)).isTrue();
    assertNotAdmitted(admission, request, "unknown, was used");
  }

  @Test
  void a_machine_needs_the_right_version_and_clock() throws Exception {
    Admission admission = admission();
    JoinRequest request = request();
    assertNotAdmitted(
        admission,
        request.toBuilder().setLevel(request.getLevel() - 1).build(),
        "version 0.0.9, which cannot read");
    assertNotAdmitted(
        admission,
        request.toBuilder().setClockMillis(now.toEpochMilli() + 61_000).build(),
        "the clock of this machine shows ");
    assertNotAdmitted(
        admission, request.toBuilder().setNode("n1").build(), "node n1 is a member already");

    // The refusals have not used up the token, and a repeated request has the same result.
    for (int i = 0; i < 2; i++) {
      JoinResponse response = admission.admit(JoinProof.sign(request, machine), "192.0.2.2");
      assertThat(response.getNode()).isEqualTo("n2");
      assertThat(response.getPeersMap()).containsKey("n1").containsEntry("n2", "192.0.2.2:7100");
      X509Certificate issued =
          ClusterAuthority.certificate(response.getCertificates(0).toByteArray());
      assertThat(issued.getPublicKey()).isEqualTo(machine.getPublic());
      assertThat(PeerCertificates.isFor(issued, "192.0.2.2")).isTrue();
    }
    assertThat(joined).contains("n2 from 192.0.2.2");

    // A machine that has lost its data gets its name again, but only on its address.
    Member first = queue.members().list().getFirst();
    JoinRequest returning =
        request.toBuilder()
            .setSecret(tokens.create(Duration.ofHours(1)))
            .setReplaced(first.name())
            .setAddress(first.address().toString())
            .build();
    assertThat(admission.admit(JoinProof.sign(returning, machine), "127.0.0.1").getNode())
        .isEqualTo("n1");
    assertNotAdmitted(
        admission,
        returning.toBuilder()
            .setSecret(tokens.create(Duration.ofHours(1)))
            .setNode("n1")
            .setAddress("192.0.2.3:7100")
            .build(),
        "node n1 has the address");
    assertThat(queue.members().list())
        .contains(first.withKeys(Set.of(PeerCertificates.fingerprint(machine.getPublic()))));

    // n1 is active, and n2 is not.
    tokens.deleteUsed("n1");
    tokens.deleteUsed("n2");
    assertNotAdmitted(admission, returning, "unknown, was used");
    tokens.check(request.getSecret().toByteArray());
    assertMachinesCanJoinTogether(admission, request);
  }

  private void assertMachinesCanJoinTogether(Admission admission, JoinRequest request)
      throws Exception {
    List<Callable<String>> machines = new ArrayList<>();
    for (int number = 10; number < 18; number++) {
      JoinRequest own =
          request.toBuilder()
              .setSecret(tokens.create(Duration.ofHours(1)))
              .setAddress("192.0.2." + number + ":7100")
              .build();
      machines.add(() -> admission.admit(JoinProof.sign(own, machine), "192.0.2.2").getNode());
    }
    Set<String> names = new TreeSet<>();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (Future<String> name : threads.invokeAll(machines)) {
        names.add(name.get());
      }
    }
    assertThat(names).hasSameSizeAs(machines);
  }

  @Test
  void a_token_with_a_typing_error_is_recognized() {
    JoinToken token =
        new JoinToken(
            ByteString.copyFromUtf8("secret"),
            ByteString.copyFromUtf8("authority"),
            List.of(new HostPort("192.0.2.1", 7100), new HostPort("2001:db8::1", 7100)),
            Set.of("0a1b", "2c3d"),
            true);
    String text = token.text();
    assertThat(text).matches("mailraft-join-[A-Za-z0-9_-]+");
    assertThat(JoinToken.parse(text)).isEqualTo(token);
    assertThat(token.toString()).doesNotContain("secret");
    // The last character has bits without a meaning.
    for (int i = 0; i < text.length() - 1; i++) {
      char other = text.charAt(i) == 'x' ? 'y' : 'x';
      String wrong = text.substring(0, i) + other + text.substring(i + 1);
      String incomplete = text.substring(0, i);
      assertThatThrownBy(() -> JoinToken.parse(wrong)).isInstanceOf(IllegalArgumentException.class);
      assertThatThrownBy(() -> JoinToken.parse(incomplete))
          .isInstanceOf(IllegalArgumentException.class);
    }
  }

  @Test
  void an_error_does_not_end_the_renewal_of_the_certificate_silently() throws Exception {
    Error error = new NoClassDefFoundError("sample");
    CompletableFuture<Throwable> fatal = new CompletableFuture<>();
    CertificateRenewal renewal =
        new CertificateRenewal(
            "n1",
            PeerCertificateFiles.issued(directory),
            authority,
            directory.resolve("unused.key"),
            new HostPort("127.0.0.1", 7100),
            () -> {
              throw error;
            },
            () -> now);
    try (PeriodicTasks tasks =
        new PeriodicTasks((_, cause) -> fatal.complete(cause), PeriodicTasks.Observer.NONE)) {
      renewal.start(tasks, () -> true);
      assertThat(fatal.get(60, TimeUnit.SECONDS)).isSameAs(error);
    }
  }

  private static List<String> problems(PeerCertificates certificates, Instant time) {
    return certificates.expiries().stream()
        .flatMap(expiry -> expiry.problem(time).stream())
        .map(problem -> problem.severity().label() + ": " + problem.text())
        .toList();
  }

  @Test
  void a_certificate_is_renewed_in_time_and_for_a_new_address() throws Exception {
    PeerCertificateFiles files = PeerCertificateFiles.issued(directory);
    AtomicReference<HostPort> address = new AtomicReference<>(new HostPort("127.0.0.1", 7100));
    Path key = directory.resolve("copied.key");
    Instant before = now;
    CertificateRenewal renewal =
        new CertificateRenewal(
            "n1", files, authority, key, new HostPort("127.0.0.1", 7100), address::get, () -> now);
    renewal.renewIfNeeded("127.0.0.1");
    assertThat(key).hasSameTextualContentAs(directory.resolve("secrets.key"));
    PeerCertificates certificates = PeerCertificates.open(files);
    X509Certificate first = certificates.certificate();
    assertThat(certificates.authorities())
        .containsExactly(PeerCertificates.fingerprint(authority.certificate().orElseThrow()));
    now = before.plus(Duration.ofDays(29));
    renewal.renewIfNeeded("127.0.0.1");
    certificates.reload();
    assertThat(certificates.certificate()).isEqualTo(first);

    assertThat(problems(certificates, before.plus(Duration.ofDays(60)))).isEmpty();
    String subject = "The certificate " + files.certificate() + " for connections between nodes";
    assertThat(problems(certificates, before.plus(Duration.ofDays(73))))
        .containsExactly("warning: " + subject + " expires at " + first.getNotAfter().toInstant());
    assertThat(problems(certificates, before.plus(Duration.ofDays(91))))
        .containsExactly("critical: " + subject + " expired at " + first.getNotAfter().toInstant());

    // The first run of the task still sees the old time, as after a start with a wrong clock.
    CountDownLatch firstRun = new CountDownLatch(1);
    InstantSource corrected =
        () -> {
          Instant time = now;
          firstRun.countDown();
          return time;
        };
    try (PeriodicTasks tasks = new PeriodicTasks()) {
      HostPort same = new HostPort("127.0.0.1", 7100);
      new CertificateRenewal("n1", files, authority, key, same, () -> same, corrected)
          .start(tasks, () -> true);
      assertThat(firstRun.await(60, TimeUnit.SECONDS)).isTrue();
      now = before.plus(Duration.ofDays(31));
      Await.until(
          TIMEOUT, "the renewal", () -> !PeerCertificates.open(files).certificate().equals(first));
    }
    certificates.reload();
    X509Certificate second = certificates.certificate();
    assertThat(second.getPublicKey()).isEqualTo(first.getPublicKey());
    assertThat(second.getNotAfter().toInstant()).isAfter(before.plus(Duration.ofDays(120)));

    renewal.renewIfNeeded("mx.example.com");
    certificates.reload();
    assertThat(PeerCertificates.isFor(second, "mx.example.com")).isFalse();
    assertThat(PeerCertificates.isFor(certificates.certificate(), "mx.example.com")).isTrue();
    assertThat(PeerCertificates.isFor(certificates.certificate(), "127.0.0.1")).isTrue();
    now = before;
  }
}
