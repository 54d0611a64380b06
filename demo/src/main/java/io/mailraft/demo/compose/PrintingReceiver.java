package io.mailraft.demo.compose;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mailraft.demo.SmtpSink;
import java.io.IOException;
import java.net.InetSocketAddress;

/** SMTP server that accepts all mail, and prints the beginning of each message. */
public final class PrintingReceiver {
  private static final int PRINTED_BYTES_MAX = 4096;

  private PrintingReceiver() {}

  /**
   * Serves all addresses of the machine until the process is ended.
   *
   * @param args the port
   */
  public static void main(String[] args) throws IOException, InterruptedException {
    InetSocketAddress listen = new InetSocketAddress(Integer.parseInt(args[0]));
    try (var _ = SmtpSink.start(SmtpSink.Options.of(PrintingReceiver::print).withListen(listen))) {
      Thread.currentThread().join();
    }
  }

  private static void print(SmtpSink.Received message) {
    byte[] content = message.content();
    String text =
        "received from=%s to=%s bytes=%d%n%s"
            .formatted(
                message.mailFrom(),
                String.join(",", message.recipients()),
                message.bytes(),
                new String(content, 0, Math.min(content.length, PRINTED_BYTES_MAX), UTF_8));
    // Control characters would reach the terminal of the reader.
    System.out.println(text.replaceAll("[\\p{Cc}&&[^\n\t]]", ""));
  }
}
