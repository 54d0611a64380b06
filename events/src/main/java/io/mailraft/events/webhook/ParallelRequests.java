package io.mailraft.events.webhook;

import io.mailraft.runtime.limit.KeyedPermits;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.stream.IntStream;

/**
 * Requests of one batch, for formats with one request for each event. The calling thread sends one
 * at a time, and each further thread needs a permit. If the permits are used up, an account with
 * few of them takes one from the account that has the most, so endpoints that hang cannot keep them
 * (I15). The interrupted request is then sent again by another thread.
 */
final class ParallelRequests {
  /** Maximum number of requests at the same time. */
  static final int PARALLEL_MAX = 10;

  private final List<WebhookRequest> requests;
  private final Target target;

  /** Numbers of the requests that no thread is sending and that have no response. */
  private final Deque<Integer> waiting = new ConcurrentLinkedDeque<>();

  private final Map<Integer, WebhookResponse> responses = new ConcurrentHashMap<>();
  private volatile Optional<RuntimeException> error = Optional.empty();

  /** The endpoint. */
  @FunctionalInterface
  interface Target {
    WebhookResponse send(WebhookRequest request) throws InterruptedException;
  }

  ParallelRequests(List<WebhookRequest> requests, Target target) {
    this.requests = requests;
    this.target = target;
    IntStream.range(0, requests.size()).forEach(waiting::add);
  }

  /**
   * Sends all requests, and returns their responses in the same order. Never waits for a permit.
   *
   * @param account key of the permits
   */
  List<WebhookResponse> send(KeyedPermits permits, String account) throws InterruptedException {
    List<Worker> workers = new ArrayList<>();
    try {
      while (workers.size() + 1 < Math.min(requests.size(), PARALLEL_MAX)) {
        Worker worker = new Worker();
        Optional<KeyedPermits.Permit> permit = permits.acquireOrDisplace(account, worker::stop);
        if (permit.isEmpty()) {
          break;
        }
        workers.add(worker);
        worker.start(permit.get());
      }
      sendWaiting();
      for (Worker worker : workers) {
        worker.thread.join().join();
        sendWaiting();
      }
    } finally {
      workers.forEach(Worker::stop);
    }
    if (error.isPresent()) {
      throw new IllegalStateException("cannot send a request", error.orElseThrow());
    }
    return IntStream.range(0, requests.size()).mapToObj(responses::get).toList();
  }

  private void sendWaiting() throws InterruptedException {
    for (Integer next = waiting.poll(); next != null; next = waiting.poll()) {
      responses.put(next, target.send(requests.get(next)));
    }
  }

  /** A further thread. */
  private final class Worker {
    private final CompletableFuture<Thread> thread = new CompletableFuture<>();
    private volatile boolean stopped;

    void start(KeyedPermits.Permit permit) {
      String name = Thread.currentThread().getName() + "-parallel";
      thread.complete(Thread.ofVirtual().name(name).start(() -> run(permit)));
    }

    /** Does not block. */
    void stop() {
      stopped = true;
      var _ = thread.thenAccept(Thread::interrupt);
    }

    private void run(KeyedPermits.Permit permit) {
      try {
        while (!stopped) {
          Integer next = waiting.poll();
          if (next == null) {
            return;
          }
          send(next);
        }
      } finally {
        permit.release();
      }
    }

    private void send(int number) {
      try {
        WebhookResponse response = target.send(requests.get(number));
        // An interruption can also appear as a failed request, which is no fault of the endpoint.
        if (response.isSuccess() || !stopped) {
          responses.put(number, response);
          return;
        }
      } catch (InterruptedException e) {
        stopped = true;
      } catch (RuntimeException e) {
        if (!stopped) {
          error = Optional.of(e);
          return;
        }
      }
      waiting.addFirst(number);
    }
  }
}
