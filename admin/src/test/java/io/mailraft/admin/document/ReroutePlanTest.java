package io.mailraft.admin.document;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.mailraft.admin.document.ReroutePlan.HeldMailException;
import io.mailraft.queue.shard.row.DeliveryCounts;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ReroutePlanTest {
  private static final DeliveryCounts SOME_DELIVERIES = new DeliveryCounts(12, 3, 4, 1);
  private static final String ADVICE =
      ": wait until the deliveries are finished, or move them to another zone (--reroute-to ZONE)";
  private static final Map<String, String> NONE = Map.of();
  private static final Map<String, DeliveryCounts> EMPTY = Map.of();

  private static ReroutePlan reroutePlan(
      Map<String, String> requested,
      Set<String> before,
      Set<String> after,
      Map<String, DeliveryCounts> mail) {
    return new ReroutePlan(requested, before, after, mail);
  }

  private static void assertHeld(
      ReroutePlan reroutePlan, Map<String, String> existing, String message) {
    assertThatExceptionOfType(HeldMailException.class)
        .isThrownBy(() -> reroutePlan.after(existing))
        .withMessage(message);
  }

  @Test
  void a_zone_without_open_deliveries_can_be_removed() throws HeldMailException {
    assertThat(reroutePlan(NONE, Set.of("default", "news"), Set.of("default"), EMPTY).after(NONE))
        .isEmpty();
    assertThat(
            reroutePlan(
                    NONE,
                    Set.of("default", "news"),
                    Set.of("default"),
                    Map.of("news", DeliveryCounts.ZERO, "default", SOME_DELIVERIES))
                .after(NONE))
        .isEmpty();
  }

  @Test
  void all_removed_zones_with_open_deliveries_are_reported_with_counts() {
    assertHeld(
        reroutePlan(
            NONE,
            Set.of("default", "news", "bulk", "gone"),
            Set.of("default"),
            Map.of(
                "news",
                SOME_DELIVERIES,
                "bulk",
                new DeliveryCounts(0, 0, 0, 1),
                "default",
                SOME_DELIVERIES)),
        NONE,
        "the zone bulk holds 0 queued, 0 active, 0 deferred, 1 held; the zone news holds 12"
            + " queued, 3 active, 4 deferred, 1 held"
            + ADVICE);
  }

  @Test
  void one_reroute_can_apply_to_all_removed_zones() throws HeldMailException {
    assertThat(
            reroutePlan(
                    Map.of("*", "default"),
                    Set.of("default", "news", "bulk", "eu"),
                    Set.of("default", "eu"),
                    Map.of("news", SOME_DELIVERIES, "eu", SOME_DELIVERIES))
                .after(NONE))
        .isEqualTo(Map.of("news", "default", "bulk", "default"));
    assertThat(
            reroutePlan(
                    Map.of("*", "default", "bulk", "eu"),
                    Set.of("default", "news", "bulk", "eu"),
                    Set.of("default", "eu"),
                    EMPTY)
                .after(NONE))
        .isEqualTo(Map.of("news", "default", "bulk", "eu"));
  }

  @Test
  void a_reroute_of_one_zone_does_not_apply_to_others() {
    assertHeld(
        reroutePlan(
            Map.of("news", "default"),
            Set.of("default", "news", "bulk"),
            Set.of("default"),
            Map.of("news", SOME_DELIVERIES, "bulk", SOME_DELIVERIES)),
        NONE,
        "the zone bulk holds 12 queued, 3 active, 4 deferred, 1 held" + ADVICE);
  }

  @Test
  void a_reroute_remains_until_its_zone_exists_again() throws HeldMailException {
    Map<String, String> existing = Map.of("news", "bulk");
    Set<String> zones = Set.of("default", "bulk");
    assertThat(reroutePlan(NONE, zones, zones, Map.of("news", SOME_DELIVERIES)).after(existing))
        .isEqualTo(existing);
    assertThat(reroutePlan(NONE, zones, Set.of("default", "bulk", "news"), EMPTY).after(existing))
        .isEmpty();
  }

  @Test
  void a_reroute_can_be_replaced() throws HeldMailException {
    Set<String> zones = Set.of("default", "bulk");
    assertThat(
            reroutePlan(Map.of("news", "default"), zones, zones, EMPTY)
                .after(Map.of("news", "bulk")))
        .isEqualTo(Map.of("news", "default"));
    assertThat(
            reroutePlan(Map.of("*", "default"), zones, zones, EMPTY).after(Map.of("news", "bulk")))
        .isEqualTo(Map.of("news", "bulk"));
  }

  @Test
  void removing_the_target_of_a_reroute_requires_a_new_target() throws HeldMailException {
    Set<String> before = Set.of("default", "bulk");
    Set<String> after = Set.of("default");
    Map<String, String> existing = Map.of("news", "bulk");
    assertThat(reroutePlan(Map.of("bulk", "default"), before, after, EMPTY).after(existing))
        .isEqualTo(Map.of("news", "default", "bulk", "default"));
    assertHeld(
        reroutePlan(NONE, before, after, EMPTY),
        existing,
        "the removed zone news is rerouted to the zone bulk, which would be removed too" + ADVICE);
  }

  @Test
  void deliveries_left_in_a_removed_zone_can_be_rerouted_later() throws HeldMailException {
    Set<String> zones = Set.of("default");
    assertThat(reroutePlan(NONE, zones, zones, Map.of("news", SOME_DELIVERIES)).after(NONE))
        .isEmpty();
    assertThat(
            reroutePlan(Map.of("*", "default"), zones, zones, Map.of("news", SOME_DELIVERIES))
                .after(NONE))
        .isEqualTo(Map.of("news", "default"));
    assertThat(
            reroutePlan(Map.of("news", "default"), zones, zones, Map.of("news", SOME_DELIVERIES))
                .after(NONE))
        .isEqualTo(Map.of("news", "default"));
  }

  @Test
  void invalid_reroutes_are_rejected() {
    Set<String> zones = Set.of("default", "eu");
    assertThatIllegalArgumentException()
        .isThrownBy(
            () -> reroutePlan(Map.of("*", "nowhere"), zones, Set.of("default"), EMPTY).after(NONE))
        .withMessage("cannot reroute to nowhere: the new document has no such zone");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> reroutePlan(Map.of("eu", "default"), zones, zones, EMPTY).after(NONE))
        .withMessage("cannot reroute the zone eu: the new document contains it");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> reroutePlan(Map.of("ue", "default"), zones, zones, EMPTY).after(NONE))
        .withMessage("cannot reroute the zone ue: there is no such zone; did you mean eu?");
  }

  @Test
  void above_the_limit_only_reroutes_with_open_deliveries_remain() throws HeldMailException {
    Map<String, String> existing = new HashMap<>();
    for (int i = 0; i <= ReroutePlan.REROUTES_MAX; i++) {
      existing.put("gone" + i, "default");
    }
    Set<String> zones = Set.of("default");
    assertThat(reroutePlan(NONE, zones, zones, Map.of("gone7", SOME_DELIVERIES)).after(existing))
        .isEqualTo(Map.of("gone7", "default"));
    existing.remove("gone0");
    assertThat(reroutePlan(NONE, zones, zones, EMPTY).after(existing))
        .hasSize(ReroutePlan.REROUTES_MAX);
  }
}
