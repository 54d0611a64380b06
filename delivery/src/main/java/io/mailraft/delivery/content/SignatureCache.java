package io.mailraft.delivery.content;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.mailraft.delivery.dkim.SigningKey;
import io.mailraft.mail.mime.UnsendableContentException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * LRU cache of signatures. A message is signed once, although each of its transactions needs the
 * signature. Concurrent transactions wait for the first one.
 */
final class SignatureCache {
  private static final int ENTRIES_MAX = 10_000;
  private static final Duration KEPT = Duration.ofMinutes(10);

  /** Generator of a signature. */
  interface Source {

    /** Returns the DKIM-Signature fields. */
    byte[] sign() throws IOException;
  }

  /**
   * Signature fields and the keys that make them.
   *
   * @param claimed whether a transaction is making them, or has made them
   */
  private record Entry(
      List<SigningKey> keys, AtomicBoolean claimed, CompletableFuture<byte[]> fields) {}

  private final Cache<String, Entry> entries =
      Caffeine.newBuilder()
          .maximumSize(ENTRIES_MAX)
          .expireAfterWrite(KEPT)
          .executor(Runnable::run)
          .build();

  /**
   * Returns the signature fields of a message.
   *
   * @param content identifies the message and its conversion
   * @param keys keys that must have signed it
   * @throws IOException if the source fails; the next call tries again
   */
  byte[] get(String content, List<SigningKey> keys, Source source) throws IOException {
    Entry entry =
        entries
            .asMap()
            .compute(
                content,
                (_, old) ->
                    old != null && old.keys().equals(keys)
                        ? old
                        : new Entry(keys, new AtomicBoolean(), new CompletableFuture<>()));
    if (!entry.claimed().compareAndSet(false, true)) {
      return await(entry.fields());
    }
    try {
      byte[] fields = source.sign();
      entry.fields().complete(fields);
      return fields;
    } catch (IOException | RuntimeException e) {
      entries.asMap().remove(content, entry);
      entry.fields().completeExceptionally(e);
      throw e;
    }
  }

  private static byte[] await(CompletableFuture<byte[]> fields) throws IOException {
    try {
      return fields.join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof UnsendableContentException unsendable) {
        throw new UnsendableContentException(unsendable.reply());
      }
      throw new IOException(e.getCause());
    }
  }
}
