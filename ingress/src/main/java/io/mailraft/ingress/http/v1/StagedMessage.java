package io.mailraft.ingress.http.v1;

import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.Recipient;
import io.mailraft.queue.grants.QuotaReservation;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.RequestKey;
import io.mailraft.queue.submit.ForwardingSubmission;
import io.mailraft.queue.submit.ForwardingUpload;
import io.mailraft.queue.submit.MessageSubmission;
import io.mailraft.queue.submit.Upload;
import io.mailraft.runtime.memory.HeapReservation;
import java.util.List;
import java.util.Optional;

/**
 * Entry point to the queue for one message of a batch that is accepted completely or not at all.
 * The message passes all checks, hooks and quotas, but its commit waits for {@link #commit}. One
 * thread uses the object at a time.
 */
final class StagedMessage extends ForwardingSubmission implements AutoCloseable {
  /** Heap for each byte of the envelope and the recipients. */
  private static final int HEAP_PER_BYTE = 4;

  private final HeapReservation heap;
  private QuotaReservation quota = QuotaReservation.NONE;
  private Optional<Staged> staged = Optional.empty();

  private record Staged(Upload upload, Envelope envelope, List<Recipient> recipients) {}

  /**
   * @param heap reservation for the staged message; closed with it
   */
  StagedMessage(MessageSubmission queue, HeapReservation heap) {
    super(queue);
    this.heap = heap;
  }

  /**
   * Commits the message. Returns after a majority has it on disk (I1).
   *
   * @return its id, or that of an earlier request with the same key; empty if the submission has
   *     found such a request already
   */
  Optional<MessageId> commit() throws QueueException {
    if (staged.isEmpty()) {
      return Optional.empty();
    }
    Staged message = staged.get();
    try {
      MessageId id = message.upload().commit(message.envelope(), message.recipients());
      quota = id.equals(message.upload().id()) ? QuotaReservation.NONE : quota;
      return Optional.of(id);
    } catch (QueueException e) {
      quota = e.mayBeStored() ? QuotaReservation.NONE : quota;
      throw e;
    }
  }

  /** Discards the message and returns its charge, unless it was committed. */
  @Override
  public void close() {
    quota.giveBack();
    staged.ifPresent(message -> message.upload().close());
    heap.close();
  }

  @Override
  public Upload begin(Optional<RequestKey> key) throws QueueException {
    return new StagingUpload(queue.begin(key), key.isPresent());
  }

  void onCharge(QuotaReservation charged) {
    quota = charged;
  }

  private final class StagingUpload extends ForwardingUpload {

    private final boolean hasKey;

    private StagingUpload(Upload upload, boolean hasKey) {
      super(upload);
      this.hasKey = hasKey;
    }

    @Override
    public MessageId commit(Envelope envelope, List<Recipient> recipients) throws QueueException {
      // Throws if the key belongs to another request, which the real commit would find too late.
      Optional<MessageId> original = hasKey ? upload.findOriginal() : Optional.empty();
      if (original.isPresent()) {
        return original.get();
      }
      long bytes =
          envelope.getSerializedSize()
              + recipients.stream().mapToLong(Recipient::getSerializedSize).sum();
      if (heap.take(HEAP_PER_BYTE * bytes) != HeapReservation.Result.TAKEN) {
        throw new QueueException(
            QueueException.Reason.BUSY,
            "the heap budget has no room for the recipients of the batch");
      }
      staged = Optional.of(new Staged(upload, envelope, recipients));
      return upload.id();
    }

    @Override
    public void close() {
      if (staged.isEmpty()) {
        upload.close();
      }
    }
  }
}
