package io.mailraft.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.api.admin.Target;
import io.mailraft.api.log.NodeAddresses;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.queue.control.Assignments;
import io.mailraft.queue.control.ClusterDocument;
import io.mailraft.queue.control.ClusterState;
import io.mailraft.queue.control.NodeRecord;
import io.mailraft.queue.control.SuspendedTargets;
import io.mailraft.queue.control.Suspension;
import io.mailraft.queue.control.SuspensionTarget;
import io.mailraft.queue.control.SuspensionTarget.Kind;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class SuspensionTargetsTest {

  @Test
  void zones_without_another_source_are_named() throws ConfigException {
    ClusterDocumentSettings settings =
        ClusterDocumentYaml.parse(
            """
            zones:
              bulk: { pool: [ { address: 192.0.2.1 } ] }
              news: { pool: [ { address: 192.0.2.1 }, { address: 192.0.2.2 } ] }
              far: { pool: [ { address: 192.0.2.9 } ] }
            """,
            "document");
    NodeAddresses addresses =
        NodeAddresses.newBuilder().addAllSources(List.of("192.0.2.1", "192.0.2.2")).build();
    SuspensionTarget source = new SuspensionTarget(Kind.SOURCE, "192.0.2.1");
    ClusterState cluster =
        new ClusterState(
            1,
            Map.of("n1", new NodeRecord(1, "n1", 1, 5, addresses)),
            new ClusterDocument(1, "", "", 0),
            new SuspendedTargets(Map.of(source, new Suspension("ann", "listed", 1))),
            0);
    SuspensionTargets targets = new SuspensionTargets(() -> Optional.of(settings), () -> cluster);
    assertThat(targets.warnings(source)).hasSize(1);
    assertThat(targets.warnings(source).getFirst())
        .startsWith("no other source can send mail of zone bulk, so this mail waits");
    assertThat(Assignments.of(cluster, settings).zonesWithSuspendedSources())
        .isEqualTo(Map.of("bulk", Set.of("192.0.2.1")));
  }

  @Test
  void a_site_can_be_named_as_the_status_shows_it() {
    SuspensionTargets targets = new SuspensionTargets(Optional::empty, () -> null);
    Map.of(
            "mx.example.com:25", "mx.example.com",
            "*.example.com", "*.example.com",
            "192.0.2.1:2526", "192.0.2.1",
            "[2001:db8::1]:25", "2001:db8::1",
            "2001:db8::1", "2001:db8::1")
        .forEach((name, host) ->
            assertThat(targets.read(Target.newBuilder().setReceiver(name).build()))
                .isEqualTo(new SuspensionTarget(Kind.RECEIVER, host)));
  }

  @Test
  void every_address_that_a_node_sends_from_can_be_suspended() throws ConfigException {
    ClusterDocumentSettings settings =
        ClusterDocumentYaml.parse(
            "zones: { bulk: { pool: [ { address: 192.0.2.1 } ] } }", "document");
    NodeAddresses addresses = NodeAddresses.newBuilder().addSources("192.0.2.2").build();
    ClusterState cluster =
        new ClusterState(
            1,
            Map.of("n1", new NodeRecord(1, "n1", 1, 5, addresses)),
            new ClusterDocument(1, "", "", 0));
    SuspensionTargets targets = new SuspensionTargets(() -> Optional.of(settings), () -> cluster);
    for (String address : new String[] {"192.0.2.1", "192.0.2.2"}) {
      assertThatCode(() ->
              targets.checkExists(targets.read(Target.newBuilder().setSource(address).build())))
          .as(address)
          .doesNotThrowAnyException();
    }
    assertThatThrownBy(() ->
            targets.checkExists(targets.read(Target.newBuilder().setSource("192.0.2.3").build())))
        .hasMessageContaining(
            "no node sends from 192.0.2.3; the sources are 192.0.2.1, 192.0.2.2, n1");
  }
}
