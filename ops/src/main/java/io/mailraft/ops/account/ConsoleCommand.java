package io.mailraft.ops.account;

import io.mailraft.api.admin.AccountsGrpc;
import io.mailraft.api.admin.CreateLoginRequest;
import io.mailraft.api.admin.CreateLoginResponse;
import io.mailraft.api.admin.EndSessionsRequest;
import io.mailraft.api.admin.EndSessionsResponse;
import io.mailraft.api.admin.ListSessionsRequest;
import io.mailraft.api.admin.ListSessionsResponse;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.ReasonOption;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Opens, lists and ends sessions of the web console. */
@Command(
    name = "console",
    description = {
      "Prints a link to the web console, and lists and ends its sessions.",
      "Exit status: 0; 1 if the node refuses the request; 2 if the input is invalid; 3 if the node cannot be reached."
    },
    synopsisSubcommandLabel = "COMMAND")
public final class ConsoleCommand extends AdminCommand {

  private ConsoleCommand() {}

  @Command(
      name = "login",
      description = {
        "Prints a link that opens the web console once, within ten minutes.",
        "Without ACCOUNT, the session is yours, with the role admin."
      })
  int login(
      @Parameters(
              index = "0",
              paramLabel = "ACCOUNT",
              arity = "0..1",
              description = "Account of the session.")
          Optional<String> name)
      throws AdminException {
    CreateLoginRequest request =
        CreateLoginRequest.newBuilder().setAccount(name.orElse("")).build();
    CreateLoginResponse login = rpc(AccountsGrpc.getCreateLoginMethod(), request);
    output(login, out -> out.println(login.getUrl()));
    return 0;
  }

  @Command(
      name = "logout",
      description = {
        "Ends sessions of the web console on all nodes, and deletes their unused links.",
        "Without ACCOUNT, it ends all sessions from \"mailraft console login\" without an account."
      })
  int logout(
      @Parameters(
              index = "0",
              paramLabel = "ACCOUNT",
              arity = "0..1",
              description = "Account of the sessions.")
          Optional<String> name,
      @Option(names = "--all", description = "End all sessions, with and without an account.")
          boolean all,
      @Option(
              names = "--session",
              paramLabel = "ID",
              description = "End only this session of \"mailraft console sessions\".")
          Optional<String> session,
      @Mixin ReasonOption reason)
      throws AdminException {
    EndSessionsRequest request =
        EndSessionsRequest.newBuilder()
            .setAccount(name.orElse(""))
            .setAll(all)
            .setId(session.orElse(""))
            .setReason(reason.text())
            .build();
    EndSessionsResponse ended = rpc(AccountsGrpc.getEndSessionsMethod(), request);
    output(
        ended,
        out -> {
          out.println("Sessions ended: " + ended.getSessions());
          out.println("Unused links deleted: " + ended.getLogins());
        });
    return 0;
  }

  @Command(
      name = "sessions",
      description = "Lists the open sessions of the web console, newest first.")
  int sessions() throws AdminException {
    ListSessionsResponse open =
        rpc(AccountsGrpc.getListSessionsMethod(), ListSessionsRequest.getDefaultInstance());
    output(
        open,
        out -> {
          ConsoleText.Table table =
              new ConsoleText.Table("ID", "USER", "SIGNED IN BY", "FROM", "SINCE", "UNTIL");
          open.getSessionsList()
              .forEach(session ->
                  table.row(
                      session.getId(),
                      session.getAccount(),
                      session.getMethod(),
                      session.getAddress(),
                      ConsoleText.time(session.getSinceMillis()),
                      ConsoleText.time(session.getUntilMillis())));
          table.print(out);
        });
    return 0;
  }
}
