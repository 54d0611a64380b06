package io.mailraft.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Network namespace with only loopback, for foreign clients that would call a real service if they
 * ignored their settings. Selected ports of 127.0.0.1 are relayed between the namespace and the
 * test. Needs root, iproute2 and Python.
 */
public final class LoopbackNamespace implements AutoCloseable {
  private final Process relay;

  private LoopbackNamespace(Process relay) {
    this.relay = relay;
  }

  /**
   * Creates a namespace. If a server does not run, its clients see a connection that ends at once.
   *
   * @param outsidePorts ports of the servers that programs in the namespace can reach
   * @param insidePorts ports of servers in the namespace that the test and its nodes can reach
   */
  public static LoopbackNamespace create(List<Integer> outsidePorts, List<Integer> insidePorts)
      throws IOException {
    List<String> command = new ArrayList<>(List.of("python3", "-c", script()));
    outsidePorts.forEach(port -> command.add("outside:" + port));
    insidePorts.forEach(port -> command.add("inside:" + port));
    Process relay = new ProcessBuilder(command).redirectErrorStream(true).start();
    String line = relay.inputReader().readLine();
    if (!Objects.equals(line, "ready")) {
      throw new IOException(
          "cannot create a network namespace: %s%n%s"
              .formatted(line, relay.inputReader().readAllAsString()));
    }
    return new LoopbackNamespace(relay);
  }

  private static String script() throws IOException {
    try (InputStream script =
        LoopbackNamespace.class.getResourceAsStream("loopback-namespace.py")) {
      if (script == null) {
        throw new IOException("loopback-namespace.py is missing from this build");
      }
      return new String(script.readAllBytes(), UTF_8);
    }
  }

  /** Returns a builder for a process in the namespace. The caller ends the process. */
  public ProcessBuilder command(String... command) {
    List<String> words =
        new ArrayList<>(List.of("nsenter", "--net=/proc/" + relay.pid() + "/ns/net", "--"));
    words.addAll(List.of(command));
    return new ProcessBuilder(words);
  }

  @Override
  public void close() {
    relay.destroy();
  }
}
