package io.mailraft.ops.account;

import io.mailraft.api.admin.ChangeDomainRequest;
import io.mailraft.api.admin.DkimKeyInfo;
import io.mailraft.api.admin.DomainInfo;
import io.mailraft.api.admin.DomainsGrpc;
import io.mailraft.api.admin.GetDomainRequest;
import io.mailraft.api.admin.ListDomainsRequest;
import io.mailraft.api.admin.ListDomainsResponse;
import io.mailraft.api.admin.RemoveDomainRequest;
import io.mailraft.api.admin.RemoveDomainResponse;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.ReasonOption;
import io.mailraft.runtime.shell.ShellCommand;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Manages the sender domains of the cluster. */
@Command(
    name = "domain",
    description = {
      "Manages sender domains: their owners, and the DNS records that they need. A domain includes its subdomains.",
      "Exit status: 0; 1 if the domain or account is unknown, or a check failed; 2 if the input is invalid; 3 if the node cannot be reached."
    },
    synopsisSubcommandLabel = "COMMAND",
    subcommands = CheckCommand.class)
public final class DomainCommand extends AdminCommand {
  /** Format level of the release that knows single owners, versions and the option to share. */
  private static final int OWNER_CHANGES_LEVEL = 2;

  private DomainCommand() {}

  /** The domain that a command prints. */
  static final class Target {
    @Parameters(index = "0", paramLabel = "DOMAIN", description = "Domain of the senders.")
    private String name = "";

    @Option(names = "--zone-file", description = "Print only the DNS records, as a zone file.")
    private boolean zoneFile;
  }

  /** Settings of a domain. Those that are not given change nothing. */
  static final class Settings {
    @Option(
        names = "--account",
        paramLabel = "NAME",
        split = ",",
        description =
            "All accounts that own the domain; '*' for every account, '' for only the operator. A new subdomain has the owners of its parent by default.")
    private @Nullable List<String> accounts;

    @Option(
        names = "--share",
        description =
            "Let a new owner use a domain that another account keeps, or a subdomain of such a domain. It can then send and sign mail in the name of that account.")
    private boolean share;

    @Option(
        names = "--return-path-domain",
        paramLabel = "SUBDOMAIN",
        description =
            "Domain of its signed return paths; '' for reports.domain. If the cluster document has reports, the default is bounces.DOMAIN.")
    private Optional<String> returnPathDomain = Optional.empty();

    ChangeDomainRequest.Builder request(Target domain, ReasonOption reason) {
      ChangeDomainRequest.Builder request =
          ChangeDomainRequest.newBuilder()
              .setName(domain.name)
              .setShare(share)
              .setReason(reason.text());
      if (accounts != null) {
        request.getOwnersBuilder().addAllAccounts(AccountOptions.withoutEmpty(accounts));
      }
      returnPathDomain.ifPresent(request::setReturnPathDomain);
      return request;
    }
  }

  /** Changes of single owners. */
  static final class Owners {
    @Option(
        names = "--add-account",
        paramLabel = "NAME",
        split = ",",
        description = "Accounts that become owners. The other owners stay.")
    private List<String> added = new ArrayList<>();

    @Option(
        names = "--remove-account",
        paramLabel = "NAME",
        split = ",",
        description = "Accounts that lose the domain. Without owners, it belongs to the operator.")
    private List<String> removed = new ArrayList<>();
  }

  @Command(
      name = "add",
      description = {
        "Adds a domain with a DKIM key, and prints all DNS records that it needs. It can be repeated, and never removes an owner.",
        "Example: mailraft domain add shop.example --account shop"
      })
  int add(@Mixin Target domain, @Mixin Settings settings, @Mixin ReasonOption reason)
      throws AdminException {
    return print(
        domain, rpc(DomainsGrpc.getAddDomainMethod(), settings.request(domain, reason).build()));
  }

  @Command(
      name = "set",
      description = {
        "Changes the owners of a domain, or its domain for return paths. Open mail of an owner who loses the domain fails.",
        "Example: mailraft domain set shop.example --add-account blog --share"
      })
  int set(
      @Mixin Target domain,
      @Mixin Settings settings,
      @Mixin Owners owners,
      @Mixin ReasonOption reason)
      throws AdminException {
    ChangeDomainRequest.Builder request =
        settings
            .request(domain, reason)
            .addAllAddOwners(owners.added)
            .addAllRemoveOwners(owners.removed);
    if (!owners.added.isEmpty() || !owners.removed.isEmpty()) {
      requireNode(OWNER_CHANGES_LEVEL, "would ignore --add-account and --remove-account");
    } else if (request.hasOwners()) {
      DomainInfo present = get(domain);
      request.setVersion(present.getVersion());
      if (!request.getShare()
          && present.getAccountsCount() > 0
          && !present.getAccountsList().containsAll(request.getOwners().getAccountsList())) {
        requireNode(OWNER_CHANGES_LEVEL, "could share the domain without --share");
      }
    }
    return print(domain, rpc(DomainsGrpc.getSetDomainMethod(), request.build()));
  }

  private DomainInfo get(Target domain) throws AdminException {
    return rpc(
        DomainsGrpc.getGetDomainMethod(),
        GetDomainRequest.newBuilder().setName(domain.name).build());
  }

  @Command(
      name = "show",
      description =
          "Shows a domain with its DKIM keys, and which of its DNS records are published.")
  int show(@Mixin Target domain) throws AdminException {
    return print(domain, get(domain));
  }

  private int print(Target target, DomainInfo domain) {
    output(
        domain,
        out -> {
          if (target.zoneFile) {
            domain.getZoneFile().lines().map(ConsoleText::printable).forEach(out::println);
            return;
          }
          printTable(List.of(domain), out);
          if (domain.getRecordsCount() > 0) {
            out.println();
            ConsoleText.Table records =
                new ConsoleText.Table("RECORD", "STATUS", "TYPE", "NAME", "VALUE");
            domain
                .getRecordsList()
                .forEach(record ->
                    records.row(
                        record.getPurpose(),
                        record.getStatus(),
                        record.getType(),
                        record.getName(),
                        (record.getPriority() > 0 ? record.getPriority() + " " : "")
                            + record.getValue()));
            records.print(out);
          }
          if (domain.getRecordsList().stream()
              .anyMatch(record -> !record.getStatus().equals("published"))) {
            out.println(
                "\nPublish the missing records, then run: "
                    + ShellCommand.of("mailraft domain check %s", domain.getName()));
          }
          if (domain.getRecordsList().stream()
              .anyMatch(record -> List.of("differs", "unknown").contains(record.getStatus()))) {
            out.println(
                "A name can have only one SPF or DMARC record, and an MX record takes all its mail. Compare the others with what is published.");
          }
        });
    notices(domain.getNoticesList());
    return 0;
  }

  private static void printTable(List<DomainInfo> domains, PrintWriter out) {
    ConsoleText.Table table =
        new ConsoleText.Table("DOMAIN", "STATE", "OWNERS", "RETURN PATHS", "DKIM KEYS");
    for (DomainInfo domain : domains) {
      String nobody = domain.getState().equals("active") ? "(operator)" : "-";
      String own = domain.getReturnPathDomain() + (domain.getReturnPathInUse() ? "" : " (waiting)");
      table.row(
          domain.getName(),
          domain.getState(),
          domain.getAccountsCount() == 0 ? nobody : String.join(", ", domain.getAccountsList()),
          domain.getReturnPathDomain().isEmpty() ? "default" : own,
          domain.getKeysCount() == 0
              ? "none"
              : domain.getKeysList().stream()
                  .map(DomainCommand::describe)
                  .collect(Collectors.joining(", ")));
    }
    table.print(out);
  }

  private static String describe(DkimKeyInfo key) {
    boolean doubtful =
        key.getState().equals("signing") && !List.of("", "visible").contains(key.getRecordCheck());
    return key.getSelector()
        + " ("
        + key.getState()
        + (doubtful ? "; record: " + key.getRecordCheck() : "")
        + ")";
  }

  @Command(
      name = "list",
      description = "Lists the domains, also the pending ones that an account has not proved yet.")
  int list(
      @Option(
              names = "--account",
              paramLabel = "NAME",
              defaultValue = "",
              description = "Only the domains of this account.")
          String account)
      throws AdminException {
    ListDomainsResponse.Builder all = ListDomainsResponse.newBuilder();
    do {
      ListDomainsResponse page =
          rpc(
              DomainsGrpc.getListDomainsMethod(),
              ListDomainsRequest.newBuilder().setAccount(account).setCursor(all.getNext()).build());
      all.addAllDomains(page.getDomainsList()).setNext(page.getNext());
    } while (!all.getNext().isEmpty());
    output(
        all,
        out -> {
          if (all.getDomainsCount() == 0) {
            out.println("There are no domains. To sign mail, add one: mailraft domain add DOMAIN");
          } else {
            printTable(all.getDomainsList(), out);
          }
        });
    return 0;
  }

  @Command(
      name = "remove",
      description =
          "Removes a domain with its DKIM keys. No account can send from it until it is added again. Its open mail leaves unsigned.")
  int remove(
      @Parameters(index = "0", paramLabel = "DOMAIN", description = "Domain of the senders.")
          String name,
      @Option(
              names = "--release",
              description =
                  "Make the name free for the owners of its parent, or for accounts without own domains.")
          boolean release,
      @Mixin ReasonOption reason)
      throws AdminException {
    RemoveDomainResponse removed =
        rpc(
            DomainsGrpc.getRemoveDomainMethod(),
            RemoveDomainRequest.newBuilder()
                .setName(name)
                .setRelease(release)
                .setReason(reason.text())
                .build());
    output(removed, out -> out.println(ConsoleText.printable("removed " + name)));
    notices(removed.getNoticesList());
    return 0;
  }
}
