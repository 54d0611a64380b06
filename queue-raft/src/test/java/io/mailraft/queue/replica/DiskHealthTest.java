package io.mailraft.queue.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class DiskHealthTest {
  private static final List<String> THREE = List.of("n1", "n2", "n3");

  private static Optional<String> lack(List<String> replicas, Set<String> full, Set<String> down) {
    return DiskHealth.lackOfSpace(replicas, full::contains, node -> !down.contains(node));
  }

  @Test
  void i14_a_shard_stores_mail_while_a_majority_has_disk_space() {
    assertThat(lack(THREE, Set.of("n1"), Set.of())).isEmpty();
    assertThat(lack(THREE, Set.of(), Set.of("n2", "n3"))).as("no disk is the reason").isEmpty();
  }

  @Test
  void a_shard_stores_no_mail_if_its_majority_needs_a_nearly_full_node() {
    assertThat(lack(THREE, Set.of("n3", "n2"), Set.of()).orElseThrow()).contains("on n2, n3,");
    assertThat(lack(THREE, Set.of("n2"), Set.of("n3"))).isPresent();
    assertThat(lack(List.of("n1", "n2"), Set.of("n2"), Set.of())).isPresent();
    assertThat(lack(List.of("n1"), Set.of("n1"), Set.of())).isPresent();
  }
}
