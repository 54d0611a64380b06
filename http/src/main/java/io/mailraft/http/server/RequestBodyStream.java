package io.mailraft.http.server;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpObject;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpStatus;
import io.mailraft.runtime.file.BlockInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.reactivestreams.Subscriber;
import org.reactivestreams.Subscription;

/**
 * Body of a request, for one reading thread that may block. A few blocks are requested ahead. If
 * the thread does not read, flow control stops the client.
 */
final class RequestBodyStream extends BlockInputStream implements Subscriber<HttpObject> {
  private static final int BLOCKS_AHEAD = 4;

  /** Event of the body. */
  private sealed interface Event {
    record Block(HttpData data) implements Event {}

    record End() implements Event {}

    record Failure(Throwable cause) implements Event {}
  }

  private final LinkedBlockingQueue<Event> events = new LinkedBlockingQueue<>();
  private final Executor eventLoop;
  private final long stallTimeoutNanos;
  private long deadlineNanos;
  private final ByteArrayOutputStream start = new ByteArrayOutputStream(0);
  private final int startBytes;
  private volatile Optional<Subscription> subscription = Optional.empty();
  private byte[] block = new byte[0];
  private int position;
  private boolean ended;
  private boolean closed;

  /**
   * @param eventLoop event loop of the connection
   * @param stallTimeout longest time without data from the client
   * @param bodyTimeout longest time for the complete body
   * @param startBytes number of bytes that are kept for {@link #start}
   */
  RequestBodyStream(
      HttpRequest request,
      Executor eventLoop,
      Duration stallTimeout,
      Duration bodyTimeout,
      int startBytes) {
    this.startBytes = startBytes;
    this.eventLoop = eventLoop;
    this.stallTimeoutNanos = stallTimeout.toNanos();
    this.deadlineNanos = System.nanoTime() + bodyTimeout.toNanos();
    request.subscribe(this);
  }

  @Override
  public void onSubscribe(Subscription started) {
    subscription = Optional.of(started);
    started.request(BLOCKS_AHEAD);
  }

  @Override
  public void onNext(HttpObject object) {
    if (object instanceof HttpData data) {
      events.add(new Event.Block(data));
    }
  }

  @Override
  public void onError(Throwable cause) {
    events.add(new Event.Failure(cause));
  }

  @Override
  public void onComplete() {
    events.add(new Event.End());
  }

  @Override
  protected int readBlock(byte[] to, int offset, int count) throws IOException {
    while (position == block.length) {
      if (ended || !next()) {
        ended = true;
        return -1;
      }
    }
    int step = Math.min(count, block.length - position);
    System.arraycopy(block, position, to, offset, step);
    position += step;
    return step;
  }

  /** Returns the start of the body, as far as it arrives in time. Ends the use of this stream. */
  byte[] start(Duration wait) {
    deadlineNanos = System.nanoTime() + (closed ? 0 : wait.toNanos());
    try {
      while (!ended && start.size() < startBytes) {
        ended = !next();
      }
    } catch (IOException e) {
      ended = true; // The request has failed already, and the client owes no more of it.
    }
    return start.toByteArray();
  }

  /** Waits for the next block. Returns false at the end of the body. */
  private boolean next() throws IOException {
    return switch (await()) {
      case Event.Block(HttpData data) -> {
        block = data.array();
        position = 0;
        start.write(block, 0, Math.min(block.length, startBytes - start.size()));
        subscription.ifPresent(open -> open.request(1));
        yield true;
      }
      case Event.End _ -> false;
      case Event.Failure(Throwable cause) ->
          throw new ClientDisconnectedException("client disconnected during the request", cause);
    };
  }

  private Event await() throws IOException {
    long left = Math.min(stallTimeoutNanos, deadlineNanos - System.nanoTime());
    try {
      Optional<Event> next = Optional.ofNullable(events.poll(left, TimeUnit.NANOSECONDS));
      if (next.isPresent()) {
        return next.get();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while reading a request");
    }
    throw new ApiException(
        HttpStatus.REQUEST_TIMEOUT, "Timeout", "the request body was not received in time");
  }

  /** Stops reading. The rest of the body is discarded. */
  @Override
  public void close() {
    closed = true;
    // The server answers 500 if another thread cancels the body while it adds a piece.
    eventLoop.execute(() -> subscription.ifPresent(Subscription::cancel));
  }
}
