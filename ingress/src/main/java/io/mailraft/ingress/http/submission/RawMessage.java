package io.mailraft.ingress.http.submission;

import io.mailraft.ingress.compose.MailEnvelope;
import io.mailraft.ingress.submission.SubmissionOptions;
import io.mailraft.mail.InputException;
import io.mailraft.mail.InputException.Fault;
import io.mailraft.mail.address.AddressLimit;
import io.mailraft.mail.header.HeaderField;
import io.mailraft.mail.header.HeaderFields;
import io.mailraft.mail.header.HeaderSectionEnd;
import io.mailraft.mail.header.HeaderSectionFilter;
import io.mailraft.mail.smtp.DsnOptions;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.runtime.memory.HeapReservation;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;

/**
 * Complete message from a client, whose header section the APIs of other providers read before the
 * submission. Only the header section is in memory.
 */
public final class RawMessage {
  private static final int BLOCK_BYTES = 4 << 10;

  /** Heap for each byte of the header section: the growing buffer, its copies, and the values. */
  private static final int HEAP_PER_BYTE = 6;

  private final HttpSubmissionContext context;
  private final HeapReservation heap;
  private final InputStream rest;

  /** The header section, and the bytes of the body that were read with it. */
  private final byte[] start;

  private final HeaderFields headers;
  private final List<HeaderField> providerFields;
  private Optional<String> defaultId = Optional.empty();

  /**
   * Reads the header section of a message. Its lines can end with LF alone.
   *
   * @param path name of the field with the message, for error messages
   * @throws InputException if the header section is missing, broken or too large
   */
  public RawMessage(
      String path, InputStream content, HttpSubmissionContext context, HeapReservation heap)
      throws IOException {
    this.context = context;
    this.heap = heap;
    this.rest = content;
    ByteArrayOutputStream read = new ByteArrayOutputStream();
    HeaderSectionEnd end = new HeaderSectionEnd();
    HeaderSectionFilter section = new HeaderSectionFilter(context.limits().maxHeaderBytes());
    section.requireSoundSection();
    LineEndNormalizer lines =
        new LineEndNormalizer(context.limits().maxLineBytes(), section::accept);
    byte[] block = new byte[BLOCK_BYTES];
    for (int count = content.read(block); count >= 0; count = content.read(block)) {
      InputException.take(heap, (long) HEAP_PER_BYTE * count, () -> path);
      read.write(block, 0, count);
      lines.write(block, 0, count);
      if (section.fault().isPresent() || end.find(block, 0, count) >= 0) {
        break;
      }
      if (read.size() > context.limits().maxHeaderBytes()) {
        throw new InputException(
            Fault.TOO_LARGE,
            "%s: the header section is larger than the limit of %d bytes"
                .formatted(path, context.limits().maxHeaderBytes()));
      }
    }
    section.end();
    if (section.fault().isPresent()) {
      throw InputException.field(path, section.fault().get());
    }
    start = read.toByteArray();
    headers = HeaderFields.ofReceived(start);
    providerFields = section.providerFields();
    if (!headers.iterator().hasNext()) {
      throw InputException.field(path, "has no header fields; it must be a complete message");
    }
  }

  /** Returns the header fields as received. */
  public HeaderFields headers() {
    return headers;
  }

  /** Returns the header fields for Mailgun and SES. */
  public List<HeaderField> providerFields() {
    return providerFields;
  }

  /**
   * Returns the envelope, with missing parts from the header fields.
   *
   * @param sender envelope sender, which can have a name
   * @param recipients address lists
   * @throws InputException if an address is invalid, or there is no sender or no recipient
   */
  public MailEnvelope envelope(
      Optional<String> sender, List<String> recipients, HeaderEnvelope.Names names)
      throws InputException {
    AddressLimit limit = AddressLimit.of(context.maxRecipients(), heap);
    return new HeaderEnvelope(sender, recipients, limit, names).with(headers);
  }

  /**
   * Returns the Message-ID, and adds it if the message has none.
   *
   * @param defaultId id in brackets, in ASCII
   */
  public String messageId(String defaultId) {
    this.defaultId = Optional.of(defaultId);
    return headers.value("message-id").filter(id -> !id.isEmpty()).orElse(defaultId);
  }

  /**
   * Submits the message. Returns after a majority of nodes has it on disk (I1).
   *
   * @return id of the message, or of the earlier one that the request repeats
   * @throws QueueException if the queue rejected the message, or if the result is unknown
   * @throws IOException if the message is invalid or cannot be read
   */
  public MessageId submit(
      MailEnvelope mail, ApiClient client, SubmissionOptions options, RefusalLog log)
      throws IOException, QueueException {
    log.onEnvelope(mail);
    StreamedSubmission.check(mail, DsnOptions.NONE, context);
    Optional<MessageId> earlier = context.context().known(options);
    if (earlier.isPresent()) {
      return earlier.get();
    }
    try (StreamedSubmission submission =
        new StreamedSubmission(context, client, options, false, heap)) {
      if (!mail.sender().isEmpty()) {
        submission.completeFrom(mail.sender());
      }
      defaultId.ifPresent(submission::setDefaultMessageId);
      submission.copy(out -> {
        out.write(start);
        rest.transferTo(out);
      });
      submission.end();
      return submission.commit(mail, DsnOptions.NONE);
    }
  }
}
