package io.mailraft.ops.document;

import io.mailraft.api.admin.ApplyDocumentRequest;
import io.mailraft.api.admin.DocumentsGrpc;
import io.mailraft.api.admin.GetDocumentRequest;
import io.mailraft.api.admin.GetDocumentResponse;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.command.AdminCommand;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Restores an earlier version of the cluster document. */
@Command(
    name = "rollback",
    description = {
      "Applies an earlier version of the cluster document as a new version. The versions in between"
          + " stay in the history.",
      "Exit status: 0; 1 if there is no such version, if the document was changed meanwhile, or if"
          + " a removed zone still has mail; 2 if the document is no longer valid; 3 if the node"
          + " cannot be reached."
    })
final class ConfigRollbackCommand extends AdminCommand implements Callable<Integer> {
  @Parameters(paramLabel = "N", description = "Version, as listed by \"config history\".")
  private long version;

  @Mixin private DocumentChangeOptions change = new DocumentChangeOptions();

  @Override
  public Integer call() throws AdminException {
    long number = DocumentChangeOptions.version(version, this);
    GetDocumentResponse restored =
        rpc(DocumentsGrpc.getGetDocumentMethod(), documentRequest(number));
    GetDocumentResponse current = rpc(DocumentsGrpc.getGetDocumentMethod(), documentRequest(0));
    return change.apply(
        this,
        ApplyDocumentRequest.newBuilder()
            .setYaml(restored.getYaml())
            .setName("version " + number)
            .setExpectedVersion(current.getVersion()),
        "rollback to version " + number);
  }

  private static GetDocumentRequest documentRequest(long version) {
    return GetDocumentRequest.newBuilder().setVersion(version).build();
  }
}
