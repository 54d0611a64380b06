package io.mailraft.ingress.smtp;

import io.mailraft.config.address.MailAddress;
import io.mailraft.ingress.smtp.syntax.MailParameters;
import io.mailraft.ingress.smtp.syntax.RcptParameters;
import io.mailraft.ingress.submission.ClientEnvelope;
import io.mailraft.policy.hook.HookDecision;
import io.mailraft.policy.hook.RecipientAddress;
import io.mailraft.runtime.memory.HeapReservation;
import io.mailraft.runtime.memory.HeapReservation.Result;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Mail transaction: from MAIL until the content is accepted or refused, or until an abort. */
final class MailTransaction implements AutoCloseable {
  /** Upper limit for the size of one recipient in the log record. */
  private static final int RECIPIENT_BYTES = 1024;

  /** Estimated heap use of a recipient: a constant, and a factor for each byte of its address. */
  private static final int HEAP_PER_RECIPIENT = 256;

  private static final int HEAP_PER_ADDRESS_BYTE = 3;

  private final String sender;
  private final MailParameters parameters;
  private final HookDecision decision;
  private final HeapReservation heap;
  private final Map<String, RecipientAddress> recipients = new LinkedHashMap<>();
  private int acceptedRecipients;
  private int recipientBytes;
  private Optional<ContentReceiver> receiver = Optional.empty();

  /**
   * @param heap memory reservation for the recipients and the header section
   */
  MailTransaction(
      String sender, MailParameters parameters, HookDecision decision, HeapReservation heap) {
    this.sender = sender;
    this.parameters = parameters;
    this.decision = decision;
    this.heap = heap;
  }

  /**
   * Adds a recipient. Duplicates become one delivery (domains are compared without case), with the
   * parameters of the first.
   *
   * @param hooks decision of hooks about the recipient
   * @return result of the memory reservation
   */
  Result add(MailAddress address, RcptParameters dsn, HookDecision hooks) {
    RecipientAddress recipient =
        new RecipientAddress(
            address.text(), address.domain(), dsn.conditions(), dsn.originalRecipient(), hooks);
    Result reserved = heap.take(HEAP_PER_RECIPIENT + HEAP_PER_ADDRESS_BYTE * recipient.textBytes());
    if (reserved != Result.TAKEN) {
      return reserved;
    }
    acceptedRecipients++;
    if (recipients.putIfAbsent(address.mailbox(), recipient) == null) {
      recipientBytes += recipient.bytes();
    }
    return reserved;
  }

  /** Returns the memory reservation of the transaction. */
  HeapReservation heap() {
    return heap;
  }

  /** Returns whether the log record of the message has no room for another recipient. */
  boolean full() {
    return recipientBytes + RECIPIENT_BYTES > RecipientAddress.TOGETHER_BYTES_MAX;
  }

  /** Returns the addresses of the recipients without duplicates. */
  List<String> addresses() {
    return recipients.values().stream().map(RecipientAddress::address).toList();
  }

  /** Returns the number of RCPT commands that were accepted. */
  int acceptedRecipients() {
    return acceptedRecipients;
  }

  /**
   * Returns the envelope.
   *
   * @param seenEightBit whether the content has non-ASCII bytes. The declaration of the client does
   *     not count, because many clients make it for all mail
   */
  ClientEnvelope envelope(boolean seenEightBit) {
    return new ClientEnvelope(
        sender,
        List.copyOf(recipients.values()),
        seenEightBit,
        parameters.smtpUtf8(),
        parameters.returned(),
        parameters.envelopeId());
  }

  /** Starts to receive the content. */
  ContentReceiver open(SmtpSession session, boolean dotted) {
    ContentReceiver opened = new ContentReceiver(session, this, dotted);
    receiver = Optional.of(opened);
    return opened;
  }

  /** Returns the receiver of the content; empty before the content has started. */
  Optional<ContentReceiver> receiver() {
    return receiver;
  }

  /**
   * Returns the deadline for the whole content; empty before the content has started. See {@link
   * System#nanoTime}.
   */
  Optional<Long> contentDeadlineNanoTime() {
    return receiver.map(ContentReceiver::deadlineNanoTime);
  }

  /**
   * Returns the reverse path as hooks have left it, without brackets; empty for the null sender.
   */
  String sender() {
    return decision.sender().orElse(sender);
  }

  /** Returns the decision of hooks about connection and sender. */
  HookDecision decision() {
    return decision;
  }

  /** Returns whether SMTPUTF8 was declared. */
  boolean smtpUtf8() {
    return parameters.smtpUtf8();
  }

  @Override
  public void close() {
    receiver.ifPresent(ContentReceiver::close);
    recipients.clear();
    heap.close();
  }
}
