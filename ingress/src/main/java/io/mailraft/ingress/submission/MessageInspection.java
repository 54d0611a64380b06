package io.mailraft.ingress.submission;

import io.mailraft.config.zone.RoutingHeaders;
import io.mailraft.mail.header.HeaderSectionFilter;
import io.mailraft.mail.header.ParsedHeaders;
import io.mailraft.mail.spool.SpoolFile;
import io.mailraft.mail.spool.SpoolFullException;
import io.mailraft.policy.hook.HookChain;
import io.mailraft.policy.hook.HookDecision;
import io.mailraft.policy.hook.HookException;
import io.mailraft.policy.hook.HookMessage;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueException.Reason;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/**
 * Inspection of one message by hooks. Stores the body until the hooks for it have been called. If
 * no hook needs the body, nothing is stored.
 */
final class MessageInspection implements AutoCloseable {
  private static final int BLOCK_BYTES = 32 << 10;

  private final SubmissionContext context;
  private final HookChain hooks;
  private Optional<HookMessage> message = Optional.empty();
  private List<Integer> readers = List.of();
  private SpoolFile body;

  /** Receiver of the body. */
  @FunctionalInterface
  interface Sink {
    /** Takes the next bytes. The array is reused. */
    void write(byte[] block, int offset, int count) throws QueueException;
  }

  MessageInspection(SubmissionContext context, HookChain hooks) {
    this.context = context;
    this.hooks = hooks;
    this.body = hooks.spool();
  }

  /**
   * Calls the hooks for the header section.
   *
   * @param id id that the message will have
   * @param headers header section as received
   * @param routed header fields for routing
   * @throws HookException if the message is refused
   */
  void inspectHeaders(
      MessageId id,
      HeaderSectionFilter headers,
      RoutingHeaders routed,
      ClientInfo client,
      ClientEnvelope mail,
      HookDecision decision)
      throws HookException, QueueException {
    String sender = decision.sender().orElse(mail.sender());
    // Once for all recipients, because it reads the header section.
    RecipientRoutes routes = new RecipientRoutes(context, client, routed, sender, decision);
    HookMessage inspected =
        hooks.headers(
            new HookMessage(
                id.toString(),
                client.forHooks(context.listener()),
                sender,
                mail.recipients(),
                context.limits().maxRecipients() + HookMessage.ADDED_RECIPIENTS_MAX,
                headers.fields(),
                routes::zoneOf,
                decision,
                List.of()));
    readers = hooks.contentReaders(inspected);
    message = Optional.of(inspected);
  }

  /** Returns whether the hooks for the header section have been called. */
  boolean hasInspectedHeaders() {
    return message.isPresent();
  }

  /** Returns whether hooks need the body. */
  boolean needsBody() {
    return !readers.isEmpty();
  }

  /** Stores the next bytes of the body. */
  void write(byte[] block, int offset, int count) throws QueueException {
    try {
      body.write(block, offset, count);
    } catch (IOException e) {
      throw failed(e);
    }
  }

  private static QueueException failed(IOException cause) {
    return new QueueException(
        cause instanceof SpoolFullException ? Reason.DISK_FULL : Reason.NO_MAJORITY,
        "cannot store the content for hooks: " + cause.getMessage(),
        cause);
  }

  /**
   * Calls the hooks for the body.
   *
   * @throws HookException if the message is refused
   */
  void inspectBody() throws HookException {
    if (needsBody()) {
      HookChain.Inspected inspected = hooks.content(result(), readers, body);
      message = Optional.of(inspected.message());
      if (inspected.body() != body) {
        body.close();
        body = inspected.body();
      }
    }
  }

  /** Returns the message as the hooks so far have left it. */
  HookMessage result() {
    return message.orElseThrow();
  }

  /**
   * Returns the header section as the hooks have left it. The result is the given object if they
   * have changed nothing.
   *
   * @param parsed header fields as received
   */
  HeaderSectionFilter headers(HeaderSectionFilter received, ParsedHeaders parsed) {
    byte[] section = result().headers().bytes();
    if (received.section().equals(ByteBuffer.wrap(section))) {
      return received;
    }
    HeaderSectionFilter changed = new HeaderSectionFilter(context.limits().maxHeaderBytes());
    changed.continueAfter(received);
    // The filter removes these fields again, and reads their values.
    byte[] removed = parsed.removedFields();
    changed.accept(removed, 0, removed.length);
    changed.accept(section, 0, section.length);
    return changed;
  }

  /** Passes the body to a sink. */
  void copyBody(Sink sink) throws QueueException {
    byte[] block = new byte[(int) Math.min(BLOCK_BYTES, Math.max(1, body.size()))];
    try (InputStream in = body.read(0, body.size())) {
      for (int count = in.read(block); count >= 0; count = in.read(block)) {
        sink.write(block, 0, count);
      }
    } catch (IOException e) {
      throw failed(e);
    }
  }

  /** Releases the body. */
  @Override
  public void close() {
    body.close();
  }
}
