package io.mailraft.ops.document;

import com.google.protobuf.ByteString;
import io.mailraft.api.admin.DiagnosticsGrpc;
import io.mailraft.api.admin.RewrittenAddress;
import io.mailraft.api.admin.RewrittenRecipient;
import io.mailraft.api.admin.TestRewritingRequest;
import io.mailraft.api.admin.TestRewritingResponse;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.runtime.file.FileErrors;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Shows what the rules that rewrite mail do to an address or a message. */
@Command(
    name = "test-rewriting",
    description = {
      "Prints what the rules in the section rewriting do to an address, or to a message. Sends"
          + " nothing.",
      "Example: mailraft config test-rewriting root@web01.internal -f cluster.yaml",
      "Example: mailraft config test-rewriting --message mail.eml --from ann@example.com --to"
          + " bob@example.org",
      "Exit status: 0; 2 if an address, the message or the document is invalid; 3 if the node cannot"
          + " be reached."
    })
final class ConfigTestRewritingCommand extends AdminCommand implements Callable<Integer> {
  @Parameters(
      index = "0",
      arity = "0..1",
      paramLabel = "ADDRESS",
      description = "Address in the envelope or in a header field.")
  private Optional<String> address = Optional.empty();

  @Option(
      names = "--message",
      paramLabel = "FILE",
      description = "Message with its header section, instead of an address.")
  private Optional<Path> message = Optional.empty();

  @Option(
      names = "--from",
      paramLabel = "ADDRESS",
      defaultValue = "",
      description = "Envelope sender of the message (default: the null sender).")
  private String sender = "";

  @Option(
      names = "--to",
      paramLabel = "ADDRESS",
      split = ",",
      description = "Recipients of the message.")
  private List<String> recipients = List.of();

  @Option(
      names = "--account",
      paramLabel = "NAME",
      defaultValue = "",
      description = "Account that sends the message.")
  private String account = "";

  @Option(
      names = {"-f", "--file"},
      paramLabel = "FILE",
      description = "Cluster document whose rules are tried (default: the current one).")
  private Optional<Path> file = Optional.empty();

  @Override
  public Integer call() throws AdminException {
    if (address.isPresent() == message.isPresent()) {
      throw invalid("give either an address, or --message with --from and --to");
    }
    TestRewritingRequest request =
        TestRewritingRequest.newBuilder()
            .setYaml(file.map(path -> read(path).toStringUtf8()).orElse(""))
            .setAddress(address.orElse(""))
            .setMessage(message.map(this::read).orElse(ByteString.EMPTY))
            .setSender(sender)
            .addAllRecipients(recipients)
            .setAccount(account)
            .build();
    TestRewritingResponse response = rpc(DiagnosticsGrpc.getTestRewritingMethod(), request);
    output(
        response,
        out -> {
          if (address.isPresent()) {
            address(out, response);
          } else {
            message(out, response);
          }
        });
    return 0;
  }

  private static void address(PrintWriter out, TestRewritingResponse response) {
    ConsoleText.Table table = new ConsoleText.Table("PLACE", "RESULT", "RULE");
    for (RewrittenAddress result : response.getAddressesList()) {
      table.row(
          result.getPlace(),
          result.getAddress(),
          result.getRule().isEmpty() ? "none" : result.getRule());
    }
    table.print(out);
    if (!response.getReturnedTo().isEmpty()) {
      out.println(ConsoleText.printable("bounces go to: " + response.getReturnedTo()));
    }
  }

  private static void message(PrintWriter out, TestRewritingResponse response) {
    out.println(ConsoleText.printable("sender: <" + response.getSender() + ">"));
    ConsoleText.Table table = new ConsoleText.Table("RECIPIENT", "ZONE", "MAIL FROM");
    for (RewrittenRecipient recipient : response.getRecipientsList()) {
      table.row(recipient.getAddress(), recipient.getZone(), "<" + recipient.getMailFrom() + ">");
    }
    table.print(out);
    out.println();
    response.getMessage().toStringUtf8().lines().map(ConsoleText::printable).forEach(out::println);
  }

  private ByteString read(Path path) {
    try {
      return ByteString.copyFrom(Files.readAllBytes(path));
    } catch (IOException e) {
      throw invalid("cannot read " + path + ": " + FileErrors.text(e), e);
    }
  }
}
