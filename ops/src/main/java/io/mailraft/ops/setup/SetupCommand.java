package io.mailraft.ops.setup;

import static io.mailraft.ops.setup.SetupChecks.CERTIFICATE;
import static io.mailraft.ops.setup.SetupChecks.FAIL;
import static io.mailraft.ops.setup.SetupChecks.WARN;
import static io.mailraft.ops.setup.SetupChecks.finding;

import io.mailraft.api.admin.CheckDomainResponse;
import io.mailraft.api.admin.CheckFinding;
import io.mailraft.api.admin.DnsRecordInfo;
import io.mailraft.api.admin.DomainInfo;
import io.mailraft.api.client.AdminException;
import io.mailraft.config.LoadedConfig;
import io.mailraft.config.MailraftConfig;
import io.mailraft.config.address.MailAddress;
import io.mailraft.config.document.AcmeSettings;
import io.mailraft.config.node.ListenerCertificate;
import io.mailraft.config.node.MembershipFile;
import io.mailraft.config.node.SmtpConfig;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.value.DomainName;
import io.mailraft.config.value.HostNames;
import io.mailraft.config.yaml.YamlEditor;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.ops.account.CheckCommand;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.ExitStatus;
import io.mailraft.ops.command.Terminal;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Prepares the node of this machine for its first signed message. Each step finds out what is
 * missing, so the command can be repeated after an interruption at any point.
 */
@Command(
    name = "setup",
    sortOptions = false,
    description = {
      "Makes the node on this machine ready to send signed mail. It opens ports 587, 465 and 443 for"
          + " clients with a key, gets a certificate, adds the sender domain and an account, prints"
          + " the DNS records, and checks them and the way out on port 25.",
      "The API key is printed once, as soon as the certificate and the DKIM record work. The command"
          + " can be repeated, and then keeps what its options do not name. It writes"
          + " conf.d/zz-setup.yaml, and restarts the service if necessary.",
      "On a further machine, run it after \"mailraft node join\"; it then starts the node. It refuses"
          + " a restart while the other nodes would have no majority.",
      "Exit status: 0 if no check failed; 1 if something remains to be done; 2 if an option is wrong"
          + " or missing; 3 if the node cannot be reached."
    })
public final class SetupCommand extends AdminCommand implements Callable<Integer> {
  private static final Duration TERMINAL_WAIT = Duration.ofHours(1);
  private static final Duration DNS_INTERVAL = Duration.ofSeconds(3);
  private static final String PUBLISHED = "published";

  @Option(
      names = "--hostname",
      paramLabel = "NAME",
      description = "Name of this machine in DNS, like mail.example.com.")
  private Optional<String> givenHostname = Optional.empty();

  @Option(
      names = "--domain",
      paramLabel = "DOMAIN",
      description = "Domain of the senders, like example.com (default: the cluster's only one).")
  private Optional<String> givenDomain = Optional.empty();

  @Option(
      names = "--account",
      paramLabel = "NAME",
      description = "Account that sends from the domain (default: its owner, or app).")
  private Optional<String> givenAccount = Optional.empty();

  @Mixin private AcmeOptions acme = new AcmeOptions();

  @Mixin private ListenerOptions listeners = new ListenerOptions();

  @Option(
      names = "--public-address",
      paramLabel = "ADDRESS",
      description = "Address under which the Internet sees this machine, if it is behind NAT.")
  private Optional<String> publicAddress = Optional.empty();

  @Option(
      names = "--to",
      paramLabel = "ADDRESS",
      description =
          "Mailbox for the test of port 25, and for the printed commands. Nothing is sent"
              + " (default: postmaster@DOMAIN).")
  private Optional<String> givenRecipient = Optional.empty();

  @Option(
      names = "--wait",
      paramLabel = "DURATION",
      description =
          "Time to wait for the DNS records, and for a restart by hand (default: 1h on a terminal,"
              + " otherwise 0s).")
  private Optional<String> givenWait = Optional.empty();

  @Option(
      names = "--force",
      description = "Also restart a node that the majority needs. No node accepts mail meanwhile.")
  private boolean force;

  @Override
  public Integer call() throws AdminException, IOException, InterruptedException {
    try {
      return run();
    } catch (SetupException | ConfigException e) {
      out().flush();
      err().println("mailraft: " + ConsoleText.printableLines(String.valueOf(e.getMessage())));
      return ExitStatus.FAILED;
    }
  }

  private int run()
      throws AdminException, ConfigException, IOException, InterruptedException, SetupException {
    Path settings =
        settingsFile()
            .orElseThrow(() ->
                invalid(
                    "setup needs the settings of the node: give -d DIR or -c FILE;"
                        + " \"mailraft init DIR\" creates them"));
    checkOptions();
    Terminal terminal = Terminal.open(out());
    Duration wait =
        givenWait
            .map(text -> duration("--wait", text))
            .orElse(terminal.exists() ? TERMINAL_WAIT : Duration.ZERO);
    SetupFile file = new SetupFile(settings);
    file.checkWritable();
    LoadedConfig own = file.load("");
    YamlEditor editor = file.editor();
    LocalNode node = new LocalNode(this, settings);
    ClusterSetup cluster = new ClusterSetup(this);

    // All questions and refusals come before the first change.
    String hostname = hostname(terminal, editor, own.config());
    node.awaitService();
    boolean runs = node.settingsInForce().isPresent();
    // Only after its start can a node that has joined ask the cluster for domain and authority.
    boolean asksLater = !runs && Files.exists(MembershipFile.in(own.config().node().dataDir()));
    if (!asksLater || givenDomain.isPresent()) {
      givenDomain =
          Optional.of(domain(terminal, hostname, runs ? cluster.onlyDomain() : Optional.empty()));
    }
    ListenerOptions.Change change =
        listeners.apply(editor, file.text().isEmpty(), own, hostname, acme.acceptsTerms());
    String text = change.text();
    MailraftConfig config = file.load(text).config();
    boolean usesAcme = config.tlsListeners().containsKey(new ListenerCertificate.Acme());
    Optional<URI> inForce = runs ? cluster.authority() : Optional.empty();
    if (usesAcme && (!asksLater || acme.directory().isPresent())) {
      checkAuthority((runs ? cluster.settings() : config.document()).acme());
      Optional<URI> accepted =
          config
              .acme()
              .map(AcmeSettings::directory)
              .or(() -> runs ? inForce : config.document().acme().map(AcmeSettings::directory));
      try {
        text = acme.apply(YamlEditor.of(text, file.path().toString()), accepted, terminal).text();
      } catch (IllegalArgumentException e) {
        throw invalid(String.valueOf(e.getMessage()), e);
      }
    }
    LoadedConfig wanted = file.load(text);
    checkPorts(node, own.config(), config, usesAcme && inForce.isEmpty());
    boolean isChanged = !text.equals(file.text());
    if (isChanged) {
      file.check(text);
    }
    if (!force) {
      node.checkRestart(wanted);
    }

    if (isChanged) {
      file.write(text);
      out().println("Wrote " + file.path() + ".");
      change.notes().forEach(note -> out().println(ConsoleText.printable(note)));
    }
    node.activate(wanted, file, wait);
    if (usesAcme && wanted.config().acme().isEmpty() && cluster.authority().isEmpty()) {
      throw new SetupException(
          "the cluster gets no certificate by ACME; run this again with --cert and --key, or with"
              + " --accept-terms");
    }
    String domain =
        givenDomain.isPresent()
            ? givenDomain.get()
            : domain(terminal, hostname, cluster.onlyDomain());
    String account = cluster.addDomain(domain, givenAccount);
    DomainInfo records =
        awaitRecords(cluster, records(terminal, cluster, domain, hostname), hostname, wait);

    SetupChecks checks = new SetupChecks(this, hostname);
    CheckFinding certificate =
        usesAcme ? order(cluster, checks, records, hostname) : checks.certificateFiles();
    FirstMessage first =
        new FirstMessage(
            config, hostname, account, domain, givenRecipient.orElse("postmaster@" + domain));
    boolean hasFailed = check(cluster, checks, certificate, first, records);
    // The check has activated a key whose record is visible.
    boolean signs =
        cluster.domain(domain, "").getKeysList().stream()
            .anyMatch(key -> key.getState().equals("signing"));
    out().println();
    if (!signs || certificate.getStatus().equals(FAIL)) {
      out()
          .printf(
              "Not ready: %s. Correct that, and run this command again.%n",
              signs ? "there is no certificate" : "mail would leave without a DKIM signature");
      return ExitStatus.FAILED;
    }
    // Last, so that the key is not lost, and its first message is signed.
    first.print(cluster.addFirstKey(account), out());
    if (hasFailed) {
      out().println("\nMail may not arrive until you have corrected the checks that failed.");
    }
    return hasFailed ? ExitStatus.FAILED : 0;
  }

  private void checkOptions() {
    refuseJson();
    publicAddress.ifPresent(this::checkAddress);
    try {
      if ((acme.directory().isPresent() || acme.acceptsTerms()) && listeners.hasFiles()) {
        throw invalid("give either --cert and --key, or the options for ACME");
      }
    } catch (IllegalArgumentException e) {
      throw invalid("--acme-directory: " + e.getMessage(), e);
    }
    try {
      givenRecipient = givenRecipient.map(MailAddress::parseSetting);
    } catch (IllegalArgumentException e) {
      throw invalid("--to: " + e.getMessage(), e);
    }
  }

  private void checkAddress(String text) {
    if (HostNames.literal(text).isEmpty()) {
      throw invalid("'" + text + "' is not an IP address, like 192.0.2.11");
    }
  }

  private String hostname(Terminal terminal, YamlEditor file, MailraftConfig own) {
    return name(
        terminal,
        givenHostname.or(() -> ListenerOptions.hostname(file)),
        "--hostname",
        "Host name of this machine, like mail.example.com",
        own.delivery().helo().orElse(own.smtp().getFirst().hostname()));
  }

  private String domain(Terminal terminal, String hostname, Optional<String> onlyDomain) {
    return name(
        terminal,
        givenDomain.or(() -> onlyDomain),
        "--domain",
        "Domain of your senders, like example.com",
        DomainName.parent(hostname).orElse(""));
  }

  /** Returns a known name, or asks for one. */
  private String name(
      Terminal terminal, Optional<String> known, String option, String question, String proposal) {
    Optional<String> text = known;
    while (true) {
      if (text.isEmpty()) {
        text = terminal.ask(question, complete(proposal).orElse(""));
      }
      Optional<String> name =
          complete(
              text.orElseThrow(
                  () -> invalid(option + " is missing, and there is no terminal to ask for it")));
      if (name.isPresent()) {
        return name.get();
      }
      String problem = "'" + text.get() + "' is not a complete name in DNS";
      if (known.isPresent()) {
        throw invalid(option + ": " + problem);
      }
      err().println(ConsoleText.printable(problem));
      text = Optional.empty();
    }
  }

  private static Optional<String> complete(String text) {
    return DomainName.of(text).filter(name -> name.indexOf('.') > 0 && HostNames.isName(name));
  }

  /** Refuses an authority that the section of the cluster document would override. */
  private void checkAuthority(Optional<AcmeSettings> ofDocument) throws SetupException {
    Optional<URI> other = ofDocument.map(AcmeSettings::directory);
    if (other.isPresent() && acme.directory().isPresent() && !other.equals(acme.directory())) {
      throw new SetupException(
          "--acme-directory: the cluster document names %s; change acme.directory with \"mailraft config edit\". Nothing was changed."
              .formatted(other.get()));
    }
  }

  private static void checkPorts(
      LocalNode node, MailraftConfig own, MailraftConfig wanted, boolean opensAcme)
      throws AdminException, SetupException {
    List<String> names = wanted.smtp().stream().map(SmtpConfig::name).toList();
    if (!own.smtp().stream().map(SmtpConfig::name).allMatch(names::contains)) {
      throw new SetupException(
          "your settings have the key smtp+, which the setup needs; move its listeners to smtp");
    }
    for (SmtpConfig listener : wanted.smtp()) {
      Optional<String> option = ListenerOptions.portOption(listener);
      if (option.isPresent()) {
        node.checkPort(listener.listen(), "choose another port with " + option.get());
      }
    }
    node.checkPort(wanted.http().listen(), "choose another port, like --https-port 8443");
    if (opensAcme) {
      node.checkPort(
          wanted.acmeListener(),
          "give --cert and --key. ACME also works behind a web server (docs/operate/certificates.md)");
    }
  }

  /** Returns the records to publish. Behind NAT, they need the public address. */
  private DomainInfo records(Terminal terminal, ClusterSetup cluster, String name, String hostname)
      throws AdminException, ConfigException, IOException, SetupException {
    if (publicAddress.isEmpty()) {
      DomainInfo domain = cluster.domain(name, hostname);
      if (domain.getHostRecordsList().stream().noneMatch(record -> record.getValue().isEmpty())
          || ClusterSetup.defaultZone(cluster.settings()).host().isPresent()) {
        return domain;
      }
      publicAddress =
          terminal
              .ask("This machine is behind NAT. Its public IP address (Enter skips this)", "")
              .filter(answer -> !answer.isEmpty());
      if (publicAddress.isEmpty()) {
        return domain;
      }
      checkAddress(publicAddress.get());
    }
    cluster.setPublicAddress(publicAddress.orElseThrow());
    return cluster.domain(name, hostname);
  }

  private static List<DnsRecordInfo> all(DomainInfo domain) {
    return Stream.concat(domain.getHostRecordsList().stream(), domain.getRecordsList().stream())
        .toList();
  }

  /** Returns the records to wait for. A PTR record can take days, and only its check needs it. */
  private static List<String> awaited(DomainInfo domain) {
    return all(domain).stream()
        .filter(record -> !record.getStatus().equals(PUBLISHED) && !record.getType().equals("PTR"))
        .map(record -> record.getType().equals("TXT") ? record.getPurpose() : record.getType())
        .toList();
  }

  /** Prints the records, and returns their state at the end of the wait. */
  private DomainInfo awaitRecords(
      ClusterSetup cluster, DomainInfo first, String hostname, Duration wait)
      throws AdminException, InterruptedException, IOException {
    printRecords(all(first));
    Terminal terminal = Terminal.open(out());
    Deadline deadline = new Deadline(wait);
    DomainInfo domain = first;
    List<String> announced = List.of();
    while (wait.isPositive() && !awaited(domain).isEmpty()) {
      if (!awaited(domain).equals(announced)) {
        announced = awaited(domain);
        out()
            .println(
                "Waiting for "
                    + String.join(", ", announced)
                    + (terminal.exists() ? " (Enter continues without them) ..." : " ..."));
      }
      if (!deadline.pause(DNS_INTERVAL) || terminal.takeEnter()) {
        break;
      }
      domain = cluster.domain(first.getName(), hostname);
    }
    return domain;
  }

  private void printRecords(List<DnsRecordInfo> records) {
    if (records.stream().allMatch(record -> record.getStatus().equals(PUBLISHED))) {
      return;
    }
    out().println("\nPublish these DNS records:\n");
    ConsoleText.Table table = new ConsoleText.Table("STATUS", "TYPE", "NAME", "VALUE");
    for (DnsRecordInfo record : records) {
      String value =
          record.getValue().isEmpty() ? "(the public address of this machine)" : record.getValue();
      table.row(
          record.getStatus(),
          record.getType(),
          record.getName(),
          (record.getPriority() > 0 ? record.getPriority() + " " : "") + value);
    }
    table.print(out());
    out().println();
    Predicate<DnsRecordInfo> isOpen = record -> !record.getStatus().equals(PUBLISHED);
    if (records.stream().filter(isOpen).anyMatch(record -> record.getType().equals("PTR"))) {
      out().println("Set the PTR record (reverse DNS) at the hoster of this machine.");
    }
    if (records.stream().filter(isOpen).anyMatch(record -> !record.getStatus().equals("missing"))) {
      out()
          .println(
              "Unless a record is missing, look at the present one first: a name can have only one SPF or DMARC record.");
    }
  }

  private CheckFinding order(
      ClusterSetup cluster, SetupChecks checks, DomainInfo domain, String hostname)
      throws AdminException, InterruptedException {
    // Authorities limit failed orders.
    if (domain.getHostRecordsList().stream()
        .filter(record -> !record.getType().equals("PTR"))
        .noneMatch(record -> List.of(PUBLISHED, "differs").contains(record.getStatus()))) {
      return finding(
          FAIL,
          CERTIFICATE,
          "none can be issued, because DNS has no address for " + hostname,
          "publish its A record");
    }
    CheckFinding result = checks.orderCertificate();
    cluster
        .authority()
        .filter(used -> !used.equals(acme.directory().orElse(used)))
        .ifPresent(used ->
            notices(
                List.of(
                    "The certificate authority stays %s while node.acme of another node names it."
                        .formatted(used))));
    return result;
  }

  /** Prints all checks, and returns whether one has failed. */
  private boolean check(
      ClusterSetup cluster,
      SetupChecks checks,
      CheckFinding certificate,
      FirstMessage first,
      DomainInfo records)
      throws AdminException, ConfigException, IOException {
    CheckDomainResponse domain = cluster.check(first.domain());
    // Before anything is published, the checks of the records would only repeat their list.
    boolean isUnpublished =
        records.getRecordsList().stream()
            .filter(record -> record.getPurpose().equals("DKIM"))
            .allMatch(record -> record.getStatus().equals("missing"));
    CheckDomainResponse.Builder all = domain.toBuilder().clearFindings();
    for (CheckFinding each : domain.getFindingsList()) {
      if (each.getTopic().equals("source") && each.getStatus().equals(FAIL)) {
        all.addFindings(
            each.toBuilder().setRemedy("on that machine: mailraft setup --public-address ADDRESS"));
      } else if (!isUnpublished) {
        all.addFindings(each);
      }
    }
    if (isUnpublished) {
      all.addFindings(
          finding(FAIL, "DNS records", "the DKIM record is missing", "publish the records above"));
    }
    ZoneConfig zone = ClusterSetup.defaultZone(cluster.settings());
    if (!zone.pool().sources().isEmpty()
        && ClusterSetup.ownSource(zone.pool().sources(), first.config().node().id()) < 0) {
      all.addFindings(
          finding(
              WARN,
              "source",
              "only other nodes deliver mail, because the pool of the zone default lacks this one",
              "mailraft setup --public-address ADDRESS"));
    }
    all.addFindings(certificate)
        .addFindings(checks.wayOut(first.sender(), first.recipient(), zone.host().isPresent()));
    out().println();
    CheckCommand.print(all.build(), out());
    return all.getFindingsList().stream().anyMatch(each -> each.getStatus().equals(FAIL));
  }
}
