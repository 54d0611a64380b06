package io.mailraft.delivery.engine.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.SecretReader;
import io.mailraft.delivery.TlsSettings;
import io.mailraft.delivery.engine.rig.Rig;
import io.mailraft.delivery.tls.EmptyPolicyStore;
import io.mailraft.delivery.tls.PolicyHost;
import io.mailraft.demo.FakeDnsServer;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.TestAuthority;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import org.junit.jupiter.api.Test;

/** A policy host of MTA-STS that does not complete its answer. */
@InTier(Tier.STRESS)
final class SlowPolicyHostTest {
  @Test
  void mail_waits_for_a_limited_time_and_other_mail_does_not_wait() throws Exception {
    TestAuthority authority = TestAuthority.create("authority");
    try (FakeDnsServer dns = FakeDnsServer.start();
        PolicyHost policies = new PolicyHost(authority, "to.example");
        SmtpSink sink = SmtpSink.start(SmtpSink.Options.of(message -> {}));
        Rig rig =
            Rig.byMx(sink.port(), dns.port())
                .tls(
                    new TlsSettings(
                        authority.trust(),
                        new EmptyPolicyStore(),
                        policies.port(),
                        SecretReader.NONE))
                .start()) {
      for (String domain : new String[] {"to.example", "other.example"}) {
        dns.mx(domain, 10, "mx.host.example");
      }
      dns.address("mx.host.example", "127.0.0.1").txt("_mta-sts.to.example", "v=STSv1; id=1;");
      dns.address("mta-sts.to.example", "127.0.0.1");
      policies.policy("to.example", "version: STSv1\n...");
      rig.engine.offer(rig.message("rcpt@to.example"));
      Outcome other = rig.deliver(rig.message("rcpt@other.example")).getFirst();
      assertThat(other.claim().domain()).isEqualTo("other.example");
      assertThat(other).isInstanceOf(Outcome.Delivered.class);
      assertThat(rig.await(1).getFirst()).isInstanceOf(Outcome.Delivered.class);
    }
  }
}
