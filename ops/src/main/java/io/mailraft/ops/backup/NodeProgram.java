package io.mailraft.ops.backup;

import io.mailraft.ops.command.BaseCommand;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Program of a node as a second process, because commands run without the libraries of a node. */
final class NodeProgram {
  private NodeProgram() {}

  /**
   * Prepares the process, with the settings that the caller's options select. Its errors go to the
   * terminal.
   *
   * @param name command of the script
   */
  static ProcessBuilder of(BaseCommand caller, String name) {
    String home =
        Optional.ofNullable(System.getenv("MAILRAFT_HOME"))
            .orElseThrow(() -> caller.invalid("this command needs the script mailraft"));
    ProcessBuilder program =
        new ProcessBuilder(Path.of(home, "mailraft").toString(), name)
            .redirectError(ProcessBuilder.Redirect.INHERIT);
    for (String selector : List.of("--config", "--directory")) {
      Optional.ofNullable(caller.commandLine().getParseResult().matchedOption(selector))
          .ifPresent(option ->
              program.command().addAll(List.of(selector, option.stringValues().getLast())));
    }
    program.environment().put("MAILRAFT_BUILD", "no");
    return program;
  }
}
