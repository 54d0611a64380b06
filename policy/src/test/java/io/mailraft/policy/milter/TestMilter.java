package io.mailraft.policy.milter;

import io.mailraft.demo.FreePorts;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.cluster.Await;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.TimeoutException;

/** Running milter with Sendmail's library (Debian package python3-milter). */
public final class TestMilter implements AutoCloseable {
  private static final Path PYTHON = Path.of("/usr/bin/python3");

  private final Process process;
  private final SocketAddress address;

  private TestMilter(InputStream script, String socket, SocketAddress address)
      throws IOException, InterruptedException, TimeoutException {
    this.address = address;
    this.process =
        new ProcessBuilder(PYTHON.toString(), "-", socket)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.INHERIT)
            .start();
    try (script;
        OutputStream input = process.getOutputStream()) {
      script.transferTo(input);
    }
    Await.until(Duration.ofSeconds(20), "the milter accepts connections", this::accepts);
  }

  private static InputStream obedient() {
    return Objects.requireNonNull(TestMilter.class.getResourceAsStream("obedient.py"));
  }

  /** Starts a milter that does what the headers of a message say, on a free port. */
  public static TestMilter onPort() throws IOException, InterruptedException, TimeoutException {
    return onPort(obedient());
  }

  /**
   * Starts a milter on a free port.
   *
   * @param script program in Python, whose argument is its socket
   */
  public static TestMilter onPort(InputStream script)
      throws IOException, InterruptedException, TimeoutException {
    int port = FreePorts.free(1).getFirst();
    return new TestMilter(script, "inet:" + port + "@127.0.0.1", SmtpSink.loopback(port));
  }

  /** Starts the same milter on a Unix socket. */
  public static TestMilter onPath(Path path)
      throws IOException, InterruptedException, TimeoutException {
    return new TestMilter(obedient(), "unix:" + path, UnixDomainSocketAddress.of(path));
  }

  private boolean accepts() {
    if (!process.isAlive()) {
      throw new IllegalStateException("the milter ended with status " + process.exitValue());
    }
    try (SocketChannel channel = SocketChannel.open(address)) {
      return channel.isConnected();
    } catch (IOException e) {
      return false; // The milter has not started yet.
    }
  }

  /** Returns the address of the milter. */
  public SocketAddress address() {
    return address;
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
