package io.mailraft.delivery.route;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.mailraft.config.zone.PoolSource;
import io.mailraft.config.zone.ZonePool.Ipv6;
import io.mailraft.config.zone.ZonePool.PoolHash;
import io.mailraft.delivery.ZoneAssignment;
import io.mailraft.delivery.engine.rig.Rig;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SourcePoolTest {
  private static final DefaultSources OWN = new DefaultSources(List.of());

  private static ZoneAssignment plan(Ipv6 ipv6, String... sources) {
    return Rig.plan(Rig.pooled(Rig.zone(Optional.empty(), 25, 10), ipv6, PoolHash.NONE, sources));
  }

  private static SourcePool pool(Ipv6 ipv6, String... sources) {
    return new SourcePool(plan(ipv6, sources), "mx.example", OWN);
  }

  /** Returns the sources in the order in which a key prefers them. */
  private static List<Source> ranked(SourcePool pool, String key) {
    List<Source> order = new ArrayList<>();
    while (order.size() < pool.sources().size()) {
      order.add(pool.preferred(key, source -> !order.contains(source)).orElseThrow());
    }
    return order;
  }

  /** Returns the number of messages of each source, if the one that is owed most sends each. */
  private static Map<String, Integer> send(
      SourcePool pool, Predicate<Source> usable, IntFunction<String> receiver, int messages) {
    Map<String, Integer> sent = new HashMap<>();
    for (int i = 0; i < messages; i++) {
      SourceRotation.Credits credits = pool.rotations().getFirst().at(receiver.apply(i));
      for (Source next : credits.next(1, _ -> true, usable)) {
        credits.count(next, usable);
        sent.merge(next.text(), 1, Integer::sum);
      }
    }
    return sent;
  }

  @Test
  void messages_are_shared_by_weight_at_one_receiver_and_over_many_small_ones() {
    SourcePool pool = pool(Ipv6.AUTO, "192.0.2.1*3", "192.0.2.2");
    assertThat(send(pool, _ -> true, _ -> "large", 40)).containsEntry("192.0.2.1", 30);
    assertThat(send(pool, _ -> true, i -> "small" + i, 4000)).containsEntry("192.0.2.1", 3000);
  }

  @Test
  void a_source_that_was_not_usable_does_not_catch_up() {
    SourcePool pool = pool(Ipv6.AUTO, "192.0.2.1*3", "192.0.2.2");
    assertThat(send(pool, source -> source.text().endsWith("2"), _ -> "", 100))
        .containsOnlyKeys("192.0.2.2");
    assertThat(send(pool, _ -> true, _ -> "", 8)).containsEntry("192.0.2.1", 6);
    assertThat(send(pool, _ -> false, _ -> "", 8)).isEmpty();
  }

  @Test
  void a_source_that_was_slow_catches_up_only_a_little() {
    SourcePool pool = pool(Ipv6.AUTO, "192.0.2.1", "192.0.2.2");
    for (int i = 0; i < 1000; i++) {
      pool.rotations().getFirst().at("").count(pool.sources().getFirst(), _ -> true);
    }
    assertThat(send(pool, _ -> true, _ -> "", 200).get("192.0.2.2"))
        .isCloseTo(100 + SourceRotation.CREDIT_MAX, within(1));
  }

  @Test
  void a_choice_asks_few_sources_of_a_large_pool_although_one_family_is_unusable() {
    String[] addresses =
        IntStream.range(0, 1000)
            .mapToObj(i -> i < 500 ? "2001:db8::" + i : "10.0." + i / 250 + "." + i % 250)
            .toArray(String[]::new);
    AtomicInteger asked = new AtomicInteger();
    Predicate<Source> usable = source -> asked.incrementAndGet() > 0 && source.ipv4Only();
    SourcePool pool = pool(Ipv6.AUTO, addresses);
    assertThat(send(pool, usable, _ -> "large", 1000).values()).hasSize(500).containsOnly(2);
    assertThat(send(pool, usable, i -> "small" + i, 1000).values()).hasSize(500).containsOnly(2);
    assertThat(asked).hasValueLessThan(4 * 2000);
  }

  @Test
  void ipv6_is_used_beside_first_or_never() {
    String[] both = {"192.0.2.1", "2001:db8::1"};
    SourcePool prefer = pool(Ipv6.PREFER, both);
    assertThat(send(pool(Ipv6.AUTO, both), _ -> true, _ -> "", 4)).hasSize(2);
    assertThat(send(prefer, _ -> true, _ -> "", 4)).containsOnlyKeys("2001:db8:0:0:0:0:0:1");
    assertThat(prefer.rotations().getLast().weight(prefer.sources().getFirst())).isOne();
    assertThat(pool(Ipv6.NEVER, both).sources())
        .extracting(Source::text)
        .containsExactly("192.0.2.1");
    assertThat(pool(Ipv6.NEVER, "2001:db8::1").sources()).isEmpty();
  }

  @Test
  void a_key_keeps_its_source_and_moves_only_with_it() {
    String[] four = {"192.0.2.1", "192.0.2.2", "192.0.2.3", "192.0.2.4"};
    SourcePool all = pool(Ipv6.AUTO, four);
    SourcePool less = pool(Ipv6.AUTO, "192.0.2.1", "192.0.2.2", "192.0.2.4");
    Map<String, Integer> drawn = new HashMap<>();
    int keys = 4000;
    for (int i = 0; i < keys; i++) {
      List<String> before = ranked(all, "key" + i).stream().map(Source::text).toList();
      List<String> after = ranked(less, "key" + i).stream().map(Source::text).toList();
      assertThat(after)
          .containsExactlyElementsOf(before.stream().filter(one -> !one.endsWith("3")).toList());
      drawn.merge(before.getFirst(), 1, Integer::sum);
    }
    assertThat(drawn.values()).hasSize(4).allMatch(count -> Math.abs(count - keys / 4) < 150);
  }

  @Test
  void keys_are_shared_by_weight() {
    SourcePool pool = pool(Ipv6.AUTO, "192.0.2.1*3", "192.0.2.2");
    int first = 0;
    for (int i = 0; i < 10_000; i++) {
      first += ranked(pool, "k" + i).getFirst().text().equals("192.0.2.1") ? 1 : 0;
    }
    assertThat((double) first).isCloseTo(7500, within(300.0));
  }

  @Test
  void sources_that_stay_in_the_plan_are_the_same_objects() {
    SourcePool pool = pool(Ipv6.AUTO, "192.0.2.1", "192.0.2.2");
    Source first = pool.sources().get(0);
    Source second = pool.sources().get(1);
    pool.follow(plan(Ipv6.AUTO, "192.0.2.1*5", "192.0.2.3"));
    assertThat(pool.sources().get(0)).isSameAs(first);
    assertThat(first.weight()).isEqualTo(5);
    assertThat(first.isRetired()).isFalse();
    assertThat(second.isRetired()).isTrue();
    pool.follow(plan(Ipv6.AUTO));
    assertThat(pool.sources()).singleElement().matches(Source::own);
    assertThat(first.isRetired()).isTrue();
  }

  @Test
  void a_zone_with_a_pool_of_which_this_node_owns_nothing_has_no_source() {
    ZoneAssignment whole = plan(Ipv6.AUTO, "192.0.2.1");
    ZoneAssignment none =
        new ZoneAssignment(
            whole.config(),
            0,
            List.of(),
            List.of(),
            whole.receivers(),
            whole.shares(),
            whole.blocklistPause(),
            Map.of());
    assertThat(new SourcePool(none, "mx.example", OWN).sources()).isEmpty();
  }

  private static SourcePool part(ZoneAssignment whole, int from, int to) {
    List<PoolSource> all = whole.sources();
    List<PoolSource> own = all.subList(from, to);
    return new SourcePool(
        new ZoneAssignment(
            whole.config(),
            10,
            own,
            all.stream().filter(source -> !own.contains(source)).toList(),
            whole.receivers(),
            whole.shares(),
            whole.blocklistPause(),
            Map.of()),
        "mx.example",
        OWN);
  }

  @Test
  void nodes_agree_on_the_source_that_a_key_prefers() {
    ZoneAssignment whole = plan(Ipv6.AUTO, "192.0.2.1*3", "192.0.2.2", "192.0.2.3");
    SourcePool all = new SourcePool(whole, "mx.example", OWN);
    SourcePool one = part(whole, 0, 1);
    SourcePool two = part(whole, 1, 3);
    for (int i = 0; i < 100; i++) {
      String key = "k" + i;
      Source first = ranked(all, key).getFirst();
      boolean owned = first.text().equals("192.0.2.1");
      assertThat(one.preferredElsewhere(key).map(Source::text))
          .isEqualTo(owned ? Optional.empty() : Optional.of(first.text()));
      assertThat(two.preferredElsewhere(key).map(Source::text))
          .isEqualTo(owned ? Optional.of(first.text()) : Optional.empty());
    }
    assertThat(all.preferredElsewhere("k")).isEmpty();
    assertThat(one.hasElsewhere()).isTrue();
    assertThat(all.hasElsewhere()).isFalse();
    assertThat(one.namedElsewhere("192.0.2.3")).isPresent();
    assertThat(one.namedElsewhere("192.0.2.1")).isEmpty();
  }

  @Test
  void addresses_of_pools_are_not_used_by_zones_without_a_pool() {
    InetAddress pooled = InetAddress.ofLiteral("192.0.2.1");
    InetAddress other = InetAddress.ofLiteral("192.0.2.2");
    InetAddress target = InetAddress.ofLiteral("198.51.100.1");
    DefaultSources own = new DefaultSources(List.of(pooled, other));
    ZoneAssignment plan = plan(Ipv6.AUTO);
    SourcePool pool = new SourcePool(plan, "mx.example", own);
    Source before = pool.sources().getFirst();
    pool.follow(plan);
    assertThat(pool.sources()).containsExactly(before);
    own.exclude(Set.of("192.0.2.1"));
    pool.follow(plan);
    assertThat(before.isRetired()).isTrue();
    assertThat(pool.sources()).singleElement().matches(source -> source.text().equals("192.0.2.2"));
    for (int i = 0; i < 4; i++) {
      assertThat(own.pick(target)).contains(other);
    }
    own.exclude(Set.of());
    assertThat(List.of(own.pick(target), own.pick(target)))
        .containsExactlyInAnyOrder(Optional.of(pooled), Optional.of(other));
  }

  @Test
  void a_node_in_a_pool_sends_from_its_own_addresses_under_its_name() {
    InetAddress target = InetAddress.ofLiteral("198.51.100.1");
    DefaultSources own =
        new DefaultSources(
            List.of(InetAddress.ofLiteral("192.0.2.1"), InetAddress.ofLiteral("2001:db8::1")));
    ZoneAssignment plan = plan(Ipv6.NEVER, "n1", "192.0.2.1", "2001:db8::1");
    SourcePool pool = new SourcePool(plan, "mx.example", own);
    assertThat(pool.sources()).extracting(Source::text).containsExactly("n1", "192.0.2.1");
    Source node = pool.named("n1").orElseThrow();
    assertThat(node.address()).isEmpty();
    assertThat(node.recordedAs("192.0.2.9")).isEqualTo("n1");
    own.exclude(Set.of("192.0.2.1"));
    pool.follow(plan);
    assertThat(node.isRetired()).as("connections from the excluded address close").isTrue();
    assertThat(pool.named("n1")).isPresent();
    assertThat(own.pick(target)).isEmpty();
  }

  @Test
  void a_reply_can_name_the_public_address_of_a_source() {
    PoolSource behindNat =
        new PoolSource(
            "n1",
            Optional.empty(),
            1,
            Optional.empty(),
            Optional.of(InetAddress.ofLiteral("192.0.2.7")),
            Optional.empty());
    Source source = Source.of(behindNat, "mx.example");
    assertThat(source.names(InetAddress.ofLiteral("10.0.0.7")))
        .containsExactly("10.0.0.7", "192.0.2.7", "mx.example");
    assertThat(source.names(InetAddress.ofLiteral("2001:db8::7"))).contains("2001:db8::7");
  }

  @Test
  void an_excluded_address_is_not_used_even_if_the_system_would_choose_it() {
    InetAddress target = InetAddress.ofLiteral("127.0.0.9");
    String chosen = SystemSource.of(target).orElseThrow().getHostAddress();
    DefaultSources own = new DefaultSources(List.of());
    SourcePool pool = new SourcePool(plan(Ipv6.AUTO), "mx.example", own);
    Source before = pool.sources().getFirst();
    assertThat(own.reaches(target)).isTrue();
    own.exclude(Set.of(chosen));
    assertThat(own.reaches(target)).isFalse();
    pool.follow(plan(Ipv6.AUTO));
    assertThat(before.isRetired()).as("open connections close").isTrue();
    own.exclude(Set.of("192.0.2.1"));
    assertThat(own.reaches(target)).isTrue();
  }
}
