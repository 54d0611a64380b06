package io.mailraft.queue.automation;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.actions.StoredAction;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ActionDisplacementTest {
  private final Map<String, StoredAction> actions = new HashMap<>();

  private void add(String site, long untilMillis) {
    actions.put(site, StoredAction.newBuilder().setSite(site).setUntilMillis(untilMillis).build());
  }

  @Test
  void a_domain_with_many_hosts_cannot_displace_the_actions_of_others() {
    add("mx.provider.example:2525", 1);
    add("192.0.2.1", 1);
    for (int i = 0; i < 5; i++) {
      add("mx" + i + ".hostile.example", 100 - i);
    }
    assertThat(ActionDisplacement.of(actions, "mx9.hostile.example")).isEmpty();
    assertThat(ActionDisplacement.of(actions, "mx2.provider.example"))
        .contains("mx4.hostile.example");
    assertThat(ActionDisplacement.of(actions, "192.0.2.2")).contains("mx4.hostile.example");
  }
}
