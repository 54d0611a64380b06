package io.mailraft.ops.document;

import io.mailraft.api.admin.DiagnosticsGrpc;
import io.mailraft.api.admin.FunctionDecision;
import io.mailraft.api.admin.TestScriptRequest;
import io.mailraft.api.admin.TestScriptResponse;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Runs a script for one message, without sending it. */
@Command(
    name = "test-script",
    description = {
      "Runs the functions of a script for one message, and prints their decisions and the changed"
          + " message. Nothing is sent.",
      "Example: mailraft config test-script policy.js --message mail.eml --to ada@example.net",
      "Exit status: 0; 2 if the script or the message is invalid; 3 if the node cannot be reached."
    })
final class ConfigTestScriptCommand extends AdminCommand implements Callable<Integer> {
  @Parameters(index = "0", paramLabel = "SCRIPT", description = "File with the JavaScript code.")
  private Path script = Path.of("");

  @Option(
      names = "--message",
      paramLabel = "FILE",
      description = "Message whose header section the script gets (default: a short sample).")
  private Optional<Path> message = Optional.empty();

  @Option(
      names = "--from",
      paramLabel = "ADDRESS",
      defaultValue = "ann@example.com",
      description = "Envelope sender (default: ${DEFAULT-VALUE}).")
  private String from = "";

  @Option(
      names = "--to",
      paramLabel = "ADDRESS",
      defaultValue = "ada@example.net",
      description = "Recipient; can be repeated (default: ${DEFAULT-VALUE}).")
  private List<String> to = List.of();

  @Option(
      names = "--account",
      paramLabel = "NAME",
      defaultValue = "",
      description = "Account of the client (default: none).")
  private String account = "";

  @Option(
      names = "--client",
      paramLabel = "IP",
      defaultValue = "127.0.0.1",
      description = "Address of the client (default: ${DEFAULT-VALUE}).")
  private String address = "";

  @Override
  public Integer call() throws AdminException {
    TestScriptRequest request =
        TestScriptRequest.newBuilder()
            .setName(script.toString())
            .setCode(readText(script))
            .setSender(from)
            .addAllRecipients(to)
            .setAccount(account)
            .setAddress(address)
            .setHeaders(
                message
                    .map(file -> headers(readText(file)))
                    .orElseGet(() ->
                        "From: <%s>\nTo: <%s>\nSubject: Test\nMIME-Version: 1.0\n"
                            .formatted(from, to.getFirst())))
            .build();
    TestScriptResponse response = rpc(DiagnosticsGrpc.getTestScriptMethod(), request);
    output(
        response,
        out -> {
          for (FunctionDecision decision : response.getDecisionsList()) {
            out.println(
                ConsoleText.printable(decision.getFunction() + ": " + decision.getDecision()));
          }
          out.println();
          out.println(ConsoleText.printable("sender:     " + response.getSender()));
          out.println(
              ConsoleText.printable(
                  "recipients: " + String.join(", ", response.getRecipientsList())));
          out.println();
          response.getHeaders().lines().map(ConsoleText::printable).forEach(out::println);
        });
    return 0;
  }

  /** Returns the header section of a message. */
  private static String headers(String content) {
    return content.replace("\r\n", "\n").split("\n\n", 2)[0];
  }
}
