package io.mailraft.ops.document;

import io.mailraft.api.admin.TestReplyRequest;
import io.mailraft.api.admin.TestReplyResponse;
import io.mailraft.api.client.AdminClient;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.ServerOptions;
import io.mailraft.ops.command.VersionProvider;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Shows what the rules for refusals say about a reply. */
@Command(
    name = "test-reply",
    description = {
      "Prints the category and the action for a reply of a receiver, and the rule that decided.",
      "Example: mailraft config test-reply '552 5.2.2 Mailbox full' --host mx1.example.net",
      "Exit status: 0; 2 if the reply or the file is invalid; 3 if the node cannot be reached."
    },
    mixinStandardHelpOptions = true,
    versionProvider = VersionProvider.class)
final class ConfigTestReplyCommand implements Callable<Integer> {
  @Parameters(
      index = "0",
      paramLabel = "REPLY",
      description = "Reply with its code, as in the events or the log.")
  private String reply = "";

  @Option(
      names = "--host",
      paramLabel = "MX",
      defaultValue = "",
      description = "Name of the MX host, for rules that apply to some receivers only.")
  private String host = "";

  @Option(
      names = "--to",
      paramLabel = "ADDRESS",
      defaultValue = "",
      description = "Refused recipient. Its local part and domain are not read as words.")
  private String recipient = "";

  @Option(
      names = "--from",
      paramLabel = "ADDRESS",
      defaultValue = "",
      description = "Envelope sender. Its local part and domain are not read as words.")
  private String sender = "";

  @Option(
      names = {"-f", "--file"},
      paramLabel = "FILE",
      description = "Cluster document whose rules are tried (default: the current one).")
  private Optional<Path> file = Optional.empty();

  @Mixin private ServerOptions options = new ServerOptions();
  @Spec private CommandSpec spec = CommandSpec.create();

  @Override
  public Integer call() throws AdminException {
    TestReplyRequest request =
        TestReplyRequest.newBuilder()
            .setReply(reply)
            .setHost(host)
            .setRecipient(recipient)
            .setSender(sender)
            .setYaml(file.map(this::read).orElse(""))
            .build();
    TestReplyResponse response;
    try (AdminClient client = options.client()) {
      response = client.testReply(request, options.timeout());
    }
    PrintWriter out = spec.commandLine().getOut();
    if (options.json()) {
      out.println(ConsoleText.json(response));
    } else {
      out.println("category: " + response.getCategory());
      out.println("action:   " + response.getAction());
      out.println(ConsoleText.printable("rule:     " + response.getRule()));
      out.println(ConsoleText.printable("text:     " + response.getText()));
    }
    return 0;
  }

  private String read(Path path) {
    try {
      return Files.readString(path);
    } catch (IOException e) {
      throw new ParameterException(
          spec.commandLine(), "cannot read " + path + ": " + e.getMessage(), e);
    }
  }
}
