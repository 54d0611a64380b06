package io.mailraft.ops.message;

import io.mailraft.api.client.CurrentUser;
import java.util.Optional;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Common options of the commands that change deliveries or zones. */
public final class AuthorOptions {
  @Option(
      names = "--reason",
      paramLabel = "TEXT",
      description =
          "Required: reason, stored with the operation and shown by \"why\" and \"status\".")
  private Optional<String> reason = Optional.empty();

  @Option(
      names = "--author",
      paramLabel = "NAME",
      description = "Author, stored with the operation (default: USER@HOST).")
  private Optional<String> author = Optional.empty();

  @Spec(Spec.Target.MIXEE)
  private CommandSpec command = CommandSpec.create();

  /**
   * Returns the reason.
   *
   * @throws ParameterException if there is none
   */
  public String reason() {
    return reason.orElseThrow(() ->
        new ParameterException(command.commandLine(), "Missing required option: '--reason=TEXT'"));
  }

  /** Returns the reason, or another text if nothing will be changed. */
  String reason(boolean dryRun) {
    return dryRun ? reason.orElse("dry run") : reason();
  }

  public String author() {
    return author.orElseGet(CurrentUser::name);
  }
}
