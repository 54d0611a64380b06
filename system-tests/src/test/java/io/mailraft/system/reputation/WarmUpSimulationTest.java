package io.mailraft.system.reputation;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.harness.RunsAlone;
import io.mailraft.harness.Tier;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/**
 * Runs {@link WarmUpSimulation} in a network namespace, because MX hosts need port 25 and addresses
 * outside of loopback. The directory {@code system-tests/target} gets its output as {@code
 * warm-up.log}, and the figures for {@code docs/images/update} as {@code warm-up.csv}.
 */
@InTier(Tier.ZONES)
@Needs({Prerequisite.FAKETIME, Prerequisite.NETWORK_NAMESPACES})
@RunsAlone
class WarmUpSimulationTest {
  /** With addresses on an interface, each node would own all sources. */
  private static final String NETWORK =
      """
      ip link set lo up
      ip route add local 192.0.2.0/24 dev lo
      ip route add local 198.51.100.0/24 dev lo
      exec "$@"
      """;

  @Test
  void i16_a_new_address_reaches_its_volume_and_only_the_bad_customer_is_stopped()
      throws Exception {
    Path log = Path.of("target", "warm-up.log");
    Process simulation =
        new ProcessBuilder(
                "unshare",
                "--net",
                "sh",
                "-ec",
                NETWORK,
                "sh",
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Dmailraft.root=" + System.getProperty("mailraft.root"),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                WarmUpSimulation.class.getName(),
                Path.of("target", "warm-up.csv").toString())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      assertThat(simulation.waitFor()).as(Files.readString(log)).isZero();
    } finally {
      // After SIGTERM, the simulation stops its nodes.
      simulation.destroy();
    }
  }
}
