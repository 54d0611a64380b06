package io.mailraft.ingress.http.submission;

import com.linecorp.armeria.common.HttpStatus;
import io.mailraft.http.server.ApiException;
import io.mailraft.ingress.compose.MailEnvelope;
import io.mailraft.ingress.compose.MessageDraft;
import io.mailraft.ingress.submission.ClientEnvelope;
import io.mailraft.ingress.submission.ClientInfo;
import io.mailraft.ingress.submission.IncomingMessage;
import io.mailraft.ingress.submission.InvalidContentException;
import io.mailraft.ingress.submission.SubmissionOptions;
import io.mailraft.mail.InputException;
import io.mailraft.mail.InputException.Fault;
import io.mailraft.mail.address.Mailbox;
import io.mailraft.mail.header.HeaderFields;
import io.mailraft.mail.smtp.DsnOptions;
import io.mailraft.policy.hook.HookChain;
import io.mailraft.policy.hook.HookDecision;
import io.mailraft.policy.hook.HookException;
import io.mailraft.policy.hook.RecipientAddress;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.runtime.memory.HeapReservation;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Submission of one message by an HTTP request. The caller writes the content, then commits the
 * message with its envelope. Closing without a commit discards the message. Lines may end in LF.
 */
public final class StreamedSubmission implements AutoCloseable {
  /** Code of the error if a hook refuses the message or a recipient permanently. */
  public static final String REFUSED = "Refused";

  private static final Duration HOOK_RETRY = Duration.ofSeconds(5);
  private static final int BLOCK_BYTES = 16 << 10;

  /**
   * Heap for each byte of the header section: the copy, which can occupy two bytes, its text and
   * its parsed fields.
   */
  private static final int HEAP_PER_BYTE = 5;

  private final HttpSubmissionContext context;
  private final ApiClient client;
  private final LineEndNormalizer lines;
  private final IncomingMessage message;
  private final ByteArrayOutputStream headerCopy = new ByteArrayOutputStream();
  private final boolean keepsHeaders;
  private final HeapReservation heap;

  /**
   * @param keepsHeaders whether the caller needs {@link #headerFields}
   * @param heap heap reservation for the header section and its copy
   */
  public StreamedSubmission(
      HttpSubmissionContext context,
      ApiClient client,
      SubmissionOptions options,
      boolean keepsHeaders,
      HeapReservation heap) {
    this.context = context;
    this.client = client;
    this.heap = heap;
    this.keepsHeaders = keepsHeaders;
    this.lines = new LineEndNormalizer(context.limits().maxLineBytes(), this::content);
    // The sender may be known only after the header section, so the envelope follows with the
    // commit.
    this.message = new IncomingMessage(context.context(), context.hostname(), options, heap);
    message.requireSoundSection();
  }

  /** Completes a From field that is missing or has no domain. Must precede the content. */
  void completeFrom(String sender) {
    message.completeFrom(sender);
  }

  /** Sets the Message-ID, in brackets, for a message that has none. Must precede the content. */
  void setDefaultMessageId(String id) {
    message.setDefaultMessageId(id);
  }

  /** Writes the next bytes of the message. */
  private void write(byte[] block, int offset, int count) throws IOException {
    lines.write(block, offset, count);
  }

  /**
   * Copies a complete message from a stream.
   *
   * @throws QueueException if the queue rejects the message
   * @throws IOException if reading fails or the message is invalid
   */
  public void copy(InputStream in) throws IOException, QueueException {
    byte[] block = new byte[BLOCK_BYTES];
    try {
      for (int count = in.read(block); count >= 0; count = in.read(block)) {
        write(block, 0, count);
      }
    } catch (QueueIOException e) {
      throw e.rejection();
    }
  }

  /**
   * Composes a message, or copies its raw content.
   *
   * @throws QueueException if the queue rejects the message
   * @throws IOException if the message is invalid or cannot be read
   */
  void copy(MessageDraft draft) throws IOException, QueueException {
    message.setProviderFields(draft.providerFields());
    if (draft.isRaw()) {
      copy(draft.rawContent());
    } else {
      copy(draft::writeTo);
    }
  }

  /** Writer of a message. */
  @FunctionalInterface
  public interface Writer {
    /** Writes the complete message. */
    void writeTo(OutputStream out) throws IOException;
  }

  /**
   * Receives a complete message from a writer.
   *
   * @throws QueueException if the queue rejects the message
   * @throws IOException if the writer fails or the message is invalid
   */
  public void copy(Writer writer) throws IOException, QueueException {
    BlockOutput out = new BlockOutput(this::write);
    try {
      writer.writeTo(out);
      out.flush();
    } catch (QueueIOException e) {
      throw e.rejection();
    }
  }

  /** Receives content with normalized line ends. */
  private void content(byte[] block, int offset, int count) throws IOException {
    try {
      int header = message.write(block, offset, count);
      if (keepsHeaders) {
        InputException.take(heap, (long) HEAP_PER_BYTE * header, () -> "the header section");
        headerCopy.write(block, offset, header);
      }
    } catch (InvalidContentException e) {
      throw rejected(e);
    } catch (HookException e) {
      throw refused(e);
    } catch (QueueException e) {
      throw new QueueIOException(e);
    }
  }

  private InputException rejected(InvalidContentException e) {
    return switch (e.fault()) {
      case TOO_LARGE ->
          new InputException(
              Fault.TOO_LARGE,
              "the message is larger than the limit of " + context.maxMessageBytes() + " bytes",
              e);
      case HEADER_TOO_LARGE ->
          new InputException(
              Fault.TOO_LARGE,
              "the header section is larger than the limit of "
                  + context.limits().maxHeaderBytes()
                  + " bytes",
              e);
      case TOO_MANY_FIELDS, FIELD_TOO_LONG ->
          new InputException(Fault.TOO_LARGE, String.valueOf(e.getMessage()), e);
      case MAIL_LOOP ->
          new InputException(
              Fault.MAIL_LOOP,
              "mail loop: the message has more than "
                  + context.limits().maxReceivedHeaders()
                  + " Received headers",
              e);
      case SEVERAL_FROM_FIELDS,
          INVALID_HEADER,
          INVALID_TAGS,
          INVALID_PRIORITY,
          INVALID_LIST,
          NO_UNSUBSCRIBE ->
          new InputException(Fault.INVALID_CONTENT, String.valueOf(e.getMessage()), e);
    };
  }

  /** Returns whether no content was written. */
  public boolean isEmpty() {
    return message.bytes() == 0;
  }

  /**
   * Returns the header section as received, including Bcc. The section is complete only after
   * {@link #end}.
   */
  public HeaderFields headerFields() {
    return HeaderFields.ofReceived(headerCopy.toByteArray());
  }

  /**
   * Ends the content.
   *
   * @throws QueueException if the queue rejects the message
   * @throws InputException if the content is incomplete or invalid
   */
  public void end() throws IOException, QueueException {
    try {
      lines.end();
      message.end();
    } catch (InvalidContentException e) {
      throw rejected(e);
    } catch (HookException e) {
      throw refused(e);
    } catch (QueueIOException e) {
      throw e.rejection();
    }
  }

  /**
   * Submits the message. Returns after a majority of nodes has it on disk (I1).
   *
   * @param dsn options for delivery status notifications about all recipients
   * @throws QueueException if the queue rejected the message, or if the result is unknown
   * @throws InputException if there are too many recipients
   * @throws ApiException if a hook rejects the message or cannot be called
   */
  public MessageId commit(MailEnvelope mail, DsnOptions dsn) throws IOException, QueueException {
    return commit(mail, dsn, HookDecision.NONE);
  }

  /**
   * Stores a message whose deliveries are cancelled at once, so that the client gets an event for
   * recipients that were refused. Hooks do not see the message. No content must have been written.
   *
   * @param draft message; its recipients need not be valid
   * @param reason reason in the event
   */
  public MessageId commitCancelled(MessageDraft draft, String reason)
      throws IOException, QueueException {
    message.skipHooks();
    copy(draft);
    end();
    return commit(draft.envelope().orElseThrow(), DsnOptions.NONE, HookDecision.discarded(reason));
  }

  private MessageId commit(MailEnvelope mail, DsnOptions dsn, HookDecision given)
      throws IOException, QueueException {
    check(mail, dsn, context);
    ClientInfo clientInfo = client.clientInfo();
    try {
      HookDecision decision = given.with(decision(clientInfo, mail));
      ClientEnvelope envelope =
          new ClientEnvelope(
              mail.sender(),
              recipients(clientInfo, mail, dsn),
              lines.eightBit(),
              mail.smtpUtf8(),
              dsn.returned(),
              dsn.envelopeId());
      return message.submit(clientInfo, envelope, decision);
    } catch (InvalidContentException e) {
      throw rejected(e);
    } catch (HookException e) {
      throw refused(e);
    }
  }

  private static ApiException refused(HookException e) {
    return e.isTemporary()
        ? new ApiException(
            HttpStatus.SERVICE_UNAVAILABLE, "TryLater", e.text(), Optional.of(HOOK_RETRY))
        : new ApiException(HttpStatus.FORBIDDEN, REFUSED, e.text());
  }

  /**
   * Checks the number and total length of the recipients.
   *
   * @param dsn options that are stored with each recipient
   * @throws InputException if a limit is exceeded
   */
  public static void check(MailEnvelope mail, DsnOptions dsn, HttpSubmissionContext context)
      throws InputException {
    if (mail.recipients().size() > context.maxRecipients()) {
      throw new InputException(
          Fault.TOO_MANY_RECIPIENTS,
          "the message has "
              + mail.recipients().size()
              + " recipients; the limit is "
              + context.maxRecipients());
    }
    long bytes =
        mail.recipients().stream()
            .mapToLong(mailbox ->
                new RecipientAddress(
                        mailbox.address(),
                        mailbox.domain(),
                        dsn.conditions(),
                        dsn.originalRecipient())
                    .bytes())
            .sum();
    if (bytes > RecipientAddress.TOGETHER_BYTES_MAX) {
      throw new InputException(
          Fault.TOO_MANY_RECIPIENTS,
          "the recipient addresses have "
              + bytes
              + " bytes together; the limit is "
              + RecipientAddress.TOGETHER_BYTES_MAX
              + "; send several messages");
    }
  }

  private HookDecision decision(ClientInfo clientInfo, MailEnvelope mail) throws HookException {
    HookChain hooks = message.hooks();
    return hooks.hasSenderHooks()
        ? clientInfo.checkSender(
            hooks, context.context().listener(), mail.sender(), mail.smtpUtf8(), HookDecision.NONE)
        : HookDecision.NONE;
  }

  /**
   * Returns the recipients with the decisions of hooks.
   *
   * @throws HookException if a hook refuses a recipient, because HTTP has one result for all
   */
  private List<RecipientAddress> recipients(
      ClientInfo clientInfo, MailEnvelope mail, DsnOptions dsn) throws HookException {
    List<RecipientAddress> recipients = new ArrayList<>(mail.recipients().size());
    HookChain hooks = message.hooks();
    for (Mailbox mailbox : mail.recipients()) {
      HookDecision decision =
          hooks.hasRecipientHooks()
              ? hooks.recipient(
                  clientInfo.forHooks(context.context().listener()),
                  mail.sender(),
                  mailbox.address())
              : HookDecision.NONE;
      recipients.add(
          new RecipientAddress(
              mailbox.address(),
              mailbox.domain(),
              dsn.conditions(),
              dsn.originalRecipient(),
              decision));
    }
    return recipients;
  }

  /** Discards the message, unless it was committed. */
  @Override
  public void close() {
    message.close();
  }
}
