package io.mailraft.policy.suppression;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.api.admin.StoredSuppression;
import io.mailraft.api.admin.Suppression;
import io.mailraft.api.log.Envelope;
import io.mailraft.config.feedback.SuppressionSettings;
import io.mailraft.config.receiver.ReplyCategory;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.MessageMetadata;
import io.mailraft.delivery.Outcome;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.policy.suppression.SuppressionList.Author;
import io.mailraft.queue.LoneQueue;
import io.mailraft.queue.Queue;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.SuppressionEntry;
import io.mailraft.runtime.task.PeriodicTasks;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Suppression list in a real control group. */
@InTier(Tier.CLUSTER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SuppressionListTest {
  private Path directory;
  private Queue queue;
  private SuppressionList list;

  @BeforeAll
  void start(@TempDir Path temporary) throws Exception {
    directory = temporary;
    open();
  }

  private void open() throws Exception {
    queue = LoneQueue.start(directory);
    list =
        new SuppressionList(
            queue.entries(), () -> SuppressionSettings.NONE, InstantSource.system());
    queue.entries().onChange(SuppressionList.NAMESPACE, list);
  }

  @AfterAll
  void stop() {
    queue.close();
  }

  private static Suppression entry(String address) {
    return Suppression.newBuilder().setAddress(address).setReason("test").build();
  }

  private void add(Suppression... entries) throws QueueException {
    assertThat(list.add(Arrays.asList(entries), Author.CLIENT).problems()).isEmpty();
  }

  private Optional<String> find(String account, String recipient) {
    String domain = recipient.substring(recipient.indexOf('@') + 1);
    return list.find(account, "", recipient, domain).map(SuppressionEntry::address);
  }

  @Test
  void an_address_is_found_in_any_case_and_a_domain_for_all_its_addresses() throws Exception {
    add(entry("Ada@Case.Example"), entry("whole.example"), entry("ü@bücher.example"));
    assertThat(find("", "aDA@case.example")).contains("ada@case.example");
    assertThat(find("", "bob@case.example")).isEmpty();
    assertThat(find("", "anybody@whole.example")).contains("whole.example");
    assertThat(find("", "anybody@sub.whole.example")).isEmpty();
    assertThat(find("", "ü@xn--bcher-kva.example")).contains("ü@xn--bcher-kva.example");
  }

  @Test
  void entries_that_were_stored_as_typed_stay_effective_and_can_be_removed() throws Exception {
    List<String> typed =
        List.of("a..b@old.example", "ada;ada@old.example", "*@old.example", "\"c\"@old.example");
    for (String address : typed) {
      var _ =
          queue
              .entries()
              .update(
                  SuppressionList.NAMESPACE,
                  "\t" + address,
                  _ -> Optional.of(StoredSuppression.newBuilder().setReason("old").build()));
    }
    assertThat(find("", "\"a..b\"@old.example")).contains("a..b@old.example");
    assertThat(list.covering("a..b@old.example").orElseThrow()).hasSize(1);

    assertThat(list.remove(typed.stream().map(text -> entry(text)).toList(), Author.CLIENT))
        .isEqualTo(new SuppressionList.Changed(typed.size(), 0, Map.of()));
    assertThat(find("", "\"a..b\"@old.example")).isEmpty();
  }

  @Test
  void letters_beyond_ascii_are_not_folded_into_the_address_of_somebody_else() throws Exception {
    add(entry("\u212Aate@fold.example"), entry("kim@fold.example"));
    assertThat(find("", "kate@fold.example")).isEmpty();
    assertThat(find("", "\u212Aim@fold.example")).isEmpty();
    assertThat(find("", "\u212AATE@fold.example")).isPresent();
  }

  @Test
  void an_entry_of_an_account_concerns_only_its_mail() throws Exception {
    add(
        entry("ada@own.example").toBuilder().setAccount("shop").build(),
        entry("ada@own.example").toBuilder().setAccount("shop2").build(),
        entry("own.example").toBuilder().setAccount("news").build());
    assertThat(find("shop", "ada@own.example")).isPresent();
    assertThat(find("news", "bob@own.example")).contains("own.example");
    assertThat(find("", "ada@own.example")).isEmpty();
    assertThat(find("other", "ada@own.example")).isEmpty();
    assertThat(list.covering("ada@own.example").orElseThrow())
        .extracting(SuppressionEntry::account)
        .containsExactly("news", "shop", "shop2");
    assertThat(list.list(Optional.of("shop"), "", 10).entries()).hasSize(1);
  }

  @Test
  void an_entry_ends_at_its_time() throws Exception {
    long now = System.currentTimeMillis();
    add(
        entry("old@end.example").toBuilder().setUntilMillis(now - 1).build(),
        entry("new@end.example").toBuilder().setUntilMillis(now + 3_600_000).build());
    assertThat(find("", "old@end.example")).isEmpty();
    assertThat(find("", "new@end.example")).isPresent();
  }

  @Test
  void invalid_entries_do_not_affect_others() throws Exception {
    SuppressionList.Changed changed =
        list.add(
            List.of(
                entry("@"),
                entry("a b@bad.example"),
                entry("localhost"),
                entry("good@bad.example"),
                entry("x@bad.example").toBuilder().setReason("a\nb").build(),
                entry("y@bad.example").toBuilder().setAccount("é".repeat(250)).build()),
            Author.CLIENT);
    assertThat(changed.count()).isEqualTo(1);
    assertThat(changed.problems()).containsOnlyKeys(0, 1, 2, 4, 5);
    assertThat(find("", "good@bad.example")).isPresent();
  }

  @Test
  void i10_many_entries_are_listed_in_pages_and_survive_a_restart() throws Exception {
    List<Suppression> many =
        IntStream.range(0, 5_000)
            .mapToObj(i -> entry(i + "@many.example").toBuilder().setAccount("bulk").build())
            .toList();
    assertThat(list.add(many, Author.CLIENT).count()).isEqualTo(5_000);
    queue.close();
    open();
    List<String> listed = new ArrayList<>();
    String next = "";
    do {
      SuppressionList.Page page = list.list(Optional.of("bulk"), next, 999);
      page.entries().forEach(entry -> listed.add(entry.address()));
      next = page.next();
    } while (!next.isEmpty());
    assertThat(listed).hasSize(5_000).doesNotHaveDuplicates();
    assertThat(list.remove(many, Author.CLIENT).count()).isEqualTo(5_000);
    assertThat(list.remove(many, Author.CLIENT).count()).isZero();
  }

  private static Claim claim(String recipient) {
    return new Claim(
        "0199c5d0a1b0010000",
        1,
        1,
        "default",
        recipient.substring(recipient.indexOf('@') + 1),
        recipient,
        new MessageMetadata("s@s.example", 1, false, false, false, "", "", "", "", "", "", 0),
        0,
        Optional.empty(),
        Claim.OtherSources.NONE);
  }

  @Test
  void i2_each_suppressed_claim_gets_one_outcome_and_waiting_claims_return_after_a_change()
      throws Exception {
    add(entry("stop@filter.example").toBuilder().setReason("complaint").build());
    List<Outcome> outcomes = new ArrayList<>();
    BlockingQueue<Predicate<Claim>> returned = new LinkedBlockingQueue<>();
    SuppressionFilter filter =
        new SuppressionFilter(list, outcomes::add, returned::add, new SimpleMeterRegistry());
    Claim allowed = claim("go@filter.example");
    assertThat(filter.filter(List.of(claim("stop@filter.example"), allowed)))
        .containsExactly(allowed);
    assertThat(outcomes).hasSize(1);
    assertThat(outcomes.getFirst())
        .isInstanceOfSatisfying(
            Outcome.Suppressed.class, outcome -> assertThat(outcome.optedOut()).isTrue());
    assertThat(outcomes.getFirst().reply())
        .startsWith("550 5.7.1 ")
        .contains("complaint")
        .doesNotContain("remove");

    queue.entries().onChange(SuppressionList.NAMESPACE, filter);
    add(entry("filter.example"));
    Await.until(Duration.ofSeconds(10), "the change", () -> !returned.isEmpty());
    Predicate<Claim> concerned = returned.take();
    assertThat(concerned).accepts(allowed).rejects(claim("go@other.example"));
  }

  private static Outcome bounce(String recipient, ReplyCategory category, String host) {
    return new Outcome.Bounced(
        claim(recipient),
        "550 5.1.1 No such user",
        "",
        host,
        Optional.empty(),
        category,
        category == ReplyCategory.RECIPIENT_UNKNOWN && !host.isEmpty(),
        host);
  }

  @Test
  void unknown_recipients_are_added_only_if_configured() throws Exception {
    AtomicReference<SuppressionSettings> settings = new AtomicReference<>(SuppressionSettings.NONE);
    List<Outcome> outcomes = new ArrayList<>();
    AutomaticSuppression automatic =
        new AutomaticSuppression(
            list, outcomes::add, settings::get, queue.entries(), InstantSource.system());
    try (PeriodicTasks tasks = new PeriodicTasks()) {
      automatic.start(tasks);
      automatic.report(bounce("off@auto.example", ReplyCategory.RECIPIENT_UNKNOWN, "mx"));
      settings.set(
          new SuppressionSettings(
              Optional.of(Duration.ofDays(90)), Optional.empty(), false, 100, 100));
      automatic.report(bounce("full@auto.example", ReplyCategory.MAILBOX_FULL, "mx"));
      automatic.report(bounce("local@auto.example", ReplyCategory.RECIPIENT_UNKNOWN, ""));
      automatic.report(bounce("gone@auto.example", ReplyCategory.RECIPIENT_UNKNOWN, "mx"));
      Await.until(
          Duration.ofSeconds(10), "the entry", () -> find("", "gone@auto.example").isPresent());
      assertThat(outcomes).hasSize(4);
      automatic.addComplaint("a@auto.example", Envelope.getDefaultInstance(), "1");
      assertThat(find("", "a@auto.example")).isEmpty();
      assertThat(find("", "off@auto.example")).isEmpty();
      assertThat(find("", "full@auto.example")).isEmpty();
      assertThat(find("", "local@auto.example")).isEmpty();
    }
  }

  @Test
  void ended_entries_are_removed() throws Exception {
    add(entry("past@removed.example").toBuilder().setUntilMillis(1).build());
    String next = list.removeEnded("", 3);
    while (!next.isEmpty()) {
      next = list.removeEnded(next, 3);
    }
    assertThat(list.find(entry("past@removed.example"))).isEmpty();
  }

  /** Returns the list as another node with a limit of three entries for each account has it. */
  private SuppressionList limited() {
    SuppressionSettings limits =
        new SuppressionSettings(Optional.of(Duration.ofDays(1)), Optional.empty(), false, 3, 1_000);
    return new SuppressionList(queue.entries(), () -> limits, InstantSource.system());
  }

  private static List<Suppression> of(String account, String... names) {
    return Arrays.stream(names)
        .map(name -> entry(name + "@limit.example").toBuilder().setAccount(account).build())
        .toList();
  }

  @Test
  void i13_an_account_has_a_limit_of_entries_that_does_not_affect_others() throws Exception {
    SuppressionList limited = limited();
    SuppressionList.Changed changed = limited.add(of("full", "a", "b", "c", "d"), Author.CLIENT);
    assertThat(changed.count()).isEqualTo(3);
    assertThat(changed.problems()).containsOnlyKeys(3);
    assertThat(changed.problems().get(3)).contains("limit of 3", "maxEntriesPerAccount");
    assertThat(limited.add(of("empty", "d"), Author.CLIENT).count()).isOne();
    AutomaticSuppression automatic =
        new AutomaticSuppression(
            limited,
            _ -> {},
            () -> SuppressionSettings.NONE,
            queue.entries(),
            InstantSource.system());
    automatic.add(of("full", "d"));
    assertThat(list.find(of("full", "d").getFirst())).isEmpty();

    Suppression ended = of("full", "a").getFirst().toBuilder().setUntilMillis(1).build();
    assertThat(limited.add(List.of(ended), Author.CLIENT).count()).as("replaced").isOne();
    assertThat(limited.removeEnded("", SuppressionList.PAGE_MAX)).isEmpty();
    assertThat(limited.remove(of("full", "b", "missing"), Author.CLIENT).count()).isOne();
    assertThat(limited.add(of("full", "d", "e", "f"), Author.CLIENT).problems())
        .containsOnlyKeys(2);
  }

  @Test
  void i13_the_search_in_all_accounts_ends_at_the_size_of_a_page() throws Exception {
    String text = "\u20ac".repeat(SuppressionList.TEXT_CHARS_MAX);
    Suppression large = entry("many.example").toBuilder().setReason(text).setSource(text).build();
    List<Suppression> entries =
        IntStream.range(0, 2_000)
            .mapToObj(i -> large.toBuilder().setAccount("many" + i).build())
            .toList();
    assertThat(list.add(entries, Author.CLIENT).count()).isEqualTo(2_000);
    assertThat(list.covering("a@many.example").orElseThrow().size()).isBetween(1_000, 1_999);
    assertThat(list.covering("a@many.example", "many999").orElseThrow()).hasSize(1);
    assertThat(list.remove(entries, Author.CLIENT).count()).isEqualTo(2_000);
  }

  @Test
  void i13_the_limit_holds_if_several_nodes_add_at_once() throws Exception {
    List<Callable<SuppressionList.Changed>> writers = new ArrayList<>();
    for (int i = 0; i < 8; i++) {
      List<Suppression> one = of("racing", "n" + i);
      writers.add(() -> limited().add(one, Author.CLIENT));
    }
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (Future<SuppressionList.Changed> result : threads.invokeAll(writers)) {
        assertThat(result.get().count() + result.get().problems().size()).isOne();
      }
    }
    assertThat(list.list(Optional.of("racing"), "", 10).entries()).hasSize(3);
  }

  private AutomaticSuppression automatic(SuppressionList target) {
    SuppressionSettings settings =
        new SuppressionSettings(
            Optional.empty(), Optional.of(Duration.ofDays(90)), false, 3, 1_000);
    return new AutomaticSuppression(
        target, _ -> {}, () -> settings, queue.entries(), InstantSource.system());
  }

  @Test
  void an_entry_of_a_list_concerns_only_this_list_of_its_account() throws Exception {
    automatic(list).addUnsubscription("\"a b\"@scope.example", "", "news", "1", _ -> {});
    add(entry("ada@scope.example").toBuilder().setAccount("shop:1").setList("News").build());
    assertThat(list.find("shop:1", "news", "ada@scope.example", "scope.example")).isPresent();
    assertThat(list.find("shop:1", "offers", "ada@scope.example", "scope.example")).isEmpty();
    assertThat(list.find("shop:2", "news", "ada@scope.example", "scope.example")).isEmpty();
    assertThat(find("shop:1", "ada@scope.example")).isEmpty();
    assertThat(list.find("", "news", "\"a b\"@scope.example", "scope.example")).isPresent();
    assertThat(list.find("shop:1", "news", "\"a b\"@scope.example", "scope.example")).isEmpty();
    assertThat(list.covering("ada@scope.example").orElseThrow())
        .extracting(SuppressionEntry::list)
        .containsExactly("news");
  }

  @Test
  void a_repeated_unsubscription_adds_only_an_event_that_has_failed() throws Exception {
    AutomaticSuppression automatic = automatic(list);
    assertThatThrownBy(() ->
            automatic.addUnsubscription(
                "ada@twice.example",
                "twice",
                "news",
                "1",
                _ -> {
                  throw new QueueException(QueueException.Reason.NO_MAJORITY, "test");
                }))
        .isInstanceOf(QueueException.class);
    assertThat(list.find("twice", "news", "ada@twice.example", "twice.example")).isPresent();
    List<Long> events = new ArrayList<>();
    automatic.addUnsubscription("ada@twice.example", "twice", "news", "1", events::add);
    automatic.addUnsubscription("ada@twice.example", "twice", "news", "2", events::add);
    assertThat(events).hasSize(1);
  }

  @Test
  void an_earlier_entry_of_the_account_does_not_make_a_complaint_removable() throws Exception {
    List<Suppression> own = of("kept", "a");
    add(own.getFirst());
    automatic(list).addComplaint("a@limit.example", from("kept").build(), "1");
    assertThat(list.remove(own, Author.RESTRICTED_CLIENT).problems())
        .containsValue(SuppressionList.PROTECTED);
    assertThat(list.find(own.getFirst()).orElseThrow().stored().getUntilMillis())
        .as("still without an end")
        .isZero();
    assertThat(list.remove(own, Author.CLIENT).count()).isOne();
  }

  @Test
  void the_removal_of_a_bounce_keeps_a_complaint_that_has_replaced_it() throws Exception {
    Suppression bounce =
        entry("ada@replaced.example").toBuilder()
            .setAccount("replaced")
            .setReason(SuppressionEntry.BOUNCE)
            .build();
    add(bounce);
    automatic(list).addComplaint(bounce.getAddress(), from("replaced").build(), "1");

    assertThat(list.removeWithReason(List.of(bounce), Author.CLIENT).count()).isZero();

    Suppression complaint = list.find(bounce).orElseThrow().toProto();
    assertThat(list.removeWithReason(List.of(complaint), Author.CLIENT).count()).isOne();
  }

  private static Envelope.Builder from(String account) {
    return Envelope.newBuilder().setUser(account);
  }

  @Test
  void neither_a_bounce_nor_an_unsubscription_weakens_a_complaint() throws Exception {
    Suppression complaint =
        entry("ada@weak.example").toBuilder()
            .setReason(SuppressionEntry.COMPLAINT)
            .setUntilMillis(System.currentTimeMillis() + 3_600_000)
            .build();
    var _ = list.importLines(List.of(complaint), Author.CLIENT);
    assertThat(list.add(List.of(entry("ada@weak.example")), Author.BOUNCE).kept()).isEqualTo(1);
    Suppression left =
        entry("ada@weak.example").toBuilder().setReason(SuppressionEntry.UNSUBSCRIBED).build();
    var _ = list.add(List.of(left), Author.RECIPIENT);
    assertThat(list.undoImport(List.of(complaint), Author.CLIENT).kept()).isEqualTo(1);
    StoredSuppression stored = list.find(complaint).orElseThrow().stored();
    assertThat(stored.getReason()).isEqualTo(SuppressionEntry.COMPLAINT);
    assertThat(stored.getUntilMillis()).isZero();
  }

  @Test
  void a_complaint_stays_if_another_node_adds_the_address_at_the_same_time() throws Exception {
    SuppressionList other =
        new SuppressionList(
            queue.entries(), () -> SuppressionSettings.NONE, InstantSource.system());
    try (ExecutorService nodes = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int i = 0; i < 20; i++) {
        Suppression plain = entry(i + "@race.example");
        Suppression complaint = plain.toBuilder().setReason(SuppressionEntry.COMPLAINT).build();
        Future<?> first = nodes.submit(() -> list.add(List.of(complaint), Author.RECIPIENT));
        var _ = other.add(List.of(plain), i % 2 == 0 ? Author.CLIENT : Author.BOUNCE);
        first.get();
        assertThat(list.find(plain).orElseThrow().stored().getReason())
            .isEqualTo(SuppressionEntry.COMPLAINT);
      }
    }
  }

  @Test
  void a_source_that_a_client_wrote_does_not_make_a_complaint_a_repetition() throws Exception {
    long soon = System.currentTimeMillis() + Duration.ofHours(1).toMillis();
    Suppression forged =
        entry("ada@forged.example").toBuilder()
            .setAccount("forger")
            .setReason("complaint")
            .setSource("message 1")
            .setUntilMillis(soon)
            .build();
    assertThat(list.add(List.of(forged), Author.RESTRICTED_CLIENT).count()).isOne();
    automatic(list).addComplaint(forged.getAddress(), from("forger").build(), "1");
    SuppressionEntry stored = list.find(forged).orElseThrow();
    assertThat(stored.stored().getUntilMillis())
        .isGreaterThan(soon + Duration.ofDays(89).toMillis());

    automatic(list).addComplaint(forged.getAddress(), from("forger").build(), "1");
    assertThat(list.find(forged)).as("after a real repetition").contains(stored);
  }

  @Test
  void a_complaint_about_a_list_stops_all_mail_only_if_configured() throws Exception {
    Envelope news = from("strict").setUnsubscribeList("news").build();
    automatic(list).addComplaint("ada@lists.example", news, "1");
    assertThat(find("strict", "ada@lists.example")).isEmpty();
    assertThat(
            list.find("strict", "offers", "ada@lists.example", "lists.example")
                .orElseThrow()
                .stored()
                .getUntilMillis())
        .isPositive();

    SuppressionSettings strict =
        new SuppressionSettings(Optional.empty(), Optional.of(Duration.ofDays(90)), true, 3, 1_000);
    new AutomaticSuppression(list, _ -> {}, () -> strict, queue.entries(), InstantSource.system())
        .addComplaint("bob@lists.example", news, "1");
    assertThat(find("strict", "bob@lists.example")).isPresent();
  }

  @Test
  void the_wish_of_the_recipient_comes_before_other_entries() throws Exception {
    add(entry("ada@wish.example"));
    automatic(list).addUnsubscription("ada@wish.example", "wish", "news", "1", _ -> {});
    assertThat(
            list.find("wish", "news", "ada@wish.example", "wish.example").orElseThrow().isOptOut())
        .isTrue();
    assertThat(list.find("wish", "", "ada@wish.example", "wish.example").orElseThrow().isOptOut())
        .isFalse();
  }

  @Test
  void i13_recipients_can_add_entries_up_to_twice_the_limit() throws Exception {
    SuppressionList limited = limited();
    AutomaticSuppression automatic = automatic(limited);
    assertThat(limited.add(of("reserve", "a", "b", "c"), Author.CLIENT).count()).isEqualTo(3);
    List<Long> events = new ArrayList<>();
    for (String name : List.of("d", "e", "f")) {
      automatic.addUnsubscription(name + "@limit.example", "reserve", "news", "1", events::add);
    }
    assertThatThrownBy(() ->
            automatic.addUnsubscription("g@limit.example", "reserve", "news", "1", events::add))
        .hasMessageContaining("limit of 6");
    assertThat(events).hasSize(3);
  }
}
