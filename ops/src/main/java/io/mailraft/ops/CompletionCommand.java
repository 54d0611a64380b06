package io.mailraft.ops;

import io.mailraft.ops.command.BaseCommand;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Parameters;

/** Prints a completion script, which is generated from the definitions of the commands. */
@Command(
    name = "completion",
    description = {
      "Prints a script with which a shell completes the commands and options of mailraft.",
      "bash: mailraft completion bash > ~/.local/share/bash-completion/completions/mailraft",
      "zsh: mailraft completion zsh > ~/.mailraft-completion, and in ~/.zshrc, after compinit:"
          + " source ~/.mailraft-completion",
      "fish: mailraft completion fish > ~/.config/fish/completions/mailraft.fish"
    })
final class CompletionCommand extends BaseCommand implements Callable<Integer> {
  private static final String NAME = "mailraft";

  /** Shells with completion. */
  enum Shell {
    BASH,
    ZSH,
    FISH;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  @Parameters(index = "0", paramLabel = "SHELL", description = "bash, zsh or fish.")
  private Shell shell = Shell.BASH;

  @Override
  public Integer call() {
    CommandLine root = commandLine().getParent();
    PrintWriter out = out();
    switch (shell) {
      // The script also runs in zsh, with the completion functions of bash that zsh has.
      case BASH, ZSH -> out.print(AutoComplete.bash(NAME, root));
      case FISH -> {
        out.println("complete -c " + NAME + " -f");
        fish(root, List.of(), out);
      }
    }
    out.flush();
    return 0;
  }

  private static void fish(CommandLine command, List<String> path, PrintWriter out) {
    Map<String, CommandLine> below = new TreeMap<>(command.getSubcommands());
    below.values().removeIf(each -> each.getCommandSpec().usageMessage().hidden());
    StringBuilder condition = new StringBuilder();
    path.forEach(
        word -> condition.append("__fish_seen_subcommand_from ").append(word).append("; and "));
    String here =
        below.isEmpty()
            ? condition + "true"
            : condition + "not __fish_seen_subcommand_from " + String.join(" ", below.keySet());
    below.forEach((name, subcommand) -> {
      line(out, here, "-a " + name, subcommand.getCommandSpec().usageMessage().description());
      List<String> words = new ArrayList<>(path);
      words.add(name);
      fish(subcommand, words, out);
    });
    for (OptionSpec option : command.getCommandSpec().options()) {
      if (!option.hidden()) {
        StringBuilder flags = new StringBuilder();
        for (String name : option.names()) {
          flags
              .append(name.startsWith("--") ? " -l " : " -s ")
              .append(name.replaceFirst("^--?", ""));
        }
        line(
            out,
            here,
            flags.toString().strip() + (option.arity().max() > 0 ? " -r" : ""),
            option.description());
      }
    }
  }

  private static void line(
      PrintWriter out, String condition, String completion, String... description) {
    String text = description.length == 0 ? "" : description[0];
    // The first sentence, without the default value.
    String first =
        text.split("\\. | \\(default", 2)[0].replace("\\", "").replace("'", "\\'").strip();
    out.println("complete -c %s -n '%s' %s -d '%s'".formatted(NAME, condition, completion, first));
  }
}
