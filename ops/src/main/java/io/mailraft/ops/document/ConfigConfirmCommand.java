package io.mailraft.ops.document;

import io.mailraft.api.admin.ConfirmDocumentRequest;
import io.mailraft.api.admin.ConfirmDocumentResponse;
import io.mailraft.api.admin.DocumentsGrpc;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.command.AdminCommand;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

/** Confirms a version of the cluster document. */
@Command(
    name = "confirm",
    description = {
      "Keeps the version of the cluster document that was applied with \"config apply --confirm-within\".",
      "Exit status: 0; 1 if no version waits for its confirmation; 3 if the node cannot be reached."
    })
final class ConfigConfirmCommand extends AdminCommand implements Callable<Integer> {

  @Override
  public Integer call() throws AdminException {
    ConfirmDocumentResponse response =
        rpc(DocumentsGrpc.getConfirmDocumentMethod(), ConfirmDocumentRequest.getDefaultInstance());
    output(response, out -> out.println("Version " + response.getVersion() + " confirmed"));
    return 0;
  }
}
