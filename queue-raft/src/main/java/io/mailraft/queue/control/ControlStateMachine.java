package io.mailraft.queue.control;

import io.mailraft.api.actions.StoredAction;
import io.mailraft.api.backup.StoredRestore;
import io.mailraft.api.log.Entry;
import io.mailraft.api.log.EntryBackup;
import io.mailraft.api.log.GrantQuota;
import io.mailraft.api.log.GrantSlots;
import io.mailraft.api.log.JoinNode;
import io.mailraft.api.log.LeaseRef;
import io.mailraft.api.log.RaiseLevel;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.WriteEntries;
import io.mailraft.api.stored.StoredMembers;
import io.mailraft.api.stored.StoredNode;
import io.mailraft.api.stored.StoredWarmUp;
import io.mailraft.config.zone.WarmUpKey;
import io.mailraft.queue.grants.QuotaTable;
import io.mailraft.queue.grants.SlotTable;
import io.mailraft.queue.grants.ThrottleClock;
import io.mailraft.queue.grants.WarmUpSteps;
import io.mailraft.replication.raft.ApplyException;
import io.mailraft.replication.raft.ApplyResult;
import io.mailraft.replication.raft.ReplicatedState;
import io.mailraft.replication.raft.Rows;
import io.mailraft.replication.raft.member.Member;
import io.mailraft.replication.raft.member.MemberList;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.FormatLevel;
import io.mailraft.replication.store.Store;
import io.mailraft.replication.store.Table;
import io.mailraft.replication.store.Table.Removal;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * State machine of the control group: nodes with their leases, the cluster document, the key-value
 * store, and the grants of rates and quotas.
 *
 * <p>The epoch of a lease is the log index of the join that created it, so epochs only grow. A
 * lease ends when the leader proposes its expiry after a full term, or when the next process of the
 * node joins. Renewals change no row. The commit of a renewal proves that the leader was still the
 * leader, and the rest is measured by the clocks of the nodes (I5).
 */
public final class ControlStateMachine implements ReplicatedState {
  static final Table NODE = new Table("node", Removal.ANY, false);

  /**
   * Maximum number of nodes, including those removed in the last days. Message ids contain the node
   * number as two hex digits.
   */
  static final int NODES_MAX = 256;

  /**
   * Time after the removal of a node until another one can get its number. Message ids contain
   * their time, and can be some minutes ahead of the clock.
   */
  static final Duration NUMBER_REUSE = Duration.ofDays(7);

  /** Namespace with the members of the cluster. */
  public static final Namespace<MemberList> MEMBERS =
      Namespace.of("members", StoredMembers.parser(), EntryBackup.BACKUP_OMITTED)
          .as(MemberList::of, MemberList::stored);

  /** Key of the only entry in {@link #MEMBERS}. */
  public static final String MEMBERS_KEY = "members";

  /** Duration of a turn by the timestamps of the log. See {@link ClusterState#turn}. */
  static final Duration TURN = Duration.ofSeconds(20);

  private static final byte[] FIRST = new byte[0];
  private static final byte[] END = {(byte) 0xff};

  private final Map<String, NodeRecord> nodes = new TreeMap<>();
  private final List<Consumer<ClusterState>> listeners = new CopyOnWriteArrayList<>();
  private final List<Consumer<Renewal>> renewalListeners = new CopyOnWriteArrayList<>();
  private final List<Renewal> renewals = new ArrayList<>();
  private final List<Consumer<GrantSlots>> sendListeners = new CopyOnWriteArrayList<>();
  private final List<GrantSlots> slotGrants = new ArrayList<>();
  private final List<LongConsumer> writeListeners = new CopyOnWriteArrayList<>();
  private final ThrottleClock clock = new ThrottleClock(System::nanoTime);
  private final SlotTable slots = new SlotTable(clock);
  private final QuotaTable quotas = new QuotaTable();
  private final List<Consumer<GrantQuota>> quotaListeners = new CopyOnWriteArrayList<>();
  private final List<GrantQuota> quotaGrants = new ArrayList<>();
  private final DocumentTable documents = new DocumentTable();

  /** Steps of the warm-ups, by the name of their counter. */
  public static final Namespace<StoredWarmUp> WARM_UPS =
      Namespace.of("warm-ups", StoredWarmUp.parser(), EntryBackup.BACKUP_INCLUDED);

  private final KeyValueTable entries = new KeyValueTable();
  private final CachedEntries<SuspensionTarget, Suspension, SuspendedTargets> suspendedTargets =
      new CachedEntries<>(
          SuspendedTargets.NAMESPACE, SuspensionTarget::ofKey, SuspendedTargets::new);

  private final CachedEntries<String, StoredAction, AutomaticActionState> actions =
      new CachedEntries<>(AutomaticActionState.NAMESPACE, Optional::of, AutomaticActionState::of);

  private final CachedEntries<String, NodeDrains, NodeDrains> drains =
      new CachedEntries<>(
          NodeDrains.NAMESPACE,
          key -> Optional.of(key).filter(NodeDrains.KEY::equals),
          all -> all.getOrDefault(NodeDrains.KEY, NodeDrains.NONE));
  private final CachedEntries<String, MemberList, MemberList> members =
      new CachedEntries<>(
          MEMBERS,
          key -> Optional.of(key).filter(MEMBERS_KEY::equals),
          all -> all.getOrDefault(MEMBERS_KEY, MemberList.NONE));
  private final CachedEntries<String, StoredRestore, Boolean> isRestoring =
      new CachedEntries<>(
          RestoreState.NAMESPACE,
          Optional::of,
          all -> !all.values().stream().allMatch(StoredRestore::getComplete));
  private final CachedEntries<WarmUpKey, StoredWarmUp, WarmUpSteps> warmUps =
      new CachedEntries<>(WARM_UPS, WarmUpKey::ofCounter, WarmUpSteps::new);

  /** Not a part of the published state, because no assignment depends on it. */
  private volatile WarmUpSteps warmUpSteps = WarmUpSteps.NONE;

  private boolean changed;

  /** Whether the current entry has a record for the key-value store or the cluster document. */
  private boolean written;

  private volatile OptionalLong lastWriteIndex = OptionalLong.empty();

  /** Format level after the last applied record of the current entry. */
  private FormatLevel format = FormatLevel.FIRST;

  private volatile long appliedIndex = -1;
  private volatile ClusterState current = new ClusterState(-1, Map.of(), ClusterDocument.NONE);

  @Override
  public List<Table> tables() {
    return List.of(
        NODE,
        DocumentRow.TABLE,
        SlotTable.SLOTS,
        SlotTable.CLOCK,
        QuotaTable.QUOTAS,
        KeyValueTable.TABLE);
  }

  /** Returns the state of this replica. */
  public ClusterState current() {
    return current;
  }

  /**
   * Returns the log index of the last entry that was applied since the start; -1 before the first
   * one. If {@link #current} is read afterwards, it is at least as new.
   */
  public long appliedIndex() {
    return appliedIndex;
  }

  /**
   * Adds a listener for changes of the state. Calls it at once with the current state, and later on
   * the apply thread. It must not block.
   */
  public void onChange(Consumer<ClusterState> listener) {
    listeners.add(listener);
    listener.accept(current);
  }

  /**
   * Returns the log index of the last record for the key-value store or the cluster document; empty
   * if there was none since the database was opened or replaced.
   */
  public OptionalLong lastWriteIndex() {
    return lastWriteIndex;
  }

  /** Adds a listener for {@link #lastWriteIndex}. Called on the apply thread; must not block. */
  public void onWrite(LongConsumer listener) {
    writeListeners.add(listener);
  }

  /** Adds a listener for new and renewed leases. Called on the apply thread; must not block. */
  public void onRenewal(Consumer<Renewal> listener) {
    renewalListeners.add(listener);
  }

  /**
   * New or renewed lease.
   *
   * @param lease node and epoch
   * @param assignmentIndex log index of the newest state whose assignment the node has applied; 0
   *     if the node did not report it
   */
  public record Renewal(LeaseRef lease, long assignmentIndex) {}

  /** Adds a listener for grants of send slots. Called on the apply thread; must not block. */
  public void onSends(Consumer<GrantSlots> listener) {
    sendListeners.add(listener);
  }

  /** Adds a listener for grants of quotas. Called on the apply thread; must not block. */
  public void onQuotas(Consumer<GrantQuota> listener) {
    quotaListeners.add(listener);
  }

  /** Adds a listener for changes of a namespace. Called on the apply thread. */
  public void onEntries(Namespace<?> namespace, KeyValueTable.Listener listener) {
    entries.addListener(namespace.name(), listener);
  }

  /** Returns the steps of the warm-ups. They are never older than the key-value store. */
  public WarmUpSteps warmUps() {
    return warmUpSteps;
  }

  /** Returns the grants of quotas. */
  public QuotaTable quotas() {
    return quotas;
  }

  /** Returns the clock of the throttles, according to this replica. */
  public ThrottleClock clock() {
    return clock;
  }

  /** Returns the send slots of the throttles. */
  public SlotTable slots() {
    return slots;
  }

  @Override
  public void load(Store store) {
    lastWriteIndex = OptionalLong.empty();
    nodes.clear();
    renewals.clear();
    slotGrants.clear();
    slots.load(store);
    quotaGrants.clear();
    quotas.load(store);
    store.scan(
        NODE,
        FIRST,
        END,
        (key, value) -> {
          StoredNode row = Rows.parse(StoredNode.parser(), value, "a node row");
          nodes.put(
              row.getName(),
              new NodeRecord(
                  row.getNumber(),
                  row.getName(),
                  row.getIncarnation(),
                  row.getEpoch(),
                  row.getAddresses()));
          return true;
        });
    documents.load(store);
    entries.load();
    suspendedTargets.load(store);
    actions.load(store);
    drains.load(store);
    members.load(store);
    isRestoring.load(store);
    warmUps.load(store);
    warmUpSteps = warmUps.current();
    // The log index of the last change is unknown after a snapshot was installed. The next entry
    // therefore publishes the state again, with an index that nodes can report as applied.
    changed = appliedIndex >= 0;
    publish(current.index(), current.turn());
  }

  @Override
  public List<ApplyResult> apply(Entry entry, AppliedPosition at, Batch batch) {
    List<ApplyResult> results = new ArrayList<>(entry.getRecordsCount());
    format = at.format();
    for (Record record : entry.getRecordsList()) {
      results.add(apply(record, at, batch));
      written |= record.hasWriteEntries() || record.hasSetDocument();
    }
    return results;
  }

  @Override
  public void applied(AppliedPosition at) {
    for (Renewal renewal : renewals) {
      renewalListeners.forEach(listener -> listener.accept(renewal));
    }
    renewals.clear();
    for (GrantSlots decision : slotGrants) {
      slots.applied(decision);
      sendListeners.forEach(listener -> listener.accept(decision));
    }
    slotGrants.clear();
    for (GrantQuota decision : quotaGrants) {
      quotaListeners.forEach(listener -> listener.accept(decision));
    }
    quotaGrants.clear();
    entries.applied();
    long turn = at.stampMillis() / TURN.toMillis();
    if (changed || turn != current.turn()) {
      changed = false;
      publish(at.index(), turn);
    }
    appliedIndex = at.index();
    if (written) {
      written = false;
      lastWriteIndex = OptionalLong.of(at.index());
      writeListeners.forEach(listener -> listener.accept(at.index()));
    }
  }

  @Override
  public void abandoned() {
    written = false;
    renewals.clear();
    slotGrants.clear();
    quotaGrants.clear();
    entries.abandoned();
  }

  private void publish(long index, long turn) {
    Map<String, NodeRecord> present = new TreeMap<>(nodes);
    present.values().removeIf(NodeRecord::isFormer);
    ClusterState view =
        new ClusterState(
            index,
            Map.copyOf(present),
            documents.document(),
            suspendedTargets.current(),
            actions.current(),
            drains.current().active(present, members.current()),
            members.current(),
            nodes.values().stream().filter(NodeRecord::isFormer).toList(),
            turn,
            isRestoring.current());
    current = view;
    listeners.forEach(listener -> listener.accept(view));
  }

  private ApplyResult apply(Record record, AppliedPosition at, Batch batch) {
    return switch (record.getKindCase()) {
      case JOIN_NODE -> join(record.getJoinNode(), at, batch);
      case RENEW -> {
        int alive = 0;
        for (LeaseRef lease : record.getRenew().getLeasesList()) {
          if (holder(lease).isPresent()) {
            renewals.add(new Renewal(lease, record.getRenew().getObeyedIndex()));
            alive++;
          }
        }
        yield alive == record.getRenew().getLeasesCount()
            ? new ApplyResult.Accepted(at.index(), alive)
            : new ApplyResult.Refused(at.index(), "the lease has expired; join again");
      }
      case EXPIRE_LEASE -> {
        Optional<NodeRecord> holder = holder(record.getExpireLease().getLease());
        holder.ifPresent(node -> put(withEpoch(node, 0), batch));
        yield new ApplyResult.Accepted(at.index(), holder.isPresent() ? 1 : 0);
      }
      case SET_DOCUMENT -> {
        changed = true;
        yield documents.set(record.getSetDocument(), at, batch);
      }
      case GRANT_SLOTS -> {
        GrantSlots valid =
            slots.apply(record.getGrantSlots(), lease -> holder(lease).isPresent(), batch);
        slotGrants.add(valid);
        yield new ApplyResult.Accepted(at.index(), valid.getGrantsCount());
      }
      case GRANT_QUOTA -> {
        GrantQuota valid = quotas.apply(record.getGrantQuota(), batch);
        quotaGrants.add(valid);
        yield new ApplyResult.Accepted(at.index(), valid.getGrantsCount());
      }
      case WRITE_ENTRIES -> {
        if (isRestoring.current()
            && at.level() >= RestoreState.LEVEL
            && !RestoreState.allows(record.getWriteEntries().getChangesList())) {
          yield new ApplyResult.Refused(at.index(), RestoreState.INCOMPLETE);
        }
        ApplyResult result = entries.write(record.getWriteEntries(), at, batch);
        if (result instanceof ApplyResult.Accepted(long _, long written) && written > 0) {
          changed |= suspendedTargets.apply(record.getWriteEntries());
          changed |= actions.apply(record.getWriteEntries());
          changed |= drains.apply(record.getWriteEntries());
          boolean wasRestoring = isRestoring.current();
          changed |=
              isRestoring.apply(record.getWriteEntries()) && isRestoring.current() != wasRestoring;
          if (warmUps.apply(record.getWriteEntries())) {
            warmUpSteps = warmUps.current();
          }
          if (members.apply(record.getWriteEntries())) {
            changed = true;
            retireRemoved(at, batch);
          }
        }
        yield result;
      }
      case CHECKSUM, PROBE -> new ApplyResult.Accepted(at.index(), 0);
      case RAISE_LEVEL -> raise(record.getRaiseLevel(), at);
      case STORE_MESSAGE,
          STORE_CHUNK,
          DROP_UPLOADS,
          CLAIM,
          OUTCOMES,
          RETURN_CLAIMS,
          REQUEUE,
          FENCE,
          FORGET_KEYS,
          FENCE_KEYS,
          TRIM_COUNTS,
          OPERATION,
          REROUTE,
          TRIM_HISTORY,
          EXPIRE,
          EXPIRY_CHECK,
          CLOSE_NOTIFICATION,
          DELAY_CHECK,
          CLUSTER_EVENT,
          REPORT,
          RESCHEDULE ->
          throw new ApplyException(
              "unexpected shard record in the log of the control group: " + record.getKindCase());
      case KIND_NOT_SET ->
          throw new ApplyException(
              "unknown record kind: a newer version of mailraft wrote this log; start that"
                  + " version");
    };
  }

  /** Ends the leases of removed nodes. Their numbers stay in use. */
  private void retireRemoved(AppliedPosition at, Batch batch) {
    for (String name : members.current().names(Member.State.REMOVED)) {
      NodeRecord node = nodes.remove(name);
      if (node != null) {
        batch.delete(NODE, name.getBytes(StandardCharsets.UTF_8));
        put(node.removed(at.stampMillis()), batch);
      }
    }
  }

  private Optional<NodeRecord> holder(LeaseRef lease) {
    return nodes.values().stream()
        .filter(node -> node.number() == lease.getNode())
        .filter(node -> node.live() && node.epoch() == lease.getEpoch())
        .findFirst();
  }

  private static NodeRecord withEpoch(NodeRecord node, long epoch) {
    return new NodeRecord(node.number(), node.name(), node.incarnation(), epoch, node.addresses());
  }

  /**
   * Adds a node or renews its lease. While the lease is live, a repeated join of the same process
   * returns the same epoch, and can announce other addresses. A new process gets a new epoch.
   */
  private ApplyResult join(JoinNode record, AppliedPosition at, Batch batch) {
    if (record.getAddresses().getLevel() < format.number()) {
      return new ApplyResult.Refused(
          at.index(),
          "node %s supports format level %d, but the cluster uses %d; start version %s or newer on it"
              .formatted(
                  record.getName(),
                  record.getAddresses().getLevel(),
                  format.number(),
                  format.version()));
    }
    if (members.current().version() > 0
        && members.current().member(record.getName()).filter(Member::isPresent).isEmpty()) {
      return new ApplyResult.Refused(
          at.index(), "node " + record.getName() + " is not a member of the cluster");
    }
    NodeRecord before = nodes.get(record.getName());
    Optional<NodeRecord> sameProcess =
        Optional.ofNullable(before)
            .filter(node -> node.live() && node.incarnation() == record.getIncarnation());
    if (sameProcess.isPresent() && sameProcess.get().addresses().equals(record.getAddresses())) {
      // The node measures its term from this request, so the lease counts as renewed.
      renewals.add(new Renewal(ref(sameProcess.get().number(), sameProcess.get().epoch()), 0));
      return new ApplyResult.Accepted(at.index(), sameProcess.get().epoch());
    }
    OptionalInt free = before == null ? freeNumber(at, batch) : OptionalInt.of(before.number());
    if (free.isEmpty()) {
      return new ApplyResult.Refused(
          at.index(), "node limit reached: " + NODES_MAX + " nodes have joined the cluster");
    }
    int number = free.getAsInt();
    // With a new epoch, the node would lose its claims, and mail that it is sending would be sent
    // again.
    long epoch = sameProcess.map(NodeRecord::epoch).orElse(at.index());
    NodeRecord after =
        new NodeRecord(
            number, record.getName(), record.getIncarnation(), epoch, record.getAddresses());
    put(after, batch);
    renewals.add(new Renewal(ref(number, epoch), 0));
    return new ApplyResult.Accepted(at.index(), epoch);
  }

  /**
   * Returns a number for a new node. When all are used up, returns that of the node that was
   * removed first, if the clock of the log has passed all message ids that this node can have
   * created.
   */
  private OptionalInt freeNumber(AppliedPosition at, Batch batch) {
    if (nodes.size() < NODES_MAX) {
      return OptionalInt.of(nodes.size());
    }
    Optional<NodeRecord> first =
        nodes.values().stream()
            .filter(node -> node.isRemovedBefore(at.stampMillis() - NUMBER_REUSE.toMillis()))
            .min(Comparator.comparingLong(NodeRecord::incarnation));
    first.ifPresent(node -> {
      nodes.remove(node.name());
      batch.delete(NODE, node.name().getBytes(StandardCharsets.UTF_8));
    });
    return first.map(node -> OptionalInt.of(node.number())).orElseGet(OptionalInt::empty);
  }

  /**
   * Raises the format level. Rejected if any node does not support the new level; an older node may
   * have joined meanwhile.
   */
  private ApplyResult raise(RaiseLevel record, AppliedPosition at) {
    for (NodeRecord node : nodes.values()) {
      if (!node.isFormer() && node.addresses().getLevel() < record.getLevel()) {
        return new ApplyResult.Refused(
            at.index(), "node " + node.name() + " does not support level " + record.getLevel());
      }
    }
    if (record.getLevel() > format.number()) {
      format = new FormatLevel(record.getLevel(), at.index(), record.getVersion());
      changed = true;
    }
    return new ApplyResult.Accepted(at.index(), format.number());
  }

  private static LeaseRef ref(int number, long epoch) {
    return LeaseRef.newBuilder().setNode(number).setEpoch(epoch).build();
  }

  private void put(NodeRecord node, Batch batch) {
    nodes.put(node.name(), node);
    changed = true;
    batch.put(
        NODE,
        node.name().getBytes(StandardCharsets.UTF_8),
        StoredNode.newBuilder()
            .setNumber(node.number())
            .setName(node.name())
            .setIncarnation(node.incarnation())
            .setEpoch(node.epoch())
            .setAddresses(node.addresses())
            .build()
            .toByteArray());
  }

  /**
   * Parses the values that apply would parse, without an effect on any replica.
   *
   * @throws ApplyException if a value is malformed
   */
  public static void parseValues(WriteEntries write) {
    ControlStateMachine empty = new ControlStateMachine();
    for (CachedEntries<?, ?, ?> cached :
        List.of(
            empty.suspendedTargets,
            empty.actions,
            empty.drains,
            empty.members,
            empty.isRestoring,
            empty.warmUps)) {
      var _ = cached.apply(write);
    }
  }
}
