package io.mailraft.ops.account;

import io.mailraft.api.admin.ClusterGrpc;
import io.mailraft.api.admin.QuotaRequest;
import io.mailraft.api.admin.QuotaResponse;
import io.mailraft.api.admin.QuotaUse;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Shows the use of quotas. */
@Command(
    name = "quota",
    description = {
      "Shows the use of quotas in their current minute, hour or day, for the whole cluster. Units"
          + " that nodes have reserved for the next second count as used.",
      "Exit status: 0, 1 if the account or domain is unknown, 2 if the name is invalid, 3 if the node cannot be"
          + " reached."
    })
public final class QuotaCommand extends AdminCommand implements Callable<Integer> {
  @Parameters(
      index = "0",
      paramLabel = "ACCOUNT|DOMAIN",
      arity = "0..1",
      defaultValue = "",
      description = "Account or sender domain (default: all quotas in use).")
  private String name = "";

  @Override
  public Integer call() throws AdminException {
    QuotaResponse response =
        rpc(ClusterGrpc.getQuotaMethod(), QuotaRequest.newBuilder().setName(name).build());
    output(
        response,
        out -> {
          if (response.getUsesCount() == 0) {
            out.println(
                name.isEmpty()
                    ? "No quota is in use."
                    : ConsoleText.printable(name) + " has no quota.");
            return;
          }
          ConsoleText.Table table =
              new ConsoleText.Table("SCOPE", "NAME", "UNIT", "USED", "LIMIT", "UNTIL");
          for (QuotaUse use : response.getUsesList()) {
            table.row(
                use.getScope(),
                use.getName(),
                use.getUnit() + "/" + use.getPeriod(),
                Long.toUnsignedString(use.getUsed()),
                Long.toUnsignedString(use.getLimit()),
                ConsoleText.time(use.getUntilMillis()));
          }
          table.print(out);
          if (response.getMore()) {
            out.println(
                "There are more quotas. To see one of them, add an account or a domain to the command.");
          }
        });
    return 0;
  }
}
