package io.mailraft.node.postfix;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.PeerCertificate;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.node.rig.TestNode;
import io.mailraft.testkit.PostfixProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node relays through a Postfix that requires a client certificate of its authority. */
@Needs({Prerequisite.ROOT, Prerequisite.POSTFIX})
final class ClientCertificateTest {
  private static String pem(PeerCertificate files) throws IOException {
    return Files.readString(files.key()) + Files.readString(files.certificate());
  }

  @Test
  void mail_waits_until_the_secret_has_the_right_certificate(
      @TempDir Path ours, @TempDir Path theirs) throws Exception {
    PeerCertificate host = PeerCertificate.make(theirs, List.of("127.0.0.1"));
    PeerCertificate client = host.another("client", List.of("relay.example.com"));
    PeerCertificate foreign =
        PeerCertificate.make(theirs.resolve("foreign"), List.of("relay.example.com"));
    String settings =
        """
        smtpd_tls_security_level = encrypt
        smtpd_tls_req_ccert = yes
        smtpd_tls_chain_files = %s %s
        smtpd_tls_CAfile = %s
        defer_transports = smtp
        """
            .formatted(host.key(), host.certificate(), host.authority());
    try (PostfixProcess postfix =
            new PostfixProcess(theirs, settings, "", PostfixProcess.nameServerAddress());
        TestNode node =
            Comparison.startNode(
                ours,
                "zones: { default: { host: 127.0.0.1, port: %d, clientCertificateSecret: own } }\n"
                    .formatted(postfix.port()))) {
      String id = node.smtp().submit("ann@example.com", "", "bob@example.net", Comparison.HEADER);
      node.awaitTimeline(id, "client certificate in secret own: it is missing");
      for (Map.Entry<String, String> secret :
          List.of(
              Map.entry(Files.readString(client.certificate()), "one private key"),
              Map.entry(
                  Files.readString(foreign.key()) + Files.readString(client.certificate()),
                  "belongs to the first certificate"),
              Map.entry(pem(foreign), "certificate not trusted"),
              Map.entry(pem(client), "Ok: queued as"))) {
        assertThat(node.outcomes(id)).containsExactly("deferred");
        node.setSecret("own", secret.getKey());
        node.retry(id);
        var _ = node.outcomes(id);
        assertThat(node.timeline(id)).contains(secret.getValue());
      }
    }
  }
}
