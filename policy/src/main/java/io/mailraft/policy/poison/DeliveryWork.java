package io.mailraft.policy.poison;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.mailraft.api.log.Incident;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.ContentWork;
import io.mailraft.policy.hook.HookWork;
import io.mailraft.policy.poison.Work.Step;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.shard.IncidentTable;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.runtime.task.Computation;
import io.mailraft.runtime.task.ComputePool;
import io.mailraft.runtime.task.IncidentException;
import io.mailraft.runtime.task.RunawayException;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runner of the work for deliveries. Records what is in progress, keeps suspects apart, and reports
 * incidents. Thread-safe.
 *
 * <p>Work takes its {@link Gate} first, and then its slots. Both can be held during a computation
 * or a call of hooks, but never while content is read or sent.
 */
public final class DeliveryWork implements ContentWork, HookWork, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(DeliveryWork.class);

  /**
   * Time for which the recipient of the last incident lets the others go first. The next incident
   * then shows whether the fault is in the message or in this recipient.
   */
  private static final Duration BLAMED_DELAY = Duration.ofSeconds(2);

  private static final int FAILED_MAX = 10_000;
  private static final Duration FAILED_KEPT = Duration.ofMinutes(10);

  private final String node;
  private final BiConsumer<DeliveryId, Incident> incidents;
  private final WorkRecord record;
  private final List<Work> crashed;
  private final Counter crashes;
  private final Counter stalls;

  /** Work takes one permit, and work for a suspect takes all. Fair, so that no work starves. */
  private final Semaphore slots = new Semaphore(WorkRecord.SLOTS_MAX, true);

  /** Gates of the work that runs or waits. The claims of the node limit their number. */
  private final Map<GateKey, Gate> gates = new ConcurrentHashMap<>();

  /** Work that has failed in this process. Other claims of its message must not repeat it. */
  private final Cache<MessageId, Work> failed =
      Caffeine.newBuilder().maximumSize(FAILED_MAX).expireAfterWrite(FAILED_KEPT).build();

  private record GateKey(MessageId id, Step step) {}

  /**
   * Entrance to one step of one message. Without it, a message with many recipients could take many
   * threads before its first incident is known.
   */
  private static final class Gate {
    final ReentrantLock lock = new ReentrantLock();

    /** Changed only while the map computes the entry. */
    int users;

    /** Whether hooks have returned for one recipient, so that the others need not take turns. */
    volatile boolean isOpen;
  }

  /**
   * Reads the record of the previous process, and begins a new one.
   *
   * @param incidents stores an incident and reports it to its shard; must not block
   * @throws IOException if the data directory cannot be used
   */
  public DeliveryWork(
      String node,
      Path dataDirectory,
      BiConsumer<DeliveryId, Incident> incidents,
      MeterRegistry metrics)
      throws IOException {
    this.node = node;
    this.incidents = incidents;
    Path file = dataDirectory.resolve("work");
    List<Work> interrupted = WorkRecord.read(file);
    this.crashed = CrashMarker.renew(dataDirectory) ? interrupted : List.of();
    this.record = new WorkRecord(file);
    this.crashes = counter(metrics, "crash");
    this.stalls = counter(metrics, "stall");
  }

  private static Counter counter(MeterRegistry metrics, String kind) {
    return Counter.builder("mailraft.incidents")
        .description("Messages that this node worked on when it crashed or stalled")
        .tag("kind", kind)
        .register(metrics);
  }

  /** Reports the work during which the previous process has crashed. Called once. */
  public void reportCrash() {
    report(crashed, "crashed", crashes);
  }

  /** Reports the work in progress, because no virtual thread runs. */
  public void reportStall() {
    report(record.inProgress(), "stalled", stalls);
  }

  private void report(List<Work> all, String verb, Counter counter) {
    Set<MessageId> reported = new HashSet<>();
    for (Work work : all) {
      if (reported.add(work.id())) {
        String text = "node " + node + " " + verb + " while it " + work.step().text();
        LOG.warn("incident reported id={} seq={} reason=\"{}\"", work.id(), work.seq(), text);
        counter.increment();
        incidents.accept(
            new DeliveryId(work.id(), work.seq()),
            Incident.newBuilder()
                .setToken(ThreadLocalRandom.current().nextLong())
                .setRound(work.round())
                .setKnown(work.incidents())
                .setOfRecipient(work.step() != Step.CONTENT)
                .setText(text)
                .build());
      }
    }
  }

  @Override
  public <T> T run(Claim claim, String name, Computation<T, IOException> computation)
      throws IOException {
    return perform(claim, Step.CONTENT, () -> ComputePool.DELIVERY.run(name, computation));
  }

  @Override
  public <T, E extends Exception> T attemptHooks(Claim claim, Computation<T, E> call)
      throws E, IncidentException, InterruptedException {
    if (claim.incidents().isBlamed()) {
      Thread.sleep(BLAMED_DELAY); // The other recipients can be on other nodes.
    }
    return perform(claim, Step.ATTEMPT_HOOKS, call);
  }

  @Override
  public void outcomeHooks(Claim claim, Runnable call) throws IncidentException {
    var _ =
        perform(
            claim,
            Step.OUTCOME_HOOKS,
            () -> {
              call.run();
              return claim;
            });
  }

  private <T, E extends Exception> T perform(Claim claim, Step step, Computation<T, E> code)
      throws E, IncidentException {
    Claim.Incidents known = claim.incidents();
    Work work =
        new Work(
            MessageId.parse(claim.messageId()), claim.seq(), step, known.round(), known.count());
    GateKey key = new GateKey(work.id(), step);
    Gate gate = enter(key);
    try {
      gate.lock.lock();
      try {
        if (!gate.isOpen) {
          return performRecorded(work, code);
        }
      } finally {
        gate.isOpen = step != Step.CONTENT;
        gate.lock.unlock();
      }
      return performRecorded(work, code);
    } finally {
      gates.computeIfPresent(key, (_, left) -> --left.users == 0 ? null : left);
    }
  }

  private Gate enter(GateKey key) {
    return Objects.requireNonNull(
        gates.compute(
            key,
            (_, known) -> {
              Gate gate = known == null ? new Gate() : known;
              gate.users++;
              return gate;
            }));
  }

  private <T, E extends Exception> T performRecorded(Work work, Computation<T, E> code)
      throws E, IncidentException {
    int permits = work.incidents() >= IncidentTable.SUSPECT_FROM ? WorkRecord.SLOTS_MAX : 1;
    slots.acquireUninterruptibly(permits);
    try {
      Work earlier = failed.getIfPresent(work.id());
      if (earlier != null
          && earlier.round() == work.round()
          && earlier.incidents() >= work.incidents()) {
        throw new IncidentException("the claim is older than the last incident of its message");
      }
      int slot = record.begin(work);
      try {
        return ComputePool.DELIVERY.asCurrent(code);
      } catch (RunawayException e) {
        throw fail(work, "stalled", stalls, e);
      } catch (StackOverflowError e) {
        throw fail(work, "ran out of stack", crashes, e);
      } catch (Error e) {
        var _ = fail(work, "crashed", crashes, e);
        throw e; // The node stops.
      } finally {
        record.end(slot);
      }
    } finally {
      slots.release(permits);
    }
  }

  private IncidentException fail(Work work, String verb, Counter counter, Throwable cause) {
    // The report precedes the return of all claims, so the next claims know the incident.
    report(List.of(work), verb, counter);
    failed.put(work.id(), work);
    return new IncidentException("the node " + verb, cause);
  }

  /** Leaves the work in progress as evidence for the next process, because this one has failed. */
  public void onCrash() {
    record.freeze();
  }

  /** Ends the record. The work in progress is no evidence, except after {@link #onCrash}. */
  @Override
  public void close() {
    record.close();
  }
}
