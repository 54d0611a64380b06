package io.mailraft.ops.account;

import com.google.protobuf.ByteString;
import io.mailraft.api.admin.ListSecretsRequest;
import io.mailraft.api.admin.ListSecretsResponse;
import io.mailraft.api.admin.RemoveSecretRequest;
import io.mailraft.api.admin.RemoveSecretResponse;
import io.mailraft.api.admin.SecretInfo;
import io.mailraft.api.admin.SecretsGrpc;
import io.mailraft.api.admin.SetSecretRequest;
import io.mailraft.api.admin.SetSecretResponse;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.ReasonOption;
import io.mailraft.ops.command.Terminal;
import io.mailraft.runtime.file.FileErrors;
import io.mailraft.runtime.file.TextFiles;
import io.mailraft.runtime.shell.LocaleText;
import java.io.Console;
import java.io.IOException;
import java.io.InputStream;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Sets, lists and removes secrets of the cluster. */
@Command(
    name = "secret",
    description = {
      "Manages secrets of the cluster, such as passwords for relay hosts. The cluster document refers"
          + " to them by name. They are stored encrypted and never shown.",
      "Exit status: 0; 1 if the secret is unknown, or if the nodes have different secrets keys; 2 if"
          + " the input is invalid; 3 if the node cannot be reached."
    },
    synopsisSubcommandLabel = "COMMAND")
public final class SecretCommand extends AdminCommand {
  /** More than a node accepts, so that the node can report its limit. */
  private static final int BYTES_MAX = 100_000;

  private SecretCommand() {}

  @Command(
      name = "set",
      description =
          "Creates or replaces a secret. Reads it from standard input, without the last line end; a"
              + " terminal does not show it.")
  int set(
      @Parameters(index = "0", paramLabel = "NAME", description = "Name of the secret.")
          String name,
      @Option(
              names = {"-f", "--file"},
              paramLabel = "FILE",
              description =
                  "Reads the secret from a file: a text without its last line end, or binary data.")
          Optional<Path> file)
      throws AdminException {
    ByteString value = file.isPresent() ? read(file.get()) : prompt(name);
    SetSecretResponse set =
        rpc(
            SecretsGrpc.getSetSecretMethod(),
            SetSecretRequest.newBuilder().setName(name).setValue(value).build());
    output(set, out -> out.println("Secret " + ConsoleText.printable(name) + " set."));
    return 0;
  }

  private ByteString read(Path file) {
    try (InputStream in = Files.newInputStream(file)) {
      ByteString content = ByteString.copyFrom(in.readNBytes(BYTES_MAX));
      return content.isValidUtf8() ? withoutLineEnd(withoutMark(content)) : content;
    } catch (IOException e) {
      throw invalid("cannot read " + file + ": " + FileErrors.text(e), e);
    }
  }

  private static ByteString withoutMark(ByteString value) {
    ByteString mark = ByteString.copyFromUtf8(TextFiles.MARK);
    return value.startsWith(mark) ? value.substring(mark.size()) : value;
  }

  private static ByteString withoutLineEnd(ByteString value) {
    int end = value.size();
    end -= end > 0 && value.byteAt(end - 1) == '\n' ? 1 : 0;
    end -= end < value.size() && end > 0 && value.byteAt(end - 1) == '\r' ? 1 : 0;
    return value.substring(0, end);
  }

  private ByteString prompt(String name) {
    Optional<Console> terminal = Terminal.console();
    try {
      if (terminal.isPresent()) {
        char[] typed = terminal.get().readPassword("%s: ", name);
        if (typed == null) {
          return ByteString.EMPTY;
        }
        LocaleText.problem("the secret", CharBuffer.wrap(typed))
            .ifPresent(problem -> {
              throw invalid(problem);
            });
        ByteString value =
            ByteString.copyFrom(StandardCharsets.UTF_8.encode(CharBuffer.wrap(typed)));
        Arrays.fill(typed, ' ');
        return value;
      }
      return withoutLineEnd(withoutMark(ByteString.copyFrom(System.in.readNBytes(BYTES_MAX))));
    } catch (IOException e) {
      throw invalid("cannot read standard input: " + FileErrors.text(e), e);
    }
  }

  @Command(
      name = "list",
      description = "Lists the names of all secrets, with the time of their last change.")
  int list() throws AdminException {
    ListSecretsResponse.Builder all = ListSecretsResponse.newBuilder();
    String cursor = "";
    do {
      ListSecretsRequest request = ListSecretsRequest.newBuilder().setCursor(cursor).build();
      ListSecretsResponse page = rpc(SecretsGrpc.getListSecretsMethod(), request);
      all.addAllSecrets(page.getSecretsList());
      cursor = page.getNext();
    } while (!cursor.isEmpty());
    output(
        all.build(),
        out -> {
          if (all.getSecretsCount() == 0) {
            out.println("There are no secrets.");
            return;
          }
          ConsoleText.Table table = new ConsoleText.Table("NAME", "CHANGED");
          for (SecretInfo secret : all.getSecretsList()) {
            table.row(secret.getName(), ConsoleText.time(secret.getChangedMillis()));
          }
          table.print(out);
        });
    return 0;
  }

  @Command(name = "remove", description = "Deletes a secret.")
  int remove(
      @Parameters(index = "0", paramLabel = "NAME", description = "Name of the secret.")
          String name,
      @Mixin ReasonOption reason)
      throws AdminException {
    RemoveSecretRequest request =
        RemoveSecretRequest.newBuilder().setName(name).setReason(reason.text()).build();
    RemoveSecretResponse removed = rpc(SecretsGrpc.getRemoveSecretMethod(), request);
    output(removed, out -> out.println("Secret " + ConsoleText.printable(name) + " removed."));
    return 0;
  }
}
