package io.mailraft.ops.account;

import io.mailraft.api.admin.AccountInfo;
import io.mailraft.api.admin.AccountsGrpc;
import io.mailraft.api.admin.AddKeyRequest;
import io.mailraft.api.admin.AddKeyResponse;
import io.mailraft.api.admin.GetAccountRequest;
import io.mailraft.api.admin.ImportAccountsRequest;
import io.mailraft.api.admin.ImportAccountsResponse;
import io.mailraft.api.admin.KeyInfo;
import io.mailraft.api.admin.ListAccountsRequest;
import io.mailraft.api.admin.ListAccountsResponse;
import io.mailraft.api.admin.RemoveAccountRequest;
import io.mailraft.api.admin.RemoveAccountResponse;
import io.mailraft.api.admin.RemoveKeyRequest;
import io.mailraft.api.admin.RemoveKeyResponse;
import io.mailraft.api.admin.Role;
import io.mailraft.api.admin.SetAccountRequest;
import io.mailraft.api.admin.UpdateAccountRequest;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.account.AccountOptions.AccountRole;
import io.mailraft.ops.account.AccountOptions.Expiry;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.ReasonOption;
import io.mailraft.ops.command.Terminal;
import io.mailraft.runtime.file.FileErrors;
import io.mailraft.runtime.file.TextFiles;
import io.mailraft.runtime.flow.Priority;
import io.mailraft.runtime.shell.LocaleText;
import io.mailraft.runtime.shell.ShellCommand;
import java.io.Console;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Manages the accounts of the cluster. */
@Command(
    name = "account",
    description = {
      "Manages accounts and API keys. All nodes use a change within a second.",
      "The commands do not change a users file (access.usersFile). \"import\" copies its accounts"
          + " to the cluster.",
      "Exit status: 0; 1 if the account or key is unknown or exists already; 2 if the input is"
          + " invalid; 3 if the node cannot be reached."
    },
    synopsisSubcommandLabel = "COMMAND",
    subcommands = AccountCommand.KeyCommand.class)
public final class AccountCommand extends AdminCommand {
  /** Format level of the nodes that change only what a request names. */
  private static final int LEVEL = 2;

  private AccountCommand() {}

  @Command(
      name = "add",
      description = {
        "Creates an account. Prompts for its password, or reads the first line of standard input.",
        "Examples: mailraft account add --generate --domain shop.example shop",
        "          mailraft account add --role operate ann"
      })
  int add(
      @Parameters(index = "0", paramLabel = "NAME", description = "Name of the account.")
          String name,
      @Mixin AccountOptions account,
      @Option(
              names = "--generate",
              description =
                  "Create an API key instead of a password, and print it once, as SMTP and HTTP"
                      + " clients send it, with commands to try it. The key can only send, unless --role is given.")
          boolean generate,
      @Option(
              names = "--domain",
              paramLabel = "DOMAIN",
              split = ",",
              description =
                  "Make the account an owner of this domain and its subdomains. It can then send only from its own domains. A new domain gets a DKIM key. Repeatable.")
          @Nullable List<String> domains,
      @Option(
              names = "--share",
              description =
                  "Accept a domain that another account owns, or a subdomain of such a domain. The new account can then send and sign mail in the name of that account.")
          boolean share,
      @Mixin ReasonOption reason)
      throws AdminException {
    if (!share && !AccountOptions.withoutEmpty(domains).isEmpty()) {
      requireNode(LEVEL, "would share a domain of another account without asking");
    }
    SetAccountRequest request =
        SetAccountRequest.newBuilder()
            .setAccount(
                account
                    .values()
                    .setName(name)
                    .addAllRoles(account.givenRoles().isEmpty() ? List.of(Role.MANAGE) : List.of())
                    .addAllDomains(AccountOptions.withoutEmpty(domains)))
            .setPassword(generate ? "" : password())
            .setCreate(true)
            .setShare(share)
            .setReason(reason.text())
            .build();
    AccountInfo added = rpc(AccountsGrpc.getSetAccountMethod(), request);
    if (generate) {
      AddKeyResponse key =
          rpc(
              AccountsGrpc.getAddKeyMethod(),
              AddKeyRequest.newBuilder()
                  .setAccount(name)
                  .setName("first key")
                  .addAllRoles(account.givenRoles())
                  .build());
      output(key, out -> out.println(key.getUsage().stripTrailing()));
    } else {
      output(added, _ -> {});
    }
    err().println(ConsoleText.printable("added " + name));
    notices(added.getNoticesList());
    explainFirst();
    return 0;
  }

  private void explainFirst() throws AdminException {
    if (rpc(AccountsGrpc.getListAccountsMethod(), ListAccountsRequest.getDefaultInstance())
            .getAccountsCount()
        == 1) {
      err()
          .println(
              "This is the first account of the cluster. Listeners that do not require accounts"
                  + " still accept clients without one.");
    }
  }

  private String password() {
    Optional<Console> terminal = Terminal.console();
    if (terminal.isPresent()) {
      String first = prompt(terminal.get(), "Password: ");
      if (!first.equals(prompt(terminal.get(), "Repeat password: "))) {
        throw invalid("the passwords do not match");
      }
      LocaleText.problem("the password", first)
          .ifPresent(problem -> {
            throw invalid(problem);
          });
      return nonEmpty(first);
    }
    try {
      return nonEmpty(TextFiles.firstLine(System.in, Integer.MAX_VALUE));
    } catch (IOException e) {
      throw invalid("cannot read standard input: " + FileErrors.text(e), e);
    }
  }

  private String nonEmpty(String password) {
    if (password.isEmpty()) {
      throw invalid(
          "the password is empty; write it to standard input, or use --generate for an API key");
    }
    return password;
  }

  private static String prompt(Console terminal, String prompt) {
    return Optional.ofNullable(terminal.readPassword(prompt)).map(String::new).orElse("");
  }

  @Command(
      name = "set",
      description =
          "Changes an account. Options that are not given stay as they are. Its open SMTP sessions"
              + " end at their next message.")
  int set(
      @Parameters(index = "0", paramLabel = "NAME", description = "Name of the account.")
          String name,
      @Mixin AccountOptions account,
      @Option(
              names = "--password",
              description =
                  "Set a new password: prompts for it, or reads the first line of standard input.")
          boolean newPassword,
      @Mixin ReasonOption reason)
      throws AdminException {
    if (account.givenFields().isEmpty() && !newPassword) {
      return show(name);
    }
    requireNode(LEVEL, "can only replace a whole account");
    UpdateAccountRequest request =
        UpdateAccountRequest.newBuilder()
            .setAccount(account.values().setName(name))
            .addAllFields(account.givenFields())
            .setPassword(newPassword ? password() : "")
            .setReason(reason.text())
            .build();
    AccountInfo changed = rpc(AccountsGrpc.getUpdateAccountMethod(), request);
    int status = print(changed);
    notices(changed.getNoticesList());
    return status;
  }

  @Command(name = "show", description = "Shows an account with its API keys.")
  int show(
      @Parameters(index = "0", paramLabel = "NAME", description = "Name of the account.")
          String name)
      throws AdminException {
    GetAccountRequest request = GetAccountRequest.newBuilder().setName(name).build();
    return print(rpc(AccountsGrpc.getGetAccountMethod(), request));
  }

  private int print(AccountInfo account) {
    output(
        account,
        out -> {
          ConsoleText.Table table = new ConsoleText.Table("ACCOUNT", account.getName());
          table.row("id", account.getId());
          table.row("roles", roles(account.getRolesList()));
          table.row("password", account.getPassword() ? "yes" : "no");
          table.row("trust routing", account.getTrustRouting() ? "yes" : "no");
          table.row("sender domains", domains(account));
          table.row("zones", list(account.getZonesList()));
          table.row("own zone", text(account.getOwnZone(), "none"));
          table.row("foreign From", account.getForeignFrom() ? "yes" : "no");
          table.row("quota", text(String.join(", ", account.getQuotaList()), "default"));
          table.row("weight", Math.max(1, account.getWeight()));
          table.row("priority", text(account.getPriority(), Priority.NORMAL.text()));
          table.row("keep complaints", account.getKeepComplaints() ? "yes" : "no");
          table.row("networks", list(account.getNetworksList()));
          table.row("expires", time(account.getUntilMillis(), "never"));
          table.row("created", time(account.getCreatedMillis(), ""));
          table.row("last login", time(account.getLastUsedMillis(), "none"));
          table.print(out);
          if (account.getKeysCount() > 0) {
            out.println();
            ConsoleText.Table keys =
                new ConsoleText.Table(
                    "KEY",
                    "KIND",
                    "NAME",
                    "ROLES",
                    "DOMAINS",
                    "NETWORKS",
                    "PRIORITY",
                    "CREATED",
                    "EXPIRES",
                    "LAST LOGIN");
            for (KeyInfo key : account.getKeysList()) {
              keys.row(
                  key.getId(),
                  key.getSes() ? "SES" : "ordinary",
                  key.getName(),
                  roles(key.getRolesList()),
                  list(key.getDomainsList()),
                  list(key.getNetworksList()),
                  text(key.getPriority(), "default"),
                  time(key.getCreatedMillis(), ""),
                  time(key.getUntilMillis(), "never"),
                  time(key.getLastUsedMillis(), "none"));
            }
            keys.print(out);
            account.getKeysList().stream()
                .filter(key -> key.getHasCreatedCount() > 0)
                .forEach(key ->
                    out.println(
                        key.getId()
                            + " has created: "
                            + String.join(", ", key.getHasCreatedList())));
          }
        });
    return 0;
  }

  private static String roles(List<Role> roles) {
    return roles.stream()
        .map(role -> role.name().toLowerCase(Locale.ROOT))
        .collect(Collectors.joining(", "));
  }

  private static String domains(AccountInfo account) {
    String own = String.join(", ", account.getDomainsList());
    if (account.getAnyDomain()) {
      return own.isEmpty() ? "any" : "any; owns " + own;
    }
    return text(own, account.getOwnDomainsOnly() ? "none" : "all without an owner");
  }

  private static String text(String value, String none) {
    return value.isEmpty() ? none : value;
  }

  private static String list(List<String> values) {
    return values.isEmpty() ? "all" : String.join(", ", values);
  }

  private static String time(long millis, String none) {
    return millis == 0 ? none : ConsoleText.time(millis);
  }

  @Command(name = "list", description = "Lists the accounts of the cluster.")
  int list() throws AdminException {
    ListAccountsResponse.Builder all = ListAccountsResponse.newBuilder();
    String cursor = "";
    do {
      ListAccountsResponse page =
          rpc(
              AccountsGrpc.getListAccountsMethod(),
              ListAccountsRequest.newBuilder().setCursor(cursor).build());
      all.addAllAccounts(page.getAccountsList());
      cursor = page.getNext();
    } while (!cursor.isEmpty());
    output(
        all,
        out -> {
          if (all.getAccountsCount() == 0) {
            out.println("The cluster has no accounts.");
            return;
          }
          ConsoleText.Table table =
              new ConsoleText.Table(
                  "NAME",
                  "ROLES",
                  "SENDER DOMAINS",
                  "ZONES",
                  "NETWORKS",
                  "PASSWORD",
                  "KEYS",
                  "EXPIRES",
                  "LAST LOGIN");
          for (AccountInfo account : all.getAccountsList()) {
            table.row(
                account.getName(),
                roles(account.getRolesList()),
                domains(account),
                list(account.getZonesList()),
                list(account.getNetworksList()),
                account.getPassword() ? "yes" : "no",
                account.getKeysCount(),
                time(account.getUntilMillis(), "never"),
                time(account.getLastUsedMillis(), "none"));
          }
          table.print(out);
        });
    return 0;
  }

  @Command(
      name = "remove",
      description =
          "Removes an account with its API keys, sessions, webhooks, suppression entries and suspension. Its domains are closed, and its open mail is held. Its statistics stay.")
  int remove(
      @Parameters(index = "0", paramLabel = "NAME", description = "Name of the account.")
          String name,
      @Mixin ReasonOption reason)
      throws AdminException {
    RemoveAccountRequest request =
        RemoveAccountRequest.newBuilder().setName(name).setReason(reason.text()).build();
    RemoveAccountResponse removed = rpc(AccountsGrpc.getRemoveAccountMethod(), request);
    output(removed, _ -> {});
    err().println(ConsoleText.printable("removed " + name));
    notices(removed.getNoticesList());
    return 0;
  }

  @Command(
      name = "import",
      description =
          "Adds the accounts of a users file to the cluster. Accounts that exist there are not"
              + " changed.")
  int importFile(
      @Parameters(index = "0", paramLabel = "FILE", description = "The users file.") Path file,
      @Mixin ReasonOption reason)
      throws AdminException {
    ImportAccountsResponse imported =
        rpc(
            AccountsGrpc.getImportAccountsMethod(),
            ImportAccountsRequest.newBuilder()
                .setUsersFile(readText(file))
                .setReason(reason.text())
                .build());
    output(
        imported,
        out -> {
          out.println("Accounts added: " + imported.getAdded());
          if (imported.getExistingCount() > 0) {
            out.println(
                ConsoleText.printable(
                    "Not changed, because they exist in the cluster: "
                        + String.join(", ", imported.getExistingList())));
          }
          out.println(
              "Remove access.usersFile from the settings of all nodes now. Until then, an account that you"
                  + " remove from the cluster still exists in the file.");
          out.println(
              "In the same change, set auth: { required: true } in each listener beyond loopback or"
                  + " behind a proxy. Without the file, they admit the networks in allow without a login.");
        });
    return 0;
  }

  /** Manages API keys. */
  @Command(
      name = "key",
      description = "Adds and removes API keys. \"mailraft account show NAME\" lists them.",
      synopsisSubcommandLabel = "COMMAND")
  static final class KeyCommand extends AdminCommand {

    private KeyCommand() {}

    @Command(
        name = "add",
        description = "Creates an API key and prints it once. It cannot be shown again.")
    int add(
        @Parameters(index = "0", paramLabel = "ACCOUNT", description = "Account of the key.")
            String account,
        @Option(names = "--name", paramLabel = "TEXT", description = "Purpose of the key.")
            Optional<String> name,
        @Option(
                names = "--role",
                paramLabel = "ROLE",
                split = ",",
                description =
                    "Roles of the key (default: send). With manage, it also reads the mail of the account, and changes its keys, domains and webhooks.")
            @Nullable List<AccountRole> roles,
        @Option(
                names = "--domain",
                paramLabel = "DOMAIN",
                split = ",",
                description =
                    "The only sender domains of the key, with their subdomains. The account must be able to use them.")
            @Nullable List<String> domains,
        @Option(
                names = "--network",
                paramLabel = "NETWORK",
                split = ",",
                description = "The only client networks of the key, like 192.0.2.0/24.")
            @Nullable List<String> networks,
        @Option(
                names = "--expire",
                paramLabel = "TIME",
                converter = AccountOptions.ExpiryConverter.class,
                description = "Expiry of the key, like 90d or 2030-01-31 (default: never).")
            Optional<Expiry> expiry,
        @Option(
                names = "--priority",
                paramLabel = "PRIORITY",
                description =
                    "Priority of messages that name none: high, normal or low (default: that of the account).")
            Optional<Priority> priority,
        @Option(
                names = "--ses",
                description =
                    "Create an access key id and a secret for the SDKs of Amazon SES. Such a key works only with the SES API.")
            boolean ses,
        @Mixin ReasonOption reason)
        throws AdminException {
      AddKeyRequest request =
          AddKeyRequest.newBuilder()
              .setAccount(account)
              .setName(name.orElse(""))
              .setSes(ses)
              .setReason(reason.text())
              .addAllDomains(AccountOptions.withoutEmpty(domains))
              .addAllNetworks(AccountOptions.withoutEmpty(networks))
              .addAllRoles(
                  Objects.requireNonNullElse(roles, List.<AccountRole>of()).stream()
                      .map(AccountRole::toProto)
                      .toList())
              .setPriority(priority.map(Priority::text).orElse(""))
              .setUntilMillis(expiry.map(Expiry::untilMillis).orElse(0L))
              .build();
      AddKeyResponse key = rpc(AccountsGrpc.getAddKeyMethod(), request);
      if (ses && !key.getKey().getSes()) {
        return removeOrdinary(account, key.getKey().getId());
      }
      output(key, out -> out.println(key.getUsage().stripTrailing()));
      return 0;
    }

    /** Removes the ordinary key that version 0.1.0 creates, because it ignores the kind. */
    private int removeOrdinary(String account, String id) throws AdminException {
      err().println("this node does not support SES keys; upgrade all nodes first");
      err().println("removing the ordinary key " + id + ", which the node has created instead");
      RemoveKeyRequest request =
          RemoveKeyRequest.newBuilder()
              .setAccount(account)
              .setId(id)
              .setReason("an SES key was requested")
              .build();
      var _ = rpc(AccountsGrpc.getRemoveKeyMethod(), request);
      return 1;
    }

    @Command(
        name = "remove",
        description =
            "Removes an API key, and the keys and webhooks that it has created. The domains that it has added stay. \"mailraft account show\" lists them all.")
    int remove(
        @Parameters(index = "0", paramLabel = "ACCOUNT", description = "Account of the key.")
            String account,
        @Parameters(index = "1", paramLabel = "KEY", description = "Id of the key, like mr_...")
            String id,
        @Option(
                names = "--keep-created",
                description =
                    "Keep its keys and webhooks, too. Use this only if you trust all of them.")
            boolean keepCreated,
        @Option(
                names = "--remove-domains",
                description =
                    "Also remove the domains that the key has added, with their DKIM keys. Their mail stops.")
            boolean removeDomains,
        @Mixin ReasonOption reason)
        throws AdminException {
      if (keepCreated && removeDomains) {
        throw invalid("--keep-created and --remove-domains exclude each other");
      }
      if (!keepCreated && !removeDomains && mayHaveDomains(account, id)) {
        requireNode(LEVEL, "would remove the domains of the key unless you add --keep-created");
      }
      RemoveKeyRequest request =
          RemoveKeyRequest.newBuilder()
              .setAccount(account)
              .setId(id)
              .setKeepCreated(keepCreated)
              .setRemoveDomains(removeDomains)
              .setReason(reason.text())
              .build();
      RemoveKeyResponse removed = rpc(AccountsGrpc.getRemoveKeyMethod(), request);
      output(removed, _ -> {});
      err().println(ConsoleText.printable("removed " + id));
      notices(
          removed.getCreatedList().stream()
              .map(created -> (keepCreated ? "kept " : "removed ") + created)
              .toList());
      if (!keepCreated && removed.getKeptCount() > 0) {
        notices(removed.getKeptList().stream().map(kept -> "kept " + kept).toList());
        notices(
            List.of(
                "If a thief has added these domains: "
                    + ShellCommand.of(
                        "mailraft account key remove %s %s --remove-domains", account, id)));
      }
      notices(
          List.of(
              "Its open mail stays. To see it: "
                  + ShellCommand.of("mailraft message list --api-key %s", id)));
      return 0;
    }

    /** An account does not show what a key has created after that key was removed. */
    private boolean mayHaveDomains(String account, String id) throws AdminException {
      return rpc(
              AccountsGrpc.getGetAccountMethod(),
              GetAccountRequest.newBuilder().setName(account).build())
          .getKeysList()
          .stream()
          .filter(key -> key.getId().equals(id))
          .findFirst()
          .map(key -> key.getHasCreatedList().stream().anyMatch(each -> each.startsWith("domain ")))
          .orElse(true);
    }
  }
}
