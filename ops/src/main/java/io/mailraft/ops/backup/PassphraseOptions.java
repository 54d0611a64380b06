package io.mailraft.ops.backup;

import io.mailraft.ops.command.Terminal;
import io.mailraft.runtime.file.FileErrors;
import io.mailraft.runtime.file.TextFiles;
import io.mailraft.runtime.shell.LocaleText;
import java.io.Console;
import java.io.IOException;
import java.nio.file.Path;
import java.text.Normalizer;
import java.util.Optional;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Sources of the passphrase of a backup. It is never an argument: other users can see those. */
final class PassphraseOptions {
  static final String VARIABLE = "MAILRAFT_BACKUP_PASSPHRASE";

  /** The options, for messages. */
  static final String SOURCES = "--passphrase-file FILE, --ask-passphrase or " + VARIABLE;

  private static final int CHARS_MIN = 12;

  @Option(
      names = "--passphrase-file",
      paramLabel = "FILE",
      description =
          "File with the passphrase or key of the backup as text, for example from \"openssl rand -hex 32\""
              + " (default: the passphrase in $"
              + VARIABLE
              + ").")
  private Optional<Path> file = Optional.empty();

  @Option(names = "--ask-passphrase", description = "Asks for the passphrase on the terminal.")
  private boolean asks;

  @Spec(Spec.Target.MIXEE)
  private CommandSpec spec = CommandSpec.create();

  /** Returns the passphrase for a new file; empty if none is given. */
  Optional<String> forWriting() {
    Optional<String> passphrase = forReading();
    if (passphrase.filter(text -> text.length() < CHARS_MIN).isPresent()) {
      throw usage("the passphrase is too short; use at least " + CHARS_MIN + " characters");
    }
    passphrase
        .filter(_ -> asks)
        .flatMap(text -> LocaleText.problem("the passphrase", text))
        .ifPresent(problem -> {
          throw usage(problem);
        });
    if (asks && !passphrase.equals(Optional.of(normalize(ask("Repeat passphrase: "))))) {
      throw usage("the passphrases do not match");
    }
    return passphrase;
  }

  /** Returns the passphrase of an existing file; empty if none is given. */
  Optional<String> forReading() {
    if (asks && file.isPresent()) {
      throw usage("use either --passphrase-file or --ask-passphrase");
    }
    return (asks ? Optional.of(ask("Passphrase: ")) : file.map(this::read))
        .or(() -> Optional.ofNullable(System.getenv(VARIABLE)).map(this::checkAscii))
        .map(PassphraseOptions::normalize);
  }

  /** The same passphrase must give the same key from a terminal, a file and the environment. */
  private static String normalize(String passphrase) {
    return Normalizer.normalize(passphrase.strip(), Normalizer.Form.NFC);
  }

  /** Java decodes the environment by the locale, and can replace all other characters by one. */
  private String checkAscii(String value) {
    if (value.chars().anyMatch(c -> c >= 0x80)) {
      throw usage(VARIABLE + " has characters that are not ASCII; use --passphrase-file");
    }
    return value;
  }

  private String read(Path path) {
    try {
      return TextFiles.read(path);
    } catch (IOException e) {
      throw new ParameterException(
          spec.commandLine(),
          "cannot read the passphrase from " + path + ": " + FileErrors.text(e),
          e);
    }
  }

  private String ask(String prompt) {
    Console terminal =
        Terminal.console()
            .orElseThrow(() -> usage("--ask-passphrase needs a terminal; use --passphrase-file"));
    char[] typed = terminal.readPassword("%s", prompt);
    return typed == null ? "" : new String(typed);
  }

  private ParameterException usage(String text) {
    return new ParameterException(spec.commandLine(), text);
  }
}
