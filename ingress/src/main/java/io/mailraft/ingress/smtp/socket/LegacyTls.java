package io.mailraft.ingress.smtp.socket;

import io.mailraft.runtime.file.BlockInputStream;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/**
 * Server side of TLS with a context of Netty, over blocking streams. Netty runs on the session's
 * thread, without a socket of its own.
 */
final class LegacyTls implements AutoCloseable {
  private static final int READ_BYTES = 4096;

  private final InputStream in;
  private final OutputStream out;
  private final SslHandler handler;
  private final EmbeddedChannel channel;
  private ByteBuf decrypted = Unpooled.EMPTY_BUFFER;

  LegacyTls(SslContext context, InputStream in, OutputStream out) {
    this.in = in;
    this.out = out;
    this.handler = context.newHandler(ByteBufAllocator.DEFAULT);
    // The deadlines of the session apply.
    handler.setHandshakeTimeoutMillis(0);
    this.channel = new EmbeddedChannel(handler);
  }

  /** Performs the handshake. */
  TlsStreams accept() throws IOException {
    while (!handler.handshakeFuture().isSuccess()) {
      if (!receive()) {
        throw new EOFException("the client ended the TLS handshake");
      }
    }
    return new TlsStreams(
        handler.engine().getSession(),
        new Input(),
        new Output(),
        () -> {
          var _ = handler.closeOutbound();
          send();
        });
  }

  /** Decrypts the next input, and sends the answers of TLS. Returns false at the end. */
  private boolean receive() throws IOException {
    byte[] encrypted = new byte[READ_BYTES];
    int count = channel.isOpen() && !handler.engine().isInboundDone() ? in.read(encrypted) : -1;
    if (count < 0) {
      return false;
    }
    try {
      channel.writeInbound(Unpooled.wrappedBuffer(encrypted, 0, count));
    } catch (DecoderException e) {
      throw new IOException("invalid TLS record", e);
    } finally {
      send();
    }
    return true;
  }

  private void send() throws IOException {
    for (ByteBuf next = channel.readOutbound(); next != null; next = channel.readOutbound()) {
      byte[] encrypted = ByteBufUtil.getBytes(next);
      next.release();
      out.write(encrypted);
    }
  }

  /** Releases the native memory. */
  @Override
  public void close() {
    decrypted.release();
    decrypted = Unpooled.EMPTY_BUFFER;
    // Without the handler, the close does not wait for an alert to be sent.
    if (channel.isOpen()) {
      channel.pipeline().remove(handler);
    }
    var _ = channel.pipeline().close();
    channel.releaseInbound();
    channel.releaseOutbound();
  }

  private final class Input extends BlockInputStream {

    @Override
    protected int readBlock(byte[] target, int offset, int length) throws IOException {
      while (!decrypted.isReadable()) {
        decrypted.release();
        ByteBuf next = channel.readInbound();
        decrypted = next == null ? Unpooled.EMPTY_BUFFER : next;
        if (next == null && !receive()) {
          return -1;
        }
      }
      int count = Math.min(length, decrypted.readableBytes());
      decrypted.readBytes(target, offset, count);
      return count;
    }
  }

  private final class Output extends OutputStream {
    @Override
    public void write(int b) throws IOException {
      write(new byte[] {(byte) b}, 0, 1);
    }

    @Override
    public void write(byte[] source, int offset, int length) throws IOException {
      Throwable failure =
          channel.writeAndFlush(Unpooled.copiedBuffer(source, offset, length)).cause();
      if (failure != null) {
        throw new IOException("cannot encrypt a reply", failure);
      }
      send();
    }
  }
}
