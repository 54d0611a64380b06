package io.mailraft.node.access;

import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static io.mailraft.security.acme.StrictAuthority.Step.FINALIZE;
import static io.mailraft.security.acme.StrictAuthority.Step.ISSUANCE;
import static io.mailraft.security.acme.StrictAuthority.Step.NEW_ORDER;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.admin.AcmeInfo;
import io.mailraft.api.admin.CertificatesGrpc;
import io.mailraft.api.admin.ListCertificatesRequest;
import io.mailraft.api.admin.ListCertificatesResponse;
import io.mailraft.api.admin.RenewCertificateRequest;
import io.mailraft.api.client.AdminException;
import io.mailraft.config.value.HostPort;
import io.mailraft.demo.FreePorts;
import io.mailraft.demo.PeerCertificate;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.TestNode;
import io.mailraft.security.acme.StrictAuthority;
import io.mailraft.security.acme.StrictAuthority.Issued;
import io.mailraft.security.acme.StrictAuthority.Problem;
import io.mailraft.security.acme.StrictAuthority.Step;
import io.mailraft.security.acme.StrictAuthority.Validation;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SNIServerName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which names the certificate has, also if the authority refuses some of them. */
@InTier(Tier.CLUSTER)
class AcmeNamesTest {
  private static final String OWN = "mx1.example.com";
  private static final String SHARED = "mail.example.com";
  private static final String NEW = "new.example.com";

  @TempDir Path directory;
  private volatile Duration clockOffset = Duration.ZERO;
  private StrictAuthority authority;
  private TestNode node;

  @BeforeEach
  void start() throws Exception {
    authority = new StrictAuthority(this::now);
    PeerCertificate files =
        PeerCertificate.make(directory.resolve("tls"), List.of("*.example.org"));
    String tls =
        "tls: { certificate: '%s', key: '%s' }".formatted(files.certificate(), files.key());
    node =
        TestNode.in(directory.resolve("node"))
            .clock(this::now)
            .node("acme: { acceptTerms: true, directory: '%s' }".formatted(authority.directory()))
            .smtp("name: smtps, hostname: %s, tls: { acme: true, implicit: true }".formatted(OWN))
            .smtp("name: local, hostname: localhost, tls: { acme: true }")
            .smtp("name: plain, hostname: internal.example.com")
            .smtp("name: wildcard, hostname: a.example.org, " + tls)
            .smtp("name: deep, hostname: a.b.example.org, " + tls)
            .start(
                """
                acmeListener: { listen: '127.0.0.1:%d' }
                unsubscribeListener: { $LISTEN, tls: { acme: true } }
                """
                    .formatted(FreePorts.free(1).getFirst()));
    awaitNewest(OWN);
  }

  @AfterEach
  void stop() throws IOException {
    try (var _ = authority;
        var _ = node) {
      // Closes both, also after a failure.
    }
  }

  private Instant now() {
    return Instant.now().plus(clockOffset);
  }

  @Test
  void no_document_and_no_failure_takes_a_served_name_away() throws Exception {
    node.awaitProblem("lacks the host name a.b.example.org");
    assertThat(node.problems())
        .filteredOn(problem -> problem.contains("lacks the host name"))
        .singleElement()
        .asString()
        .endsWith("cannot connect to smtp deep");

    String links = "links.example.com";
    node.apply(
        section(List.of(SHARED)) + "unsubscribe: { url: 'https://%s/u' }\n".formatted(links));
    awaitNewest(OWN, SHARED, links);
    int count = authority.issued().size();
    assertThat(authority.issued().getLast().replaced()).isEqualTo(count - 1);
    for (String older : List.of("", section(List.of()), section(List.of(SHARED)))) {
      node.apply(older);
      assertThat(renew(true).getError()).isEmpty();
      assertThat(authority.issued()).hasSize(count);
    }

    assertGeneralFaultsKeepTheCertificate();

    // The shared name fails at the renewal, and its certificate stays for it.
    authority.fail(SHARED, Validation.INVALID);
    clockOffset = Duration.ofDays(61);
    awaitNewest(OWN);
    node.awaitProblem("fails for " + SHARED + ": " + SHARED + ": validation failed");
    node.apply(section(List.of(SHARED, NEW)));
    awaitNewest(OWN, NEW);
    node.stop();
    node.start();
    for (HostPort listener :
        List.of(
            node.config().smtp().getFirst().listen(),
            node.config().unsubscribeListener().orElseThrow().listen())) {
      assertThat(served(listener, SHARED)).contains(SHARED);
      assertThat(served(listener, NEW)).contains(NEW);
      assertThat(served(listener)).contains(OWN, SHARED);
    }

    clockOffset = Duration.ofDays(91);
    await("the expired certificate is gone", () -> list().getCertificatesCount() == 2);
    assertThat(served(node.config().smtp().getFirst().listen(), SHARED)).doesNotContain(SHARED);
    awaitEnd();
    assertThat(authority.issued()).hasSize(count + 3);

    authority.acceptAll();
    clockOffset = Duration.ofDays(92);
    awaitNewest(OWN, SHARED, NEW);
    node.awaitNoProblem("The order of the certificate");
  }

  private void assertGeneralFaultsKeepTheCertificate() throws Exception {
    List<Issued> before = authority.issued();
    authority.fail(SHARED, Validation.INTERNAL_ERROR);
    assertThat(renew(false).getError()).isEqualTo("validation failed: serverInternal");
    assertFailsWholly(ISSUANCE, 1, new Problem(500, "serverInternal", "no timestamps"));
    assertFailsWholly(NEW_ORDER, 1, new Problem(503, "rateLimited", "busy"));
    assertFailsWholly(NEW_ORDER, 1, new Problem(429, "rateLimited", "account has its limit"));
    assertFailsWholly(NEW_ORDER, 1, new Problem(403, "unauthorized", "account is blocked"));
    assertFailsWholly(NEW_ORDER, 2, new Problem(429, "rateLimited", "limit of this set"));
    assertFailsWholly(FINALIZE, 1, new Problem(400, "badCSR", "bad key"));
    assertThat(authority.issued()).isEqualTo(before);
    authority.acceptAll();
    assertThat(renew(true).getError()).isEmpty();
  }

  private void assertFailsWholly(Step step, int namesMin, Problem problem) throws Exception {
    authority.acceptAll();
    authority.refuse(step, names -> Optional.of(problem).filter(_ -> names.size() >= namesMin));
    assertThat(renew(false).getError()).isEqualTo(problem.detail());
  }

  @Test
  void a_refused_name_never_delays_the_others() throws Exception {
    Set<String> good = new HashSet<>(Set.of(OWN));

    // Boulder names a single name only in its text, and several in subproblems.
    refuseOrder("a.internal", 400, "rejectedIdentifier", "not for \"a.internal\": no such suffix");
    authority.refuse(
        NEW_ORDER,
        "b.internal",
        new Problem(400, "rejectedIdentifier", "two", List.of("b.internal", "c.internal")));
    refuseOrder("odd.example.com", 400, "malformed", "a name is redundant");
    refuseOrder("type.example.com", 400, "unsupportedIdentifier", "not this type");
    refuseOrder("paused.example.com", 429, "rateLimited", "paused.example.com and maybe others");
    // The text has a name of the order, but not the one that the limit concerns.
    refuseOrder("a.example.net", 429, "rateLimited", "too many for \"example.com\"");
    assertOnlyRefused(
        good,
        List.of("example.com", "x".repeat(63) + ".example.com"),
        List.of(
            "a.internal",
            "b.internal",
            "c.internal",
            "odd.example.com",
            "type.example.com",
            "paused.example.com",
            "a.example.net"));
    assertThat(authority.issued()).hasSize(2);
    assertThat(authority.requested()).hasSizeLessThan(30);

    // Each name has its own wait: two minutes, or until Retry-After.
    int requests = authority.requested().size();
    authority.acceptAll();
    clockOffset = Duration.ofMinutes(3);
    await("the retry", () -> newest().contains("a.internal"));
    assertThat(authority.requested().subList(requests, authority.requested().size()))
        .noneMatch(names -> names.contains("paused.example.com"));

    authority.refuse(
        FINALIZE, "caa.example.com", new Problem(403, "caa", "no", List.of("caa.example.com")));
    authority.refuse(FINALIZE, "csr.example.com", new Problem(400, "badCSR", "unusable"));
    authority.refuse(ISSUANCE, "late.example.com", new Problem(403, "unauthorized", "denied"));
    assertOnlyRefused(
        good, List.of(SHARED), List.of("caa.example.com", "csr.example.com", "late.example.com"));

    int limit = good.size() + 1;
    authority.refuse(
        NEW_ORDER,
        names ->
            Optional.of(new Problem(400, "malformed", "too many"))
                .filter(_ -> names.size() > limit));
    assertOnlyRefused(good, List.of("a.example.com"), List.of("one-too-many.example.com"));

    authority.acceptAll();
    List<String> failing = new ArrayList<>();
    for (Validation result : Validation.values()) {
      if (result != Validation.INTERNAL_ERROR) {
        failing.add("v" + failing.size() + ".example.com");
        authority.fail(failing.getLast(), result);
      }
    }
    apply(good, List.of(NEW), failing);
    await("a name stays pending", () -> authority.stuckPolls() > 1);
    clockOffset = clockOffset.plusSeconds(70);
    assertRefused(good, failing);
  }

  private void refuseOrder(String name, int status, String type, String detail) {
    authority.refuse(NEW_ORDER, name, new Problem(status, type, detail));
  }

  private void assertOnlyRefused(Set<String> good, List<String> added, List<String> refused)
      throws Exception {
    apply(good, added, refused);
    assertRefused(good, refused);
  }

  private void apply(Set<String> good, List<String> added, List<String> refused) throws Exception {
    good.addAll(added);
    node.apply(section(Stream.concat(refused.stream(), good.stream().sorted()).toList()));
  }

  private void assertRefused(Set<String> good, List<String> refused) throws Exception {
    awaitNewest(good.toArray(String[]::new));
    assertThat(List.of(list().getAcme().getError().split("; ", -1)))
        .map(part -> part.substring(0, part.indexOf(':')))
        .containsExactlyInAnyOrderElementsOf(refused);
  }

  private String section(List<String> names) {
    return "acme: { names: %s, acceptTerms: true, directory: '%s' }\n"
        .formatted(names, authority.directory());
  }

  private Set<String> newest() {
    return authority.issued().isEmpty() ? Set.of() : authority.issued().getLast().names();
  }

  private void awaitNewest(String... names) throws Exception {
    await("a certificate for " + List.of(names), () -> newest().equals(Set.of(names)));
    awaitEnd();
  }

  private void awaitEnd() throws Exception {
    await("the end of the attempt", () -> !list().getAcme().getOrdering());
  }

  private AcmeInfo renew(boolean onlyIfNeeded) throws Exception {
    var request = RenewCertificateRequest.newBuilder().setOnlyIfNeeded(onlyIfNeeded).build();
    var _ = node.admin().call(CertificatesGrpc.getRenewCertificateMethod(), request, TIMEOUT);
    awaitEnd();
    return list().getAcme();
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

  /** Returns the names of the certificate that a client gets. */
  private static Set<String> served(HostPort listener, String... serverNames) throws Exception {
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, new TrustManager[] {new AnyCertificate()}, null);
    try (var socket =
        (SSLSocket) context.getSocketFactory().createSocket(listener.host(), listener.port())) {
      SSLParameters parameters = socket.getSSLParameters();
      parameters.setServerNames(
          Stream.of(serverNames).<SNIServerName>map(SNIHostName::new).toList());
      socket.setSSLParameters(parameters);
      socket.startHandshake();
      return ((X509Certificate) socket.getSession().getPeerCertificates()[0])
          .getSubjectAlternativeNames().stream()
              .map(name -> String.valueOf(name.get(1)))
              .collect(Collectors.toSet());
    }
  }

  /** The certificates are valid only in the simulated time. */
  private static final class AnyCertificate implements X509TrustManager {
    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) {}

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) {}

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return new X509Certificate[0];
    }
  }

  private static void await(String what, Await.Condition condition) throws Exception {
    Await.until(TIMEOUT, what, condition);
  }
}
