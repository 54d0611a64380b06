package io.mailraft.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.mailraft.api.Baseline;
import io.mailraft.api.member.JoinRequest;
import io.mailraft.config.node.PeerCertificateFiles;
import io.mailraft.config.value.HostPort;
import io.mailraft.demo.PeerCertificate;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.replication.raft.auth.JoinClient;
import io.mailraft.replication.raft.auth.PeerCertificates;
import io.mailraft.replication.raft.member.StorageRegistration;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Calls to a node of another {@link Baseline}, which lacks the services of this baseline. */
@InTier(Tier.CLUSTER)
class OtherBaselineTest {
  @TempDir private Path directory;

  @Test
  void the_names_of_services_and_groups_contain_the_baseline() {
    assertThat(Baseline.name("Members")).contains(Integer.toString(Baseline.NUMBER));
  }

  @Test
  void a_new_node_names_the_peer_with_other_formats_and_forms_no_cluster() throws Exception {
    Logger logger = (Logger) LoggerFactory.getLogger(StorageRegistration.class);
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.list = new CopyOnWriteArrayList<>();
    log.start();
    logger.addAppender(log);
    try (TestCluster cluster =
        TestCluster.of(directory, 2).withoutService(Baseline.name("Members"))) {
      cluster.start("n1");
      cluster.start("n2");
      String warning =
          "n1=it runs a build of Mailraft with other formats; install the same build on all nodes";
      TestCluster.await(
          "the warning about n1",
          () -> log.list.stream().anyMatch(event -> event.getFormattedMessage().contains(warning)));
      assertThat(cluster.group("n2").leader()).isEmpty();
    } finally {
      logger.detachAppender(log);
    }
  }

  @Test
  void a_machine_cannot_join_a_cluster_with_other_formats() throws Exception {
    PeerCertificate issued = PeerCertificate.make(directory, List.of("127.0.0.1"));
    PeerCertificateFiles files =
        new PeerCertificateFiles(issued.certificate(), issued.key(), issued.authority(), false);
    try (TestCluster cluster =
        new TestCluster(
            directory.resolve("data"),
            "other-baseline",
            TestCluster.freePeers(1),
            1L << 40,
            _ -> Optional.of(files))) {
      cluster.withoutService(Baseline.name("Admission")).start("n1");
      HostPort member = cluster.settings("n1").address();
      JoinClient client = JoinClient.with(PeerCertificates.open(files));
      assertThatThrownBy(() -> client.join(member, JoinRequest.getDefaultInstance()))
          .isInstanceOf(JoinClient.RefusedException.class)
          .hasMessage(
              "%s runs a build of Mailraft with other formats; install the build of the cluster on this machine",
              member);
    }
  }
}
