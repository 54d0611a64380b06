package io.mailraft.ops.document;

import io.mailraft.api.admin.EffectiveSettingsRequest;
import io.mailraft.api.admin.EffectiveSettingsResponse;
import io.mailraft.api.admin.GetDocumentRequest;
import io.mailraft.api.admin.GetDocumentResponse;
import io.mailraft.api.client.AdminClient;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.ServerOptions;
import java.io.PrintWriter;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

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
final class ConfigGetCommand implements Callable<Integer> {
  // The standard options are not used, because --version means a version of the document here.
  @SuppressWarnings("unused")
  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this help message and exit.")
  private boolean help;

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

  @Mixin private ServerOptions options = new ServerOptions();
  @Spec private CommandSpec spec = CommandSpec.create();

  @Override
  public Integer call() throws AdminException {
    if (effective) {
      if (version.isPresent()) {
        throw new ParameterException(
            spec.commandLine(), "--version is for the cluster document; leave it out");
      }
      return printEffective();
    }
    if (!zone.isEmpty() || !domain.isEmpty()) {
      throw new ParameterException(
          spec.commandLine(), "DOMAIN and --zone need --effective, which prints settings in force");
    }
    long number = version.map(value -> DocumentChangeOptions.version(value, spec)).orElse(0L);
    GetDocumentResponse response;
    try (AdminClient client = options.client()) {
      response =
          client.document(
              GetDocumentRequest.newBuilder().setVersion(number).setWithVersion(true).build(),
              options.timeout());
    }
    PrintWriter out = spec.commandLine().getOut();
    if (options.json()) {
      out.println(ConsoleText.json(response));
    } else {
      out.print(response.getYaml());
      if (!response.getYaml().endsWith("\n")) {
        out.println();
      }
      out.flush();
    }
    return 0;
  }

  private int printEffective() throws AdminException {
    EffectiveSettingsResponse response;
    try (AdminClient client = options.client()) {
      response =
          client.effectiveSettings(
              EffectiveSettingsRequest.newBuilder().setDomain(domain).setZone(zone).build(),
              options.timeout());
    }
    PrintWriter out = spec.commandLine().getOut();
    if (options.json()) {
      out.println(ConsoleText.json(response));
      return 0;
    }
    // The value is last because lists can be long.
    ConsoleText.Table table = new ConsoleText.Table("KEY", "ORIGIN", "VALUE");
    response
        .getSettingsList()
        .forEach(setting -> table.row(setting.getKey(), setting.getOrigin(), setting.getValue()));
    table.print(out);
    return 0;
  }
}
