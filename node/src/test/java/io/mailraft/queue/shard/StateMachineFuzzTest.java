package io.mailraft.queue.shard;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import com.google.protobuf.TextFormat;
import io.mailraft.api.actions.StoredAction;
import io.mailraft.api.log.Entry;
import io.mailraft.api.log.EntryChange;
import io.mailraft.api.log.NotificationRef;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.Record.KindCase;
import io.mailraft.api.stored.StoredDrains;
import io.mailraft.api.stored.StoredMembers;
import io.mailraft.api.stored.StoredSuspension;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.control.AutomaticActionState;
import io.mailraft.queue.control.ControlStateMachine;
import io.mailraft.queue.control.KeyValueTable;
import io.mailraft.queue.control.NodeDrains;
import io.mailraft.queue.control.SuspendedTargets;
import io.mailraft.queue.replica.ControlRecords;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.replication.store.ReadView;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Jazzer targets for apply of both state machines. An input becomes a log of records that the
 * leader would let through. Apply must never throw, and two replicas must end with equal checksums.
 * The tier {@code stress} runs random seeds and the stored findings; {@code torture/fuzz} searches
 * for new ones.
 */
@InTier(Tier.STRESS)
class StateMachineFuzzTest {
  private static final int SEEDS = 40;
  private static final int SEED_STEP_BYTES = 75;

  private static final Set<KindCase> CONTROL =
      EnumSet.of(
          KindCase.JOIN_NODE,
          KindCase.RENEW,
          KindCase.EXPIRE_LEASE,
          KindCase.SET_DOCUMENT,
          KindCase.GRANT_SLOTS,
          KindCase.GRANT_QUOTA,
          KindCase.WRITE_ENTRIES,
          KindCase.RAISE_LEVEL);

  /** Kinds that only the leader of the control group proposes, without validation. */
  private static final Set<KindCase> OF_CONTROL_LEADER =
      EnumSet.of(
          KindCase.EXPIRE_LEASE, KindCase.GRANT_SLOTS, KindCase.GRANT_QUOTA, KindCase.RAISE_LEVEL);

  /** Kinds that only the leader of a shard proposes, without validation. */
  private static final Set<KindCase> OF_SHARD_LEADER =
      EnumSet.of(
          KindCase.CLAIM,
          KindCase.RETURN_CLAIMS,
          KindCase.REQUEUE,
          KindCase.FENCE,
          KindCase.FORGET_KEYS,
          KindCase.REROUTE,
          KindCase.TRIM_HISTORY,
          KindCase.EXPIRE,
          KindCase.EXPIRY_CHECK,
          KindCase.DELAY_CHECK,
          KindCase.CHECKSUM,
          KindCase.PROBE);

  /** All kinds of a shard. Those that move a delivery through its states occur more often. */
  private static final List<KindCase> SHARD =
      Stream.concat(
              Collections.nCopies(
                      3, List.of(KindCase.STORE_MESSAGE, KindCase.CLAIM, KindCase.OUTCOMES))
                  .stream()
                  .flatMap(List::stream),
              Stream.of(KindCase.values())
                  .filter(kind -> kind != KindCase.KIND_NOT_SET && !CONTROL.contains(kind)))
          .toList();

  private static ReplicaPair shard;
  private static ReplicaPair control;

  @BeforeAll
  static void open() {
    shard = new ReplicaPair(() -> new ShardStateMachine(0));
    control = new ReplicaPair(ControlStateMachine::new);
  }

  @AfterAll
  static void close() {
    shard.close();
    control.close();
  }

  static Stream<Arguments> seeds() {
    return IntStream.range(0, SEEDS)
        .mapToObj(seed -> {
          byte[] bytes = new byte[(seed + 1) * SEED_STEP_BYTES];
          new Random(seed).nextBytes(bytes);
          return Arguments.of((Object) bytes);
        });
  }

  @MethodSource("seeds")
  @FuzzTest
  void i8_a_shard_applies_any_valid_log(byte[] data) {
    var _ = run(shard, data, StateMachineFuzzTest::shardRecord);
  }

  @MethodSource("seeds")
  @FuzzTest
  void i8_the_control_group_applies_any_valid_log(byte[] data) {
    var _ = run(control, data, StateMachineFuzzTest::controlRecord);
  }

  /** Applies the log that some bytes stand for, and returns it. */
  static List<Entry> run(
      ReplicaPair replicas,
      byte[] data,
      BiFunction<FuzzedRecords, ReadView, Optional<Record>> nextRecord) {
    FuzzedRecords records = new FuzzedRecords(data);
    List<Entry> log = new ArrayList<>();
    replicas.reset();
    while (records.hasMore()) {
      Entry.Builder entry = Entry.newBuilder().setStampMillis(records.nextStampMillis());
      for (int count = 1 + records.next(3); count > 0; count--) {
        nextRecord.apply(records, replicas.view()).ifPresent(entry::addRecords);
      }
      log.add(entry.build());
      replicas.apply(log.getLast());
      if (records.next(8) == 7) {
        replicas.restartSecond();
      }
    }
    replicas.restartSecond();
    replicas.assertEqualChecksums();
    return log;
  }

  static Optional<Record> shardRecord(FuzzedRecords records, ReadView view) {
    KindCase kind = records.oneOf(SHARD);
    if (OF_SHARD_LEADER.contains(kind)) {
      return Optional.of(records.record(kind, false));
    }
    Record.Builder record = records.record(kind, true).toBuilder();
    // The time in the key of a notification is hard to guess.
    List<NotificationRef> open = openNotifications(view, 1 + records.next(3));
    if (!open.isEmpty() && record.hasCloseNotification()) {
      record.getCloseNotificationBuilder().setNotification(records.oneOf(open));
    } else if (!open.isEmpty() && record.getStoreMessage().getEnvelope().hasNotification()) {
      record.getStoreMessageBuilder().getEnvelopeBuilder().setNotification(records.oneOf(open));
    }
    return valid(record.build(), Shard::check);
  }

  private static List<NotificationRef> openNotifications(ReadView view, int deliveries) {
    List<NotificationRef> open = new ArrayList<>();
    view.scan(
        ShardKeys.NOTIFICATION,
        ShardKeys.millis(0),
        ShardKeys.millis(-1),
        (key, _) ->
            open.add(ShardKeys.notification(key).toBuilder().setDeliveries(deliveries).build()));
    return open;
  }

  static Optional<Record> controlRecord(FuzzedRecords records, ReadView view) {
    KindCase kind = records.oneOf(List.copyOf(CONTROL));
    if (OF_CONTROL_LEADER.contains(kind)) {
      return Optional.of(records.record(kind, false));
    }
    Record.Builder record = records.record(kind, true).toBuilder();
    if (record.hasWriteEntries()) {
      record
          .getWriteEntriesBuilder()
          .getChangesBuilderList()
          .forEach(change -> typed(change, records, view));
    }
    return valid(record.build(), ControlRecords::check);
  }

  /** Turns some changes into those whose values the state machine reads. */
  private static void typed(EntryChange.Builder change, FuzzedRecords records, ReadView view) {
    switch (records.next(6)) {
      case 0 ->
          change
              .setNamespace(SuspendedTargets.NAMESPACE.name())
              .setKey(
                  records.oneOf(List.of("zone/", "domain/", "receiver/", "source/", "account/"))
                      + change.getKey())
              .setValue(records.fill(StoredSuspension.newBuilder(), 0).toByteString());
      case 1 ->
          change
              .setNamespace(AutomaticActionState.NAMESPACE.name())
              .setValue(records.fill(StoredAction.newBuilder(), 0).toByteString());
      case 2 ->
          change
              .setNamespace(NodeDrains.NAMESPACE.name())
              .setKey(NodeDrains.KEY)
              .setValue(records.fill(StoredDrains.newBuilder(), 0).toByteString());
      case 3 ->
          change
              .setNamespace(ControlStateMachine.MEMBERS.name())
              .setKey(ControlStateMachine.MEMBERS_KEY)
              .setValue(records.fill(StoredMembers.newBuilder(), 0).toByteString());
      default -> {}
    }
    if (records.next(8) < 7) {
      change.setRevision(KeyValueTable.overwriting(view, change.build()).getRevision());
    }
  }

  private static Optional<Record> valid(Record record, Consumer<Record> validation) {
    try {
      validation.accept(record);
      return Optional.of(record);
    } catch (IllegalArgumentException e) {
      return Optional.empty(); // The leader refuses the record.
    }
  }

  private static Entry entry(String text) throws TextFormat.ParseException {
    String id = "id: '" + "\\0".repeat(7) + "\\1\\0'";
    return TextFormat.parse(text.replace("ID", id), Entry.class);
  }

  @Test
  void i8_a_report_with_an_unknown_category_is_applied() throws Exception {
    shard.reset();
    shard.apply(entry("records {store_message {ID recipients {seq: 1 zone: 'a' domain: 'b'}}}"));
    Entry.Builder report = entry("records {report {ID seq: 1 kind: BOUNCE_REPORT}}").toBuilder();
    report.getRecordsBuilder(0).getReportBuilder().setCategoryValue(99);
    Shard.check(report.getRecords(0));
    shard.apply(report.build());
    shard.assertEqualChecksums();
  }

  @Test
  void i8_the_fence_of_the_highest_node_number_survives_a_restart() throws Exception {
    shard.reset();
    shard.apply(entry("records {fence {node: 4294967295 epoch: 1 live: true}}"));
    shard.restartSecond();
    shard.apply(entry("records {claim {node: 4294967295 epoch: 1}}"));
    shard.assertEqualChecksums();
  }

  @Test
  void i8_a_gap_between_restored_versions_of_the_document_causes_no_work() throws Exception {
    control.reset();
    control.apply(entry("records {set_document {restored_version: 4000000000000}}"));
    control.apply(entry("records {set_document {restored_version: 1}}"));
    control.apply(entry("records {set_document {expected_version: 4000000000000}}"));
    control.assertEqualChecksums();
  }

  @Test
  void i8_a_restart_after_a_restored_document_does_not_change_which_versions_are_kept()
      throws Exception {
    control.reset();
    control.apply(entry("records {set_document {keep: 9}}"));
    control.apply(entry("records {set_document {expected_version: 1 keep: 9}}"));
    control.apply(entry("records {set_document {restored_version: 5}}"));
    control.restartSecond();
    control.apply(entry("records {set_document {expected_version: 5}}"));
    control.assertEqualChecksums();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "write_entries {changes {namespace: 'suspensions' key: 'zone/a' value: 'x'}}",
        "write_entries {changes {namespace: 'a\\0b'}}",
        "set_document {restored_version: 9223372036854775807}",
        "write_entries {changes {namespace: 'members' key: 'members' value: 'x'}}",
        "write_entries {changes {namespace: 'actions' key: 'a' value: 'x'}}",
        "outcomes {outcomes {ID kind: DEFERRED next_zone: 'a\\0b'}}"
      })
  void i8_the_leader_refuses_a_record_that_would_stop_or_split_the_replicas(String text)
      throws Exception {
    Record record = entry("records {" + text + "}").getRecords(0);
    assertThat(valid(record, record.hasOutcomes() ? Shard::check : ControlRecords::check))
        .isEmpty();
  }
}
