package io.mailraft.policy.rewriting;

import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.Recipient;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.RequestKey;
import io.mailraft.queue.submit.MessageSubmission;
import io.mailraft.queue.submit.Upload;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/**
 * Destination of one message that shows what would be queued. Nothing is stored, and no quota is
 * charged.
 */
public final class RewrittenMessage implements MessageSubmission, Upload {
  private final ByteArrayOutputStream content = new ByteArrayOutputStream();
  private Envelope envelope = Envelope.getDefaultInstance();
  private List<Recipient> recipients = List.of();

  /** Returns the envelope sender. */
  public String sender() {
    return envelope.getSender();
  }

  /** Returns the recipients with their zones. */
  public List<Recipient> recipients() {
    return recipients;
  }

  /** Returns header section and body. */
  public byte[] content() {
    return content.toByteArray();
  }

  @Override
  public Upload begin(Optional<RequestKey> key) {
    return this;
  }

  @Override
  public MessageId id() {
    return MessageId.CLUSTER;
  }

  @Override
  public void write(ByteBuffer bytes) {
    byte[] copy = new byte[bytes.remaining()];
    bytes.get(copy);
    content.writeBytes(copy);
  }

  @Override
  public long bytes() {
    return content.size();
  }

  @Override
  public Optional<MessageId> findOriginal() {
    return Optional.empty();
  }

  @Override
  public MessageId commit(Envelope accepted, List<Recipient> accepting) {
    envelope = accepted;
    recipients = List.copyOf(accepting);
    return id();
  }

  @Override
  public void close() {}
}
