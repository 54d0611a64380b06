package io.mailraft.admin.domain.dns;

import io.mailraft.delivery.dns.DnsResolver;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import org.xbill.DNS.Type;

/**
 * Lookups of one check. They use no cache, so that a check finds records that were published a
 * moment ago.
 *
 * <p>The checked domain decides what is looked up, for example in its SPF record. So the time, the
 * number of lookups and the size of the answers of a check are limited.
 */
public final class ResolverLookups implements DnsLookups {
  /** Timeout of one lookup. */
  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  /**
   * Time after which a check starts no more lookups, and waits for none. The command line waits
   * longer.
   */
  private static final Duration CHECK_TIMEOUT = Duration.ofSeconds(8);

  /** Limit of different lookups. A cluster with a hundred sources needs a few hundred. */
  static final int LOOKUPS_MAX = 1_000;

  /** Heap use of the answers, which a check keeps, after which it starts no more lookups. */
  private static final int ANSWER_BYTES_MAX = 2 << 20;

  private final AtomicLong answerBytes = new AtomicLong();
  private final BiFunction<String, Integer, CompletableFuture<DnsResolver.Answer>> dns;
  private final Duration checkTimeout;
  private final long deadlineNanoTime;
  private final Map<Question, CompletableFuture<DnsResolver.Answer>> answers =
      new ConcurrentHashMap<>();

  private record Question(String name, RecordType type) {}

  public ResolverLookups(BiFunction<String, Integer, CompletableFuture<DnsResolver.Answer>> dns) {
    this(dns, CHECK_TIMEOUT);
  }

  public ResolverLookups(
      BiFunction<String, Integer, CompletableFuture<DnsResolver.Answer>> dns,
      Duration checkTimeout) {
    this.dns = dns;
    this.checkTimeout = checkTimeout;
    this.deadlineNanoTime = System.nanoTime() + checkTimeout.toNanos();
  }

  @Override
  public List<String> lookup(String name, RecordType type) throws DnsFailureException {
    return switch (answer(name, type)) {
      case DnsResolver.Answer.Found found -> DnsResolver.texts(found);
      case DnsResolver.Answer.NoData _, DnsResolver.Answer.NoName _ -> List.of();
      case DnsResolver.Answer.Failed _ ->
          throw new DnsFailureException("the lookup of " + name + " failed");
    };
  }

  @Override
  public boolean exists(String name) throws DnsFailureException {
    return !lookup(name, RecordType.A).isEmpty()
        || !(answer(name, RecordType.A) instanceof DnsResolver.Answer.NoName);
  }

  @SuppressWarnings("ThreadPriorityCheck") // See the comment at the call.
  private DnsResolver.Answer answer(String name, RecordType type) throws DnsFailureException {
    Question question = new Question(name, type);
    if (answers.size() >= LOOKUPS_MAX && !answers.containsKey(question)) {
      throw new DnsFailureException(
          "the check needs more than " + LOOKUPS_MAX + " DNS lookups, and ended before " + name);
    }
    if (answerBytes.get() > ANSWER_BYTES_MAX && !answers.containsKey(question)) {
      throw new DnsFailureException(
          "the DNS answers are too large, so the check ended before " + name);
    }
    // A known answer needs no wait, and the virtual thread would keep its carrier for all sources.
    Thread.yield();
    long leftNanos = deadlineNanoTime - System.nanoTime();
    if (leftNanos <= 0) {
      throw new DnsFailureException(
          "the check took longer than "
              + checkTimeout.toSeconds()
              + " s, and ended before "
              + name);
    }
    long timeoutNanos = Math.min(leftNanos, TIMEOUT.toNanos());
    try {
      return answers
          .computeIfAbsent(
              question, _ -> dns.apply(name, Type.value(type.name())).thenApply(this::counted))
          .get(timeoutNanos, TimeUnit.NANOSECONDS);
    } catch (TimeoutException e) {
      throw new DnsFailureException(
          "no answer for " + name + " within " + Duration.ofNanos(timeoutNanos).toMillis() + " ms");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new DnsFailureException("the lookup of " + name + " was interrupted");
    } catch (ExecutionException e) {
      throw new IllegalStateException("lookups never fail with an exception", e);
    }
  }

  private DnsResolver.Answer counted(DnsResolver.Answer answer) {
    answerBytes.addAndGet(DnsResolver.heapBytes(answer));
    return answer;
  }
}
