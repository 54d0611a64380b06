package io.mailraft.ingress.smtp;

import io.mailraft.config.node.SmtpConfig;
import io.mailraft.ingress.smtp.syntax.ContentScanner;
import io.mailraft.ingress.smtp.syntax.ContentSink;
import io.mailraft.ingress.smtp.syntax.Reply;
import io.mailraft.ingress.submission.IncomingMessage;
import io.mailraft.ingress.submission.InvalidContentException;
import io.mailraft.ingress.submission.SubmissionOptions;
import io.mailraft.policy.hook.HookException;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receiver of the content of one message. Uploads the content to the queue.
 *
 * <p>After the message is refused, its upload is aborted, and the rest of the content is scanned
 * only for its end. Methods throw no exceptions to the command that reads the input: the whole
 * content must be read before the reply, because the rest would be executed as commands.
 */
final class ContentReceiver implements ContentSink, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ContentReceiver.class);

  private final SmtpSession session;
  private final MailTransaction transaction;

  private final long deadlineNanoTime;
  private final ContentScanner scanner;
  private final IncomingMessage message;
  private Optional<MessageId> acceptedId = Optional.empty();
  private Optional<Reply> refusal = Optional.empty();

  ContentReceiver(SmtpSession session, MailTransaction transaction, boolean dotted) {
    SmtpConfig config = session.listenerContext().config();
    this.session = session;
    this.transaction = transaction;

    this.deadlineNanoTime = System.nanoTime() + config.dataTimeout().toNanos();
    this.scanner = new ContentScanner(dotted, config.limits().maxLineBytes(), config.bareNewline());
    String sender = transaction.sender();
    this.message =
        new IncomingMessage(
            session.listenerContext().context(),
            sender.isEmpty() ? config.hostname() : sender.substring(sender.lastIndexOf('@') + 1),
            SubmissionOptions.NONE,
            transaction.heap());
    if (config.completesFrom()) {
      message.completeFrom(sender.isEmpty() ? "MAILER-DAEMON@" + config.hostname() : sender);
    }
    if (message.hasHooks()) {
      message.announce(
          session.clientInfo(transaction.smtpUtf8()),
          transaction.envelope(false),
          transaction.decision());
    }
  }

  /** Returns the deadline for the whole content. See {@link System#nanoTime}. */
  long deadlineNanoTime() {
    return deadlineNanoTime;
  }

  /**
   * Processes a block of input.
   *
   * @return position after the end of the content, or -1 if the content continues
   */
  int take(byte[] block, int from, int to) {
    int next = scanner.scan(block, from, to, this);
    checkScanner();
    return next;
  }

  private void checkScanner() {
    switch (scanner.fault()) {
      case NONE -> {}
      case BARE_CR_OR_LF -> refuse(Reply.BARE_IN_CONTENT);
      case NUL -> refuse(Reply.NUL_IN_CONTENT);
      case LINE_TOO_LONG -> refuse(Reply.LINE_TOO_LONG);
    }
  }

  @Override
  public void content(byte[] block, int offset, int count) {
    runStep(() -> message.write(block, offset, count));
  }

  @Override
  public void onBareCr() {
    message.onBareCr();
  }

  /** One step of the submission. */
  @FunctionalInterface
  private interface Step {
    void run() throws InvalidContentException, QueueException, HookException;
  }

  /**
   * Runs a step, unless the message is already refused. If the step fails, the message is refused.
   */
  private void runStep(Step step) {
    if (refusal.isPresent()) {
      return;
    }
    try {
      step.run();
    } catch (InvalidContentException e) {
      refuse(
          switch (e.fault()) {
            case TOO_LARGE -> Reply.TOO_LARGE;
            case HEADER_TOO_LARGE -> Reply.HEADER_TOO_LARGE;
            case TOO_MANY_FIELDS, FIELD_TOO_LONG ->
                Reply.of(552, "5.3.4", String.valueOf(e.getMessage()));
            case MAIL_LOOP -> Reply.MAIL_LOOP;
            case SEVERAL_FROM_FIELDS ->
                Reply.of(550, "5.7.1", "The message has more than one From field");
            case INVALID_HEADER, INVALID_TAGS, INVALID_PRIORITY, INVALID_LIST, NO_UNSUBSCRIBE ->
                Reply.of(554, "5.6.0", String.valueOf(e.getMessage()));
          });
    } catch (HookException e) {
      refuse(Reply.of(e.code(), e.enhanced(), e.text()));
    } catch (QueueException e) {
      LOG.debug("message refused by the queue reason={}: {}", e.reason(), e.getMessage());
      refuse(Reply.of(e));
    } catch (RuntimeException e) {
      LOG.error("message refused after an internal error", e);
      refuse(Reply.INTERNAL_ERROR);
    }
  }

  /** Returns whether the message is already refused. */
  boolean refused() {
    return refusal.isPresent();
  }

  /**
   * Ends the content and submits the message. Returns after a majority has committed the message,
   * or after the submission has failed (I1).
   *
   * @return reply to the client
   */
  Reply commit() {
    scanner.end(this);
    checkScanner();
    runStep(message::end);
    runStep(this::submit);
    close();
    if (acceptedId.isPresent()) {
      // The only 250 for a message. submit has returned, so a majority has it on disk (I1).
      return Reply.of(250, "2.0.0", "Ok: queued as " + acceptedId.get());
    }
    Reply answer = refusal.orElse(Reply.INTERNAL_ERROR);
    session.listenerContext().events().messageRefused(answer.code(), answer.enhanced());
    session.onContentRefused(transaction, answer);
    return answer;
  }

  private void submit() throws InvalidContentException, QueueException, HookException {
    // Send the replies to earlier pipelined commands before the wait for the queue.
    session.channel().flush();
    acceptedId =
        Optional.of(
            message.submit(
                session.clientInfo(transaction.smtpUtf8()),
                transaction.envelope(scanner.eightBit()),
                transaction.decision()));
  }

  private void refuse(Reply reply) {
    if (refusal.isEmpty()) {
      refusal = Optional.of(reply);
      close();
    }
  }

  /** Aborts the upload, unless the message was accepted. */
  @Override
  public void close() {
    message.close();
  }
}
