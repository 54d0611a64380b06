package io.mailraft.ops.message;

import io.mailraft.api.admin.AddSuppressionsRequest;
import io.mailraft.api.admin.AddSuppressionsResponse;
import io.mailraft.api.admin.ListSuppressionsRequest;
import io.mailraft.api.admin.ListSuppressionsResponse;
import io.mailraft.api.admin.RemoveSuppressionsRequest;
import io.mailraft.api.admin.RemoveSuppressionsResponse;
import io.mailraft.api.admin.Suppression;
import io.mailraft.api.admin.SuppressionProblem;
import io.mailraft.api.client.AdminClient;
import io.mailraft.api.client.AdminException;
import io.mailraft.api.client.CurrentUser;
import io.mailraft.api.suppression.SuppressionCsvReader;
import io.mailraft.api.suppression.SuppressionCsvWriter;
import io.mailraft.config.value.Durations;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.ExitStatus;
import io.mailraft.ops.command.ReasonOption;
import io.mailraft.ops.command.ServerOptions;
import io.mailraft.ops.command.VersionProvider;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.io.Reader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Edits the suppression list. */
@Command(
    name = "suppression",
    description = {
      "Manages the suppression list: addresses and domains to which no mail is sent. Deliveries to"
          + " them end as bounced. A domain stands for all of its addresses, but not for its"
          + " subdomains.",
      "Exit status: 0; 1 if an entry is invalid or missing; 2 if the command line or the file is"
          + " invalid; 3 if the node cannot be reached."
    },
    mixinStandardHelpOptions = true,
    versionProvider = VersionProvider.class,
    synopsisSubcommandLabel = "COMMAND")
public final class SuppressionCommand {
  /** Number of entries in one request. */
  private static final int BATCH = 5_000;

  /** Number of invalid entries that are printed. */
  private static final int PROBLEMS_MAX = 20;

  /** Number of addresses for which "remove" looks up the entries that are left. */
  private static final int LOOKUPS_MAX = 20;

  /** Number of entries after which the progress is printed. */
  private static final int PROGRESS = 100_000;

  private static final String STANDARD_INPUT = "-";

  @Spec private CommandSpec spec = CommandSpec.create();

  private SuppressionCommand() {}

  /** Options for the account and the details of new entries. */
  static final class EntryOptions {
    @Option(
        names = "--account",
        paramLabel = "NAME",
        description = "Account whose mail is not sent there (default: all mail).")
    private String account = "";

    @Option(
        names = "--reason",
        paramLabel = "TEXT",
        description = "Reason, which senders see in the refusal.")
    private String reason = "";

    @Option(
        names = "--expire",
        paramLabel = "TIME",
        description = "Time after which the entry ends, like 90d (default: never).")
    private String expire = "";

    private Suppression entry(CommandSpec spec, String source) {
      Suppression.Builder entry =
          Suppression.newBuilder().setAccount(account).setReason(reason).setSource(source);
      if (!expire.isEmpty()) {
        try {
          // Wall clock, because the entry ends at a time of the calendar.
          entry.setUntilMillis(Instant.now().plus(Durations.parse(expire)).toEpochMilli());
        } catch (IllegalArgumentException e) {
          throw new ParameterException(
              spec.commandLine(), "--expire: " + String.valueOf(e.getMessage()), e);
        }
      }
      return entry.build();
    }
  }

  @Command(
      name = "add",
      description = "Adds entries, or replaces those with the same address and account.",
      mixinStandardHelpOptions = true,
      versionProvider = VersionProvider.class)
  int add(
      @Parameters(paramLabel = "ADDRESS", arity = "1..*", description = "Addresses or domains.")
          List<String> addresses,
      @Mixin EntryOptions details,
      @Mixin ServerOptions options)
      throws AdminException {
    Suppression entry = details.entry(spec, CurrentUser.name());
    Changes changes = new Changes(spec, "added");
    try (AdminClient client = options.client()) {
      changes.add(client, options, lines(entry, addresses));
    }
    return changes.finish();
  }

  private static List<SuppressionCsvReader.Line> lines(Suppression entry, List<String> addresses) {
    return addresses.stream()
        .map(
            address ->
                new SuppressionCsvReader.Line(0, entry.toBuilder().setAddress(address).build(), ""))
        .toList();
  }

  @Command(
      name = "remove",
      description = "Removes entries.",
      mixinStandardHelpOptions = true,
      versionProvider = VersionProvider.class)
  int remove(
      @Parameters(paramLabel = "ADDRESS", arity = "0..*", description = "Addresses or domains.")
          List<String> addresses,
      @Option(
              names = {"-f", "--file"},
              paramLabel = "FILE",
              description =
                  "Removes the addresses in a file, which has the format of \"import\"; - reads"
                      + " standard input.")
          Optional<String> file,
      @Option(
              names = "--account",
              paramLabel = "NAME",
              description = "Account of the entries (default: entries for all mail).")
          Optional<String> account,
      @Mixin ReasonOption reason,
      @Mixin ServerOptions options)
      throws AdminException, IOException {
    if (file.isPresent() != (addresses == null || addresses.isEmpty())) {
      throw new ParameterException(spec.commandLine(), "give either addresses or --file");
    }
    Suppression entry =
        Suppression.newBuilder()
            .setAccount(account.orElse(""))
            .setSource(CurrentUser.name())
            .build();
    Changes changes = new Changes(spec, "removed");
    try (AdminClient client = options.client()) {
      if (file.isPresent()) {
        read(file.get(), entry, lines -> changes.remove(client, options, reason, lines));
      } else {
        changes.remove(client, options, reason, lines(entry, addresses));
      }
      int status = changes.finish();
      if (file.isPresent()) {
        if (changes.changed == 0 && account.isEmpty()) {
          spec.commandLine().getErr().println("To remove entries of an account, set --account.");
        }
      } else if (changes.invalid == 0 && !options.json()) {
        printRemaining(client, options, addresses);
      }
      return status;
    }
  }

  /** Prints entries of other accounts or domains that still apply to removed addresses. */
  private void printRemaining(AdminClient client, ServerOptions options, List<String> addresses)
      throws AdminException {
    ListSuppressionsResponse.Builder left = ListSuppressionsResponse.newBuilder();
    for (String address : addresses.subList(0, Math.min(LOOKUPS_MAX, addresses.size()))) {
      ListSuppressionsRequest request =
          ListSuppressionsRequest.newBuilder().setAddress(address).build();
      left.addAllEntries(
          client.suppressions(options.timeout(), list -> list.list(request)).getEntriesList());
    }
    if (left.getEntriesCount() > 0) {
      spec.commandLine()
          .getOut()
          .println("Other entries still apply. To remove those of an account, set --account.");
      print(left.build(), options, "");
    }
  }

  /** Handler of a part of a file. */
  private interface Batch {
    void apply(List<SuppressionCsvReader.Line> lines) throws AdminException;
  }

  private void read(String file, Suppression defaults, Batch batch)
      throws AdminException, IOException {
    try (Reader in = open(file);
        SuppressionCsvReader csv = new SuppressionCsvReader(in, defaults)) {
      List<SuppressionCsvReader.Line> lines = next(csv, file);
      while (!lines.isEmpty()) {
        batch.apply(lines);
        lines = next(csv, file);
      }
    }
  }

  private List<SuppressionCsvReader.Line> next(SuppressionCsvReader csv, String file) {
    try {
      return csv.next(BATCH);
    } catch (IOException e) {
      throw new ParameterException(
          spec.commandLine(), file + ": " + String.valueOf(e.getMessage()), e);
    }
  }

  private Reader open(String file) {
    try {
      return file.equals(STANDARD_INPUT)
          ? new InputStreamReader(System.in, StandardCharsets.UTF_8)
          : Files.newBufferedReader(Path.of(file));
    } catch (IOException e) {
      throw new ParameterException(spec.commandLine(), "cannot read " + file + ": " + e, e);
    }
  }

  @Command(
      name = "import",
      description = {
        "Adds the entries of a file: CSV with the columns address, account, reason, source, since"
            + " and until, of which only address is required; or one address per line.",
        "Invalid lines are skipped and printed. After a failure, the import can be repeated."
      },
      mixinStandardHelpOptions = true,
      versionProvider = VersionProvider.class)
  int importFile(
      @Parameters(
              index = "0",
              paramLabel = "FILE",
              description = "File in UTF-8; - reads standard input.")
          String file,
      @Mixin EntryOptions details,
      @Mixin ServerOptions options)
      throws AdminException, IOException {
    Suppression entry = details.entry(spec, "import by " + CurrentUser.name());
    Changes changes = new Changes(spec, "added");
    try (AdminClient client = options.client()) {
      read(file, entry, lines -> changes.add(client, options, lines));
    }
    return changes.finish();
  }

  /** Sum of the results of several requests. */
  private static final class Changes {
    private final CommandSpec spec;
    private final String verb;
    private long changed;
    private long invalid;

    Changes(CommandSpec spec, String verb) {
      this.spec = spec;
      this.verb = verb;
    }

    void add(AdminClient client, ServerOptions options, List<SuppressionCsvReader.Line> lines)
        throws AdminException {
      List<SuppressionCsvReader.Line> valid = valid(lines);
      AddSuppressionsRequest.Builder request = AddSuppressionsRequest.newBuilder();
      valid.forEach(line -> request.addEntries(line.entry()));
      AddSuppressionsResponse response =
          client.suppressions(options.timeout(), list -> list.add(request.build()));
      note(response.getAdded());
      report(valid, response.getProblemsList());
    }

    void remove(
        AdminClient client,
        ServerOptions options,
        ReasonOption reason,
        List<SuppressionCsvReader.Line> lines)
        throws AdminException {
      List<SuppressionCsvReader.Line> valid = valid(lines);
      RemoveSuppressionsRequest.Builder request =
          RemoveSuppressionsRequest.newBuilder().setReason(reason.text());
      // An exported file has the authors of the entries. The log needs the author of the removal.
      String author = CurrentUser.name();
      valid.forEach(line -> request.addEntries(line.entry().toBuilder().setSource(author)));
      RemoveSuppressionsResponse response =
          client.suppressions(options.timeout(), list -> list.remove(request.build()));
      note(response.getRemoved());
      report(valid, response.getProblemsList());
    }

    private void note(long more) {
      if ((changed + more) / PROGRESS > changed / PROGRESS) {
        spec.commandLine().getErr().println(changed + more + " entries " + verb + " so far");
      }
      changed += more;
    }

    private List<SuppressionCsvReader.Line> valid(List<SuppressionCsvReader.Line> lines) {
      List<SuppressionCsvReader.Line> valid = new ArrayList<>(lines.size());
      for (SuppressionCsvReader.Line line : lines) {
        if (line.problem().isEmpty()) {
          valid.add(line);
        } else {
          report(line, line.problem());
        }
      }
      return valid;
    }

    private void report(List<SuppressionCsvReader.Line> lines, List<SuppressionProblem> problems) {
      problems.forEach(problem -> report(lines.get(problem.getIndex()), problem.getText()));
    }

    private void report(SuppressionCsvReader.Line line, String problem) {
      if (invalid++ < PROBLEMS_MAX) {
        String text =
            (line.line() == 0 ? "" : "line " + line.line() + ": ")
                + "'"
                + line.entry().getAddress()
                + "' "
                + problem;
        spec.commandLine().getErr().println(ConsoleText.printable(text));
      }
    }

    int finish() {
      PrintWriter out = spec.commandLine().getOut();
      out.println(changed + (changed == 1 ? " entry " : " entries ") + verb);
      if (invalid > 0) {
        out.println(invalid + (invalid == 1 ? " entry" : " entries") + " skipped as invalid");
      }
      return invalid > 0 || changed == 0 ? ExitStatus.FAILED : 0;
    }
  }

  @Command(
      name = "show",
      description = "Shows the entries that apply to an address. Exit status 1: there is none.",
      mixinStandardHelpOptions = true,
      versionProvider = VersionProvider.class)
  int show(
      @Parameters(index = "0", paramLabel = "ADDRESS", description = "Address or domain.")
          String address,
      @Mixin ServerOptions options)
      throws AdminException {
    ListSuppressionsResponse found;
    try (AdminClient client = options.client()) {
      ListSuppressionsRequest request =
          ListSuppressionsRequest.newBuilder().setAddress(address).build();
      found = client.suppressions(options.timeout(), list -> list.list(request));
    }
    print(found, options, ConsoleText.printable(address) + " is not suppressed.");
    return found.getEntriesCount() == 0 ? ExitStatus.FAILED : 0;
  }

  @Command(
      name = "list",
      description = "Lists the first entries by account and address; \"export\" prints all.",
      mixinStandardHelpOptions = true,
      versionProvider = VersionProvider.class)
  int list(
      @Option(
              names = "--account",
              paramLabel = "NAME",
              description = "Only entries of this account.")
          Optional<String> account,
      @Option(
              names = "--limit",
              paramLabel = "N",
              defaultValue = "100",
              description = "Number of entries, at most 10000 (default: ${DEFAULT-VALUE}).")
          int limit,
      @Mixin ServerOptions options)
      throws AdminException {
    ListSuppressionsResponse page;
    try (AdminClient client = options.client()) {
      ListSuppressionsRequest request = request(account, Math.clamp(limit, 1, 10_000), "");
      page = client.suppressions(options.timeout(), list -> list.list(request));
    }
    print(page, options, "There are no entries.");
    if (!page.getNext().isEmpty() && !options.json()) {
      spec.commandLine().getOut().println("There can be more entries; see --limit and export.");
    }
    return 0;
  }

  private static ListSuppressionsRequest request(
      Optional<String> account, int limit, String after) {
    return ListSuppressionsRequest.newBuilder()
        .setOfAccount(account.isPresent())
        .setAccount(account.orElse(""))
        .setLimit(limit)
        .setAfter(after)
        .build();
  }

  private void print(ListSuppressionsResponse page, ServerOptions options, String none) {
    PrintWriter out = spec.commandLine().getOut();
    if (options.json()) {
      out.println(ConsoleText.json(page));
      return;
    }
    if (page.getEntriesCount() == 0) {
      out.println(none);
      return;
    }
    ConsoleText.Table table =
        new ConsoleText.Table("ADDRESS", "ACCOUNT", "REASON", "SOURCE", "SINCE", "UNTIL");
    for (Suppression entry : page.getEntriesList()) {
      table.row(
          entry.getAddress(),
          entry.getAccount().isEmpty() ? SuppressionCsvWriter.ALL_ACCOUNTS : entry.getAccount(),
          entry.getReason(),
          entry.getSource(),
          ConsoleText.time(entry.getSinceMillis()),
          entry.getUntilMillis() == 0 ? "" : ConsoleText.time(entry.getUntilMillis()));
    }
    table.print(out);
  }

  @Command(
      name = "export",
      description = "Prints all entries as CSV, in the format of \"import\".",
      mixinStandardHelpOptions = true,
      versionProvider = VersionProvider.class)
  int export(
      @Option(
              names = "--account",
              paramLabel = "NAME",
              description = "Only entries of this account.")
          Optional<String> account,
      @Mixin ServerOptions options)
      throws AdminException, IOException {
    PrintWriter out = spec.commandLine().getOut();
    try (AdminClient client = options.client()) {
      SuppressionCsvWriter csv = new SuppressionCsvWriter(out);
      String next = "";
      do {
        ListSuppressionsRequest request = request(account, BATCH, next);
        ListSuppressionsResponse page =
            client.suppressions(options.timeout(), list -> list.list(request));
        for (Suppression entry : page.getEntriesList()) {
          csv.write(entry);
        }
        next = page.getNext();
      } while (!next.isEmpty() && !out.checkError());
      csv.flush();
    }
    if (out.checkError()) {
      throw new IOException("cannot write the output");
    }
    return 0;
  }
}
