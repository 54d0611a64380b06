package io.mailraft.ops.command;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/** Former names of commands. They keep working, and no help text lists them. */
public final class CommandNames {
  private static final Map<List<String>, List<String>> CURRENT =
      Map.of(
          List.of("zone", "suspend"), List.of("suspend"),
          List.of("zone", "resume"), List.of("resume"),
          List.of("message", "resume"), List.of("message", "release"),
          List.of("message", "send-now"), List.of("message", "retry"));

  private CommandNames() {}

  /** Returns the arguments with the current name of the command. */
  public static String[] current(String... args) {
    if (args.length < 2) {
      return args;
    }
    List<String> current = CURRENT.get(List.of(args[0], args[1]));
    if (current == null) {
      return args;
    }
    List<String> all = new ArrayList<>(current);
    all.addAll(Arrays.asList(args).subList(2, args.length));
    return all.toArray(String[]::new);
  }
}
