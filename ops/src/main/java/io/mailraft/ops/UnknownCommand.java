package io.mailraft.ops;

import static java.util.Map.entry;

import io.mailraft.config.problem.Suggestion;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine;

/** Error message for a command that does not exist, with the command that was probably meant. */
final class UnknownCommand {
  private static final String RELOAD =
      "a node reads changed files by itself; to force it, run \"systemctl reload mailraft\", or send it SIGHUP";

  /** Advice for words that operators know from other programs. */
  private static final Map<String, String> ADVICE =
      Map.ofEntries(
          entry("mailq", use("message list", "queue")),
          entry("postqueue", use("message list", "message retry")),
          entry("postsuper", use("message cancel", "message hold", "message release")),
          entry("postcat", use("message show")),
          entry("postconf", use("config get --effective", "config edit")),
          entry("qshape", use("queue")),
          entry("sendmail", use("send")),
          entry("flush", use("message retry")),
          entry("delete", use("message cancel")),
          entry("purge", use("message cancel")),
          entry("pause", use("suspend")),
          entry("logs", use("log search")),
          entry("user", use("account")),
          entry("export", use("backup", "extract")),
          entry("install", use("setup")),
          entry("version", use("--version")),
          entry("node list", use("status")),
          entry("node status", use("status")),
          entry("node add", use("node token", "node join")),
          entry("config set", use("config edit")),
          entry("config show", use("config get")),
          entry("config test", use("config check")),
          entry("config validate", use("config check", "config apply --dry-run")),
          entry("config reload", RELOAD),
          entry("reload", RELOAD),
          entry("restart", "run \"mailraft node can-stop && systemctl restart mailraft\""),
          entry(
              "stop",
              "check with \"mailraft node can-stop\", then run \"systemctl stop mailraft\", or send the node SIGTERM"));

  private UnknownCommand() {}

  private static String use(String... commands) {
    return proposal(Stream.of(commands).map(command -> "mailraft " + command).toList());
  }

  private static String proposal(List<String> commands) {
    return "did you mean \"" + String.join("\" or \"", commands) + "\"?";
  }

  /**
   * Returns the message.
   *
   * @param group the command that has no subcommand of this name
   */
  static String message(CommandLine group, String word) {
    String typed =
        (group.getCommandSpec().qualifiedName() + " " + word).substring("mailraft ".length());
    // A command of a group, without the name of the group.
    List<String> below =
        group.getSubcommands().values().stream()
            .flatMap(command -> Stream.ofNullable(command.getSubcommands().get(word)))
            .map(command -> command.getCommandSpec().qualifiedName())
            .toList();
    String similar =
        below.isEmpty() ? Suggestion.text(word, group.getSubcommands().keySet()) : proposal(below);
    return "unknown command '" + typed + "'; " + ADVICE.getOrDefault(typed, similar);
  }
}
