package io.mailraft.delivery.engine.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.UnixOperatingSystemMXBean;
import io.mailraft.config.node.DnsConfig;
import io.mailraft.config.value.HostPort;
import io.mailraft.delivery.engine.rig.Rig;
import io.mailraft.demo.FakeDnsServer;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** Number of sockets for lookups that get no answer. */
@InTier(Tier.STRESS)
@Isolated("counts the descriptors of the process, and keeps dnsjava's only thread busy")
class DnsSocketsTest {
  /** Long enough that the lookups of the first domain still wait at the last one. */
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  @Test
  void i13_many_hosts_of_one_preference_with_silent_name_servers_do_not_use_up_the_sockets()
      throws Exception {
    try (FakeDnsServer dns = FakeDnsServer.start();
        Rig rig =
            Rig.byMx(25, dns.port())
                .dns(new DnsConfig(List.of(new HostPort("127.0.0.1", dns.port())), TIMEOUT))
                .connections(400)
                .start()) {
      UnixOperatingSystemMXBean system =
          (UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
      long before = system.getOpenFileDescriptorCount();
      long most = 0;
      for (int i = 0; i < 60; i++) {
        String domain = "d" + i + ".example";
        for (int host = 0; host < 20; host++) {
          dns.mx(domain, 10, host + "." + domain).silent(host + "." + domain);
        }
        rig.engine.offer(rig.message("rcpt@" + domain));
        // One domain at a time, because a burst would overflow the socket of the name server.
        Await.until(
            Duration.ofSeconds(60),
            "the lookups of the hosts have begun",
            () -> IntStream.range(0, 20).anyMatch(host -> dns.queries(host + "." + domain) > 0));
        most = Math.max(most, system.getOpenFileDescriptorCount() - before);
      }
      rig.engine.close();
      rig.outcomes.clear();
      // Of 2,400 lookups, 500 optional ones and 2 for each domain can be in progress. A repeated
      // query opens its socket before the selector has released that of the first query.
      assertThat(most).isLessThan(2 * (500 + 2 * 60) + 20);
      // Their timeouts would delay the lookups of the next test.
      Await.until(
          Duration.ofSeconds(60),
          "the lookups have ended",
          () -> system.getOpenFileDescriptorCount() - before < 20);
    }
  }
}
