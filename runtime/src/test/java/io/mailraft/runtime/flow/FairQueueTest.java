package io.mailraft.runtime.flow;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class FairQueueTest {
  private final FairQueue<Item> queue = new FairQueue<>();
  private int added;

  private record Item(String name, int number) {}

  private void add(String name, Sender sender, Priority priority, int weight, int count) {
    for (int i = 0; i < count; i++) {
      queue.add(new Item(name, added++), new Flow(sender, priority), weight);
    }
  }

  private void add(String account, int weight, int count) {
    add(account, new Sender(account, "example.com"), Priority.NORMAL, weight, count);
  }

  private Map<String, Long> sends(int count) {
    return Stream.generate(queue::poll)
        .limit(count)
        .collect(Collectors.groupingBy(Item::name, Collectors.counting()));
  }

  @Test
  void i15_a_new_account_does_not_wait_for_the_backlog_of_another_one() {
    add("campaign", 1, 10_000);
    var _ = sends(100);
    add("login", 1, 1);
    assertThat(sends(2)).containsKey("login");
  }

  @Test
  void i15_accounts_get_sends_by_their_weights_whatever_their_backlogs_are() {
    add("large", 1, 10_000);
    add("small", 1, 200);
    add("heavy", 3, 1_000);
    assertThat(sends(500)).isEqualTo(Map.of("large", 100L, "small", 100L, "heavy", 300L));
  }

  @Test
  void an_account_gets_no_credit_for_the_time_in_which_it_was_idle() {
    add("early", 1, 1_000);
    var _ = sends(500);
    add("late", 1, 1_000);
    assertThat(sends(100)).isEqualTo(Map.of("early", 50L, "late", 50L));
  }

  @Test
  void
      further_domains_give_an_account_no_further_turns_but_mail_without_an_account_has_one_for_each() {
    for (int domain = 0; domain < 10; domain++) {
      add("account", new Sender("shop", "d" + domain + ".example"), Priority.NORMAL, 1, 100);
    }
    add("one", new Sender("", "one.example"), Priority.NORMAL, 1, 100);
    add("two", new Sender("", "two.example"), Priority.NORMAL, 1, 100);
    assertThat(sends(90)).isEqualTo(Map.of("account", 30L, "one", 30L, "two", 30L));
  }

  @Test
  void i15_higher_priorities_go_first_and_each_lower_one_keeps_a_tenth() {
    for (Priority priority : List.of(Priority.LOW, Priority.NORMAL, Priority.HIGH)) {
      add(priority.text(), Sender.NONE, priority, 1, 2_000);
    }
    assertThat(sends(9)).isEqualTo(Map.of("high", 9L));
    Map<String, Long> sends = sends(1_000);
    assertThat(sends.get("normal")).isBetween(98L, 102L);
    assertThat(sends.get("low")).isBetween(98L, 102L);
  }

  @Test
  void the_elements_of_an_account_keep_their_order_and_an_empty_queue_keeps_nothing() {
    add("shop", 1, 50);
    assertThat(Stream.generate(queue::poll).limit(50).map(Item::number)).isSorted();
    assertThat(queue.lines()).isZero();
  }
}
