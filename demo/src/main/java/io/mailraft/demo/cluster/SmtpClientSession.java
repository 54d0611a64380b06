package io.mailraft.demo.cluster;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * SMTP client session for load and fault tests. It can submit a complete message, or send single
 * commands, so that tests can stop at any stage. For one thread at a time.
 */
public final class SmtpClientSession implements AutoCloseable {
  private static final int REPLY_LINES_MAX = 100;
  private static final int REPLY_LINE_BYTES_MAX = 2048;

  /**
   * SMTP reply. LF separates its lines.
   *
   * @param code reply code (RFC 5321 4.2)
   * @param text text of all lines, without the code
   */
  public record Reply(int code, String text) {
    /** Returns whether the command succeeded (2xx or 3xx). */
    public boolean positive() {
      return code >= 200 && code < 400;
    }

    /** Returns whether this is a temporary rejection (4xx). */
    public boolean temporary() {
      return code >= 400 && code < 500;
    }
  }

  /** Result of a submission. */
  public sealed interface Submitted {
    /** The server replied 250 to the final dot. */
    record Accepted(Reply reply) implements Submitted {}

    /**
     * The server rejected the message. After the final dot, it may have stored the message
     * nevertheless.
     */
    record Refused(Reply reply, boolean afterDot) implements Submitted {}

    /** The connection failed. After the final dot, the message may or may not be stored. */
    record Broken(IOException cause, boolean afterDot) implements Submitted {}
  }

  private final Socket socket;
  private final InputStream in;
  private final OutputStream out;
  private boolean isLineStart;

  private SmtpClientSession(Socket socket) throws IOException {
    this.socket = socket;
    this.in = new BufferedInputStream(socket.getInputStream());
    this.out = new BufferedOutputStream(socket.getOutputStream(), 64 * 1024);
  }

  /**
   * Connects, reads the greeting and sends EHLO.
   *
   * @param replyTimeout timeout for the connection and for each reply
   * @throws IOException if the connection fails, or the server rejects the session
   */
  public static SmtpClientSession open(InetSocketAddress address, Duration replyTimeout)
      throws IOException {
    Socket socket = new Socket();
    try {
      socket.setTcpNoDelay(true);
      socket.setSoTimeout(Math.toIntExact(replyTimeout.toMillis()));
      socket.connect(address, Math.toIntExact(replyTimeout.toMillis()));
      SmtpClientSession session = new SmtpClientSession(socket);
      session.requirePositive(session.reply());
      session.requirePositive(session.command("EHLO load.example"));
      return session;
    } catch (IOException e) {
      socket.close();
      throw e;
    }
  }

  /**
   * Starts TLS (RFC 3207) and sends EHLO again. Closes this session if that fails.
   *
   * @return the session that replaces this one
   */
  public SmtpClientSession startTls(SSLContext context) throws IOException {
    return startTls(
        plain -> context.getSocketFactory().createSocket(plain, null, plain.getPort(), true));
  }

  /** Source of a TLS socket on top of a connection. */
  @FunctionalInterface
  public interface TlsLayer {
    Socket over(Socket plain) throws IOException;
  }

  /** Like {@link #startTls(SSLContext)}, for a client with TLS parameters of its own. */
  public SmtpClientSession startTls(TlsLayer tls) throws IOException {
    try {
      requirePositive(command("STARTTLS"));
      SmtpClientSession secured = new SmtpClientSession(tls.over(socket));
      requirePositive(secured.command("EHLO load.example"));
      return secured;
    } catch (IOException e) {
      socket.close();
      throw e;
    }
  }

  private void requirePositive(Reply reply) throws IOException {
    if (!reply.positive()) {
      throw new IOException("rejected with " + reply.code() + " " + reply.text());
    }
  }

  /** Sends a command and returns the reply. */
  public Reply command(String line) throws IOException {
    writeLine(line);
    out.flush();
    return reply();
  }

  /** Submits a message: all commands of the envelope at once (PIPELINING), then the content. */
  public Submitted submit(TestMessage testMessage) {
    boolean afterDot = false;
    try {
      Submitted refused = envelope(testMessage.mailFrom(), testMessage.recipients());
      if (refused != null) {
        return refused;
      }
      content(testMessage.content());
      // If the connection fails later, the server may have received the final dot.
      afterDot = true;
      writeLine(".");
      out.flush();
      Reply reply = reply();
      return reply.code() == 250
          ? new Submitted.Accepted(reply)
          : new Submitted.Refused(reply, true);
    } catch (IOException e) {
      return new Submitted.Broken(e, afterDot);
    }
  }

  private Submitted.@Nullable Refused envelope(String mailFrom, List<String> recipients)
      throws IOException {
    writeLine("MAIL FROM:<" + mailFrom + ">");
    for (String recipient : recipients) {
      writeLine("RCPT TO:<" + recipient + ">");
    }
    writeLine("DATA");
    out.flush();
    Reply refusal = null;
    for (int i = 0; i < recipients.size() + 1; i++) {
      Reply reply = reply();
      if (!reply.positive() && refusal == null) {
        refusal = reply;
      }
    }
    Reply data = reply();
    if (data.code() != 354) {
      command("RSET");
      return new Submitted.Refused(refusal == null ? data : refusal, false);
    }
    if (refusal != null) {
      // The server accepted only some of the recipients. After a 354, only closing the connection
      // aborts the transaction.
      throw new IOException("recipient rejected with " + refusal.code());
    }
    return null;
  }

  /** Writes content with dot-stuffing and without the final dot. Does not flush. */
  public void content(byte[] content) throws IOException {
    isLineStart = true;
    continueContent(content);
  }

  /** Writes the next part of the content, which can start in the middle of a line. */
  public void continueContent(byte[] content) throws IOException {
    int from = 0;
    for (int i = 0; i < content.length; i++) {
      if (isLineStart && content[i] == '.') {
        out.write(content, from, i - from);
        out.write('.');
        from = i;
      }
      isLineStart = content[i] == '\n';
    }
    out.write(content, from, content.length - from);
  }

  /** Writes bytes without dot-stuffing. Does not flush. */
  public void raw(byte[] bytes) throws IOException {
    out.write(bytes);
  }

  /** Writes a line. Does not flush. */
  public void writeLine(String line) throws IOException {
    out.write((line + "\r\n").getBytes(StandardCharsets.UTF_8));
  }

  /** Sends buffered output. */
  public void flush() throws IOException {
    out.flush();
  }

  /** Reads a reply with one or more lines. */
  public Reply reply() throws IOException {
    StringBuilder text = new StringBuilder();
    for (int lines = 0; lines < REPLY_LINES_MAX; lines++) {
      String line = line();
      if (line.length() < 3 || !line.substring(0, 3).matches("[2-5][0-9]{2}")) {
        throw new IOException("invalid SMTP reply: " + line);
      }
      text.append(lines == 0 ? "" : "\n").append(line.length() > 4 ? line.substring(4) : "");
      if (line.length() == 3 || line.charAt(3) == ' ') {
        return new Reply(Integer.parseInt(line.substring(0, 3)), text.toString());
      }
    }
    throw new IOException("SMTP reply has more than " + REPLY_LINES_MAX + " lines");
  }

  private String line() throws IOException {
    StringBuilder line = new StringBuilder();
    int b = in.read();
    while (b >= 0 && b != '\n') {
      if (line.length() == REPLY_LINE_BYTES_MAX) {
        throw new IOException("SMTP reply line has more than " + REPLY_LINE_BYTES_MAX + " bytes");
      }
      line.append((char) b);
      b = in.read();
    }
    if (b < 0) {
      throw new IOException("the server closed the connection");
    }
    return line.toString().stripTrailing();
  }

  /** Sends QUIT and reads the reply. */
  public void quit() throws IOException {
    command("QUIT");
  }

  /** Closes the connection without QUIT. */
  @Override
  public void close() throws IOException {
    socket.close();
  }
}
