package io.mailraft.runtime.memory;

import com.google.common.collect.MapMaker;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ToLongFunction;

/**
 * The plan for the heap of this process (I9): each share with its divisor, and its least and
 * greatest size in MiB. docs/reference/memory.md describes their content. Thread-safe.
 *
 * <p>The user of a share keeps its {@link #limit}, because only the user can decide whether to
 * wait, refuse or evict. This class counts the use, and keeps all shares of clients within {@link
 * #CLIENTS}.
 *
 * <p>The counters are static because a process has one heap, also if tests run several nodes in it.
 */
@SuppressWarnings("ImmutableEnumChecker") // A process has one heap, and so one set of counters.
public enum HeapShare {
  CLIENTS(Kind.PARENT, 2, 0, Integer.MAX_VALUE),
  SMTP_SESSIONS(Kind.CLIENT, 4, 0, Integer.MAX_VALUE),
  HTTP_CONNECTIONS(Kind.CLIENT, 8, 2, 128),
  UNSUBSCRIBE_CONNECTIONS(Kind.CLIENT, 32, 2, 32),
  HTTP_REQUESTS(Kind.CLIENT, 8, 1, 256),
  HTTP_RESPONSES(Kind.CLIENT, 16, 1, 64),
  UNREAD_METRICS(Kind.CLIENT, 32, 0, Integer.MAX_VALUE),
  SUBMISSIONS(Kind.CLIENT, 8, 0, Integer.MAX_VALUE),
  REPORTS(Kind.CLIENT, 32, 0, Integer.MAX_VALUE),
  UPLOADS(Kind.CLIENT, 8, 1, Integer.MAX_VALUE),
  SPOOL(Kind.CLIENT, 16, 0, Integer.MAX_VALUE),
  BATCH_TEMPLATES(Kind.CLIENT, 8, 25, Integer.MAX_VALUE),
  BATCH_MESSAGES(Kind.CLIENT, 8, 25, Integer.MAX_VALUE),
  PROPOSALS(Kind.REPLICATION, 8, 16, 64),
  UNAPPLIED_ENTRIES(Kind.REPLICATION, 8, 17, Integer.MAX_VALUE),
  LOG_SEGMENTS(Kind.REPLICATION, 8, 0, Integer.MAX_VALUE),
  LARGE_ENTRIES(Kind.REPLICATION, 8, 32, 512),
  LARGE_OPERATIONS(Kind.REPLICATION, 16, 8, 128),
  QUEUED_DOMAINS(Kind.REPLICATION, 6, 0, Integer.MAX_VALUE),
  THROTTLE_COUNTERS(Kind.REPLICATION, 8, 0, 64),
  QUOTA_COUNTERS(Kind.REPLICATION, 4, 0, 215),
  REFUSAL_COUNTERS(Kind.REPLICATION, 32, 0, 29),
  OUTBOUND_CONNECTIONS(Kind.DELIVERY, 6, 0, 313),
  LARGE_CONTENT(Kind.DELIVERY, 8, 24, Integer.MAX_VALUE),
  SMALL_CONTENT(Kind.DELIVERY, 16, 12, Integer.MAX_VALUE),
  LARGE_HEADERS(Kind.DELIVERY, 8, 8, Integer.MAX_VALUE),
  LIMITED_DOMAINS(Kind.DELIVERY, 8, 0, 64),
  DNS_CACHE(Kind.DELIVERY, 16, 0, 32),
  DNS_VALIDATION(Kind.DELIVERY, 16, 0, 32),
  SITE_CACHE(Kind.DELIVERY, 16, 0, 32),
  SOURCE_STATES(Kind.DELIVERY, 32, 0, 32),
  STS_CACHE(Kind.DELIVERY, 32, 0, 32),
  SUPPRESSION_FILTER(Kind.DELIVERY, 25, 0, 120),
  WEBHOOK_EVENTS(Kind.DELIVERY, 16, 0, 64),
  REFUSED_SUBMISSIONS(Kind.DIAGNOSIS, 64, 0, 32);

  /** Purpose of a share. */
  enum Kind {
    PARENT,
    CLIENT,
    REPLICATION,
    DELIVERY,
    DIAGNOSIS
  }

  private static final long HEAP_BYTES = Runtime.getRuntime().maxMemory();

  final Kind kind;
  private final int divisor;
  private final long minBytes;
  private final long maxBytes;
  private final AtomicLong reserved = new AtomicLong();
  private final AtomicLong refusals = new AtomicLong();
  private final Map<Object, ToLongFunction<Object>> owners = new MapMaker().weakKeys().makeMap();

  HeapShare(Kind kind, int divisor, long minMib, long maxMib) {
    this.kind = kind;
    this.divisor = divisor;
    this.minBytes = minMib << 20;
    this.maxBytes = maxMib << 20;
  }

  /** Returns the maximum size of the heap, in bytes. */
  public static long heapBytes() {
    return HEAP_BYTES;
  }

  /** Returns the size of this share, in bytes. */
  public long limit() {
    return limit(HEAP_BYTES);
  }

  /** Returns the size of this share in another heap, in bytes. */
  public long limit(long heapBytes) {
    return Math.clamp(heapBytes / divisor, minBytes, maxBytes);
  }

  /** Returns how many things of a size fit into this share; at least 1. */
  public int capacity(long bytesEach) {
    return Math.clamp(limit() / bytesEach, 1, Integer.MAX_VALUE);
  }

  /** Reserves memory that usual mail of a client needs. Returns false if clients have too much. */
  public boolean tryReserve(long bytes) {
    return tryReserve(bytes, CLIENTS.limit());
  }

  private boolean tryReserve(long bytes, long clientsMax) {
    if (CLIENTS.reserved.getAndUpdate(used -> used + bytes > clientsMax ? used : used + bytes)
            + bytes
        > clientsMax) {
      CLIENTS.countRefusal();
      return false;
    }
    reserved.addAndGet(bytes);
    return true;
  }

  /** Like {@link #tryReserve(long)}, but a busy share leaves a quarter of {@link #CLIENTS} free. */
  public boolean tryReserveExtra(long bytes) {
    boolean isBusy = reserved.get() + bytes > limit() / 8;
    return tryReserve(bytes, isBusy ? CLIENTS.limit() / 4 * 3 : CLIENTS.limit());
  }

  /** Counts memory that cannot be refused. */
  public void add(long bytes) {
    reserved.addAndGet(bytes);
    if (kind == Kind.CLIENT) {
      CLIENTS.add(bytes);
    }
  }

  /** Returns memory that was reserved or added. */
  public void release(long bytes) {
    add(-bytes);
  }

  /**
   * Counts the memory of a structure for as long as the structure is in the heap. Not for shares of
   * clients.
   *
   * @param bytes called on any thread; must neither block nor keep a reference to the owner
   */
  @SuppressWarnings("unchecked") // The function is called only with its owner.
  public <T> void observe(T owner, ToLongFunction<T> bytes) {
    owners.put(owner, (ToLongFunction<Object>) bytes);
  }

  /** Returns the estimated use, in bytes. */
  public long used() {
    return reserved.get()
        + owners.entrySet().stream()
            .mapToLong(one -> one.getValue().applyAsLong(one.getKey()))
            .sum();
  }

  /** Counts something that was refused, delayed or evicted for lack of memory. */
  public void countRefusal() {
    refusals.incrementAndGet();
  }

  /** Counts a refusal unless there is room. Returns its argument. */
  public boolean admits(boolean hasRoom) {
    if (!hasRoom) {
      countRefusal();
    }
    return hasRoom;
  }

  /** Returns the refusals since the start of the process. */
  public long refusals() {
    return refusals.get();
  }
}
