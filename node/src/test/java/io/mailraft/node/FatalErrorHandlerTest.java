package io.mailraft.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/** Uncaught exceptions that stop the node, and those that end only a thread. */
class FatalErrorHandlerTest {
  private final List<Throwable> heard = new CopyOnWriteArrayList<>();
  private final FatalErrorHandler fatalErrorHandler = new FatalErrorHandler(heard::add);

  private void run(Runnable task) throws InterruptedException {
    Thread.ofVirtual().uncaughtExceptionHandler(fatalErrorHandler).start(task).join();
  }

  @Test
  void an_error_stops_the_node() throws InterruptedException {
    Error error = new NoClassDefFoundError("of a jar that was replaced");
    run(() -> {
      throw error;
    });
    assertThat(heard).containsExactly(error);
  }

  @Test
  void what_one_client_may_cause_ends_its_thread_alone() throws InterruptedException {
    run(() -> {
      throw new IllegalStateException("of one request");
    });
    run(() -> {
      throw new StackOverflowError("deep input");
    });
    assertThat(heard).isEmpty();
  }
}
