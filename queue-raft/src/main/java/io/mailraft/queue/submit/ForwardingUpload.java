package io.mailraft.queue.submit;

import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import java.nio.ByteBuffer;
import java.util.Optional;

/** Passes all calls to another {@link Upload}, except for the commit. */
public abstract class ForwardingUpload implements Upload {
  protected final Upload upload;

  protected ForwardingUpload(Upload upload) {
    this.upload = upload;
  }

  @Override
  public MessageId id() {
    return upload.id();
  }

  @Override
  public void write(ByteBuffer bytes) throws QueueException {
    upload.write(bytes);
  }

  @Override
  public long bytes() {
    return upload.bytes();
  }

  @Override
  public Optional<MessageId> findOriginal() throws QueueException {
    return upload.findOriginal();
  }

  @Override
  public void close() {
    upload.close();
  }
}
