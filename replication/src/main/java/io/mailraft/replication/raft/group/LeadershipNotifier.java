package io.mailraft.replication.raft.group;

import io.mailraft.replication.raft.RaftGroupHandle;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notifier of the listeners for the leader of a group, on one thread and in order.
 *
 * <p>Notifications of Ratis come from several threads and can overtake each other. So each one only
 * triggers a read of the current state. Listeners are called if that state differs from the last
 * one that they got. A new listener gets the current state first. Between two terms in which this
 * node is the leader, there is always a call of {@code following}.
 */
public final class LeadershipNotifier implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LeadershipNotifier.class);

  /**
   * Leadership of a group.
   *
   * @param leading whether this node is the leader and ready
   * @param term current term
   * @param leader node id of the leader, if known
   */
  public record State(boolean leading, long term, Optional<String> leader) {

    /**
     * Reads a consistent state, whose parts belong to one term. Otherwise a node that becomes
     * leader again two terms later could seem to lead the term before its election. Its listeners
     * would then miss the new term.
     */
    public static State read(
        BooleanSupplier leading, LongSupplier term, Supplier<Optional<String>> leader) {
      while (true) {
        long before = term.getAsLong();
        State state = new State(leading.getAsBoolean(), before, leader.get());
        if (term.getAsLong() == before) {
          return state;
        }
      }
    }
  }

  private final String group;
  private final Supplier<State> stateReader;
  private final ExecutorService thread;
  private final List<Subscription> listeners = new ArrayList<>();

  private static final class Subscription {
    private final RaftGroupHandle.Listener listener;
    private @Nullable State last;

    Subscription(RaftGroupHandle.Listener listener) {
      this.listener = listener;
    }
  }

  /**
   * @param group name of the group, for the log
   * @param stateReader returns the current leadership
   */
  public LeadershipNotifier(String group, Supplier<State> stateReader) {
    this.group = group;
    this.stateReader = stateReader;
    this.thread =
        Executors.newSingleThreadExecutor(Thread.ofVirtual().name("leadership-" + group).factory());
  }

  /** Registers a listener. */
  public void register(RaftGroupHandle.Listener listener) {
    run(() -> {
      Subscription subscription = new Subscription(listener);
      listeners.add(subscription);
      notifyListener(subscription, stateReader.get());
    });
  }

  /** Called when the state may have changed. */
  public void changed() {
    run(() -> {
      State state = stateReader.get();
      listeners.forEach(subscription -> notifyListener(subscription, state));
    });
  }

  /** Runs a task on the listeners' thread. Does nothing after {@link #close}. */
  void run(Runnable task) {
    try {
      thread.execute(() -> {
        try {
          task.run();
        } catch (RuntimeException e) {
          LOG.error("leadership notification failed group={}", group, e);
        }
      });
    } catch (RejectedExecutionException e) {
      LOG.debug("group closed, no notification group={}", group, e);
    }
  }

  /** Notifies a listener. An exception does not affect other listeners, or later notifications. */
  private void notifyListener(Subscription subscription, State state) {
    try {
      notifyIfChanged(subscription, state);
    } catch (RuntimeException e) {
      LOG.error("leadership listener failed group={}", group, e);
    }
  }

  private static void notifyIfChanged(Subscription subscription, State state) {
    State last = subscription.last;
    subscription.last = state;
    if (state.leading()) {
      if (last == null || !last.leading() || last.term() != state.term()) {
        if (last != null && last.leading()) {
          subscription.listener.following(Optional.empty());
        }
        subscription.listener.leading(state.term());
      }
    } else if (last == null || last.leading() || !last.leader().equals(state.leader())) {
      subscription.listener.following(state.leader());
    }
  }

  /** Completes the notifications that are queued, and accepts no more. */
  @Override
  public void close() {
    thread.shutdown();
  }
}
