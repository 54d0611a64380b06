package io.mailraft.admin.metrics;

import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.Recipient;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.RequestKey;
import io.mailraft.queue.submit.ForwardingSubmission;
import io.mailraft.queue.submit.ForwardingUpload;
import io.mailraft.queue.submit.MessageSubmission;
import io.mailraft.queue.submit.Upload;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decorator of the queue's submission interface that reports its results to listeners. */
public final class MeteredUploads extends ForwardingSubmission {
  private static final Logger LOG = LoggerFactory.getLogger(MeteredUploads.class);

  private final Listener listener;
  private final Consumer<QueueException> refusals;
  private final LongSupplier nanos;

  /** Listener for accepted messages. Must not block. */
  @FunctionalInterface
  public interface Listener {
    /**
     * Called when a message was accepted.
     *
     * @param took time since the end of the content: routing, hooks, quotas, commit
     */
    void accepted(
        MessageId id, Envelope envelope, List<Recipient> recipients, long bytes, Duration took);
  }

  /**
   * @param listener listener for accepted messages
   * @param refusals listener for errors of the queue; must not block
   * @param nanos monotonic clock
   */
  public MeteredUploads(
      MessageSubmission queue,
      Listener listener,
      Consumer<QueueException> refusals,
      LongSupplier nanos) {
    super(queue);
    this.listener = listener;
    this.refusals = refusals;
    this.nanos = nanos;
  }

  @Override
  public Upload begin(Optional<RequestKey> key) throws QueueException {
    return new MeteredUpload(reported(() -> queue.begin(key)));
  }

  /** Call of the queue. */
  @FunctionalInterface
  private interface Call<T> {
    T run() throws QueueException;
  }

  private <T> T reported(Call<T> call) throws QueueException {
    try {
      return call.run();
    } catch (QueueException e) {
      refusals.accept(e);
      throw e;
    }
  }

  private final class MeteredUpload extends ForwardingUpload {

    /** Time of the last write of content. */
    private long contentNanos = nanos.getAsLong();

    private MeteredUpload(Upload upload) {
      super(upload);
    }

    @Override
    public void write(ByteBuffer bytes) throws QueueException {
      contentNanos = nanos.getAsLong();
      try {
        upload.write(bytes);
      } catch (QueueException e) {
        refusals.accept(e);
        throw e;
      }
    }

    @Override
    public MessageId commit(Envelope envelope, List<Recipient> recipients) throws QueueException {
      MessageId stored = reported(() -> upload.commit(envelope, recipients));
      if (!stored.equals(upload.id())) {
        return stored; // A repeated request, whose message was accepted before.
      }
      Duration took = Duration.ofNanos(nanos.getAsLong() - contentNanos);
      try {
        listener.accepted(upload.id(), envelope, recipients, upload.bytes(), took);
      } catch (RuntimeException e) {
        // The message is stored, so the client must get a positive reply.
        LOG.error("listener for accepted messages failed", e);
      }
      return stored;
    }
  }
}
