package io.mailraft.torture.seededbugs;

import io.mailraft.api.stored.StoredDelivery;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeTransform;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.ReturnInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDescs;
import java.lang.constant.MethodTypeDesc;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Bugs that can be added to a node at class loading. The product contains no code for them. */
public enum SeededBug {
  /**
   * A message is acknowledged when its record is passed to the proposer, not when the record is
   * applied.
   */
  ACK_BEFORE_COMMIT(
      "io.mailraft.replication.raft.group.Proposer",
      Edit.before("propose", ReturnInstruction.class::isInstance, Code::completeAtOnce)),
  /** The claims of a node with an expired lease do not return to the queue. */
  LOSE_CLAIM(
      "io.mailraft.queue.shard.ShardStateMachine",
      Edit.replace("fence", isCall("java/util/List", "forEach"), code -> code.pop().pop())),
  /**
   * A node does not store its vote, so it can vote twice in a term. It also votes for a candidate
   * while the leader is alive.
   */
  DOUBLE_VOTE(
      "org.apache.ratis.server.impl.VoteContext",
      Edit.replace(
          "checkTerm",
          isCall("org/apache/ratis/server/impl/ServerState", "getVotedFor"),
          code -> code.pop().aconst_null()),
      Edit.atStart("checkLeader", code -> code.iconst_1().ireturn())),
  /** A node accepts any storage of another node as the known one, even an empty one. */
  KNOW_ANY_STORAGE(
      "io.mailraft.replication.raft.member.StorageMembership",
      Edit.atStart("register", code -> code.iconst_1().ireturn())),
  /** Nodes do not compare the marks of their storages, so an old copy of a disk can start. */
  IGNORE_MARKS(
      "io.mailraft.replication.raft.member.StorageHistory",
      Edit.atStart("lacks", code -> code.iconst_0().ireturn())),
  /** Writes through a file channel, such as those of the Raft log, are not synced to disk. */
  NO_FSYNC("sun.nio.ch.FileChannelImpl", Edit.atStart("force", CodeBuilder::return_)),
  /** Apply throws an exception for some deliveries; see {@link SeededBugAgent#failFor}. */
  FAIL_IN_APPLY(
      "io.mailraft.queue.shard.DeliveryTable",
      Edit.atStart(
          "create",
          code -> Code.failFor(code.aload(code.parameterSlot(1)), "mailraft.failingStart")),
      Edit.before(
          "end",
          ReturnInstruction.class::isInstance,
          code -> Code.failFor(code.dup(), "mailraft.failingEnd"))),
  /** A node treats its lease as valid forever. */
  IGNORE_LEASE(
      "io.mailraft.queue.claim.NodeLease",
      Edit.atStart("alive", code -> code.iconst_1().ireturn())),
  /** The outcome of every thirtieth successful delivery is not reported. */
  DROP_OUTCOME(
      "io.mailraft.queue.claim.OutcomeReporter", Edit.atStart("report", Code::dropDelivered)),
  /** One byte of the content is changed in about every eighth chunk. */
  CORRUPT_BODY(
      "io.mailraft.queue.replica.MessageContent",
      Edit.before("next", ReturnInstruction.class::isInstance, Code::changeByte)),
  /** Deferred deliveries never become due. */
  LOSE_DEFERRED(
      "io.mailraft.queue.shard.ShardLeader", Edit.atStart("releaseDue", CodeBuilder::return_)),
  /** Each replica stores the time of its own clock. */
  CLOCK_IN_APPLY(
      "io.mailraft.queue.shard.DeliveryTable",
      Edit.replace(
          "end",
          isCall("io/mailraft/replication/store/AppliedPosition", "stampMillis"),
          Code::useLocalClock)),
  /** Every attempt leaves two files open. */
  LEAK_FILES(
      "io.mailraft.node.adapter.QueueDeliveryAdapter",
      Edit.atStart("open", code -> Code.callAgent(code, "leakFiles"))),
  /** A node exits after 150 attempts. */
  END_BY_ITSELF(
      "io.mailraft.node.adapter.QueueDeliveryAdapter",
      Edit.atStart("open", code -> Code.callAgent(code, "exitAfterAttempts"))),
  /** Requests are handled as if they had no idempotency key. */
  IGNORE_KEY(
      "io.mailraft.ingress.http.v1.IdempotencyKeyHeader", Edit.atStart("of", Code::returnEmpty)),
  /** Scheduled mail is sent at once. */
  IGNORE_SEND_AT(
      "io.mailraft.ingress.submission.SubmissionOptions",
      Edit.atStart("sendAtMillis", code -> code.lconst_0().lreturn())),
  /** Mail is still attempted after its {@code deliverBy}. */
  IGNORE_DELIVER_BY(
      "io.mailraft.ingress.submission.SubmissionOptions",
      Edit.atStart("deliverByMillis", code -> code.lconst_0().lreturn())),
  /** The operation {@code retry} releases held mail. */
  RETRY_RELEASES("io.mailraft.queue.model.Operation", Edit.atStart("of", Code::replaceRetry)),
  /** A node believes that its lease lasts a minute longer than the control leader does. */
  LONG_LEASE(
      "io.mailraft.queue.claim.NodeLease",
      Edit.before(
          "deadline",
          ReturnInstruction.class::isInstance,
          code -> code.loadConstant(Duration.ofMinutes(1).toNanos()).ladd())),
  /** Throttles allow twice their rate. */
  DOUBLE_RATE(
      "io.mailraft.config.value.Rate",
      Edit.before(
          "spacingNanos",
          ReturnInstruction.class::isInstance,
          code -> code.loadConstant(2.0).ddiv())),
  /** Throttles allow half their rate. */
  HALF_RATE(
      "io.mailraft.config.value.Rate",
      Edit.before(
          "spacingNanos",
          ReturnInstruction.class::isInstance,
          code -> code.loadConstant(2.0).dmul())),

  /** The queue treats all mail as that of one sender. */
  IGNORE_SENDER("io.mailraft.queue.model.Flows", Edit.atStart("sender", Code::returnNoSender)),
  /** A running node does not open a shard that is added. */
  IGNORE_SHARDS(
      "io.mailraft.queue.replica.NodeReplicas",
      Edit.atStart("openShardsIfDue", CodeBuilder::return_)),

  /** Zones without a pool also use the addresses of pools. */
  SHARE_POOL(
      "io.mailraft.queue.control.Assignments",
      Edit.atStart("excludedAddresses", Code::returnEmptySet)),
  /** Webhooks miss some events. */
  SKIP_EVENTS("io.mailraft.events.webhook.EventSelector", Edit.atStart("matches", Code::dropSome)),
  /** No sender is notified. */
  NO_NOTIFICATION(
      "io.mailraft.queue.shard.NotificationTable",
      Edit.atStart("isRequested", code -> code.iconst_0().ireturn())),
  /** A sick node keeps the groups that it leads. */
  KEEP_LEADERSHIP(
      "io.mailraft.replication.raft.host.LeadershipTransfer",
      Edit.atStart("isReady", code -> code.iconst_0().ireturn()),
      Edit.atStart("giveUp", CodeBuilder::return_),
      Edit.atStart("requestElection", code -> code.iconst_1().ireturn())),
  /**
   * A node that cannot reach a receiver defers the mail instead of handing it over. The mail waits
   * for its regular retry; the early one after an outage could still meet the limit of I14.
   */
  NO_HANDOVER(
      Map.of(
          "io.mailraft.delivery.schedule.Handovers",
          List.of(Edit.atStart("mayLeave", code -> code.iconst_0().ireturn())),
          "io.mailraft.queue.shard.claim.OutageRecovery",
          List.of(Edit.atStart("startPass", code -> code.iconst_0().ireturn())))),
  /** A node is ready although it accepts no mail. */
  ALWAYS_READY(
      "io.mailraft.queue.Queue",
      Edit.atStart("notReadyReason", Code::returnEmpty),
      Edit.atStart("diskFault", Code::returnEmpty)),
  /** A node never finds its faults. */
  HIDE_FAULTS("io.mailraft.queue.health.NodeFaults", Edit.atStart("check", CodeBuilder::return_)),
  /** One detector of each node reports a fault for a few seconds from time to time. */
  FALSE_ALARM("io.mailraft.queue.health.NodeFaults", Edit.atStart("watch", Code::replaceDetector));

  /** A change to all methods with this name. */
  record Edit(String method, CodeTransform code) {

    /** Runs the code at the start of the method. */
    static Edit atStart(String method, Consumer<CodeBuilder> code) {
      return new Edit(
          method,
          new CodeTransform() {
            @Override
            public void atStart(CodeBuilder builder) {
              code.accept(builder);
            }

            @Override
            public void accept(CodeBuilder builder, CodeElement element) {
              builder.with(element);
            }
          });
    }

    /** Runs the code before each matching element. */
    static Edit before(String method, Predicate<CodeElement> matcher, Consumer<CodeBuilder> code) {
      return new Edit(
          method,
          (builder, element) -> {
            if (matcher.test(element)) {
              code.accept(builder);
            }
            builder.with(element);
          });
    }

    /** Replaces each matching element by the code. */
    static Edit replace(String method, Predicate<CodeElement> matcher, Consumer<CodeBuilder> code) {
      return new Edit(
          method,
          (builder, element) -> {
            if (matcher.test(element)) {
              code.accept(builder);
            } else {
              builder.with(element);
            }
          });
    }
  }

  /**
   * Code sequences. Each one depends on the stack and the parameters of the place where it is
   * inserted.
   */
  private static final class Code {
    private static final ClassDesc FUTURE = ClassDesc.of("java.util.concurrent.CompletableFuture");
    private static final ClassDesc RECORD = ClassDesc.of("io.mailraft.api.log.Record");
    private static final ClassDesc OUTCOME = ClassDesc.of("io.mailraft.api.log.Outcome");
    private static final ClassDesc KIND = ClassDesc.of("io.mailraft.api.log.OutcomeKind");
    private static final ClassDesc AGENT = ClassDesc.of(SeededBugAgent.class.getName());
    private static final ClassDesc ACCEPTED =
        ClassDesc.of("io.mailraft.replication.raft.ApplyResult").nested("Accepted");
    private static final MethodTypeDesc RETURNS_BOOLEAN =
        MethodTypeDesc.of(ConstantDescs.CD_boolean);

    private Code() {}

    /**
     * Completes the returned future, which is on the stack, with success. Keeps a future that is
     * already complete, for example a rejection.
     */
    static void completeAtOnce(CodeBuilder code) {
      code.block(block ->
          block
              .dup()
              .invokevirtual(FUTURE, "isDone", RETURNS_BOOLEAN)
              .ifne(block.breakLabel())
              .aload(block.parameterSlot(0))
              .invokevirtual(RECORD, "hasStoreMessage", RETURNS_BOOLEAN)
              .ifeq(block.breakLabel())
              .pop()
              .new_(ACCEPTED)
              .dup()
              .lconst_0()
              .lconst_0()
              .invokespecial(
                  ACCEPTED,
                  ConstantDescs.INIT_NAME,
                  MethodTypeDesc.of(
                      ConstantDescs.CD_void, ConstantDescs.CD_long, ConstantDescs.CD_long))
              .invokestatic(
                  FUTURE, "completedFuture", MethodTypeDesc.of(FUTURE, ConstantDescs.CD_Object)));
    }

    static void dropDelivered(CodeBuilder code) {
      int outcome = code.parameterSlot(2);
      code.block(block ->
          block
              .aload(outcome)
              .invokevirtual(OUTCOME, "getKind", MethodTypeDesc.of(KIND))
              .getstatic(KIND, "DELIVERED", KIND)
              .if_acmpne(block.breakLabel())
              .invokestatic(AGENT, "drops", RETURNS_BOOLEAN)
              .ifeq(block.breakLabel())
              .return_());
    }

    /** Changes a byte of the returned chunk, which is on the stack. */
    static void changeByte(CodeBuilder code) {
      code.block(block ->
          block
              .dup()
              .arraylength()
              .bipush(7)
              .iand()
              .iconst_1()
              .if_icmpne(block.breakLabel())
              .dup()
              .dup()
              .arraylength()
              .iconst_1()
              .isub()
              .dup2()
              .baload()
              .iconst_1()
              .ixor()
              .i2b()
              .bastore());
    }

    /** Replaces the position in the log, which is on the stack, by the time of this machine. */
    static void useLocalClock(CodeBuilder code) {
      code.pop()
          .invokestatic(
              ClassDesc.of("java.lang.System"),
              "currentTimeMillis",
              MethodTypeDesc.of(ConstantDescs.CD_long));
    }

    static void returnEmpty(CodeBuilder code) {
      ClassDesc optional = ClassDesc.of("java.util.Optional");
      code.invokestatic(optional, "empty", MethodTypeDesc.of(optional)).areturn();
    }

    static void returnNoSender(CodeBuilder code) {
      ClassDesc sender = ClassDesc.of("io.mailraft.runtime.flow.Sender");
      code.getstatic(sender, "NONE", sender).areturn();
    }

    static void returnEmptySet(CodeBuilder code) {
      code.invokestatic(ConstantDescs.CD_Set, "of", MethodTypeDesc.of(ConstantDescs.CD_Set), true)
          .areturn();
    }

    /** Passes the row on the stack to the agent. */
    static void failFor(CodeBuilder code, String property) {
      code.loadConstant(property)
          .invokestatic(
              AGENT,
              "failFor",
              MethodTypeDesc.of(
                  ConstantDescs.CD_void,
                  ClassDesc.of(StoredDelivery.class.getName()),
                  ConstantDescs.CD_String));
    }

    /** Returns false from some calls. */
    static void dropSome(CodeBuilder code) {
      code.invokestatic(AGENT, "drops", RETURNS_BOOLEAN).ifThen(then -> then.iconst_0().ireturn());
    }

    static void replaceRetry(CodeBuilder code) {
      replaceParameter(code, 0, ConstantDescs.CD_String, "releaseForRetry");
    }

    static void replaceDetector(CodeBuilder code) {
      replaceParameter(code, 1, ClassDesc.of("java.util.function.Supplier"), "flappingDetector");
    }

    /** Passes a parameter through a method of the agent. */
    private static void replaceParameter(
        CodeBuilder code, int index, ClassDesc type, String method) {
      int slot = code.parameterSlot(index);
      code.aload(slot).invokestatic(AGENT, method, MethodTypeDesc.of(type, type)).astore(slot);
    }

    static void callAgent(CodeBuilder code, String method) {
      code.invokestatic(AGENT, method, MethodTypeDesc.of(ConstantDescs.CD_void));
    }
  }

  @SuppressWarnings("ImmutableEnumChecker") // Edits have no state.
  private final Map<String, List<Edit>> editsByClass;

  SeededBug(String className, Edit... edits) {
    this(Map.of(className, List.of(edits)));
  }

  SeededBug(Map<String, List<Edit>> editsByClass) {
    this.editsByClass = editsByClass;
  }

  private static Predicate<CodeElement> isCall(String owner, String method) {
    return element ->
        element instanceof InvokeInstruction call
            && call.owner().asInternalName().equals(owner)
            && call.name().equalsString(method);
  }

  /** Returns the names of the classes that the bug changes, with dots. */
  Set<String> classNames() {
    return editsByClass.keySet();
  }

  List<Edit> edits(String className) {
    return editsByClass.getOrDefault(className, List.of());
  }

  /** Returns the name on the command line, such as {@code lose-claim}. */
  public String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /**
   * Returns the bug with this name.
   *
   * @throws IllegalArgumentException if the name is unknown
   */
  public static SeededBug parse(String label) {
    return Arrays.stream(values())
        .filter(seededBug -> seededBug.label().equals(label))
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException(
                "unknown seeded bug \"" + label + "\"; known bugs: " + labels()));
  }

  /** Returns all names, separated by commas. */
  public static String labels() {
    return Arrays.stream(values()).map(SeededBug::label).collect(Collectors.joining(", "));
  }
}
