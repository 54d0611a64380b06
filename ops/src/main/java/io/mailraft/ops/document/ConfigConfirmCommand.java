package io.mailraft.ops.document;

import io.mailraft.api.admin.ConfirmDocumentRequest;
import io.mailraft.api.admin.ConfirmDocumentResponse;
import io.mailraft.api.admin.DocumentsGrpc;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ExitStatus;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Confirms a version of the cluster document. */
@Command(
    name = "confirm",
    description = {
      "Keeps the version of the cluster document that was applied with \"config apply --confirm-within\".",
      "Exit status: 0; 1 if no version waits for its confirmation, or another one than N; 3 if the node cannot be reached."
    })
final class ConfigConfirmCommand extends AdminCommand implements Callable<Integer> {
  @Parameters(
      arity = "0..1",
      paramLabel = "N",
      description = "Confirm only this version, and not a later one of somebody else.")
  private Optional<Long> version = Optional.empty();

  @Override
  public Integer call() throws AdminException {
    long number = version.map(value -> DocumentChangeOptions.version(value, this)).orElse(0L);
    ConfirmDocumentResponse response =
        rpc(
            DocumentsGrpc.getConfirmDocumentMethod(),
            ConfirmDocumentRequest.newBuilder().setVersion(number).build());
    if (number != 0 && response.getVersion() != number) {
      err()
          .printf(
              "mailraft: the node has an older release, and has confirmed version %d instead of %d; check it with \"mailraft config history\"%n",
              response.getVersion(), number);
      return ExitStatus.FAILED;
    }
    output(response, out -> out.println("Version " + response.getVersion() + " confirmed"));
    return 0;
  }
}
