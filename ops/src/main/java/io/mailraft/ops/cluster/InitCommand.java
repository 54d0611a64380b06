package io.mailraft.ops.cluster;

import io.mailraft.ops.command.BaseCommand;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.ExitStatus;
import io.mailraft.runtime.file.FileErrors;
import io.mailraft.runtime.shell.ShellCommand;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Creates the settings of a new node. */
@Command(
    name = "init",
    description = {
      "Writes DIR/mailraft.yaml with comments. The node works without changes: start it with"
          + " \"mailraft start -d DIR\".",
      "Exit status: 0, 1 if the file exists or cannot be written."
    })
public final class InitCommand extends BaseCommand implements Callable<Integer> {
  private static final String FILE = "mailraft.yaml";

  @Parameters(paramLabel = "DIR", description = "Directory of the node; created if missing.")
  private Path directory = Path.of("");

  @Override
  public Integer call() {
    Path file = directory.resolve(FILE);
    try (InputStream template = InitCommand.class.getResourceAsStream(FILE)) {
      if (template == null) {
        throw new IOException(FILE + " is missing from this build");
      }
      boolean isNew = Files.notExists(directory);
      Files.createDirectories(directory);
      Files.copy(template, file);
      // Commands run with a umask for secrets. These are none, and node.user must read them.
      if (isNew) {
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
      }
      Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
    } catch (FileAlreadyExistsException e) {
      return failed(e.getFile() + " exists already; nothing was changed");
    } catch (IOException e) {
      return failed("cannot write " + file + ": " + FileErrors.text(e));
    }
    PrintWriter out = out();
    out.println("created " + file);
    out.println("start the node with: " + ShellCommand.of("mailraft start -d %s", directory));
    out.println(
        "for ports with TLS, a sender domain and a key: "
            + ShellCommand.of("mailraft setup -d %s", directory));
    return 0;
  }

  private int failed(String reason) {
    err().println("mailraft: " + ConsoleText.printable(reason));
    return ExitStatus.FAILED;
  }
}
