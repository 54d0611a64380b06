package io.mailraft.ops.document;

import io.mailraft.api.admin.DiagnosticsGrpc;
import io.mailraft.api.admin.TestReplyRequest;
import io.mailraft.api.admin.TestReplyResponse;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Shows what the rules for refusals say about a reply. */
@Command(
    name = "test-reply",
    description = {
      "Prints the category and the action for a reply of a receiver, and the rule that decided.",
      "Example: mailraft config test-reply '552 5.2.2 Mailbox full' --host mx1.example.net",
      "Exit status: 0; 2 if the reply or the file is invalid; 3 if the node cannot be reached."
    })
final class ConfigTestReplyCommand extends AdminCommand implements Callable<Integer> {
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

  @Override
  public Integer call() throws AdminException {
    TestReplyRequest request =
        TestReplyRequest.newBuilder()
            .setReply(reply)
            .setHost(host)
            .setRecipient(recipient)
            .setSender(sender)
            .setYaml(file.map(this::readText).orElse(""))
            .build();
    TestReplyResponse response = rpc(DiagnosticsGrpc.getTestReplyMethod(), request);
    output(
        response,
        out -> {
          out.println("category: " + response.getCategory());
          out.println("action:   " + response.getAction());
          out.println(ConsoleText.printable("rule:     " + response.getRule()));
          out.println(ConsoleText.printable("text:     " + response.getText()));
        });
    return 0;
  }
}
