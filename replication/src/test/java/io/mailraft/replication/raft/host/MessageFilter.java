package io.mailraft.replication.raft.host;

import io.mailraft.replication.raft.host.RaftMessage.Moment;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Predicate;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;

/** Interceptor of a Raft port that lets a test drop, hold or fail each request and each reply. */
final class MessageFilter implements ServerInterceptor {
  /** Request that the present thread handles. */
  static final ScopedValue<RaftMessage> HANDLED = ScopedValue.newInstance();

  private final Predicate<RaftMessage> passes;

  /**
   * @param passes returns false to drop a message silently; an exception ends its call
   */
  MessageFilter(Predicate<RaftMessage> passes) {
    this.passes = passes;
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    FilteredCall<Q, A> filtered = new FilteredCall<>(call);
    return new SimpleForwardingServerCallListener<>(next.startCall(filtered, headers)) {
      private Optional<RaftMessage> last = Optional.empty();
      private boolean isDropped;

      @Override
      public void onMessage(Q request) {
        last = RaftMessage.of(request, Moment.RECEIVE);
        isDropped = last.isPresent() && !filtered.admits(last.get());
        if (!isDropped) {
          RaftMessage.of(request, Moment.REPLY).ifPresent(filtered.replies::add);
          handle(() -> super.onMessage(request));
        }
      }

      // A call with a single request is handled here.
      @Override
      public void onHalfClose() {
        if (!isDropped || !call.getMethodDescriptor().getType().clientSendsOneMessage()) {
          handle(super::onHalfClose);
        }
      }

      private void handle(Runnable handler) {
        last.ifPresentOrElse(message -> ScopedValue.where(HANDLED, message).run(handler), handler);
      }
    };
  }

  private final class FilteredCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
    private final Queue<RaftMessage> replies = new ConcurrentLinkedQueue<>();
    private volatile boolean isClosed;

    FilteredCall(ServerCall<Q, A> call) {
      super(call);
    }

    boolean admits(RaftMessage message) {
      try {
        return !isClosed && passes.test(message);
      } catch (IllegalStateException fault) {
        close(Status.INTERNAL.withDescription(fault.getMessage()), new Metadata());
        return false;
      }
    }

    @Override
    public synchronized void sendHeaders(Metadata headers) {
      if (!isClosed) {
        super.sendHeaders(headers);
      }
    }

    @Override
    public synchronized void sendMessage(A reply) {
      RaftMessage message = replies.poll();
      if (message == null || admits(message)) {
        super.sendMessage(reply);
      }
    }

    @Override
    public synchronized void close(Status status, Metadata trailers) {
      if (!isClosed) {
        isClosed = true;
        super.close(status, trailers);
      }
    }
  }
}
