package io.mailraft.ingress.smtp;

import io.mailraft.ingress.smtp.socket.SmtpChannel;
import io.mailraft.ingress.smtp.syntax.Reply;
import io.mailraft.ingress.smtp.syntax.Verb;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/** DATA: receives the content up to the final dot and submits the message. */
final class DataCommand extends SmtpCommand {
  private static final byte[] START =
      "354 End data with <CR><LF>.<CR><LF>\r\n".getBytes(StandardCharsets.US_ASCII);

  DataCommand() {
    super(Verb.DATA);
  }

  @Override
  void run(SmtpSession session, String argument) {
    Optional<MailTransaction> open = session.transaction();
    if (!argument.isEmpty()) {
      session.refuse(Reply.NO_ARGUMENT);
    } else if (open.isEmpty()) {
      session.refuseWithoutMail(Reply.MAIL_FIRST);
    } else if (open.get().receiver().isPresent()) {
      session.endTransaction();
      session.refuse(Reply.BDAT_BEGUN);
    } else if (open.get().acceptedRecipients() == 0) {
      session.refuse(Reply.RCPT_FIRST);
    } else {
      receive(session, open.get());
    }
  }

  private static void receive(SmtpSession session, MailTransaction transaction) {
    SmtpChannel channel = session.channel();
    channel.write(START);
    ContentReceiver receiver = transaction.open(session, true);
    channel.deadlineAt(receiver.deadlineNanoTime());
    while (true) {
      if (channel.start() == channel.end() && !channel.fill(false)) {
        session.endOfInput();
        return;
      }
      int next = receiver.take(channel.input(), channel.start(), channel.end());
      if (next >= 0) {
        channel.consumeTo(next);
        break;
      }
      channel.consumeAll();
    }
    channel.noDeadline();
    Reply answer = receiver.commit();
    session.endTransaction();
    session.onContentReceived();
    session.reply(answer);
  }
}
