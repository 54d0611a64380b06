package io.mailraft.node.restore;

import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.admin.CertificatesGrpc;
import io.mailraft.api.admin.RenewCertificateRequest;
import io.mailraft.api.log.EntryBackup;
import io.mailraft.api.secrets.StoredAcmeKey;
import io.mailraft.api.secrets.StoredAcmeNode;
import io.mailraft.demo.FreePorts;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.TestNode;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.security.acme.StrictAuthority;
import io.mailraft.security.secrets.SealedEntries;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A cluster whose certificate comes from the backup or the data of an older release. */
@InTier(Tier.CLUSTER)
class OlderCertificateTest {
  private static final String OWN = "mx2.example.com";
  private static final String SHARED = "mail.example.com";
  private static final Namespace<StoredAcmeKey> KEYS = SealedEntries.ACME_KEY.namespace();
  private static final Namespace<StoredAcmeNode> NODES =
      Namespace.of("acme-nodes", StoredAcmeNode.parser(), EntryBackup.BACKUP_OMITTED);

  @Test
  void a_node_that_joins_later_adds_its_name(@TempDir Path directory) throws Exception {
    try (StrictAuthority authority = new StrictAuthority(InstantSource.system());
        TestNode node =
            TestNode.in(directory)
                .smtp("name: smtps, hostname: %s, tls: { acme: true }".formatted(OWN))
                .start(
                    "acmeListener: { listen: '127.0.0.1:%d' }\n"
                        .formatted(FreePorts.free(1).getFirst()))) {
      authority.fail(OWN, StrictAuthority.Validation.INVALID);
      node.apply(
          "acme: { names: [%s], acceptTerms: true, directory: '%s' }\n"
              .formatted(SHARED, authority.directory()));
      KeyValueStore entries = NodeStore.of(node).entries();
      Await.until(TIMEOUT, "a certificate", () -> entries.get(KEYS, "certificate").isPresent());
      StoredAcmeKey issued = entries.value(KEYS, "certificate").orElseThrow();
      assertThat(issued.getNamesList()).containsExactly(SHARED);

      // A node that has just joined has no entry yet.
      entries.overwrite(
          List.of(
              KEYS.put("certificate", issued.toBuilder().clearHasNodeNames().build(), 0),
              NODES.delete(node.config().node().id(), 0)));
      authority.acceptAll();
      var renew = RenewCertificateRequest.newBuilder().setOnlyIfNeeded(true).build();
      var _ = node.admin().call(CertificatesGrpc.getRenewCertificateMethod(), renew, TIMEOUT);

      Await.until(
          TIMEOUT,
          "a certificate for " + OWN,
          () -> authority.issued().getLast().names().contains(OWN));
    }
  }
}
