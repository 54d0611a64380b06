package io.mailraft.ingress.http.server;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpObject;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpStatus;
import io.mailraft.runtime.file.BlockInputStream;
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
  private final long deadlineNanos;
  private volatile Optional<Subscription> subscription = Optional.empty();
  private byte[] block = new byte[0];
  private int position;
  private boolean ended;

  /**
   * @param eventLoop event loop of the connection
   * @param stallTimeout longest time without data from the client
   * @param bodyTimeout longest time for the complete body
   */
  RequestBodyStream(
      HttpRequest request, Executor eventLoop, Duration stallTimeout, Duration bodyTimeout) {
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

  /** Waits for the next block. Returns false at the end of the body. */
  private boolean next() throws IOException {
    switch (await()) {
      case Event.Block(HttpData data) -> {
        block = data.array();
        position = 0;
        subscription.ifPresent(open -> open.request(1));
        return true;
      }
      case Event.End end -> {
        return false;
      }
      case Event.Failure(Throwable cause) ->
          throw new ClientDisconnectedException("client disconnected during the request", cause);
    }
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
    // The server answers 500 if another thread cancels the body while it adds a piece.
    eventLoop.execute(() -> subscription.ifPresent(Subscription::cancel));
  }
}
