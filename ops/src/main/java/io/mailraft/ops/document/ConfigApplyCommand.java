package io.mailraft.ops.document;

import io.mailraft.api.admin.ApplyDocumentRequest;
import io.mailraft.api.admin.DocumentsGrpc;
import io.mailraft.api.admin.GetDocumentRequest;
import io.mailraft.api.admin.GetDocumentResponse;
import io.mailraft.api.client.AdminException;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.yaml.YamlEditor;
import io.mailraft.config.yaml.YamlPatch;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.runtime.file.FileErrors;
import io.mailraft.runtime.file.TextFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** Replaces the cluster document, or some of its keys. */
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
      description = "The document, a YAML file; - reads standard input.")
  private Optional<String> file = Optional.empty();

  @Option(
      names = "--patch",
      paramLabel = "YAML",
      description =
          "Changes only these keys of the current document, like '{zones: {default: {port: 587}}}'."
              + " The value null removes a key.")
  private Optional<String> patch = Optional.empty();

  @Mixin private DocumentChangeOptions change = new DocumentChangeOptions();

  @Override
  public Integer call() throws AdminException {
    if (file.isPresent() == patch.isPresent()) {
      throw invalid("give either --file or --patch");
    }
    return change.apply(
        this, file.isPresent() ? whole(file.get()) : patched(patch.orElseThrow()), "");
  }

  private ApplyDocumentRequest.Builder whole(String name) {
    return ApplyDocumentRequest.newBuilder()
        .setYaml(read(name))
        .setName(name.equals(STDIN) ? "stdin" : name);
  }

  private ApplyDocumentRequest.Builder patched(String text) throws AdminException {
    try {
      YamlPatch changes = YamlPatch.parse(text, "--patch");
      GetDocumentResponse current =
          rpc(DocumentsGrpc.getGetDocumentMethod(), GetDocumentRequest.getDefaultInstance());
      return ApplyDocumentRequest.newBuilder()
          .setYaml(changes.applyTo(YamlEditor.of(current.getYaml(), "cluster document")).text())
          .setExpectedVersion(current.getVersion());
    } catch (ConfigException e) {
      throw invalid(ConsoleText.printable(String.valueOf(e.getMessage())), e);
    }
  }

  private String read(String file) {
    byte[] bytes;
    try (InputStream in = file.equals(STDIN) ? System.in : Files.newInputStream(Path.of(file))) {
      bytes = in.readNBytes(TEXT_BYTES_MAX + 1);
    } catch (NoSuchFileException e) {
      throw invalidFile(file, "no such file", e);
    } catch (IOException e) {
      throw invalidFile(file, "cannot be read: " + FileErrors.text(e), e);
    }
    if (bytes.length > TEXT_BYTES_MAX) {
      throw invalidFile(file, "is too large for a cluster document", new IOException("too large"));
    }
    try {
      return TextFiles.of(bytes);
    } catch (TextFiles.NotTextException e) {
      throw invalid(ConsoleText.printable(file) + ": " + e.getMessage(), e);
    }
  }

  private ParameterException invalidFile(String file, String problem, IOException cause) {
    return invalid(ConsoleText.printable(file) + ": " + ConsoleText.printable(problem), cause);
  }
}
