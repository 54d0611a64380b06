package io.mailraft.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.admin.FaultTolerance;
import io.mailraft.api.admin.NodeStatus;
import io.mailraft.api.admin.StatusResponse;
import io.mailraft.api.admin.ZoneStatus;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Sentences about the failures that a cluster survives. */
class ToleranceReportTest {
  /**
   * @param racks a character for each node; a dot for none
   * @param shard state of the replica of each node: follower, unknown, copying, stopped, or a dot
   *     for none
   * @param pool an x for each node that has a source
   */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          .      | f      | x      | One more failure stops mail
          ...    | fff    | xxx    | Survives the loss of any one node
          ...    | ffu    | xx.    | One more failure stops mail
          ...    | ffc    | xx.    | One more failure stops mail
          ...    | fss    | xxx    | Mail waits: too few working replicas of shard-0
          ...    | fff    | x..    | Survives the loss of any one node, except for the mail of zone bulk; The loss of node n1 would stop all sources of zone bulk
          aabbcc | f.f.f. | xxxxxx | Survives the loss of any one node or rack
          aabbcc | fffff. | xxxxxx | Survives the loss of any 2 nodes or any one rack
          aabbcc | fff... | ....xx | Survives the loss of any one node; The loss of rack a would stop shard-0; The loss of rack c would stop all sources of zone bulk
          aabc   | f.ff   | xxxx   | Survives the loss of any one node; The loss of rack a would stop the whole cluster
          ...    | fff    | ...    | Survives the loss of any one node, except for the mail of zone bulk
          """)
  void the_report_names_what_a_loss_would_stop(
      String racks, String shard, String pool, String expected) {
    Map<Character, String> states =
        Map.of('f', "follower", 'u', "unknown", 'c', "copying", 's', "stopped");
    StatusResponse.Builder status = StatusResponse.newBuilder();
    status.addGroupsBuilder().setName("control");
    status.addGroupsBuilder().setName("shard-0");
    ZoneStatus.Builder zone =
        status.addZonesBuilder().setName("bulk").setUnserved(!pool.contains("x"));
    for (int i = 0; i < racks.length(); i++) {
      NodeStatus.Builder node =
          status
              .addNodesBuilder()
              .setName("n" + (i + 1))
              .setRack(racks.substring(i, i + 1).replace(".", ""));
      node.addReplicasBuilder().setGroup("control").setState("follower");
      if (shard.charAt(i) != '.') {
        node.addReplicasBuilder().setGroup("shard-0").setState(states.get(shard.charAt(i)));
      }
      if (pool.charAt(i) == 'x') {
        zone.addServersBuilder().setNode(node.getName());
      }
    }

    FaultTolerance report = ToleranceReport.of(status.build());

    assertThat(
            report.getRisksList().stream()
                .reduce(report.getSummary(), (text, risk) -> text + "; " + risk))
        .isEqualTo(expected);
  }
}
