package io.mailraft.feedback.report;

import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.Recipient;
import io.mailraft.mail.dkim.BodyHashes;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.RequestKey;
import io.mailraft.queue.submit.ForwardingUpload;
import io.mailraft.queue.submit.MessageSubmission;
import io.mailraft.queue.submit.Upload;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Destination of the mail that the listener for reports accepts.
 *
 * <p>The content is uploaded to the queue like any other, so that it can be forwarded. If it is not
 * forwarded, the upload is aborted. Only the beginning, which contains the report, is also kept in
 * memory.
 */
public final class ReportSubmission implements MessageSubmission {
  /** Reports precede the original message in their mail, and are a few KiB long. */
  static final int BEGINNING_BYTES_MAX = 128 << 10;

  private final MessageSubmission queue;
  private final ReportProcessor processor;

  public ReportSubmission(MessageSubmission queue, ReportProcessor processor) {
    this.queue = queue;
    this.processor = processor;
  }

  @Override
  public Upload begin(Optional<RequestKey> key) throws QueueException {
    return new ReportUpload(queue.begin(key));
  }

  private final class ReportUpload extends ForwardingUpload {

    private byte[] beginning = new byte[0];
    private int length;
    private long totalBytes;
    private final BodyHashes body = new BodyHashes();

    ReportUpload(Upload upload) {
      super(upload);
    }

    @Override
    public void write(ByteBuffer bytes) throws QueueException {
      if (bytes.remaining() > BEGINNING_BYTES_MAX - length) {
        processor.requireDiskSpace();
      }
      int kept = Math.min(bytes.remaining(), BEGINNING_BYTES_MAX - length);
      if (length + kept > beginning.length) {
        beginning = Arrays.copyOf(beginning, Math.min(2 * (length + kept), BEGINNING_BYTES_MAX));
      }
      bytes.duplicate().get(beginning, length, kept);
      length += kept;
      totalBytes += bytes.remaining();
      body.update(bytes.duplicate());
      upload.write(bytes);
    }

    /**
     * Processes the mail. The id is that of the forwarded mail, or else of the original message.
     */
    @Override
    public MessageId commit(Envelope envelope, List<Recipient> recipients) throws QueueException {
      return processor.process(
          recipients.getFirst().getAddress(),
          Arrays.copyOf(beginning, length),
          body,
          new ReportForwarder.Mail(envelope, upload, totalBytes));
    }
  }
}
