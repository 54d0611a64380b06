package io.mailraft.ingress.smtp;

import com.google.protobuf.ByteString;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.Recipient;
import io.mailraft.config.feedback.NotificationSettings;
import io.mailraft.ingress.submission.SubmissionRules;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.RequestKey;
import io.mailraft.queue.submit.MessageSubmission;
import io.mailraft.queue.submit.Upload;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/** Queue in memory. Tests can make it refuse, fail and block. */
public final class MemoryUploads implements MessageSubmission, SubmissionRules {

  /** Committed message. */
  record Stored(MessageId id, Envelope envelope, List<Recipient> recipients, ByteString content) {
    String text() {
      return content.toString(StandardCharsets.ISO_8859_1);
    }
  }

  /** Additional action at a step of an upload. */
  @FunctionalInterface
  public interface Step {
    void run() throws QueueException;
  }

  final List<Stored> stored = new CopyOnWriteArrayList<>();
  final AtomicInteger begun = new AtomicInteger();
  final AtomicInteger open = new AtomicInteger();
  final CountDownLatch committing = new CountDownLatch(1);
  volatile Step onBegin = () -> {};
  volatile Step onWrite = () -> {};
  public volatile Step onCommit = () -> {};
  volatile String suspendedAccount = "none";
  private final AtomicLong stems = new AtomicLong(1L << 40);
  private final boolean keep;

  public MemoryUploads() {
    this(true);
  }

  MemoryUploads(boolean keep) {
    this.keep = keep;
  }

  @Override
  public List<NotificationSettings.Reason> notificationReasons() {
    return NotificationSettings.DEFAULT.byDefault();
  }

  @Override
  public void checkAccount(String account) throws QueueException {
    if (account.equals(suspendedAccount)) {
      throw new QueueException(QueueException.Reason.SUSPENDED, account);
    }
  }

  @Override
  public Upload begin(Optional<RequestKey> key) throws QueueException {
    onBegin.run();
    begun.incrementAndGet();
    open.incrementAndGet();
    return new MemoryUpload(new MessageId(stems.incrementAndGet(), 7));
  }

  private final class MemoryUpload implements Upload {
    private final MessageId id;
    private Optional<ByteArrayOutputStream> content = Optional.of(new ByteArrayOutputStream());
    private long bytes;
    private boolean committed;

    MemoryUpload(MessageId id) {
      this.id = id;
    }

    @Override
    public MessageId id() {
      return id;
    }

    @Override
    public void write(ByteBuffer buffer) throws QueueException {
      onWrite.run();
      byte[] copy = new byte[buffer.remaining()];
      buffer.get(copy);
      ByteArrayOutputStream whole = content.orElseThrow(() -> new IllegalStateException("closed"));
      if (keep) {
        whole.writeBytes(copy);
      }
      bytes += copy.length;
    }

    @Override
    public long bytes() {
      return bytes;
    }

    @Override
    public Optional<MessageId> findOriginal() {
      return Optional.empty();
    }

    @Override
    public MessageId commit(Envelope envelope, List<Recipient> recipients) throws QueueException {
      committing.countDown();
      onCommit.run();
      byte[] whole = content.orElseThrow(() -> new IllegalStateException("closed")).toByteArray();
      if (committed) {
        throw new IllegalStateException("committed twice");
      }
      committed = true;
      if (keep) {
        stored.add(new Stored(id, envelope, List.copyOf(recipients), ByteString.copyFrom(whole)));
      }
      return id;
    }

    @Override
    public void close() {
      if (content.isPresent()) {
        content = Optional.empty();
        open.decrementAndGet();
      }
    }
  }
}
