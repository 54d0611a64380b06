package io.mailraft.demo.cluster;

import io.mailraft.api.AdminTokenFiles;
import io.mailraft.api.client.AdminClient;
import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/**
 * Node of a test cluster. The node runs as an operating system process, which can be stopped and
 * started again. Methods can be called from any thread, but not at the same time.
 */
public final class NodeProcess {
  /** Name of the file with the append requests of all nodes, in the directory of the logs. */
  static final String APPEND_TRACE = "appends.trace";

  private static final int READY_LINE_CHARACTERS_MAX = 4096;
  private static final Duration KILL_TIMEOUT = Duration.ofSeconds(20);

  /** Exit statuses after an orderly stop, and after SIGTERM during the start of the JVM. */
  private static final Set<Integer> STOPPED = Set.of(0, 128 + 15);

  /** Ports of a node. */
  record Ports(int smtp, int http, int admin, int raft) {}

  private final String id;
  private final Ports ports;
  private final Path configFile;
  private final Path logs;
  private final NodeLauncher launcher;
  private final List<String> javaOptions;
  private final NodeEnvironment environment;
  private Optional<Process> process = Optional.empty();
  private CompletableFuture<String> readyLine = new CompletableFuture<>();
  private boolean paused;
  private int starts;

  /** Whether the caller has killed the last process, or has learned how it ended. */
  private boolean isExitKnown;

  private final List<String> unnoticedExits = new ArrayList<>();

  NodeProcess(
      String id,
      Ports ports,
      Path configFile,
      Path logs,
      NodeLauncher launcher,
      List<String> javaOptions,
      NodeEnvironment environment) {
    this.id = id;
    this.ports = ports;
    this.configFile = configFile;
    this.logs = logs;
    this.launcher = launcher;
    this.javaOptions =
        Stream.concat(javaOptions.stream(), environment.javaOptions().stream()).toList();
    this.environment = environment;
  }

  /** Returns the name of the node in the cluster. */
  public String id() {
    return id;
  }

  /** Returns the SMTP address. */
  public InetSocketAddress smtp() {
    return socketAddress(environment.address(), ports.smtp());
  }

  /** Returns the HTTP address. */
  public InetSocketAddress http() {
    return socketAddress(environment.address(), ports.http());
  }

  /** Returns the address at which this process reaches the admin API. */
  public InetSocketAddress admin() {
    return socketAddress(environment.loopback(), ports.admin());
  }

  /** Returns the address for Raft and calls between nodes. */
  public InetSocketAddress raft() {
    return socketAddress(environment.address(), ports.raft());
  }

  /** Returns the environment of the node. */
  public NodeEnvironment environment() {
    return environment;
  }

  /** Returns the data directory. */
  public Path dataDirectory() {
    return environment.dataDirectory().orElseGet(() -> logs.resolve(id));
  }

  /** Returns the file with the token of the admin API. */
  private Path tokenFile() {
    return AdminTokenFiles.inDataDirectory(dataDirectory());
  }

  /** Returns the command-line options with which commands reach this node. */
  public List<String> serverOptions() {
    return List.of(
        "--server",
        "127.0.0.1:" + admin().getPort(),
        "--token-file",
        tokenFile().toString(),
        "--timeout",
        "60s");
  }

  /** Returns a new client of the admin API. */
  public AdminClient adminClient() {
    String host = admin().getAddress().getHostAddress();
    return admin().getAddress().isLoopbackAddress()
        ? AdminClient.of(host, admin().getPort(), Optional.of(tokenFile()))
        : AdminClient.inNamespace(host, admin().getPort(), tokenFile());
  }

  /** Returns the config file. */
  public Path configFile() {
    return configFile;
  }

  /** Returns the file with the stderr output of all starts. */
  public Path errorLog() {
    return logs.resolve(id + ".err");
  }

  /** Returns the file with the stdout output of all starts. */
  public Path outputLog() {
    return logs.resolve(id + ".out");
  }

  /**
   * Starts the process, without waiting until the node is ready.
   *
   * @param options further options of {@code mailraft start}, for this process only
   * @throws IllegalStateException if it is already running
   */
  public synchronized void start(String... options) throws IOException {
    if (isAlive()) {
      throw new IllegalStateException(id + " is already running");
    }
    recordUnnoticedExit();
    ProcessBuilder builder = launcher.launch(configFile, javaOptions);
    builder.command(
        Stream.of(environment.prefix(), builder.command(), List.of(options))
            .flatMap(List::stream)
            .toList());
    builder.environment().put("MAILRAFT_APPEND_TRACE", logs.resolve(APPEND_TRACE).toString());
    // Nodes write tokens to their home directory.
    builder.environment().put("HOME", logs.toString());
    builder.environment().putAll(environment.variables());
    builder.redirectError(ProcessBuilder.Redirect.appendTo(errorLog().toFile()));
    BufferedWriter copy =
        Files.newBufferedWriter(outputLog(), StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    Process started;
    try {
      started = builder.start();
    } catch (IOException e) {
      copy.close();
      throw e;
    }
    process = Optional.of(started);
    paused = false;
    isExitKnown = false;
    starts++;
    CompletableFuture<String> ready = new CompletableFuture<>();
    readyLine = ready;
    // A platform thread, because reading a pipe blocks the carrier of a virtual thread. On a
    // machine with two cores, the readers of three nodes would block all virtual threads of this
    // process.
    Thread.ofPlatform()
        .daemon()
        .name("stdout-" + id + "-" + starts)
        .start(() -> readOutput(started.inputReader(), copy, ready));
  }

  /**
   * Returns a process builder for another command than {@code start}, in the environment of this
   * node.
   */
  public ProcessBuilder operate(String... command) {
    ProcessBuilder builder = launcher.launch(configFile, javaOptions);
    List<String> line = new ArrayList<>(environment.prefix());
    line.add(builder.command().getFirst());
    line.addAll(List.of(command));
    builder.environment().put("HOME", logs.toString());
    builder.environment().putAll(environment.variables());
    return builder.command(line);
  }

  private void readOutput(
      BufferedReader output, BufferedWriter copy, CompletableFuture<String> ready) {
    try (output;
        copy) {
      String line = output.readLine();
      while (line != null) {
        copy.write(line);
        copy.newLine();
        copy.flush();
        if (line.startsWith("mailraft " + id + " ready: ")
            && line.length() <= READY_LINE_CHARACTERS_MAX) {
          ready.complete(line);
        }
        line = output.readLine();
      }
      ready.completeExceptionally(
          new IOException(id + " exited before it was ready: " + lastLines()));
    } catch (IOException | UncheckedIOException e) {
      ready.completeExceptionally(e);
    }
  }

  /** Returns the end of the error log, because tests delete it. */
  private String lastLines() throws IOException {
    List<String> lines = Files.readAllLines(errorLog());
    return errorLog()
        + " ends with\n"
        + String.join("\n", lines.subList(Math.max(0, lines.size() - 5), lines.size()));
  }

  /**
   * Waits for the node's ready line, which lists its ports, and returns it.
   *
   * @throws IOException if the node exited before it was ready
   * @throws TimeoutException if the node is not ready within the timeout
   */
  public String awaitReadyLine(Duration timeout)
      throws IOException, InterruptedException, TimeoutException {
    CompletableFuture<String> ready;
    synchronized (this) {
      ready = readyLine;
    }
    try {
      return ready.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
    } catch (ExecutionException e) {
      synchronized (this) {
        isExitKnown = true;
      }
      throw new IOException(Objects.requireNonNullElse(e.getCause(), e).getMessage(), e);
    } catch (TimeoutException e) {
      throw new TimeoutException(
          id + " was not ready within " + timeout.toMillis() + " ms: " + lastLines());
    }
  }

  /** Returns whether the process exists, including a frozen one. */
  public synchronized boolean isAlive() {
    return process.isPresent() && process.get().isAlive();
  }

  /** Returns whether the process exists and is not frozen. */
  public synchronized boolean isRunning() {
    return isAlive() && !paused;
  }

  /** Kills the process with SIGKILL, and waits for its end. */
  public synchronized void kill() throws InterruptedException {
    if (process.isPresent()) {
      isExitKnown |= isAlive();
      process.get().toHandle().destroyForcibly();
      awaitKilled(KILL_TIMEOUT);
    }
  }

  /**
   * Stops the process with SIGTERM, and returns its exit status.
   *
   * @throws TimeoutException if the process has not exited within the timeout; it is then killed
   */
  public synchronized int stop(Duration timeout) throws InterruptedException, TimeoutException {
    Process running = process.orElseThrow(() -> new IllegalStateException(id + " was not started"));
    running.toHandle().destroy();
    if (!running.waitFor(timeout.toNanos(), TimeUnit.NANOSECONDS)) {
      kill();
      throw new TimeoutException(
          "%s did not exit within %d ms after SIGTERM; see %s"
              .formatted(id, timeout.toMillis(), errorLog()));
    }
    return running.exitValue();
  }

  /** Waits until the process exits, and returns its exit status. Sends no signal. */
  public int awaitExit(Duration timeout) throws InterruptedException, TimeoutException {
    Process running;
    synchronized (this) {
      running = process.orElseThrow(() -> new IllegalStateException(id + " was not started"));
    }
    if (!running.waitFor(timeout.toNanos(), TimeUnit.NANOSECONDS)) {
      throw new TimeoutException(id + " did not exit within " + timeout.toMillis() + " ms");
    }
    return exitCode();
  }

  /**
   * Returns the exit status of the last process.
   *
   * @throws IllegalThreadStateException if the process is still running
   */
  public synchronized int exitCode() {
    int status =
        process.orElseThrow(() -> new IllegalStateException(id + " was not started")).exitValue();
    isExitKnown = true;
    return status;
  }

  /** Returns the exits with an error that no caller has noticed since the last call. */
  synchronized List<String> takeUnnoticedExits() throws IOException {
    recordUnnoticedExit();
    List<String> exits = List.copyOf(unnoticedExits);
    unnoticedExits.clear();
    return exits;
  }

  private void recordUnnoticedExit() throws IOException {
    if (process.isPresent() && !isAlive() && !isExitKnown && !STOPPED.contains(exitCode())) {
      unnoticedExits.add(
          id + " exited unexpectedly with status " + exitCode() + ": " + lastLines());
    }
  }

  /** Freezes the process with SIGSTOP. */
  public synchronized void pause() throws IOException, InterruptedException {
    signal("STOP");
    paused = true;
  }

  /** Continues a frozen process with SIGCONT. */
  public synchronized void resume() throws IOException, InterruptedException {
    signal("CONT");
    paused = false;
  }

  /** Returns the id of the last process. */
  public synchronized long pid() {
    return process.orElseThrow(() -> new IllegalStateException(id + " was not started")).pid();
  }

  private void signal(String name) throws IOException, InterruptedException {
    if (!isAlive()) {
      throw new IllegalStateException(id + " is not running");
    }
    // The builtin of the shell, because some Debian systems lack the program kill.
    Process shell =
        new ProcessBuilder("/bin/sh", "-c", "kill -" + name + " " + pid())
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start();
    if (shell.waitFor() != 0) {
      throw new IOException("cannot send SIG" + name + " to " + id);
    }
  }

  private void awaitKilled(Duration timeout) throws InterruptedException {
    if (!process.orElseThrow().waitFor(timeout.toNanos(), TimeUnit.NANOSECONDS)) {
      throw new IllegalStateException(
          id + " did not exit within " + timeout.toSeconds() + " s after SIGKILL");
    }
  }

  private static InetSocketAddress socketAddress(String address, int port) {
    return new InetSocketAddress(InetAddress.ofLiteral(address), port);
  }
}
