package io.mailraft.queue.statistics;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.mailraft.api.actions.StoredSenderAction;
import io.mailraft.api.admin.DeliveryStatistics;
import io.mailraft.api.admin.GetStatisticsRequest;
import io.mailraft.api.admin.GetStatisticsResponse;
import io.mailraft.api.admin.SampleStatistics;
import io.mailraft.api.log.EntryChange;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.Recipient;
import io.mailraft.api.stored.StoredCountRow;
import io.mailraft.api.stored.StoredWitness;
import io.mailraft.api.stored.Tally;
import io.mailraft.api.stored.Witness;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.FakeGroup;
import io.mailraft.queue.LoneQueue;
import io.mailraft.queue.Queue;
import io.mailraft.queue.control.Namespace.Row;
import io.mailraft.queue.model.AccountDirectory;
import io.mailraft.queue.model.NameRegistry;
import io.mailraft.queue.model.OwnerFilter;
import io.mailraft.queue.query.ReadMeter;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.queue.shard.row.Counts;
import io.mailraft.queue.shard.row.Counts.Counter;
import io.mailraft.queue.shard.row.Evidence;
import io.mailraft.queue.submit.Upload;
import io.mailraft.replication.raft.ApplyResult;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Storage, queries and rules of the statistics, on one node. */
@InTier(Tier.CLUSTER)
class StatisticsTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Duration DAY = Duration.ofDays(1);

  @TempDir private Path directory;
  private Queue queue;
  private final Instant now = Instant.now();

  @BeforeEach
  void start() throws Exception {
    queue = LoneQueue.start(directory, 2);
  }

  @AfterEach
  void stop() {
    queue.close();
  }

  private SampleStatistics sample(Duration age, String account, String receiver, long delivered) {
    return SampleStatistics.newBuilder()
        .setTimeMillis(now.minus(age).toEpochMilli())
        .setAccount(account)
        .setReceiver(receiver)
        .setSum(DeliveryStatistics.newBuilder().setAccepted(delivered).setDelivered(delivered))
        .build();
  }

  private GetStatisticsResponse read(GetStatisticsRequest.Builder request) {
    return queue.statistics(request.build(), OwnerFilter.ALL, ReadMeter.NONE);
  }

  private static GetStatisticsRequest.Builder by(String property) {
    return GetStatisticsRequest.newBuilder().setFromMillis(1).setBy(property);
  }

  private static List<String> delivered(GetStatisticsResponse response) {
    return response.getRowsList().stream()
        .map(row -> (row.getOther() ? "other" : row.getName()) + " " + row.getSum().getDelivered())
        .toList();
  }

  private void submit(String... tags) throws Exception {
    submitAs("shop:1", tags);
  }

  private void submitAs(String account, String... tags) throws Exception {
    try (Upload upload = queue.begin()) {
      upload.write(ByteBuffer.wrap("Subject: a\r\n\r\nb\r\n".getBytes(UTF_8)));
      upload.commit(
          Envelope.newBuilder()
              .setSender("a@example.com")
              .setUser(account)
              .addAllTags(List.of(tags))
              .build(),
          List.of(
              Recipient.newBuilder()
                  .setSeq(1)
                  .setAddress("b@example.net")
                  .setDomain("example.net")
                  .setZone("default")
                  .build()));
    }
  }

  @Test
  void i16_two_collectors_at_the_same_time_count_each_event_once() throws Exception {
    int messages = 300;
    AtomicBoolean submitting = new AtomicBoolean(true);
    try (ExecutorService threads = Executors.newFixedThreadPool(2)) {
      List<Future<?>> collectors = new ArrayList<>();
      for (int i = 0; i < 2; i++) {
        StatisticsCollector collector = LoneQueue.newStatisticsCollector(queue);
        collectors.add(
            threads.submit(() -> {
              while (submitting.get()) {
                collector.collectIfLeading();
              }
              return null;
            }));
      }
      try {
        for (int i = 0; i < messages; i++) {
          submit("Spring", "spring", "sale");
        }
      } finally {
        submitting.set(false);
      }
      for (Future<?> collector : collectors) {
        collector.get();
      }
    }
    Await.until(
        TIMEOUT,
        "all are counted",
        () -> read(by("")).getTotal().getSum().getAccepted() >= messages);
    GetStatisticsResponse tags = read(by("tag"));
    assertThat(tags.getTotal().getSum().getAccepted()).isEqualTo(messages);
    assertThat(tags.getRowsList())
        .extracting(row -> row.getName() + " " + row.getSum().getAccepted())
        .containsExactly("sale 300", "spring 300");
    assertThatThrownBy(() -> queue.addSampleStatistics(List.of(sample(DAY, "", "", 1))))
        .hasMessageContaining("has counted real mail");
  }

  @Test
  void the_sender_domain_divides_and_filters_the_counts() throws Exception {
    queue.addSampleStatistics(
        List.of(
            sample(DAY, "", "mx.a", 1).toBuilder().setSenderDomain("shop.example").build(),
            sample(DAY, "", "mx.b", 20).toBuilder().setSenderDomain("news.example").build()));
    assertThat(delivered(read(by("sender-domain"))))
        .containsExactly("news.example 20", "shop.example 1");
    assertThat(delivered(read(by("receiver").setSenderDomain("shop.example"))))
        .containsExactly("mx.a 1");
  }

  @Test
  void pages_have_each_row_once_with_all_its_counts() throws Exception {
    queue.addSampleStatistics(
        List.of(
            sample(DAY, "c:1", "mx.a", 1),
            sample(DAY, "b:1", "mx.a", 20),
            sample(DAY.multipliedBy(2), "b:1", "mx.a", 20),
            sample(DAY, "d:1", "mx.b", 300),
            sample(DAY, "", "mx.a", 4)));
    GetStatisticsRequest.Builder request = by("account").setPaged(true).setLimit(2).setStep("day");
    GetStatisticsResponse first = read(request);
    assertThat(delivered(first)).containsExactly("b 40", " 4");
    GetStatisticsResponse last = read(request.setCursor(first.getNext()));
    assertThat(delivered(last)).containsExactly("d 300", "c 1");
    assertThat(last.getNext()).isEmpty();
    assertThat(delivered(read(request.setReceiver("mx.a")))).containsExactly("c 1");
  }

  @Test
  void an_account_reads_only_the_counts_of_its_id() throws Exception {
    queue.addSampleStatistics(
        List.of(
            sample(DAY, "shop:old", "mx.a", 1),
            sample(DAY, "shop:new", "mx.a", 20),
            sample(DAY, "news:1", "mx.b", 300)));
    assertThat(delivered(read(by("account")))).containsExactly("news 300", "shop 21");
    assertThat(delivered(read(by("account").setLimit(1)))).containsExactly("news 300", "other 21");
    assertThat(delivered(read(by("account").setReceiver("MX.A")))).containsExactly("shop 21");
    GetStatisticsResponse own =
        queue.statistics(by("receiver").build(), OwnerFilter.of("shop:new"), ReadMeter.NONE);
    assertThat(delivered(own)).containsExactly("mx.a 20");
    assertThat(own.getTotal().getSum().getDelivered()).isEqualTo(20);
    assertThat(
            queue
                .statistics(
                    by("").setAccount("news").build(), OwnerFilter.of("shop:new"), ReadMeter.NONE)
                .getTotal()
                .getSum()
                .getDelivered())
        .isZero();
    assertThatThrownBy(() -> read(by("tag").setAccount("shop")))
        .hasMessageContaining("do not combine account and tag");
  }

  @Test
  void i13_rare_values_are_summed_and_totals_stay_exact() throws Exception {
    int receivers = 20_000;
    queue.addSampleStatistics(
        Stream.concat(
                Stream.of(sample(DAY, "shop:1", "mx.large.example", 500)),
                IntStream.range(0, receivers)
                    .mapToObj(n -> sample(DAY, "shop:1", "mx." + n + ".example", 1)))
            .toList());
    for (GetStatisticsRequest.Builder request :
        List.of(by("receiver"), by("receiver").setAccount("shop"))) {
      GetStatisticsResponse response = read(request.setLimit(5_000));
      assertThat(response.getRowCount()).isLessThan(receivers / 4);
      assertThat(delivered(response).getFirst()).isEqualTo("mx.large.example 500");
      assertThat(
              response.getRowsList().stream().mapToLong(row -> row.getSum().getDelivered()).sum())
          .isEqualTo(receivers + 500);
    }
    assertThat(View.ALL.stream().mapToInt(View::bytesMax).sum())
        .isLessThan(KeyValueStore.WRITE_MAX);
  }

  @Test
  void i15_the_tags_of_one_account_do_not_displace_those_of_another() {
    View view = View.of(Property.TAG);
    CountTable first = new CountTable(view);
    first.add("rare", "small:1", new Counts().add(Counter.ACCEPTED, 1).toByteString());
    CountTable second = new CountTable(view);
    second.add(first.stored());
    for (int tag = 0; tag < 10_000; tag++) {
      second.add("tag" + tag, "large:1", new Counts().add(Counter.ACCEPTED, 9).toByteString());
    }
    assertThat(second.stored().getRowsList())
        .extracting(StoredCountRow::getName)
        .contains("rare", CountTable.OTHER);
  }

  /** Stores the accounts of an hour in parts that together exceed a write. */
  private void storeAccounts(long hour, int accounts) throws Exception {
    ByteString one = new Counts().add(Counter.ACCEPTED, 1).toByteString();
    for (View part : View.of(Property.ACCOUNT).parts()) {
      CountTable table = new CountTable(part);
      for (int i = 0; i < accounts; i++) {
        Tally tally = Tally.newBuilder().setAccount("a".repeat(150) + i + ":1").build();
        part.names(tally).forEach(name -> table.add(name, name, one));
      }
      queue.entries().put(CountStore.NAMESPACE, CountStore.hourKey(part, hour), table.stored());
    }
    CountTable total = new CountTable(View.TOTAL);
    total.add("", "", new Counts().add(Counter.ACCEPTED, accounts).toByteString());
    queue.entries().put(CountStore.NAMESPACE, CountStore.hourKey(View.TOTAL, hour), total.stored());
  }

  /** Runs a leader whose replicas of the shards have applied nothing, and fail if they are read. */
  private void collectWithLaggingReplicas() throws Exception {
    new StatisticsCollector(
            queue.entries(),
            List.of(new FakeGroup(), new FakeGroup()),
            (_, _) -> new ApplyResult.Accepted(0, 0),
            queue.warmUps(),
            InstantSource.system())
        .collectIfLeading();
  }

  @Test
  void i16_each_of_many_accounts_keeps_its_counts_although_they_need_several_writes()
      throws Exception {
    int accounts = 8_000;
    int senders = 50;
    long hour = now.toEpochMilli() / CountStore.HOUR_MILLIS;
    storeAccounts(hour - 2 * CountStore.DAY_HOURS, accounts);
    storeAccounts(hour, accounts);
    // The collector of the queue could otherwise end the round before the lagging one meets it.
    synchronized (LoneQueue.statisticsCollector(queue)) {
      for (int run = 0; run < 3; run++) {
        for (int i = 0; i < senders; i++) {
          submitAs("sender" + i + ":1");
        }
        // A new collector continues the round, as another leader would.
        LoneQueue.newStatisticsCollector(queue).collectIfLeading();
        if (run == 0) {
          collectWithLaggingReplicas();
        }
      }
    }
    long accepted = 2L * accounts + 3L * senders;
    CountStore store = new CountStore(queue.entries());
    for (int run = 0; run < 10; run++) {
      LoneQueue.newStatisticsCollector(queue).collectIfLeading();
    }
    assertThat(store.day(View.TOTAL, hour / CountStore.DAY_HOURS - 2)).isPresent();
    GetStatisticsResponse all = read(by("account").setLimit(5_000));
    assertThat(all.getTotal().getSum().getAccepted()).isEqualTo(accepted);
    assertThat(all.getRowCount()).isEqualTo(accounts + senders);
    assertThat(all.getRowsList().subList(0, senders))
        .allMatch(row -> row.getName().startsWith("sender") && row.getSum().getAccepted() == 3);
    assertThat(all.getRowsList().stream().mapToLong(row -> row.getSum().getAccepted()).sum())
        .isEqualTo(accepted);
    GetStatisticsResponse own =
        queue.statistics(by("").build(), OwnerFilter.of("sender7:1"), ReadMeter.NONE);
    assertThat(own.getTotal().getSum().getAccepted()).isEqualTo(3);
  }

  /** Returns one delivery for each of some accounts in each of 24 hours. */
  private List<SampleStatistics> hourlySamples(Duration age, int accounts) {
    return IntStream.range(0, 24 * accounts)
        .mapToObj(n -> sample(age.plusHours(n % 24), "a".repeat(100) + n / 24 + ":1", "mx.a", 1))
        .toList();
  }

  private List<Long> revisionsOfHours() {
    return queue.entries().list(CountStore.NAMESPACE, View.TOTAL.prefix(), "", 100).stream()
        .filter(row -> row.key().contains("T"))
        .map(Row::revision)
        .distinct()
        .toList();
  }

  @Test
  void samples_of_many_hours_share_one_write() throws Exception {
    queue.addSampleStatistics(hourlySamples(DAY, 1));
    assertThat(revisionsOfHours()).hasSize(1);
    assertThat(delivered(read(by("receiver")))).containsExactly("mx.a 24");
  }

  @Test
  void samples_count_once_if_they_exceed_a_write_or_share_the_entry_of_an_old_day()
      throws Exception {
    queue.addSampleStatistics(hourlySamples(DAY, 250));
    assertThat(revisionsOfHours()).hasSizeGreaterThan(1);
    queue.addSampleStatistics(hourlySamples(DAY.multipliedBy(100), 1));
    assertThat(delivered(read(by("receiver")))).containsExactly("mx.a 6024");
  }

  @Test
  void hours_become_days_and_old_days_are_deleted() throws Exception {
    queue.addSampleStatistics(
        List.of(
            sample(DAY.multipliedBy(2), "", "mx.a", 1),
            sample(DAY.multipliedBy(380), "", "mx.a", 20)));
    CountStore store = new CountStore(queue.entries());
    long day = now.minus(DAY.multipliedBy(2)).toEpochMilli() / CountStore.DAY_MILLIS;
    Await.until(TIMEOUT, "the day is summed", () -> store.day(View.TOTAL, day).isPresent());
    queue.addSampleStatistics(List.of(sample(DAY.multipliedBy(2), "", "mx.a", 300)));
    assertThat(delivered(read(by("receiver")))).as("with late counts").containsExactly("mx.a 321");
    assertThatThrownBy(() -> read(by("").setStep("hour")))
        .hasMessageContaining("hours are kept for 35 days");

    StatisticsCollector later =
        new StatisticsCollector(
            queue.entries(),
            List.of(),
            (_, _) -> {
              throw new AssertionError();
            },
            queue.warmUps(),
            InstantSource.fixed(now.plus(DAY.multipliedBy(40))));
    for (int run = 0; run < 5; run++) {
      later.collectIfLeading();
    }
    assertThat(store.days()).containsExactly(Map.entry(day, false));
    assertThat(delivered(read(by("receiver")))).containsExactly("mx.a 301");
  }

  @Test
  void a_sudden_volume_alerts_but_not_the_first_mail_or_a_usual_day() throws Exception {
    queue.useAccounts(
        new AccountDirectory(
            name -> Optional.of(name + ":1").filter(_ -> !name.equals("removed")),
            _ -> Optional.empty(),
            _ -> Optional.empty(),
            () -> true,
            NameRegistry.OPEN));
    queue.addSampleStatistics(
        List.of(
            sample(DAY.multipliedBy(10), "stolen:1", "", 200),
            sample(DAY.multipliedBy(10), "usual:1", "", 5_000),
            sample(DAY.multipliedBy(10), "removed:1", "", 200),
            sample(Duration.ZERO, "removed:1", "", 6_000),
            sample(Duration.ZERO, "stolen:1", "", 6_000),
            sample(Duration.ZERO, "usual:1", "", 6_000),
            sample(Duration.ZERO, "new:1", "", 6_000)));
    Await.until(
        TIMEOUT,
        "an alert",
        () -> queue.senderActions().active().stream().anyMatch(StoredSenderAction::getApplied));
    assertThat(queue.senderActions().active())
        .singleElement()
        .extracting(action -> action.getAccount() + ": " + action.getReason())
        .isEqualTo(
            "stolen:1: 6,000 deliveries were accepted within 1d; the busiest of the 30 days before had 200");
  }

  private static Tally bounce(String account, int mailbox) {
    return Tally.newBuilder()
        .setAccount(account)
        .addWitnesses(Witness.newBuilder().setMailbox(mailbox).setKinds(Evidence.BOUNCE.bit()))
        .build();
  }

  @Test
  void a_flood_of_bounces_displaces_neither_other_accounts_nor_a_repeating_mailbox()
      throws Exception {
    long hour = now.toEpochMilli() / CountStore.HOUR_MILLIS;
    KeyValueStore entries = queue.entries();
    for (int write = 0; write < 2; write++) {
      WitnessTable table = new WitnessTable(entries, hour);
      table.add(bounce("shop:1", 7), now.toEpochMilli());
      for (int i = 0; i < 20_000; i++) {
        table.add(bounce("flood:1", i % 1_000 == 0 ? -1 : i), now.toEpochMilli());
      }
      EntryChange change = table.change().orElseThrow();
      assertThat(change.getValue().size()).isLessThanOrEqualTo(WitnessTable.BYTES_MAX);
      assertThat(entries.write(List.of(change))).isTrue();
    }
    Map<String, List<StoredWitness>> stored = new WitnessTable(entries, hour).stored();
    assertThat(stored.get("shop:1")).extracting(StoredWitness::getEvents).containsExactly(2);
    assertThat(stored.get("flood:1"))
        .filteredOn(witness -> witness.getWitness().getMailbox() == -1)
        .extracting(StoredWitness::getEvents)
        .containsExactly(40);
    assertThat(WitnessTable.outdated(entries, hour + 7 * 24)).isEmpty();
    assertThat(WitnessTable.outdated(entries, hour + 8 * 24)).hasSize(1);
  }
}
