package io.mailraft.torture;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.harness.RunsAlone;
import io.mailraft.harness.Tier;
import io.mailraft.torture.check.RunResult;
import io.mailraft.torture.plan.FaultInjection;
import io.mailraft.torture.plan.FaultKind;
import io.mailraft.torture.plan.FaultPlan;
import io.mailraft.torture.plan.LoadKind;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Three nodes with default timeouts, behind a firewall that drops a part of their traffic. */
@InTier(Tier.SICK_NODES)
@Needs(Prerequisite.NETWORK_NAMESPACES)
@RunsAlone
class ConnectionFaultsTest {
  private static final long SEED = 7;
  private static final int SECONDS_MAX = 900;

  /** Leases keep the connections of the control leader busy, so other nodes must lead shards. */
  private static final int SHARDS = 3;

  /** The nodes balance the leaders after 30 s without a change. */
  private static final int PAUSE_MILLIS = 35_000;

  /** Longer than the time within which mail must leave. */
  private static final int FAULT_MILLIS = 45_000;

  @Test
  void i14_mail_flows_after_a_quiet_time_and_while_single_connections_hang() throws Exception {
    FaultPlan plan =
        new FaultPlan(
            Stream.of(
                    FaultInjection.ofNodes(FaultKind.QUIET_TIME, FAULT_MILLIS),
                    FaultInjection.ofLeader(FaultKind.BUSY_CONNECTIONS_DROPPED, 0, FAULT_MILLIS),
                    FaultInjection.ofLeader(FaultKind.SOME_CONNECTIONS_DROPPED, 0, FAULT_MILLIS),
                    FaultInjection.ofLeader(FaultKind.LARGE_PACKETS_DROPPED, 0, FAULT_MILLIS))
                .map(fault -> new FaultPlan.Round(PAUSE_MILLIS, List.of(fault)))
                .toList());
    TortureOptions options =
        new TortureOptions(
            SEED,
            3,
            SHARDS,
            SECONDS_MAX,
            plan.faults(),
            LoadKind.ALL,
            LoadKind.ALL.rate(),
            Optional.empty(),
            Optional.of(plan),
            Timeouts.LONG,
            Optional.empty());
    RunResult result = TortureRun.perform(options, System.err::println);
    result.lines().forEach(System.err::println);
    assertThat(result.findings()).isEmpty();
    assertThat(result.rounds()).isEqualTo(plan.rounds().size());
  }
}
