package io.mailraft.delivery.smtp;

import io.mailraft.mail.smtp.SmtpReply;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;

/** Calls the parsers of this package for the list in {@code ForeignParsers}. */
public final class RemoteReplyParsers {
  private RemoteReplyParsers() {}

  /** Decodes replies, and reads each of them as a reply to EHLO. */
  public static boolean replies(byte[] input) {
    EmbeddedChannel channel = new EmbeddedChannel(new ReplyDecoder());
    try {
      boolean decoded = channel.writeInbound(Unpooled.wrappedBuffer(input));
      for (Object message : channel.inboundMessages()) {
        SmtpReply reply = (SmtpReply) message;
        EhloCapabilities.of(reply);
        reply.text();
      }
      return decoded;
    } finally {
      channel.finishAndReleaseAll();
    }
  }

  public static Object dotStuffing(byte[] content) {
    ByteBuf stuffed = Unpooled.buffer();
    DotStuffer stuffer = new DotStuffer();
    stuffer.write(content, 0, content.length, stuffed);
    stuffer.end(stuffed);
    return stuffed.release();
  }
}
