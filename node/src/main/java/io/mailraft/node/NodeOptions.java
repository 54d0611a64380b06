package io.mailraft.node;

import io.mailraft.config.ConfigSources;
import io.mailraft.config.problem.Suggestion;
import io.mailraft.config.value.HostPort;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;

/**
 * Options of the commands that run on the data of a node. The script {@code mailraft} replaces
 * {@code -d DIR} by {@code -c DIR/mailraft.yaml}.
 *
 * @param file settings file
 * @param sink next hop of all mail, instead of those that the cluster document defines
 */
record NodeOptions(Optional<Path> file, Optional<HostPort> sink) {

  private static final List<String> OPTIONS =
      List.of("--config", "--directory", "--sink", "--help");

  /**
   * Reads the options.
   *
   * @throws IllegalArgumentException if an option is unknown, invalid or given twice
   */
  static NodeOptions parse(List<String> arguments) {
    Optional<Path> file = Optional.empty();
    Optional<HostPort> sink = Optional.empty();
    Iterator<String> rest = arguments.iterator();
    while (rest.hasNext()) {
      String option = rest.next();
      switch (option) {
        case "-c", "--config" -> {
          refuseSecond(option, file);
          file = Optional.of(Path.of(value(option, rest)));
        }
        case "--sink" -> {
          refuseSecond(option, sink);
          sink = Optional.of(nextHop(value(option, rest)));
        }
        default ->
            throw new IllegalArgumentException(
                "unknown option " + option + "; " + Suggestion.text(option, OPTIONS));
      }
    }
    return new NodeOptions(file, sink);
  }

  private static void refuseSecond(String option, Optional<?> first) {
    if (first.isPresent()) {
      throw new IllegalArgumentException(
          option.equals("--sink")
              ? "--sink is given twice"
              : "two settings files; give one -c FILE or one -d DIR");
    }
  }

  private static String value(String option, Iterator<String> rest) {
    if (!rest.hasNext()) {
      throw new IllegalArgumentException(option + " needs a value");
    }
    return rest.next();
  }

  private static HostPort nextHop(String text) {
    HostPort nextHop = HostPort.parse(text);
    if (nextHop.port() == 0) {
      throw new IllegalArgumentException("--sink " + text + ": the port is 0");
    }
    return nextHop;
  }

  ConfigSources sources() {
    return ConfigSources.of(file);
  }
}
