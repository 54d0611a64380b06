package io.mailraft.queue.health;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mailraft.api.link.HealthReport;
import io.mailraft.api.link.StateDigest;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ReplicaDifferencesTest {
  private final ReplicaDifferences differences = new ReplicaDifferences();

  private static HealthReport report(long index, String digest) {
    return HealthReport.newBuilder()
        .putDigests(
            "shard-0",
            StateDigest.newBuilder()
                .setIndex(index)
                .setDigest(ByteString.copyFromUtf8(digest))
                .build())
        .build();
  }

  @Test
  void i8_only_the_replica_in_the_minority_has_the_fault() {
    Map<String, HealthReport> reports =
        Map.of("n1", report(7, "a"), "n2", report(7, "b"), "n3", report(7, "b"));

    assertThat(differences.check("n1", reports))
        .contains("the replica of shard-0 differs from that of n2, n3 at entry 7");
    assertThat(new ReplicaDifferences().check("n2", reports)).isEmpty();
  }

  @Test
  void i8_a_result_holds_until_two_checksums_have_the_same_index_again() {
    assertThat(differences.check("n1", Map.of("n1", report(7, "a"), "n2", report(6, "b"))))
        .isEmpty();
    assertThat(differences.check("n1", Map.of("n1", report(7, "a"), "n2", report(7, "b"))))
        .isPresent();
    assertThat(differences.check("n1", Map.of("n1", report(9, "c"), "n2", report(7, "b"))))
        .isPresent();
    assertThat(differences.check("n1", Map.of("n1", report(9, "c"), "n2", report(9, "c"))))
        .isEmpty();
  }
}
