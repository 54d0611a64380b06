package io.mailraft.ops.document;

import io.mailraft.api.admin.DocumentsGrpc;
import io.mailraft.api.admin.EffectiveSettingsRequest;
import io.mailraft.api.admin.EffectiveSettingsResponse;
import io.mailraft.api.admin.GetDocumentRequest;
import io.mailraft.api.admin.GetDocumentResponse;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Prints the cluster document, or the settings in force. */
@Command(
    name = "get",
    description = {
      "Prints the cluster document as it was written. Its first key is the version, so that"
          + " \"config apply\" of the edited text replaces this version only.",
      "With --effective, prints the settings that are in force on the node instead, each with its"
          + " origin: file and line, environment variable, cluster document, or default. With DOMAIN,"
          + " prints those for mail to this domain.",
      "Exit status: 0, 1 if there is no such version, 3 if the node cannot be reached."
    })
final class ConfigGetCommand extends AdminCommand implements Callable<Integer> {
  @Option(
      names = "--version",
      paramLabel = "N",
      description = "Version to print (default: the current one).")
  private Optional<Long> version = Optional.empty();

  @Option(
      names = "--effective",
      description = "Print the settings in force on the node, with their origins.")
  private boolean effective;

  @Option(
      names = "--zone",
      paramLabel = "ZONE",
      description =
          "With --effective: the zone of the mail (default: default), or the only zone to print.")
  private String zone = "";

  @Parameters(
      arity = "0..1",
      paramLabel = "DOMAIN",
      description = "With --effective: print the settings for mail to this domain.")
  private String domain = "";

  @Override
  public Integer call() throws AdminException {
    if (effective) {
      if (version.isPresent()) {
        throw invalid("--version is for the cluster document; leave it out");
      }
      return printEffective();
    }
    if (!zone.isEmpty() || !domain.isEmpty()) {
      throw invalid("DOMAIN and --zone need --effective, which prints settings in force");
    }
    long number = version.map(value -> DocumentChangeOptions.version(value, this)).orElse(0L);
    GetDocumentResponse response =
        rpc(
            DocumentsGrpc.getGetDocumentMethod(),
            GetDocumentRequest.newBuilder().setVersion(number).setWithVersion(true).build());
    output(
        response,
        out -> {
          out.print(response.getYaml());
          if (!response.getYaml().endsWith("\n")) {
            out.println();
          }
          out.flush();
        });
    return 0;
  }

  private int printEffective() throws AdminException {
    EffectiveSettingsResponse response =
        rpc(
            DocumentsGrpc.getEffectiveSettingsMethod(),
            EffectiveSettingsRequest.newBuilder().setDomain(domain).setZone(zone).build());
    output(
        response,
        out -> {
          // The value is last because lists can be long.
          ConsoleText.Table table = new ConsoleText.Table("KEY", "ORIGIN", "VALUE");
          response
              .getSettingsList()
              .forEach(
                  setting -> table.row(setting.getKey(), setting.getOrigin(), setting.getValue()));
          table.print(out);
        });
    return 0;
  }
}
