package io.mailraft.delivery.reach;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.node.DnsConfig;
import io.mailraft.config.value.HostPort;
import io.mailraft.delivery.dns.DnsResolver;
import io.mailraft.demo.FakeDnsServer;
import io.mailraft.demo.cluster.Await;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ForkJoinPool;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.xbill.DNS.Type;

/** The evidence from which a node concludes that its name servers do not work. */
class ResolverCheckTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final FakeDnsServer server = FakeDnsServer.start();
  private final DnsResolver dns =
      new DnsResolver(
          new DnsConfig(List.of(new HostPort("127.0.0.1", server.port())), TIMEOUT),
          ForkJoinPool.commonPool());
  private final ResolverCheck check = new ResolverCheck(dns);
  private long nanos = System.nanoTime();

  ResolverCheckTest() throws IOException {}

  @AfterEach
  void stop() throws IOException {
    server.close();
  }

  private boolean isSickAfterNextCheck() {
    nanos += ConnectionCheck.INTERVAL.toNanos();
    check.check(nanos);
    return check.fault().isPresent();
  }

  @Test
  void i14_a_node_is_sick_while_all_lookups_fail() throws Exception {
    server.servfail(".").servfail("example.org");
    check.onFailure("example.org", System.nanoTime());
    Await.until(TIMEOUT, "sick", this::isSickAfterNextCheck);
    assertThat(check.fault().orElseThrow()).contains("127.0.0.1", "SERVFAIL");
    server.forget(".");
    Await.until(TIMEOUT, "recovered", () -> !isSickAfterNextCheck());
  }

  @Test
  void a_node_recovers_although_its_name_server_never_answers_for_the_root_zone() throws Exception {
    server.servfail(".").servfail("example.org");
    check.onFailure("example.org", System.nanoTime());
    Await.until(TIMEOUT, "sick", this::isSickAfterNextCheck);
    server.forget("example.org");
    Await.until(TIMEOUT, "recovered", () -> !isSickAfterNextCheck());
  }

  @Test
  void a_failing_domain_does_not_make_a_node_sick_even_without_the_root_zone() throws Exception {
    server.servfail(".").mx("example.net", 10, "mx.example.net");
    dns.lookup("example.net", Type.MX).join();
    long failedNanos = System.nanoTime();
    check.onFailure("example.org", failedNanos);
    assertThat(isSickAfterNextCheck()).isFalse();
    Await.until(
        TIMEOUT, "tested", () -> dns.lastAnswered().orElseThrow().nanos() - failedNanos > 0);
    for (int i = 0; i < 10; i++) {
      assertThat(isSickAfterNextCheck()).isFalse();
    }
    assertThat(server.queries("example.net")).as("one test").isEqualTo(2);
  }
}
