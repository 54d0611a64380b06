package io.mailraft.http.connection;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import java.nio.charset.StandardCharsets;

/**
 * Limit of the HTTP/1 requests of a connection whose responses have not been sent (RFC 9112 9.3.2).
 * The server reads any number of requests ahead, and even a refusal waits in the heap until the
 * client reads. Used only by the event loop of the connection.
 */
public final class PipeliningLimit extends ChannelOutboundHandlerAdapter {
  public static final int UNANSWERED_MAX = 16;

  private static final String VERSION = "HTTP/1.1 ";

  private int unanswered;

  /** Counts a request. Returns false if the connection has too many. */
  boolean admit() {
    return ++unanswered <= UNANSWERED_MAX;
  }

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
    boolean answers = unanswered > 0 && message instanceof ByteBuf bytes && isFinalResponse(bytes);
    var _ =
        context.write(
            message,
            answers
                ? promise.unvoid().addListener(_ -> unanswered = Math.max(0, unanswered - 1))
                : promise);
  }

  /** Netty begins a new buffer with each status line. */
  private static boolean isFinalResponse(ByteBuf bytes) {
    int start = bytes.readerIndex();
    return bytes.readableBytes() > VERSION.length()
        && bytes.toString(start, VERSION.length(), StandardCharsets.ISO_8859_1).equals(VERSION)
        && bytes.getByte(start + VERSION.length()) != '1';
  }
}
