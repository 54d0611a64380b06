package io.mailraft.events.webhook;

import com.google.common.util.concurrent.Uninterruptibles;
import io.mailraft.config.hook.WebhookConfig;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.MessageSummary;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.query.EventStream;
import io.mailraft.queue.query.GapDetector;
import io.mailraft.queue.query.MessageHistory;
import io.mailraft.queue.query.StreamPage;
import io.mailraft.queue.replica.EventCursor;
import io.mailraft.replication.store.ReplicaUnavailableException;
import io.mailraft.runtime.flow.AccountIds;
import io.mailraft.runtime.memory.HeapShare;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reader of the event stream for all endpoints. One thread reads each event from the database, and
 * keeps the newest pages in memory. An endpoint whose position is before these pages reads the
 * database itself, until it has caught up. Thread-safe.
 */
final class SharedEventReader implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SharedEventReader.class);

  static final int PAGE = 200;

  /**
   * Age of the first event. An idle endpoint has written its position within this time, so it finds
   * its events in memory after a change of the leader.
   */
  private static final Duration LOOK_BACK = Duration.ofMinutes(1);

  /**
   * Time for which no page is dropped after the start, because the senders first write their
   * states.
   */
  private static final Duration START_DELAY = Duration.ofSeconds(3);

  /** Minimum time of a page in memory. It keeps this thread from outrunning the senders. */
  private static final Duration KEPT_MIN = Duration.ofMillis(250);

  /** Minimum time between two reads if few events are waiting. */
  private static final Duration READ_INTERVAL = Duration.ofMillis(50);

  private static final Duration IDLE = Duration.ofSeconds(1);
  private static final Duration QUEUE_RETRY = Duration.ofSeconds(1);
  private static final Duration ERROR_RETRY = Duration.ofSeconds(30);
  private static final int PAGES_MAX = 2_000;

  /** Heap for the objects of an event, in addition to its texts. */
  private static final int EVENT_BYTES = 800;

  /** Estimated size from which a page with few events can have ended because of its size. */
  private static final int FULL_PAGE_BYTES = 512 << 10;

  /** Endpoints of accounts that read the database at the same time. */
  private static final int ACCOUNT_READS_MAX = 2;

  /** Key of the subscriptions that need the events of all accounts. */
  private static final Optional<String> ALL = Optional.empty();

  private final MessageHistory history;
  private final InstantSource clock;
  private final IntConsumer onRead;
  private final long bytesMax;
  private final Semaphore accountReads = new Semaphore(ACCOUNT_READS_MAX, true);
  private final Map<Optional<String>, Set<Subscription>> subscriptions = new ConcurrentHashMap<>();
  private final Thread thread = Thread.ofVirtual().name("webhook-events").unstarted(this::run);
  private volatile Optional<Window> window = Optional.empty();
  private volatile boolean open = true;

  /** Size of the pages since all subscriptions were woken. Only the thread uses it. */
  private long unannouncedBytes;

  /**
   * Events that were read together.
   *
   * @param byAccount events by {@link EventSelector#account}
   * @param gap as in {@link StreamPage}, for all accounts
   * @param millis time of the newest event
   * @param keptUntilNanos earliest time at which the page is dropped
   */
  private record Page(
      List<StreamPage.Item> events,
      Map<String, List<StreamPage.Item>> byAccount,
      EventCursor end,
      boolean gap,
      long millis,
      long bytes,
      long keptUntilNanos) {}

  /** All events from a cursor on, as far as they were read. */
  private record Window(EventCursor start, List<Page> pages, long bytes) {
    EventCursor end() {
      return pages.isEmpty() ? start : pages.getLast().end();
    }

    /** Returns the first page with events after a position. */
    Optional<Page> after(EventCursor position) {
      int low = 0;
      int high = pages.size();
      while (low < high) {
        int middle = (low + high) >>> 1;
        if (position.hasReached(pages.get(middle).end())) {
          low = middle + 1;
        } else {
          high = middle;
        }
      }
      return low < pages.size() ? Optional.of(pages.get(low)) : Optional.empty();
    }
  }

  /**
   * Creates a reader, which begins with {@link #start}.
   *
   * @param onRead gets the number of events of each read from the database
   * @param bytesMax heap for the pages
   */
  SharedEventReader(
      MessageHistory history, InstantSource clock, IntConsumer onRead, long bytesMax) {
    this.history = history;
    this.clock = clock;
    this.onRead = onRead;
    this.bytesMax = bytesMax;
  }

  void start() {
    HeapShare.WEBHOOK_EVENTS.observe(this, reader -> reader.window.map(Window::bytes).orElse(0L));
    thread.start();
  }

  private void run() {
    long firstDropNanos = System.nanoTime() + START_DELAY.toNanos();
    try {
      while (open) {
        try {
          follow(firstDropNanos);
        } catch (QueueException | ReplicaUnavailableException e) {
          LOG.debug("reading of events for webhooks interrupted, retrying", e);
          Thread.sleep(QUEUE_RETRY); // The replica does not report when it is back.
        } catch (RuntimeException e) {
          LOG.error("reading of events for webhooks failed, retrying", e);
          Thread.sleep(ERROR_RETRY); // There is nothing to wait for: the error was unexpected.
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void follow(long firstDropNanos) throws QueueException, InterruptedException {
    if (window.isEmpty()) {
      EventCursor start = history.lowestAt(clock.instant().minus(LOOK_BACK));
      window = Optional.of(new Window(start, List.of(), 0));
      subscriptions.keySet().forEach(this::wake);
    }
    try (EventStream stream = history.follow(window.orElseThrow().end())) {
      while (open) {
        StreamPage read = stream.next(PAGE, IDLE);
        onRead.accept(read.events().size());
        Page page = page(read, Math.max(KEPT_MIN.toNanos(), firstDropNanos - System.nanoTime()));
        if (!read.end().equals(window.orElseThrow().end())) {
          add(page);
        }
        if (read.events().size() < PAGE && page.bytes() < FULL_PAGE_BYTES && !read.idle()) {
          Thread.sleep(READ_INTERVAL); // Limits the reads per second.
        }
      }
    }
  }

  private static Page page(StreamPage read, long keptNanos) {
    long bytes = 0;
    Set<MessageId> counted = new HashSet<>();
    for (StreamPage.Item item : read.events()) {
      MessageSummary message = item.event().message();
      // The events of a message share its envelope.
      int envelopeBytes = counted.add(message.id()) ? message.envelope().getSerializedSize() : 0;
      bytes += EVENT_BYTES + 2L * (envelopeBytes + item.event().what().getSerializedSize());
    }
    return new Page(
        read.events(),
        read.events().stream()
            .collect(Collectors.groupingBy(item -> EventSelector.account(item.event()))),
        read.end(),
        read.gap(),
        newestMillis(read),
        bytes,
        System.nanoTime() + keptNanos);
  }

  private static long newestMillis(StreamPage read) {
    return read.events().stream()
        .mapToLong(item -> item.event().what().getStampMillis())
        .max()
        .orElse(0);
  }

  private void add(Page page) throws InterruptedException {
    Window before = window.orElseThrow();
    List<Page> pages = new ArrayList<>(before.pages());
    EventCursor start = before.start();
    long bytes = before.bytes() + page.bytes();
    while (!pages.isEmpty() && (bytes > bytesMax || pages.size() >= PAGES_MAX)) {
      HeapShare.WEBHOOK_EVENTS.admits(bytes <= bytesMax);
      Page oldest = pages.removeFirst();
      long left = oldest.keptUntilNanos() - System.nanoTime();
      TimeUnit.NANOSECONDS.sleep(left); // Gives the senders time to read the page.
      start = oldest.end();
      bytes -= oldest.bytes();
    }
    pages.add(page);
    window = Optional.of(new Window(start, pages, bytes));
    unannouncedBytes += Math.max(page.bytes(), bytesMax / PAGES_MAX);
    if (unannouncedBytes > bytesMax / 4 || page.gap()) {
      // Subscriptions without events must pass these pages before they are dropped, and find out
      // whether a gap concerns them.
      unannouncedBytes = 0;
      subscriptions.keySet().forEach(this::wake);
    } else {
      wake(ALL);
      page.byAccount().keySet().forEach(account -> wake(Optional.of(account)));
    }
  }

  private void wake(Optional<String> account) {
    for (Subscription subscription : subscriptions.getOrDefault(account, Set.of())) {
      if (subscription.changes.availablePermits() == 0) {
        subscription.changes.release();
      }
    }
  }

  /**
   * Returns the events after a position. Events of accounts that the endpoint does not select can
   * be missing.
   */
  Subscription subscribe(WebhookConfig endpoint, EventCursor position) {
    Subscription subscription = new Subscription(endpoint, position);
    subscriptions.compute(
        subscription.account,
        (_, present) -> {
          Set<Subscription> set = present == null ? ConcurrentHashMap.newKeySet() : present;
          set.add(subscription);
          return set;
        });
    return subscription;
  }

  /** Position of one endpoint in the event stream. One thread uses and closes it. */
  final class Subscription implements AutoCloseable {
    private final Optional<String> account;
    private final boolean limited;

    /**
     * For an endpoint of an account, a view that skips the events of others without reading them.
     */
    private final MessageHistory view;

    private final GapDetector gaps;
    private final Semaphore changes = new Semaphore(0);
    private EventCursor position;
    private long positionMillis;

    /** Open while the position is before the pages in memory. */
    private Optional<EventStream> own = Optional.empty();

    private Subscription(WebhookConfig endpoint, EventCursor position) {
      List<String> accounts = endpoint.events().accounts();
      this.account = accounts.size() == 1 ? Optional.of(accounts.getFirst()) : ALL;
      this.limited = endpoint.owner().isPresent();
      this.position = position;
      this.view =
          endpoint.owner().map(owner -> history.ofAccount(owner.accountId())).orElse(history);
      // A name also selects the users of trusted clients, whose mail has no account.
      this.gaps =
          limited || accounts.isEmpty()
              ? view.gaps(position)
              : view.gaps(position, id -> id.isEmpty() || accounts.contains(AccountIds.name(id)));
    }

    /** See {@link GapDetector#check}. Only the events of the accounts of this endpoint count. */
    OptionalLong lostUntilMillis(EventCursor after, StreamPage page) {
      return gaps.check(after, page);
    }

    /**
     * Returns the time of the newest event in the pages so far, which can be one of another
     * account; 0 before the first event.
     */
    long positionMillis() {
      return positionMillis;
    }

    /** Returns the next page; an idle one if the position is still at the end after the timeout. */
    StreamPage next(Duration wait) throws QueueException, InterruptedException {
      long end = System.nanoTime() + wait.toNanos();
      do {
        changes.drainPermits();
        Optional<Window> current = window;
        if (current.isPresent()) {
          Optional<StreamPage> page =
              position.hasReached(current.get().start())
                  ? fromMemory(current.get())
                  : fromDatabase();
          if (page.isPresent()) {
            position = page.get().end();
            return page.get();
          }
        }
      } while (changes.tryAcquire(end - System.nanoTime(), TimeUnit.NANOSECONDS));
      return new StreamPage(List.of(), position, false, true);
    }

    private Optional<StreamPage> fromMemory(Window current) {
      closeOwn();
      Optional<Page> found = current.after(position);
      if (found.isEmpty()) {
        return Optional.empty();
      }
      Page page = found.get();
      List<StreamPage.Item> events = new ArrayList<>();
      EventCursor cursor = position;
      for (StreamPage.Item item :
          account
              .map(name -> page.byAccount().getOrDefault(name, List.of()))
              .orElse(page.events())) {
        // This position can be ahead of the page in some shards.
        if (item.cursor().of(item.shard()).compareTo(cursor.of(item.shard())) > 0) {
          cursor = cursor.latest(item.cursor());
          events.add(new StreamPage.Item(item.event(), item.shard(), cursor));
        }
      }
      positionMillis = Math.max(positionMillis, page.millis());
      return Optional.of(new StreamPage(events, cursor.latest(page.end()), page.gap(), false));
    }

    private Optional<StreamPage> fromDatabase() throws QueueException, InterruptedException {
      EventStream stream = own.orElseGet(() -> view.follow(position));
      own = Optional.of(stream);
      StreamPage page = read(() -> stream.next(PAGE, Duration.ZERO));
      positionMillis = Math.max(positionMillis, newestMillis(page));
      return page.end().equals(position) && !page.gap() ? Optional.empty() : Optional.of(page);
    }

    /** See {@link MessageHistory#between}. */
    StreamPage between(EventCursor after, EventCursor end)
        throws QueueException, InterruptedException {
      return read(() -> view.between(after, end, PAGE));
    }

    /**
     * Reads the database for this endpoint alone. Endpoints of accounts take turns, which limits
     * their load on the node.
     */
    private StreamPage read(PageRead read) throws QueueException, InterruptedException {
      if (limited) {
        accountReads.acquire();
      }
      try {
        StreamPage page = read.page();
        onRead.accept(page.events().size());
        return page;
      } finally {
        if (limited) {
          accountReads.release();
        }
      }
    }

    private void closeOwn() {
      own.ifPresent(EventStream::close);
      own = Optional.empty();
    }

    @Override
    public void close() {
      closeOwn();
      subscriptions.computeIfPresent(
          account,
          (_, set) -> {
            set.remove(this);
            return set.isEmpty() ? null : set;
          });
    }
  }

  /** Read of a page from the database. */
  @FunctionalInterface
  private interface PageRead {
    StreamPage page() throws QueueException, InterruptedException;
  }

  /** Stops the thread, and waits a moment for its end. */
  @Override
  public void close() {
    open = false;
    thread.interrupt();
    Uninterruptibles.joinUninterruptibly(thread, IDLE);
  }
}
