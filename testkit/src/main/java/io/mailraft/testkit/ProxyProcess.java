package io.mailraft.testkit;

import io.mailraft.demo.FreePorts;
import io.mailraft.demo.cluster.Await;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/** A real proxy on a free port. HAProxy and Dante get the configurations of the manual. */
public final class ProxyProcess implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final String LOOPBACK = "127.0.0.1";
  private static final List<String> PROGRAMS =
      List.of("/usr/sbin/haproxy", "/usr/sbin/danted", "/usr/bin/microsocks");

  private final String host;
  private final int port;
  private final ProcessBuilder command;
  private Process process;

  private ProxyProcess(String host, int port, String... command)
      throws IOException, InterruptedException, TimeoutException {
    this.host = host;
    this.port = port;
    this.command =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD);
    this.process = this.command.start();
    awaitListener();
  }

  /** Returns whether all three proxies are installed. */
  public static boolean isInstalled() {
    return PROGRAMS.stream().map(Path::of).allMatch(Files::isExecutable);
  }

  /**
   * Starts HAProxy.
   *
   * @param source IPv4 address that it owns, in addition to ::1
   * @param hostPort the only port to which it connects
   * @param clients network of the clients that it admits
   */
  public static ProxyProcess haproxy(Path directory, String source, int hostPort, String clients)
      throws IOException, InterruptedException, TimeoutException {
    int port = FreePorts.free(1).getFirst();
    String config =
        documented("# haproxy.cfg")
            .replace("dst_port 25", "dst_port " + hostPort)
            .replace("10.0.0.5:2526", "127.0.0.1:" + port)
            .replace("10.0.0.0/24", clients)
            .replace("192.0.2.10", source)
            .replace("2001:db8::10", "::1");
    Path file = Files.writeString(directory.resolve("haproxy-" + port + ".cfg"), config);
    return new ProxyProcess(
        LOOPBACK, port, PROGRAMS.get(0), "-db", "-n", "500", "-f", file.toString());
  }

  /**
   * Starts Dante.
   *
   * @param source address that it owns
   * @param hostPort the only port to which it connects
   */
  public static ProxyProcess dante(Path directory, String source, int hostPort)
      throws IOException, InterruptedException, TimeoutException {
    int port = FreePorts.free(1).getFirst();
    String config =
        documented("# danted.conf")
            .replace("port = 25", "port = " + hostPort)
            .replace("10.0.0.6 port = 1080", "127.0.0.1 port = " + port)
            .replace("10.0.0.0/24", "127.0.0.0/24")
            .replace("192.0.2.20", source);
    Path file = Files.writeString(directory.resolve("danted-" + port + ".conf"), config);
    return new ProxyProcess(
        LOOPBACK, port, PROGRAMS.get(1), "-f", file.toString(), "-p", file + ".pid");
  }

  /**
   * Starts MicroSocks. Unlike Dante, it can check a password without a user of the system.
   *
   * @param host IPv4 address on which it listens
   * @param source address that it owns
   */
  public static ProxyProcess microsocks(String host, String source, String user, String password)
      throws IOException, InterruptedException, TimeoutException {
    int port = FreePorts.free(1).getFirst();
    return new ProxyProcess(
        host,
        port,
        PROGRAMS.get(2),
        "-i",
        host,
        "-p",
        String.valueOf(port),
        "-b",
        source,
        "-u",
        user,
        "-P",
        password);
  }

  private static String documented(String firstLine) throws IOException {
    String page =
        Files.readString(
            Path.of(System.getProperty("mailraft.root", ".."), "docs/reference/proxies.md"));
    int start = page.indexOf(firstLine);
    return page.substring(start, page.indexOf("```", start));
  }

  private void awaitListener() throws InterruptedException, TimeoutException {
    try {
      Await.until(TIMEOUT, "the proxy listens", this::isListening);
    } catch (TimeoutException e) {
      kill();
      throw e;
    }
  }

  private boolean isListening() {
    if (!process.isAlive()) {
      throw new IllegalStateException(command.command() + " has ended with " + process.exitValue());
    }
    try (Socket _ = new Socket(InetAddress.ofLiteral(host), port)) {
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  public int port() {
    return port;
  }

  /** Returns the address for the cluster document. */
  public String server() {
    return host + ":" + port;
  }

  /** Stops all processes of the proxy. The kernel still accepts connections. */
  public void freeze() throws IOException, InterruptedException {
    signal("-STOP");
  }

  public void thaw() throws IOException, InterruptedException {
    signal("-CONT");
  }

  private void signal(String signal) throws IOException, InterruptedException {
    List<String> kill = new ArrayList<>(List.of("sh", "-c", "kill \"$@\"", "sh", signal));
    processes().forEach(each -> kill.add(String.valueOf(each.pid())));
    // The status is ignored, because Dante ends some of its processes by itself.
    var _ = new ProcessBuilder(kill).start().waitFor();
  }

  private List<ProcessHandle> processes() {
    return Stream.concat(Stream.of(process.toHandle()), process.descendants()).toList();
  }

  /** Kills all processes of the proxy. */
  public void kill() {
    processes().forEach(ProcessHandle::destroyForcibly);
    var _ = process.onExit().join();
  }

  /** Starts a killed proxy again, on the same port. */
  public void restart() throws IOException, InterruptedException, TimeoutException {
    process = command.start();
    awaitListener();
  }

  @Override
  public void close() {
    kill();
  }
}
