package io.mailraft.node.access;

import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.api.admin.AcmeInfo;
import io.mailraft.api.admin.CertificateInfo;
import io.mailraft.api.admin.CertificatesGrpc;
import io.mailraft.api.admin.ListCertificatesRequest;
import io.mailraft.api.admin.ListCertificatesResponse;
import io.mailraft.api.admin.ListProblemsRequest;
import io.mailraft.api.admin.Problem;
import io.mailraft.api.admin.RenewCertificateRequest;
import io.mailraft.api.admin.TrafficGrpc;
import io.mailraft.api.client.AdminException;
import io.mailraft.config.MailraftConfig;
import io.mailraft.config.value.HostPort;
import io.mailraft.demo.FreePorts;
import io.mailraft.demo.PeerCertificate;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.node.rig.TestNode;
import io.mailraft.testkit.PebbleProcess;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One node orders its certificate from Pebble. */
@Needs({Prerequisite.PEBBLE, Prerequisite.OPENSSL, Prerequisite.CURL, Prerequisite.SWAKS})
class AcmeTest {
  private static final String SHARED = "mail.example.com";
  private static final String OWN = "n2.example.com";
  private static final String ERROR =
      "{\"type\":\"urn:ietf:params:acme:error:%s\",\"detail\":\"%s\"}";

  @TempDir Path directory;
  private volatile Duration clockOffset = Duration.ZERO;
  private int challengePort;
  private PebbleProcess pebble;
  private TestNode node;

  @BeforeEach
  void startPebble() throws Exception {
    challengePort = FreePorts.free(1).getFirst();
    pebble = PebbleProcess.start(directory.resolve("pebble"), challengePort, Duration.ofDays(90));
  }

  @AfterEach
  void stop() throws IOException {
    try (var _ = pebble;
        var _ = node) {
      // Closes both, also after a failure.
    }
  }

  private TestNode.Builder builder() {
    return TestNode.in(directory.resolve("node"))
        .clock(() -> Instant.now().plus(clockOffset))
        .node("authorities: '%s'".formatted(pebble.authority()))
        .smtp("name: submission, tls: { acme: true }, auth: { allowPlaintext: false }");
  }

  private void start(TestNode.Builder builder, String sections) throws Exception {
    node =
        builder.start(
            "acmeListener: { listen: '127.0.0.1:%d' }\n".formatted(challengePort) + sections);
  }

  @Test
  void all_listeners_get_the_certificate_after_a_failed_order_and_keep_it() throws Exception {
    start(
        builder()
            .smtp("name: smtps, tls: { acme: true, implicit: true }")
            .http("tls: { acme: true }"),
        """
        reportListener: { $LISTEN, tls: { acme: true } }
        consoleListener: { $LISTEN, tls: { acme: true } }
        unsubscribeListener: { $LISTEN, tls: { acme: true } }
        """
            + pebble.section(SHARED));
    node.setAccount(TestNode.account("shop", "example.com"));

    // The name has no address yet.
    Problem problem = awaitProblem("The order of the certificate");
    assertThat(problem.getSeverity()).isEqualTo("critical");
    assertThat(problem.getCause()).startsWith(SHARED + ": ").contains("resolve");
    assertThat(submit()).doesNotContain("235 ").contains("TLS startup failed");
    assertThat(run("swaks", "--server", submission().toString(), "--quit-after", "EHLO"))
        .contains("STARTTLS")
        .doesNotContain("AUTH");
    AcmeInfo failed = list().getAcme();
    node.stop();
    node.start();
    assertThat(list().getAcme()).as("the wait survives a restart").isEqualTo(failed);
    assertThat(list().getCertificates(0).getTemporary()).isTrue();

    pebble.dns().address(SHARED, "127.0.0.1");
    renewDuringSession();
    assertThat(submit()).contains("235 ", "queued as");
    assertAllListenersAreTrusted();
    await("no problem is left", () -> problems().isEmpty());
    assertThat(run("curl", "-si", "http://127.0.0.1:" + challengePort + "/metrics"))
        .startsWith("HTTP/1.1 404");

    CertificateInfo issued = list().getCertificates(0);
    assertThat(issued.getNamesList()).containsExactly(SHARED);
    assertThat(issued.getListenersList()).hasSize(6);
    node.stop();
    node.start();
    assertThat(handshake(submission(), "-starttls", "smtp")).contains("Verification: OK");
    renew(true);
    assertThat(list().getCertificates(0)).isEqualTo(issued);
    assertThat(pebble.requests(PebbleProcess.NEW_ORDER)).isEqualTo(2);
  }

  private void renewDuringSession() throws Exception {
    String address = node.config().smtp().get(1).listen().toString();
    Process client =
        new ProcessBuilder("openssl", "s_client", "-quiet", "-connect", address).start();
    try {
      assertThat(client.inputReader().readLine()).startsWith("220 ");
      assertThat(renew(true).getError()).isEmpty();
      client.outputWriter().append("NOOP\r\n").flush();
      assertThat(client.inputReader().readLine()).startsWith("250 ");
    } finally {
      client.destroyForcibly();
    }
  }

  private void assertAllListenersAreTrusted() throws Exception {
    MailraftConfig config = node.config();
    assertThat(handshake(config.smtp().get(1).listen())).contains("Verification: OK");
    assertThat(handshake(config.reportListener().orElseThrow().listen(), "-starttls", "smtp"))
        .contains("Verification: OK");
    for (HostPort https :
        List.of(
            config.http().listen(),
            config.consoleListener().orElseThrow().listen(),
            config.unsubscribeListener().orElseThrow().listen())) {
      String host = SHARED + ":" + https.port();
      String root = pebble.root().toString();
      assertThat(
              run(
                  "curl",
                  "-Ssi",
                  "--cacert",
                  root,
                  "--resolve",
                  host + ":127.0.0.1",
                  "https://" + host))
          .startsWith("HTTP/");
    }
  }

  @Test
  void renewals_continue_through_months_with_a_dead_name_and_a_deactivated_account()
      throws Exception {
    pebble.dns().address(SHARED, "127.0.0.1").address(OWN, "127.0.0.1");
    start(builder(), pebble.section(SHARED, OWN));
    await("the first certificate", () -> !list().getCertificates(0).getTemporary());
    long end = list().getCertificates(0).getNotAfterMillis();
    assertThat(Duration.ofMillis(end - list().getAcme().getNextAttemptMillis()))
        .isBetween(Duration.ofDays(30).minusMinutes(1), Duration.ofDays(30));

    // The new account has no authorizations that Pebble could use again.
    pebble.answerOnce(
        PebbleProcess.ACCOUNT, 403, "", ERROR.formatted("unauthorized", "deactivated"));
    pebble.dns().forget(OWN);
    clockOffset = Duration.ofDays(61);
    Problem problem = awaitProblem("The order of the certificate");
    assertThat(problem.getSeverity()).isEqualTo("warning");
    assertThat(problem.getCause()).startsWith(OWN + ": ");
    await("the renewal", () -> list().getCertificatesCount() == 2);
    assertThat(list().getCertificates(0).getNamesList()).contains(OWN);
    assertThat(list().getCertificates(1).getNamesList()).containsExactly(SHARED);
    assertThat(list().getAcme().getError()).startsWith(OWN + ": ");
    assertThat(renew(true).getError()).startsWith(OWN + ": ");
    assertThat(pebble.requests(PebbleProcess.FINALIZE)).isEqualTo(2);

    pebble.dns().address(OWN, "127.0.0.1");
    clockOffset = clockOffset.plusHours(1);
    await("one certificate for both", () -> list().getCertificatesCount() == 1);
    assertThat(list().getCertificates(0).getNamesList()).containsExactlyInAnyOrder(SHARED, OWN);
    // By this clock, the new certificate is already due.
    assertThat(list().getAcme().getOrdering()).isFalse();
    assertThat(list().getAcme().getError()).isEmpty();
    assertThat(pebble.requests(PebbleProcess.FINALIZE)).isEqualTo(3);
  }

  @Test
  void the_authority_can_delay_an_order_and_advise_a_renewal() throws Exception {
    pebble.dns().address(SHARED, "127.0.0.1");
    pebble.answerOnce(
        PebbleProcess.FINALIZE,
        429,
        "Retry-After: 36000\r\n",
        ERROR.formatted("rateLimited", "too many"));
    start(builder(), pebble.section(SHARED));
    await("the refusal", () -> list().getAcme().getError().equals("too many"));
    assertThat(Instant.ofEpochMilli(list().getAcme().getNextAttemptMillis()))
        .isAfter(Instant.now().plus(Duration.ofHours(9)));
    assertThat(renew(true).getError()).isEmpty();
    assertThat(pebble.requests(PebbleProcess.NEW_ORDER)).as("the order is continued").isOne();

    // This version of Pebble has no renewal information. A new leader asks for it at once.
    node.stop();
    String directoryJson = "{\"renewalInfo\":\"%s\"}".formatted(pebble.url("/ari"));
    pebble.answerOnce("/dir", 200, "Cache-Control: max-age=600\r\n", directoryJson);
    pebble.answerOnce(
        "/ari/",
        200,
        "",
        "{\"suggestedWindow\":{\"start\":\"2020-01-01T00:00:00Z\",\"end\":\"2020-01-02T00:00:00Z\"}}");
    node.start();
    await(
        "the early renewal",
        () -> pebble.requests(PebbleProcess.DOWNLOAD) == 2 && !list().getAcme().getOrdering());
    assertThat(list().getAcme().getError()).isEmpty();
  }

  @Test
  void a_missing_section_a_used_port_and_a_damaged_file_are_visible() throws Exception {
    pebble.dns().address(SHARED, "127.0.0.1");
    PeerCertificate files = PeerCertificate.make(directory.resolve("tls"), List.of("example.org"));
    start(
        builder()
            .http(
                "tls: { certificate: '%s', key: '%s' }"
                    .formatted(files.certificate(), files.key())),
        "");
    assertThat(awaitProblem("No certificate is ordered for smtp submission").getSeverity())
        .isEqualTo("critical");
    assertThatThrownBy(() -> renew(false)).hasMessageContaining("no section acme");

    pebble.answerOnce("/dir", 503, "", ERROR.formatted("serverInternal", "maintenance"));
    try (var _ = new ServerSocket(challengePort, 0, InetAddress.getLoopbackAddress())) {
      node.apply(pebble.section(SHARED));
      Files.writeString(files.certificate(), "damaged");
      assertThat(awaitProblem("Cannot answer the challenges").getCause())
          .contains("address in use");
      await("the refusal", () -> list().getAcme().getError().equals("maintenance"));
    }
    assertThat(renew(true).getError()).isEmpty();
    await(
        "the failed reload",
        () -> list().getCertificatesList().stream().anyMatch(each -> !each.getError().isEmpty()));
    assertThat(list().getCertificatesList())
        .filteredOn(each -> !each.getError().isEmpty())
        .singleElement()
        .satisfies(each -> {
          assertThat(each.getSource()).isEqualTo(files.certificate().toString());
          assertThat(each.getNamesList()).containsExactly("example.org");
        });

    node.apply("");
    assertThat(list().getAcme().getDirectory()).isEqualTo(pebble.url("/dir"));
    assertThat(handshake(submission(), "-starttls", "smtp")).contains("Verification: OK");
  }

  private HostPort submission() {
    return node.config().smtp().getFirst().listen();
  }

  /** Sends a message with a password, if the certificate has a trusted issuer. */
  private String submit() throws Exception {
    return run(
        "swaks",
        "--server=" + submission(),
        "--tls",
        "--tls-verify",
        "--tls-ca-path=" + pebble.root(),
        "--auth=PLAIN",
        "--auth-user=shop",
        "--auth-password=" + TestNode.PASSWORD,
        "--from=a@example.com",
        "--to=b@example.net");
  }

  private String handshake(HostPort address, String... options) throws Exception {
    List<String> command = new ArrayList<>(List.of("openssl", "s_client", "-brief"));
    command.addAll(List.of("-connect", address.toString(), "-verify_hostname", SHARED));
    command.addAll(List.of("-CAfile", pebble.root().toString()));
    command.addAll(List.of(options));
    return run(command.toArray(String[]::new));
  }

  private static String run(String... command) throws Exception {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    process.getOutputStream().close();
    return new String(process.getInputStream().readAllBytes(), UTF_8);
  }

  private ListCertificatesResponse list() {
    try {
      return node.admin()
          .call(
              CertificatesGrpc.getListCertificatesMethod(),
              ListCertificatesRequest.getDefaultInstance(),
              TIMEOUT);
    } catch (AdminException e) {
      throw new AssertionError(e);
    }
  }

  private AcmeInfo renew(boolean onlyIfNeeded) throws Exception {
    var request = RenewCertificateRequest.newBuilder().setOnlyIfNeeded(onlyIfNeeded).build();
    var _ = node.admin().call(CertificatesGrpc.getRenewCertificateMethod(), request, TIMEOUT);
    await("the end of the attempt", () -> !list().getAcme().getOrdering());
    return list().getAcme();
  }

  private List<Problem> problems() {
    try {
      return node
          .admin()
          .call(
              TrafficGrpc.getListProblemsMethod(),
              ListProblemsRequest.getDefaultInstance(),
              TIMEOUT)
          .getProblemsList()
          .stream()
          .filter(problem -> problem.getKind().equals("certificate"))
          .toList();
    } catch (AdminException e) {
      throw new AssertionError(e);
    }
  }

  private Problem awaitProblem(String text) throws Exception {
    List<Problem> found = new ArrayList<>();
    await(
        text,
        () -> found.addAll(problems().stream().filter(it -> it.getText().contains(text)).toList()));
    return found.getFirst();
  }

  private static void await(String what, Await.Condition condition) throws Exception {
    Await.until(TIMEOUT, what, condition);
  }
}
