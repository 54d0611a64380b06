package io.mailraft.ops.document;

import io.mailraft.api.admin.DocumentHistoryResponse;
import io.mailraft.api.admin.DocumentVersion;
import io.mailraft.api.client.AdminClient;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.ServerOptions;
import io.mailraft.ops.command.VersionProvider;
import java.io.PrintWriter;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** Lists the versions of the cluster document. */
@Command(
    name = "history",
    description = {
      "Lists the stored versions of the cluster document, the newest first.",
      "Exit status: 0, 3 if the node cannot be reached."
    },
    mixinStandardHelpOptions = true,
    versionProvider = VersionProvider.class)
final class ConfigHistoryCommand implements Callable<Integer> {
  @Mixin private ServerOptions options = new ServerOptions();
  @Spec private CommandSpec spec = CommandSpec.create();

  @Override
  public Integer call() throws AdminException {
    DocumentHistoryResponse response;
    try (AdminClient client = options.client()) {
      response = client.documentHistory(options.timeout());
    }
    PrintWriter out = spec.commandLine().getOut();
    if (options.json()) {
      out.println(ConsoleText.json(response));
      return 0;
    }
    ConsoleText.Table table = new ConsoleText.Table("VERSION", "SET", "AUTHOR", "BYTES", "COMMENT");
    for (DocumentVersion version : response.getVersionsList()) {
      table.row(
          Long.toUnsignedString(version.getVersion()),
          ConsoleText.time(version.getStampMillis()),
          version.getAuthor(),
          Long.toUnsignedString(version.getYamlBytes()),
          version.getComment());
    }
    table.print(out);
    return 0;
  }
}
