package io.mailraft.ops.document;

import io.mailraft.api.admin.ApplyDocumentRequest;
import io.mailraft.api.admin.DocumentsGrpc;
import io.mailraft.api.admin.GetDocumentRequest;
import io.mailraft.api.admin.GetDocumentResponse;
import io.mailraft.api.client.AdminException;
import io.mailraft.api.client.AdminRefusedException;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.ExitStatus;
import io.mailraft.ops.command.Terminal;
import io.mailraft.runtime.shell.ShellCommand;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Edits the cluster document in the editor of the operator. */
@Command(
    name = "edit",
    description = {
      "Opens the cluster document with its comments in $VISUAL or $EDITOR, shows the difference, and"
          + " applies it on all nodes. On a terminal, it asks first.",
      "If somebody else changes the document meanwhile, nothing is applied. An edit that was not"
          + " applied is kept in a file, which the command names.",
      "Exit status: 0; 1 if the edit was not applied; 2 if the document is invalid; 3 if the node"
          + " cannot be reached."
    })
final class ConfigEditCommand extends AdminCommand implements Callable<Integer> {
  @Mixin private DocumentChangeOptions change = new DocumentChangeOptions();

  /** Whether the file has changes that the cluster does not have. */
  private boolean isUnsaved;

  @Override
  public Integer call() throws AdminException, IOException, InterruptedException {
    Terminal terminal = Terminal.open(err());
    Optional<String> editor =
        Stream.of("VISUAL", "EDITOR")
            .flatMap(name -> Stream.ofNullable(System.getenv(name)))
            .filter(text -> !text.isBlank())
            .findFirst();
    if (editor.isEmpty() && !terminal.exists()) {
      throw invalid(
          "there is no terminal for an editor; in scripts, use \"mailraft config get\" and"
              + " \"mailraft config apply\"");
    }
    GetDocumentResponse current =
        rpc(
            DocumentsGrpc.getGetDocumentMethod(),
            GetDocumentRequest.newBuilder().setWithVersion(true).build());
    // Only this user can read the file.
    Path file = Files.createTempFile("mailraft-cluster-", ".yaml");
    Files.writeString(file, current.getYaml());
    try {
      return edit(editor.orElse("\"$(command -v editor || echo vi)\""), file, current, terminal);
    } finally {
      if (isUnsaved) {
        err()
            .println(
                "Your edit is not applied. To apply it: "
                    + ShellCommand.of("mailraft config apply -f %s", file));
      } else {
        Files.deleteIfExists(file);
      }
    }
  }

  private int edit(String editor, Path file, GetDocumentResponse current, Terminal terminal)
      throws AdminException, IOException, InterruptedException {
    while (true) {
      // The variable can contain options, like "code --wait".
      int status =
          new ProcessBuilder("/bin/sh", "-c", editor + " \"$1\"", "editor", file.toString())
              .inheritIO()
              .start()
              .waitFor();
      isUnsaved =
          !Arrays.equals(
              Files.readAllBytes(file), current.getYaml().getBytes(StandardCharsets.UTF_8));
      if (status != 0) {
        err().println("mailraft: the editor has failed with status " + status + "; check $EDITOR");
        return ExitStatus.FAILED;
      }
      if (!isUnsaved) {
        err().println("No change: the document equals version " + current.getVersion());
        return 0;
      }
      ApplyDocumentRequest.Builder request =
          ApplyDocumentRequest.newBuilder()
              .setYaml(readText(file))
              .setName(file.toString())
              .setExpectedVersion(current.getVersion());
      try {
        if (terminal.exists() && !change.isDryRun()) {
          change.preview(this, request.clone());
          if (!terminal.confirms("Apply this change?")) {
            return ExitStatus.FAILED;
          }
        }
        int result = change.apply(this, request, "");
        isUnsaved = change.isDryRun();
        return result;
      } catch (AdminRefusedException e) {
        err().println(ConsoleText.printableLines(String.valueOf(e.getMessage())));
        if (e.reason() != AdminRefusedException.Reason.INPUT) {
          return ExitStatus.FAILED;
        }
        if (!terminal.confirms("Edit it again?")) {
          return ExitStatus.USAGE;
        }
      }
    }
  }
}
