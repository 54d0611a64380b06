package io.mailraft.ops.document;

import io.mailraft.api.admin.ApplyDocumentRequest;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.runtime.file.FileErrors;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** Replaces the cluster document. */
@Command(
    name = "apply",
    description = {
      "Validates a cluster document, shows the difference to the current one, and applies it on all"
          + " nodes.",
      "If the document has the key \"version\", as printed by \"config get\", it replaces only that"
          + " version. If the cluster has a newer one, the command shows the difference and changes"
          + " nothing.",
      "Exit status: 0; 1 if the cluster has another version, if a removed zone still has mail, or if"
          + " the change needs --force; 2 if the document is invalid; 3 if the node cannot be reached."
    })
final class ConfigApplyCommand extends AdminCommand implements Callable<Integer> {
  /** More than a node accepts, so that the node can report its limit. */
  private static final int TEXT_BYTES_MAX = 8 << 20;

  private static final String STDIN = "-";

  @Option(
      names = {"-f", "--file"},
      paramLabel = "FILE",
      required = true,
      description = "The document, a YAML file; - reads standard input.")
  private String file = STDIN;

  @Mixin private DocumentChangeOptions change = new DocumentChangeOptions();

  @Override
  public Integer call() throws AdminException {
    ApplyDocumentRequest.Builder request =
        ApplyDocumentRequest.newBuilder()
            .setYaml(read())
            .setName(file.equals(STDIN) ? "stdin" : file);
    return change.apply(this, request, "");
  }

  private String read() {
    byte[] bytes;
    try (InputStream in = file.equals(STDIN) ? System.in : Files.newInputStream(Path.of(file))) {
      bytes = in.readNBytes(TEXT_BYTES_MAX + 1);
    } catch (NoSuchFileException e) {
      throw invalidFile("no such file", e);
    } catch (IOException e) {
      throw invalidFile("cannot be read: " + FileErrors.text(e), e);
    }
    if (bytes.length > TEXT_BYTES_MAX) {
      throw invalidFile("is too large for a cluster document", new IOException("too large"));
    }
    try {
      return StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
    } catch (CharacterCodingException e) {
      throw invalidFile("is not UTF-8 text", e);
    }
  }

  private ParameterException invalidFile(String problem, IOException cause) {
    return invalid(ConsoleText.printable(file) + ": " + ConsoleText.printable(problem), cause);
  }
}
