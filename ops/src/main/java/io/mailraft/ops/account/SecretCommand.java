package io.mailraft.ops.account;

import com.google.protobuf.ByteString;
import io.mailraft.api.admin.ListSecretsRequest;
import io.mailraft.api.admin.ListSecretsResponse;
import io.mailraft.api.admin.RemoveSecretRequest;
import io.mailraft.api.admin.SecretInfo;
import io.mailraft.api.admin.SetSecretRequest;
import io.mailraft.api.client.AdminClient;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.ReasonOption;
import io.mailraft.ops.command.ServerOptions;
import io.mailraft.ops.command.Terminal;
import io.mailraft.ops.command.VersionProvider;
import java.io.Console;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Sets, lists and removes secrets of the cluster. */
@Command(
    name = "secret",
    description = {
      "Manages secrets of the cluster, such as passwords for relay hosts. The cluster document refers"
          + " to them by name. They are stored encrypted and never shown.",
      "Exit status: 0; 1 if the secret is unknown, or if the nodes have different secrets keys; 2 if"
          + " the input is invalid; 3 if the node cannot be reached."
    },
    mixinStandardHelpOptions = true,
    versionProvider = VersionProvider.class,
    synopsisSubcommandLabel = "COMMAND")
public final class SecretCommand {
  /** More than a node accepts, so that the node can report its limit. */
  private static final int BYTES_MAX = 100_000;

  @Spec private CommandSpec spec = CommandSpec.create();

  private SecretCommand() {}

  @Command(
      name = "set",
      description =
          "Creates or replaces a secret. Reads it from standard input, without the last line end; a"
              + " terminal does not show it.",
      mixinStandardHelpOptions = true,
      versionProvider = VersionProvider.class)
  int set(
      @Parameters(index = "0", paramLabel = "NAME", description = "Name of the secret.")
          String name,
      @Option(
              names = {"-f", "--file"},
              paramLabel = "FILE",
              description = "Reads the secret from a file, unchanged.")
          Optional<Path> file,
      @Mixin ServerOptions options)
      throws AdminException {
    ByteString value = file.isPresent() ? read(file.get()) : prompt(name);
    try (AdminClient client = options.client()) {
      var _ =
          client.keys(
              options.timeout(),
              keys ->
                  keys.setSecret(
                      SetSecretRequest.newBuilder().setName(name).setValue(value).build()));
    }
    spec.commandLine().getOut().println("Secret " + ConsoleText.printable(name) + " set.");
    return 0;
  }

  private ByteString read(Path file) {
    try (InputStream in = Files.newInputStream(file)) {
      return ByteString.copyFrom(in.readNBytes(BYTES_MAX));
    } catch (IOException e) {
      throw new ParameterException(spec.commandLine(), "cannot read " + file + ": " + e, e);
    }
  }

  private ByteString prompt(String name) {
    Optional<Console> terminal = Terminal.console();
    try {
      if (terminal.isPresent()) {
        char[] typed = terminal.get().readPassword("%s: ", name);
        if (typed == null) {
          return ByteString.EMPTY;
        }
        ByteString value =
            ByteString.copyFrom(StandardCharsets.UTF_8.encode(CharBuffer.wrap(typed)));
        Arrays.fill(typed, ' ');
        return value;
      }
      ByteString value = ByteString.copyFrom(System.in.readNBytes(BYTES_MAX));
      int end = value.size();
      end -= end > 0 && value.byteAt(end - 1) == '\n' ? 1 : 0;
      end -= end < value.size() && end > 0 && value.byteAt(end - 1) == '\r' ? 1 : 0;
      return value.substring(0, end);
    } catch (IOException e) {
      throw new ParameterException(spec.commandLine(), "cannot read standard input: " + e, e);
    }
  }

  @Command(
      name = "list",
      description = "Lists the names of all secrets, with the time of their last change.",
      mixinStandardHelpOptions = true,
      versionProvider = VersionProvider.class)
  int list(@Mixin ServerOptions options) throws AdminException {
    ListSecretsResponse.Builder all = ListSecretsResponse.newBuilder();
    try (AdminClient client = options.client()) {
      String after = "";
      boolean more = true;
      while (more) {
        ListSecretsRequest request = ListSecretsRequest.newBuilder().setAfter(after).build();
        ListSecretsResponse page =
            client.keys(options.timeout(), keys -> keys.listSecrets(request));
        all.addAllSecrets(page.getSecretsList());
        more = page.getMore();
        after = more ? page.getSecrets(page.getSecretsCount() - 1).getName() : "";
      }
    }
    PrintWriter out = spec.commandLine().getOut();
    if (options.json()) {
      out.println(ConsoleText.json(all.build()));
      return 0;
    }
    if (all.getSecretsCount() == 0) {
      out.println("There are no secrets.");
      return 0;
    }
    ConsoleText.Table table = new ConsoleText.Table("NAME", "CHANGED");
    for (SecretInfo secret : all.getSecretsList()) {
      table.row(secret.getName(), ConsoleText.time(secret.getChangedMillis()));
    }
    table.print(out);
    return 0;
  }

  @Command(
      name = "remove",
      description = "Deletes a secret.",
      mixinStandardHelpOptions = true,
      versionProvider = VersionProvider.class)
  int remove(
      @Parameters(index = "0", paramLabel = "NAME", description = "Name of the secret.")
          String name,
      @Mixin ReasonOption reason,
      @Mixin ServerOptions options)
      throws AdminException {
    RemoveSecretRequest request =
        RemoveSecretRequest.newBuilder().setName(name).setReason(reason.text()).build();
    try (AdminClient client = options.client()) {
      var _ = client.keys(options.timeout(), keys -> keys.removeSecret(request));
    }
    spec.commandLine().getOut().println("Secret " + ConsoleText.printable(name) + " removed.");
    return 0;
  }
}
