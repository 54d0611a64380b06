package io.mailraft.replication.raft.host;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@link HeldThreadTrials} with all patches. */
@InTier(Tier.ENUMERATION)
class HeldThreadsTest {
  @Test
  void i1_i8_no_held_thread_loses_a_record_or_stops_the_group(@TempDir Path directory)
      throws Exception {
    RatisBuild.Result result = new RatisBuild(directory).run(HeldThreadTrials.class.getName());

    System.out.print(result.output());
    assertThat(result.status()).as("status of the trials; see the output of this test").isZero();
  }
}
