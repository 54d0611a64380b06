package io.mailraft.demo.cluster;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Environment of one node of a test cluster: data directory, network, environment variables and JVM
 * options.
 *
 * @param dataDirectory data directory; empty for a directory of the cluster
 * @param prefix command prefix, for example to enter a network namespace
 * @param address address on which the node listens for SMTP, HTTP and other nodes
 * @param loopback address at which this process reaches the admin API, which the node serves on its
 *     own 127.0.0.1
 * @param variables additional environment variables
 * @param javaOptions additional JVM options, after those of the cluster
 */
public record NodeEnvironment(
    Optional<Path> dataDirectory,
    List<String> prefix,
    String address,
    String loopback,
    Map<String, String> variables,
    List<String> javaOptions) {
  static final String LOOPBACK = "127.0.0.1";

  /** Default environment: 127.0.0.1 and a data directory of the cluster. */
  public static final NodeEnvironment DEFAULT =
      new NodeEnvironment(Optional.empty(), List.of(), LOOPBACK, LOOPBACK, Map.of(), List.of());

  public NodeEnvironment {
    prefix = List.copyOf(prefix);
    variables = Map.copyOf(variables);
    javaOptions = List.copyOf(javaOptions);
  }

  /** Returns a copy with another data directory. */
  public NodeEnvironment withData(Path directory) {
    return new NodeEnvironment(
        Optional.of(directory), prefix, address, loopback, variables, javaOptions);
  }

  /** Returns a copy that runs in its own network namespace. */
  public NodeEnvironment withNetwork(
      List<String> newPrefix, String newAddress, String newLoopback) {
    return new NodeEnvironment(
        dataDirectory, newPrefix, newAddress, newLoopback, variables, javaOptions);
  }

  /** Returns a copy with these environment variables. */
  public NodeEnvironment withVariables(Map<String, String> newVariables) {
    return new NodeEnvironment(dataDirectory, prefix, address, loopback, newVariables, javaOptions);
  }

  /** Returns a copy with these additional JVM options. */
  public NodeEnvironment withJavaOptions(List<String> options) {
    return new NodeEnvironment(dataDirectory, prefix, address, loopback, variables, options);
  }

  boolean isLoopback() {
    return address.equals(LOOPBACK);
  }
}
