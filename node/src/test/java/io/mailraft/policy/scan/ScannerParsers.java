package io.mailraft.policy.scan;

import io.mailraft.config.hook.MilterAddress;
import io.mailraft.node.parsers.ScratchDirectory;
import io.mailraft.plugin.Content;
import io.mailraft.plugin.Message;
import io.mailraft.policy.hook.HookParsers;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** Calls the parsers of this package for the list in {@code ForeignParsers}. */
public final class ScannerParsers {

  private static final Path SOCKET = ScratchDirectory.create().resolve("milter");

  /** Version 6, all actions, and no reply before the end of the message. */
  private static final byte[] OPTIONS =
      ByteBuffer.allocate(17)
          .putInt(13)
          .put((byte) 'O')
          .putInt(6)
          .putInt(0x1ff)
          .putInt(0x37f)
          .array();

  private static final Content CONTENT =
      new Content() {
        @Override
        public long bodyBytes() {
          return 0;
        }

        @Override
        public InputStream openBody() {
          return InputStream.nullInputStream();
        }

        @Override
        public InputStream openMessage() {
          return InputStream.nullInputStream();
        }

        @Override
        public OutputStream replaceBody() {
          return OutputStream.nullOutputStream();
        }
      };

  private ScannerParsers() {}

  public static Object rspamd(byte[] json) throws IOException {
    MessageEdits edits = new MessageEdits(HookParsers.message(), CONTENT);
    return apply(edits, new RspamdReply(edits).read(json));
  }

  /** Scans a message with a milter that sends the packets after the negotiation. */
  public static Object milter(byte[] packets) throws IOException {
    Files.deleteIfExists(SOCKET);
    try (ExecutorService milter = Executors.newVirtualThreadPerTaskExecutor();
        ServerSocketChannel server = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      server.bind(UnixDomainSocketAddress.of(SOCKET));
      var _ =
          milter.submit(() -> {
            try (SocketChannel channel = server.accept()) {
              channel.write(new ByteBuffer[] {ByteBuffer.wrap(OPTIONS), ByteBuffer.wrap(packets)});
              channel.shutdownOutput();
              return Channels.newInputStream(channel).readAllBytes();
            }
          });
      Message message = HookParsers.message();
      MessageEdits edits = new MessageEdits(message, CONTENT);
      MilterScanner scanner =
          new MilterScanner(new MilterAddress(Optional.empty(), SOCKET.toString()), "mx.example");
      return apply(edits, scanner.scan(message, CONTENT, edits));
    }
  }

  private static Object apply(MessageEdits edits, ScanResult result) throws IOException {
    if (!edits.removesAllRecipients()) {
      edits.apply();
    }
    return result;
  }
}
