package io.mailraft.ops.document;

import io.mailraft.api.admin.ConfirmDocumentResponse;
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

/** Confirms a version of the cluster document. */
@Command(
    name = "confirm",
    description = {
      "Keeps the version of the cluster document that was applied with \"config apply --confirm\".",
      "Exit status: 0; 1 if no version waits for its confirmation; 3 if the node cannot be reached."
    },
    mixinStandardHelpOptions = true,
    versionProvider = VersionProvider.class)
final class ConfigConfirmCommand implements Callable<Integer> {
  @Mixin private ServerOptions options = new ServerOptions();
  @Spec private CommandSpec spec = CommandSpec.create();

  @Override
  public Integer call() throws AdminException {
    ConfirmDocumentResponse response;
    try (AdminClient client = options.client()) {
      response = client.confirmDocument(options.timeout());
    }
    PrintWriter out = spec.commandLine().getOut();
    out.println(
        options.json()
            ? ConsoleText.json(response)
            : "Version " + response.getVersion() + " confirmed");
    return 0;
  }
}
