package io.mailraft.ingress.smtp;

import io.mailraft.ingress.smtp.socket.SmtpChannel;
import io.mailraft.ingress.smtp.syntax.CommandReader;
import io.mailraft.ingress.smtp.syntax.Reply;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.net.SocketImpl;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Accepted connection with the streams that SubEthaSMTP uses.
 *
 * <p>The session of SubEthaSMTP has its own command reader, which cannot be replaced. That reader
 * works byte by byte, with a timeout per read, lenient line ends and no limit on the total time. So
 * {@link CommandReader} reads each command line first, strictly and with a deadline. SubEthaSMTP
 * then gets a line with only the verb, and runs the command of that name. The command finds the
 * full line and the raw input in the {@link SmtpSession}. SubEthaSMTP gets one line at a time, so
 * its buffers never contain input of the client.
 */
final class ClientSocket extends Socket {
  private final AtomicBoolean closed = new AtomicBoolean();
  private volatile @Nullable SmtpSession smtpSession;
  private volatile Runnable onClose = () -> {};

  ClientSocket() throws IOException {
    super((SocketImpl) null);
  }

  /** Sets the action that runs once when the connection closes. */
  void onClose(Runnable action) {
    onClose = action;
  }

  /**
   * Creates the session of the accepted connection. Called once, before the socket is passed to
   * SubEthaSMTP.
   */
  void begin(ListenerContext context, ConnectionLimiter.Connection connection) throws IOException {
    SmtpChannel channel =
        new SmtpChannel(
            this,
            super.getInputStream(),
            super.getOutputStream(),
            context.config().commandTimeout().toNanos());
    smtpSession = new SmtpSession(context, channel, connection);
  }

  /** Sends a reply and closes the connection. Only for connections without a session. */
  void refuse(Reply reply) throws IOException {
    super.getOutputStream().write(reply.bytes());
    close();
  }

  SmtpSession smtpSession() {
    SmtpSession begun = smtpSession;
    if (begun == null) {
      throw new IllegalStateException("connection without a session: begin was not called");
    }
    return begun;
  }

  @Override
  public InputStream getInputStream() {
    return new VerbInput(smtpSession());
  }

  @Override
  public OutputStream getOutputStream() {
    return new ReplyOutput(smtpSession().channel());
  }

  @Override
  public void close() throws IOException {
    try {
      super.close();
    } finally {
      if (closed.compareAndSet(false, true)) {
        onClose.run();
      }
    }
  }

  /** Input of SubEthaSMTP: one verb line at a time. */
  private static final class VerbInput extends InputStream {
    private final SmtpSession smtpSession;
    private byte[] line = new byte[0];
    private int position;

    VerbInput(SmtpSession smtpSession) {
      this.smtpSession = smtpSession;
    }

    @Override
    public int read(byte[] target, int offset, int count) {
      if (position == line.length) {
        line = smtpSession.awaitCommand();
        position = 0;
        if (line.length == 0) {
          return -1;
        }
      }
      int copied = Math.min(count, line.length - position);
      System.arraycopy(line, position, target, offset, copied);
      position += copied;
      return copied;
    }

    @Override
    public int read() {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }
  }

  /** Output of SubEthaSMTP, mainly the banner. */
  private static final class ReplyOutput extends OutputStream {
    private final SmtpChannel channel;

    ReplyOutput(SmtpChannel channel) {
      this.channel = channel;
    }

    @Override
    public void write(byte[] bytes, int offset, int count) {
      channel.write(bytes, offset, count);
    }

    @Override
    public void write(int b) {
      channel.write(new byte[] {(byte) b});
    }
  }
}
