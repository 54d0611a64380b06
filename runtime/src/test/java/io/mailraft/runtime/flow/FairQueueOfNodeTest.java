package io.mailraft.runtime.flow;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * The calls that a node makes for the claims of a throttled site. Each element is a tenant's name.
 */
class FairQueueOfNodeTest {
  private final FairQueue<String> queue = new FairQueue<>();

  private static Flow flow(String tenant) {
    return new Flow(new Sender(tenant, ""), Priority.NORMAL);
  }

  private static int weight(String tenant) {
    return tenant.equals("heavy") ? 3 : 1;
  }

  private void add(String tenant) {
    queue.addEarly(tenant, flow(tenant), weight(tenant));
  }

  /** Takes the next message, and puts it back if it has more recipients than there are permits. */
  private String send(int permits) {
    String tenant = queue.first();
    assertThat(queue.remove(tenant)).isTrue();
    if (permits == 0 || !tenant.startsWith("single")) {
      queue.addFirst(tenant, flow(tenant), weight(tenant));
    }
    queue.onSent(flow(tenant), weight(tenant), permits);
    return tenant;
  }

  @Test
  void i15_single_messages_go_before_a_backlog_in_the_order_of_their_arrival() {
    add("campaign");
    assertThat(List.of(send(1), send(0))).containsOnly("campaign");
    add("single1");
    assertThat(send(0)).isEqualTo("single1");
    add("single2");
    assertThat(send(1)).isEqualTo("single1");
    add("single3");
    assertThat(List.of(send(1), send(1), send(1)))
        .containsExactly("single2", "single3", "campaign");
  }

  @Test
  void i15_a_stream_of_new_tenants_leaves_a_backlog_its_turns() {
    add("campaign");
    List<String> sent = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      if (queue.size() == 1) {
        add("single" + i);
      }
      sent.add(send(1));
    }
    assertThat(Collections.frequency(sent, "campaign")).isGreaterThan(30);
  }

  @Test
  void i15_weights_hold_for_messages_that_are_put_back_after_each_send() {
    add("light");
    add("heavy");
    List<String> sent = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      sent.add(send(1));
    }
    assertThat(Collections.frequency(sent, "light")).isBetween(24, 26);
  }
}
