package io.mailraft.delivery.reach;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** The evidence from which a node concludes that it cannot connect to receivers. */
class ConnectionCheckTest {
  private static final String ZONE = "default";
  private static final String HOST = "mx.example.net";
  private static final String OTHER_HOST = "mx.example.org";

  private final ContactTable own = new ContactTable();
  private final ContactTable ofOtherNode = new ContactTable();
  private final Set<String> reachable = new HashSet<>();
  private final List<String> tested = new ArrayList<>();
  private long nanos;
  private final ConnectionCheck check =
      new ConnectionCheck(
          zone -> List.of(new OtherNodes.Peer(2, "n2", ofOtherNode.all(nanos))), own);

  private void fail(String host) {
    check.onFailure(ZONE, host + ":25", "451 4.4.1 No connection", ++nanos);
  }

  private void answer(ContactTable node, String host) {
    node.add(new Contact(ZONE, host + ":25", Optional.of(host), ++nanos));
  }

  private void pass(int seconds) {
    for (int i = 0; i < seconds; i++) {
      nanos += TimeUnit.SECONDS.toNanos(1);
      check.check(this::connect, nanos);
    }
  }

  private Optional<CompletableFuture<ConnectionCheck.Result>> connect(String zone, String host) {
    tested.add(host);
    return Optional.of(
        CompletableFuture.completedFuture(
            reachable.contains(host)
                ? ConnectionCheck.Result.CONNECTED
                : ConnectionCheck.Result.FAILED));
  }

  @Test
  void i14_a_node_is_sick_while_it_cannot_connect_to_a_host_that_another_node_has_reached() {
    fail(HOST);
    answer(ofOtherNode, HOST);
    pass(3);
    assertThat(check.fault()).as("after one round").isEmpty();
    pass(10);
    assertThat(check.fault().orElseThrow()).contains("node n2 reaches mx.example.net:25", "4.4.1");
    pass(3600);
    assertThat(check.fault()).as("without mail").isPresent();
    assertThat(check.sickZones()).hasSize(1);
    reachable.add(HOST);
    pass(10);
    assertThat(check.fault()).isEmpty();
  }

  @Test
  void a_receiver_that_is_down_causes_neither_a_fault_nor_tests() {
    answer(ofOtherNode, HOST);
    fail(HOST);
    answer(ofOtherNode, OTHER_HOST);
    pass(60);
    assertThat(check.fault()).isEmpty();
    assertThat(tested).isEmpty();
  }

  @Test
  void an_answer_in_another_zone_counts_only_for_a_receiver_that_has_failed() {
    List.of("a.example", "b.example", HOST).forEach(this::fail);
    ofOtherNode.add(new Contact("bulk", OTHER_HOST + ":25", Optional.of(OTHER_HOST), ++nanos));
    pass(60);
    assertThat(tested).isEmpty();
    ofOtherNode.add(new Contact("bulk", HOST + ":25", Optional.of(HOST), ++nanos));
    pass(60);
    assertThat(check.fault()).isPresent();
    assertThat(tested).containsOnly(HOST);
    own.add(new Contact("bulk", HOST + ":25", Optional.of(HOST), ++nanos));
    pass(10);
    assertThat(check.fault()).as("this node reaches the receiver in the other zone").isEmpty();
  }

  @Test
  void a_receiver_that_was_down_for_a_moment_gets_one_test() {
    fail(HOST);
    reachable.add(HOST);
    answer(ofOtherNode, HOST);
    pass(60);
    assertThat(check.fault()).isEmpty();
    assertThat(tested).containsExactly(HOST);
  }

  @Test
  void a_receiver_that_blocks_only_this_node_does_not_make_it_sick() {
    reachable.add(OTHER_HOST);
    answer(own, OTHER_HOST);
    fail(HOST);
    answer(ofOtherNode, HOST);
    pass(60);
    assertThat(check.fault()).isEmpty();
  }

  @Test
  void an_answer_no_longer_counts_if_the_other_node_fails_too() {
    fail(HOST);
    answer(ofOtherNode, HOST);
    pass(3);
    ofOtherNode.add(new Contact(ZONE, HOST + ":25", Optional.empty(), ++nanos));
    pass(120);
    assertThat(check.fault()).isEmpty();
  }

  @Test
  void after_failures_with_many_receivers_an_answer_of_any_receiver_counts() {
    List.of("a.example", "b.example", "c.example").forEach(this::fail);
    answer(ofOtherNode, OTHER_HOST);
    pass(10);
    assertThat(check.fault()).isPresent();
  }
}
