package io.mailraft.delivery.dns;

import io.mailraft.runtime.memory.HeapShare;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.xbill.DNS.DNSKEYRecord;
import org.xbill.DNS.DNSSEC;
import org.xbill.DNS.Message;
import org.xbill.DNS.RRSIGRecord;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;

/**
 * Limits of one lookup whose signatures this node validates. The validator of dnsjava asks for each
 * label above each signer of each alias, and keeps the keys of 1,000 zones without a size limit.
 *
 * <p>The budget is the executor of the lookup, because the validator passes nothing else on to its
 * own queries. Thread-safe.
 */
final class ValidationBudget implements Executor {
  private static final int SIGNATURES_MAX = 128;
  private static final int KEY_RECORDS_MAX = 32;
  private static final int KEY_BYTES_MAX = 12 << 10;
  private static final int SAME_TAG_MAX = 2;
  private static final int EXPONENT_BYTES_MAX = 8;

  /** Heap that the answers of a lookup can use without the shared memory. */
  private static final int OWN_BYTES = 16 << 10;

  private static final List<Integer> RSA =
      List.of(
          DNSSEC.Algorithm.RSAMD5,
          DNSSEC.Algorithm.RSASHA1,
          DNSSEC.Algorithm.RSA_NSEC3_SHA1,
          DNSSEC.Algorithm.RSASHA256,
          DNSSEC.Algorithm.RSASHA512);

  private final Executor executor;
  private final Semaphore sharedBytes;
  private int ownBytesLeft = OWN_BYTES;
  private int reservedBytes;
  private boolean released;
  private long signatures;
  private volatile Optional<Throwable> failure = Optional.empty();

  /**
   * @param sharedBytes memory of all lookups, because answers stay in the heap until their keys
   *     arrive
   */
  ValidationBudget(Executor executor, Semaphore sharedBytes) {
    this.sharedBytes = sharedBytes;
    this.executor = executor;
  }

  @Override
  public void execute(Runnable task) {
    executor.execute(task);
  }

  /** Returns the answer to a query of the lookup, which fails if it exceeds a limit. */
  CompletionStage<Message> charge(CompletionStage<Message> answer) {
    return answer
        .thenApply(this::check)
        .whenComplete((message, thrown) -> {
          if (thrown != null) {
            failure = Optional.of(thrown);
          }
        });
  }

  /**
   * Returns why a query failed. The lookup must then fail even if it has a result: the validator
   * accepts a negative answer as unsigned if it cannot get the keys.
   */
  Optional<Throwable> failure() {
    return failure;
  }

  private synchronized Message check(Message answer) {
    List<Record> records = answer.getSection(Section.ANSWER);
    signatures +=
        Stream.concat(records.stream(), answer.getSection(Section.AUTHORITY).stream())
            .filter(RRSIGRecord.class::isInstance)
            .count();
    if (signatures > SIGNATURES_MAX) {
      throw exceeded("the validation needs more than " + SIGNATURES_MAX + " signatures");
    }
    if (records.stream().anyMatch(DNSKEYRecord.class::isInstance)) {
      checkKeys(records);
    }
    reserve(
        Stream.of(Section.ANSWER, Section.AUTHORITY, Section.ADDITIONAL)
            .flatMap(section -> answer.getSection(section).stream())
            .mapToInt(DnsResolver::recordBytes)
            .sum());
    return answer;
  }

  private void reserve(int bytes) {
    int shared = Math.max(0, bytes - ownBytesLeft);
    if (released || !HeapShare.DNS_VALIDATION.admits(sharedBytes.tryAcquire(shared))) {
      throw exceeded("too many large answers wait for their validation");
    }
    ownBytesLeft -= bytes - shared;
    reservedBytes += shared;
    HeapShare.DNS_VALIDATION.add(shared);
  }

  /** Frees the shared memory at the end of the lookup. */
  synchronized void release() {
    released = true;
    sharedBytes.release(reservedBytes);
    HeapShare.DNS_VALIDATION.release(reservedBytes);
    reservedBytes = 0;
  }

  private static void checkKeys(List<Record> records) {
    if (records.size() > KEY_RECORDS_MAX
        || records.stream().mapToInt(record -> record.rdataToWireCanonical().length).sum()
            > KEY_BYTES_MAX) {
      throw exceeded("the keys of a zone are too large");
    }
    Map<Integer, Integer> tags = new HashMap<>();
    for (Record record : records) {
      if (record instanceof DNSKEYRecord key) {
        if (tags.merge(key.getFootprint(), 1, Integer::sum) > SAME_TAG_MAX) {
          throw exceeded("more than " + SAME_TAG_MAX + " keys of a zone have the same tag");
        }
        if (RSA.contains(key.getAlgorithm()) && !hasShortExponent(key.getKey())) {
          throw exceeded(
              "an RSA key has an exponent of more than " + EXPONENT_BYTES_MAX + " bytes");
        }
      }
    }
  }

  /** The first byte is the length of the exponent, or 0 if that is long (RFC 3110 2). */
  private static boolean hasShortExponent(byte[] key) {
    return key != null && key.length > 0 && key[0] > 0 && key[0] <= EXPONENT_BYTES_MAX;
  }

  private static CompletionException exceeded(String text) {
    return new CompletionException(new IOException("DNSSEC: " + text));
  }
}
