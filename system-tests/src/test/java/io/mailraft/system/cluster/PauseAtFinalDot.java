package io.mailraft.system.cluster;

import io.mailraft.demo.SessionPoint;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Sink script that can pause the next message between the final dot and the 250, which is the time
 * window of I6. It returns the node that delivers the message, and continues on request.
 */
public final class PauseAtFinalDot implements SinkScript {
  /** Paused message. */
  public static final class Pause {
    private final CompletableFuture<String> node = new CompletableFuture<>();
    private final CompletableFuture<Boolean> released = new CompletableFuture<>();

    public String awaitNode() throws Exception {
      return node.get(ClusterRun.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }

    public void release() {
      released.complete(true);
    }
  }

  private final Map<Long, String> nodeByConnection = new ConcurrentHashMap<>();
  private final AtomicReference<Optional<Pause>> next = new AtomicReference<>(Optional.empty());

  public Pause pauseNext() {
    Pause pause = new Pause();
    next.set(Optional.of(pause));
    return pause;
  }

  @Override
  public SinkAction at(SessionPoint point) {
    if (point.stage() == SessionStage.EHLO) {
      String name = point.argument();
      nodeByConnection.put(point.connection(), name.substring(0, name.indexOf('.')));
    }
    if (point.stage() == SessionStage.DOT) {
      next.getAndSet(Optional.empty())
          .ifPresent(pause -> {
            pause.node.complete(nodeByConnection.getOrDefault(point.connection(), "unknown"));
            pause
                .released
                .completeOnTimeout(false, ClusterRun.TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                .join();
          });
    }
    return SinkAction.PROCEED;
  }
}
