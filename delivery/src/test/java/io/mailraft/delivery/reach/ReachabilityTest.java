package io.mailraft.delivery.reach;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.node.DnsConfig;
import io.mailraft.config.value.HostPort;
import io.mailraft.delivery.dns.DnsResolver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The selection of a spare node, in a zone whose only connection this node has. */
class ReachabilityTest {
  private static final String ZONE = "default";
  private static final String RECEIVER = "mx.example.net:25";

  private final List<Contact> ofSecond = new ArrayList<>();
  private final Reachability reachability =
      new Reachability(
          new OtherNodes() {
            @Override
            public List<Peer> serving(String zone) {
              return List.of();
            }

            @Override
            public List<Peer> spare(String zone) {
              return List.of(new Peer(2, "n2", ofSecond), new Peer(3, "n3", List.of()));
            }
          },
          new DnsResolver(
              new DnsConfig(List.of(new HostPort("127.0.0.1", 1)), Duration.ofSeconds(1)),
              Runnable::run));

  private Set<Integer> selected() {
    return Stream.generate(() -> reachability.otherNode(ZONE, RECEIVER).orElseThrow())
        .limit(100)
        .collect(Collectors.toSet());
  }

  @Test
  void i14_a_spare_node_that_is_blocked_too_does_not_get_all_attempts() {
    assertThat(selected()).containsExactlyInAnyOrder(2, 3);

    reachability.onHandover(ZONE, RECEIVER, 2, 0);
    assertThat(reachability.borrower(ZONE)).hasValue("n2");
    assertThat(selected()).as("during the loan").containsExactly(2);

    ofSecond.add(new Contact(ZONE, RECEIVER, Optional.empty(), 1));
    assertThat(selected()).as("after its failure").containsExactly(3);
  }
}
