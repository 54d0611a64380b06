package io.mailraft.ops.document;

import io.mailraft.api.admin.ApplyDocumentRequest;
import io.mailraft.api.admin.GetDocumentRequest;
import io.mailraft.api.admin.GetDocumentResponse;
import io.mailraft.api.client.AdminClient;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.command.VersionProvider;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Restores an earlier version of the cluster document. */
@Command(
    name = "rollback",
    description = {
      "Applies an earlier version of the cluster document as a new version. The versions in between"
          + " stay in the history.",
      "Exit status: 0; 1 if there is no such version, if the document was changed meanwhile, or if"
          + " a removed zone still has mail; 2 if the document is no longer valid; 3 if the node"
          + " cannot be reached."
    },
    mixinStandardHelpOptions = true,
    versionProvider = VersionProvider.class)
final class ConfigRollbackCommand implements Callable<Integer> {
  @Parameters(paramLabel = "N", description = "Version, as listed by \"config history\".")
  private long version;

  @Mixin private DocumentChangeOptions change = new DocumentChangeOptions();
  @Spec private CommandSpec spec = CommandSpec.create();

  @Override
  public Integer call() throws AdminException {
    long number = DocumentChangeOptions.version(version, spec);
    Duration timeout = change.server().timeout();
    try (AdminClient client = change.server().client()) {
      GetDocumentResponse restored = client.document(documentRequest(number), timeout);
      GetDocumentResponse current = client.document(documentRequest(0), timeout);
      return change.apply(
          client,
          ApplyDocumentRequest.newBuilder()
              .setYaml(restored.getYaml())
              .setName("version " + number)
              .setExpectedVersion(current.getVersion()),
          "rollback to version " + number,
          spec);
    }
  }

  private static GetDocumentRequest documentRequest(long version) {
    return GetDocumentRequest.newBuilder().setVersion(version).build();
  }
}
