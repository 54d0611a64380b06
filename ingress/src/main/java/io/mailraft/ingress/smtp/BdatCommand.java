package io.mailraft.ingress.smtp;

import io.mailraft.ingress.smtp.socket.SmtpChannel;
import io.mailraft.ingress.smtp.syntax.Reply;
import io.mailraft.ingress.smtp.syntax.Verb;
import java.util.Locale;
import java.util.Optional;

/**
 * BDAT (RFC 3030): receives one chunk of the content. The last chunk submits the message.
 *
 * <p>The chunk follows the command immediately, so it is read even if the command is refused. If
 * the size is malformed, the start of the next command is unknown, and the connection is closed.
 */
final class BdatCommand extends SmtpCommand {
  private static final int LONG_DIGITS_MAX = 18;

  BdatCommand() {
    super(Verb.BDAT);
  }

  @Override
  void run(SmtpSession smtpSession, String argument) {
    int blank = argument.indexOf(' ');
    long size = size(blank < 0 ? argument : argument.substring(0, blank));
    String rest = blank < 0 ? "" : argument.substring(blank).strip().toUpperCase(Locale.ROOT);
    boolean last = rest.equals("LAST");
    if (size < 0 || !(last || rest.isEmpty())) {
      smtpSession.refuseAndFinish(Reply.BDAT_SYNTAX);
      return;
    }
    Optional<MailTransaction> open = smtpSession.transaction();
    if (open.isEmpty() || open.get().acceptedRecipients() == 0) {
      smtpSession
          .channel()
          .deadline(smtpSession.listenerContext().config().dataTimeout().toNanos());
      if (consume(smtpSession, Optional.empty(), size)) {
        if (open.isEmpty()) {
          smtpSession.refuseWithoutMail(Reply.NO_TRANSACTION);
        } else {
          smtpSession.refuse(Reply.RCPT_FIRST);
        }
      }
      return;
    }
    MailTransaction transaction = open.get();
    ContentReceiver receiver =
        transaction.receiver().orElseGet(() -> transaction.open(smtpSession, false));
    smtpSession.channel().deadlineAt(receiver.deadlineNanoTime());
    if (!consume(smtpSession, Optional.of(receiver), size)) {
      return; // The input ended inside the chunk. The session has ended, and nothing is committed.
    }
    if (last || receiver.refused()) {
      // A refused chunk ends the transaction. Chunks that are pipelined after it are read and get
      // 503.
      Reply answer = receiver.commit();
      smtpSession.endTransaction();
      smtpSession.onContentReceived();
      smtpSession.reply(answer);
    } else {
      smtpSession.reply(Reply.of(250, "2.0.0", size + " octets received"));
    }
  }

  /**
   * Reads the chunk. Returns false if the input ended inside the chunk; the session is then over.
   */
  private static boolean consume(
      SmtpSession smtpSession, Optional<ContentReceiver> receiver, long size) {
    SmtpChannel channel = smtpSession.channel();
    long left = size;
    while (left > 0) {
      if (channel.start() == channel.end() && !channel.fill(false)) {
        smtpSession.endOfInput();
        return false;
      }
      int count = (int) Math.min(left, channel.end() - channel.start());
      int end = channel.start() + count;
      if (receiver.isPresent()) {
        receiver.get().take(channel.input(), channel.start(), end);
      }
      channel.consumeTo(end);
      left -= count;
    }
    channel.noDeadline();
    return true;
  }

  private static long size(String digits) {
    if (digits.isEmpty() || digits.length() > LONG_DIGITS_MAX) {
      return -1;
    }
    long size = 0;
    for (int i = 0; i < digits.length(); i++) {
      int digit = digits.charAt(i) - '0';
      if (digit < 0 || digit > 9) {
        return -1;
      }
      size = size * 10 + digit;
    }
    return size;
  }
}
