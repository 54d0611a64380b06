package io.mailraft.delivery.smtp;

import io.mailraft.delivery.AttemptDetails;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.ContentConverter;
import io.mailraft.delivery.MessageContentReader;
import io.mailraft.mail.mime.UnsendableContentException;
import io.mailraft.mail.smtp.SmtpReply;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Prefetcher that reads the content of one message ahead of the socket (I9).
 *
 * <p>A virtual thread reads at most two chunks ahead. The connection's event loop takes the chunks.
 * It blocks only for a lock that is never held during I/O. The first chunk is usually available
 * before the host replies 354. If it is the only one, its end is known by then, too.
 */
final class ContentPrefetcher {
  private static final Logger LOG = LoggerFactory.getLogger(ContentPrefetcher.class);
  private static final int CHUNKS_AHEAD_MAX = 2;
  private static final byte[] NOTHING = {};

  /** Result of {@link #poll}. */
  sealed interface Piece {

    /** The next bytes, and whether they are the last ones. */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    record Chunk(byte[] bytes, boolean last) implements Piece {}

    /** The next chunk is not available yet. */
    record NotYet() implements Piece {}

    /** The content cannot be read. */
    record Broken() implements Piece {}

    /** This host cannot get the content in any form. */
    record Unsendable(SmtpReply reply) implements Piece {}
  }

  private static final Piece NOT_YET = new Piece.NotYet();
  private static final Piece BROKEN = new Piece.Broken();

  private final MessageContentReader contents;
  private final ContentConverter converter;
  private final Claim claim;
  private final boolean eightBitMime;
  private final Runnable onReady;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition room = lock.newCondition();
  private final ArrayDeque<Piece> pieces = new ArrayDeque<>(CHUNKS_AHEAD_MAX + 1);

  /** Used only by the event loop. */
  private Optional<ContentMemory.Reservation> memory = Optional.empty();

  private String signature = "";
  private boolean awaited;
  private boolean cancelled;

  /**
   * Creates a prefetcher, which begins to read with {@link #start}.
   *
   * @param eightBitMime whether the host accepts 8-bit content
   * @param onReady called on another thread when a piece is available after {@link #poll} had none
   */
  ContentPrefetcher(
      MessageContentReader contents,
      ContentConverter converter,
      Claim claim,
      boolean eightBitMime,
      Runnable onReady) {
    this.contents = contents;
    this.converter = converter;
    this.claim = claim;
    this.eightBitMime = eightBitMime;
    this.onReady = onReady;
  }

  /** Starts reading now if there is much memory, or else at the first {@link #poll}. */
  void start() {
    if (ContentMemory.of(claim.message().bodyBytes()).isPlentiful()) {
      reserve();
    }
  }

  /** Reads as soon as there is memory. {@link #cancel} releases it. */
  private void reserve() {
    long bytes = claim.message().bodyBytes();
    memory =
        Optional.of(
            ContentMemory.of(bytes)
                .reserve(
                    bytes,
                    () ->
                        Thread.ofVirtual().name("content-" + claim.messageId()).start(this::run)));
  }

  /** Returns the next piece. Called on the event loop. */
  Piece poll() {
    if (memory.isEmpty()) {
      reserve();
    }
    lock.lock();
    try {
      Piece piece = pieces.poll();
      if (piece == null) {
        awaited = true;
        return NOT_YET;
      }
      room.signal();
      return piece;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Returns the signatures of the content, as in {@link AttemptDetails#signature}. Called after the
   * first piece was taken.
   */
  String signature() {
    lock.lock();
    try {
      return signature;
    } finally {
      lock.unlock();
    }
  }

  /** Stops reading. Called on the event loop. */
  void cancel() {
    memory.ifPresent(ContentMemory.Reservation::release);
    lock.lock();
    try {
      cancelled = true;
      pieces.clear();
      room.signal();
    } finally {
      lock.unlock();
    }
  }

  private void run() {
    MessageContentReader checked =
        id -> new CheckedContent(contents.open(id), claim.message().bodyBytes());
    try (ContentConverter.Converted content = converter.convert(checked, claim, eightBitMime)) {
      onSigned(content.signature());
      // One chunk is held back to find out whether it is the last one.
      byte[] chunk = content.next();
      boolean more = true;
      while (more) {
        byte[] following = chunk.length == 0 ? NOTHING : content.next();
        boolean last = following.length == 0;
        more = put(new Piece.Chunk(chunk, last)) && !last;
        chunk = following;
      }
    } catch (UnsendableContentException e) {
      var _ = put(new Piece.Unsendable(e.reply()));
    } catch (IOException | RuntimeException e) {
      LOG.error("reading content failed id={}", claim.messageId(), e);
      var _ = put(BROKEN);
    }
  }

  private void onSigned(String by) {
    lock.lock();
    try {
      signature = by;
    } finally {
      lock.unlock();
    }
  }

  private boolean put(Piece piece) {
    lock.lock();
    try {
      while (!cancelled && pieces.size() >= CHUNKS_AHEAD_MAX - 1 && piece instanceof Piece.Chunk) {
        room.awaitUninterruptibly();
      }
      if (cancelled) {
        return false;
      }
      pieces.add(piece);
      if (awaited) {
        awaited = false;
        onReady.run();
      }
      return true;
    } finally {
      lock.unlock();
    }
  }
}
