package io.mailraft.node;

import io.mailraft.config.value.HostPort;
import io.mailraft.security.join.ClusterJoin;
import java.io.Console;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Options of {@code mailraft node join}.
 *
 * @param tokenFile file with the join token; empty: standard input
 * @param name name of the new node; empty: the cluster chooses one
 * @param address address of the new node for the other nodes; empty: the address of this machine
 * @param replaced member that the new node replaces
 * @param node options that all commands on the data of a node have
 */
record JoinOptions(
    Optional<Path> tokenFile,
    Optional<String> name,
    Optional<HostPort> address,
    Optional<String> replaced,
    NodeOptions node) {
  private static final int TOKEN_CHARS_MAX = 4096;

  /**
   * Reads the options.
   *
   * @throws IllegalArgumentException if an option is unknown, invalid or given twice
   */
  static JoinOptions parse(List<String> arguments) {
    List<String> rest = new ArrayList<>(arguments);
    Optional<String> name = take("--name", rest);
    Optional<HostPort> address = take("--address", rest).map(JoinOptions::address);
    Optional<String> replaced = take("--replace", rest);
    Optional<Path> tokenFile =
        take("--token-file", rest).filter(file -> !file.equals("-")).map(Path::of);
    if (arguments.stream().anyMatch(argument -> ClusterJoin.isToken(argument))) {
      throw new IllegalArgumentException(
          "the join token must not be an argument, because other users can see arguments; omit it,"
              + " and the command asks for it, or use --token-file FILE");
    }
    NodeOptions node = NodeOptions.parse(rest);
    if (node.sink().isPresent()) {
      throw new IllegalArgumentException("--sink is an option of mailraft start");
    }
    return new JoinOptions(tokenFile, name, address, replaced, node);
  }

  /**
   * Reads the token from the file, the terminal or standard input.
   *
   * @throws IllegalArgumentException if there is none
   */
  @SuppressWarnings("SystemConsoleNull") // Since JDK 25, it is null again without a terminal.
  String readToken() throws IOException {
    String token;
    Console console = System.console();
    if (tokenFile.isPresent()) {
      try (InputStream in = Files.newInputStream(tokenFile.get())) {
        token = firstLine(in);
      }
    } else if (console != null && console.isTerminal()) {
      char[] typed = console.readPassword("Join token: ");
      token = typed == null ? "" : new String(typed);
    } else {
      token = firstLine(System.in);
    }
    if (token.isBlank()) {
      throw new IllegalArgumentException(
          "the join token is missing; \"mailraft node token\" on a running node prints one; give it"
              + " on standard input, or with --token-file FILE");
    }
    return token.strip();
  }

  private static String firstLine(InputStream in) throws IOException {
    StringBuilder line = new StringBuilder();
    for (int c = in.read(); c >= 0 && c != '\n' && line.length() < TOKEN_CHARS_MAX; c = in.read()) {
      line.append((char) c);
    }
    return line.toString();
  }

  /** Removes an option with a value from arguments, and returns its value. */
  static Optional<String> take(String option, List<String> arguments) {
    int index = arguments.indexOf(option);
    if (index < 0) {
      return Optional.empty();
    }
    if (index + 1 == arguments.size()) {
      throw new IllegalArgumentException(option + " needs a value");
    }
    arguments.remove(index);
    String value = arguments.remove(index);
    if (arguments.contains(option)) {
      throw new IllegalArgumentException(option + " is given twice");
    }
    return Optional.of(value);
  }

  private static HostPort address(String text) {
    HostPort address = HostPort.parse(text);
    if (address.port() == 0) {
      throw new IllegalArgumentException("--address " + text + ": the port is 0");
    }
    return address;
  }
}
