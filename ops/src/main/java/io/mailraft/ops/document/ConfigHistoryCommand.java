package io.mailraft.ops.document;

import io.mailraft.api.admin.DocumentHistoryRequest;
import io.mailraft.api.admin.DocumentHistoryResponse;
import io.mailraft.api.admin.DocumentVersion;
import io.mailraft.api.admin.DocumentsGrpc;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

/** Lists the versions of the cluster document. */
@Command(
    name = "history",
    description = {
      "Lists the stored versions of the cluster document, the newest first.",
      "Exit status: 0, 3 if the node cannot be reached."
    })
final class ConfigHistoryCommand extends AdminCommand implements Callable<Integer> {

  @Override
  public Integer call() throws AdminException {
    DocumentHistoryResponse response =
        rpc(DocumentsGrpc.getDocumentHistoryMethod(), DocumentHistoryRequest.getDefaultInstance());
    output(
        response,
        out -> {
          ConsoleText.Table table =
              new ConsoleText.Table("VERSION", "SET", "AUTHOR", "BYTES", "REASON");
          for (DocumentVersion version : response.getVersionsList()) {
            table.row(
                Long.toUnsignedString(version.getVersion()),
                ConsoleText.time(version.getTimeMillis()),
                version.getAuthor(),
                Long.toUnsignedString(version.getYamlBytes()),
                version.getComment());
          }
          table.print(out);
        });
    return 0;
  }
}
