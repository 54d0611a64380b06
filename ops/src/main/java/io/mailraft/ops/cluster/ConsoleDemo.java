package io.mailraft.ops.cluster;

import com.google.common.base.Splitter;
import io.mailraft.api.admin.AccountInfo;
import io.mailraft.api.admin.AccountsGrpc;
import io.mailraft.api.admin.AddDkimKeyRequest;
import io.mailraft.api.admin.AddKeyRequest;
import io.mailraft.api.admin.AddSampleStatisticsRequest;
import io.mailraft.api.admin.ApplyDocumentRequest;
import io.mailraft.api.admin.AutomaticAction;
import io.mailraft.api.admin.ClusterGrpc;
import io.mailraft.api.admin.CreateLoginRequest;
import io.mailraft.api.admin.DkimKeyInfo;
import io.mailraft.api.admin.DkimKeysGrpc;
import io.mailraft.api.admin.DocumentsGrpc;
import io.mailraft.api.admin.ListDeliveriesRequest;
import io.mailraft.api.admin.QueueAdminGrpc;
import io.mailraft.api.admin.Role;
import io.mailraft.api.admin.Selection;
import io.mailraft.api.admin.SetAccountRequest;
import io.mailraft.api.admin.StatisticsGrpc;
import io.mailraft.api.admin.StatusRequest;
import io.mailraft.api.client.AdminClient;
import io.mailraft.api.client.AdminException;
import io.mailraft.config.receiver.AutomationRule;
import io.mailraft.demo.PeerCertificate;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.LocalCluster;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.ops.cluster.SampleFigures.Customer;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.security.KeyPairGenerator;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** Three nodes with sample figures, live mail and an incident, for a look at the web console. */
public final class ConsoleDemo implements AutoCloseable {
  /** Recipient who has got a message. */
  public static final String RECIPIENT = "ada@office.example";

  private static final int NODES = 3;
  private static final int DAYS_PER_LINE = 10;
  private static final int SPAM_REFUSALS = 3;
  private static final Duration SILENCE_MAX = Duration.ofSeconds(5);
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  /** With so little mail, the optimizing compiler only takes CPU time from the start. */
  private static final String ONE_COMPILER = "-XX:TieredStopAtLevel=1";

  /** Avoids full garbage collections while a node loads its classes. */
  private static final String CLASS_SPACE = "-XX:MetaspaceSize=192m";

  /** The block and the alert last as long as a document allows, so that the visitor ends them. */
  private static final String SETTINGS =
      """
      blocklistPause: 30d
      senders: { automation: [{ when: unknown_recipients, do: alert, for: 30d }] }
      receivers:
        university.example: { rate: 6/minute }
      deliveryLog: { enabled: true }
      notifications: { default: [] }
      """;

  /** Of 100 recipients of the careless account, and of any account. */
  private static final int UNKNOWN_PERCENT = 16;

  private static final int FULL_PERCENT = 2;
  private static final int GREYLISTED_PERCENT = 1;
  private static final int RECIPIENTS = 100_000;
  private static final int TXT_CHARS_MAX = 255;
  private static final int DKIM_KEY_BITS = 2048;

  private final DemoReceivers receivers;
  private final LocalCluster cluster;
  private final HttpClient http = HttpClient.newHttpClient();
  private final Random random = new Random(1);
  private final Map<String, String> keys = new HashMap<>();

  /**
   * Writes the files of the cluster.
   *
   * @param keep whether {@link #close} keeps them
   */
  public ConsoleDemo(boolean keep) throws IOException {
    this.receivers = new DemoReceivers();
    String dns = "dns: { servers: [\"127.0.0.1:%d\"] }".formatted(receivers.dns().port());
    this.cluster =
        LocalCluster.create(
            LocalCluster.Options.of(NODES, receivers.sinkPort())
                .withSettings(dns)
                .withJavaOptions(ONE_COMPILER, CLASS_SPACE)
                .withKeep(keep));
  }

  /** Returns the nodes. */
  public LocalCluster cluster() {
    return cluster;
  }

  /**
   * Starts the nodes, and creates zones, accounts, figures and the incident. Returns when the
   * console shows all of them.
   *
   * @param lines receives a line for each step, and every few seconds during a long step
   * @throws TimeoutException if a node or a part of the incident is missing; the message names it
   */
  public void start(Consumer<String> lines)
      throws IOException, InterruptedException, TimeoutException, AdminException {
    try (DemoProgress progress = new DemoProgress(lines, SILENCE_MAX)) {
      progress.begin("Starting three nodes in " + cluster.directory());
      cluster.startAll(TIMEOUT);
      // A follower would wait for the next heartbeat after each write, to apply it.
      try (AdminClient admin = cluster.awaitLeader("control", TIMEOUT).adminClient()) {
        progress.begin("Creating zones, accounts and DKIM keys");
        // Until the block, this zone has one source, so that its mail cannot leave from another
        // one.
        Map<String, List<String>> firstPools = new HashMap<>(SampleFigures.POOLS);
        firstPools.put(SampleFigures.CARELESS.zone(), List.of(SampleFigures.BLOCKED_SOURCE));
        apply(admin, firstPools);
        String dkimKey = generateDkimKey();
        Map<String, String> ids = new HashMap<>();
        for (Customer customer : SampleFigures.CUSTOMERS) {
          ids.put(customer.account(), addAccount(admin, customer, dkimKey));
        }
        // A cluster accepts samples only before its first mail.
        addFigures(admin, ids, progress);
        progress.begin("Sending the mail that causes the incident");
        sendRequired(SampleFigures.CUSTOMERS.getFirst(), RECIPIENT, "Your order 1042 has shipped");
        causeUsualRefusals(admin);
        causeBlock(admin);
        apply(admin, SampleFigures.POOLS);
      }
      progress.begin("Checking the incident");
      checkIncident();
      followDelisting();
    }
    lines.accept("Ready: a receiver has blocked an address, and an account has an alert");
  }

  /** Waits until the node of the link has all parts of the incident. */
  private void checkIncident() throws InterruptedException, TimeoutException {
    try (AdminClient admin = cluster.nodes().getFirst().adminClient()) {
      awaitState(admin, RECIPIENT, "delivered");
      awaitBlock(admin);
      String account = SampleFigures.CARELESS.account();
      awaitAction(
          admin,
          "account " + account + " has an alert",
          action ->
              action.getAccount().equals(account)
                  && action.getCategory().equals("unknown_recipients"));
    }
  }

  private static void addFigures(AdminClient admin, Map<String, String> ids, DemoProgress progress)
      throws AdminException {
    // The figures belong to days of the calendar.
    SampleFigures figures = new SampleFigures(Instant.now());
    for (int day = 0; day < SampleFigures.DAYS; day++) {
      if (day % DAYS_PER_LINE == 0) {
        progress.begin(
            "Adding sample figures: days %d to %d of %d"
                .formatted(day + 1, day + DAYS_PER_LINE, SampleFigures.DAYS));
      }
      admin.call(
          StatisticsGrpc.getAddSampleStatisticsMethod(),
          AddSampleStatisticsRequest.newBuilder()
              .addAllSamples(figures.day(SampleFigures.DAYS - day, ids))
              .build(),
          TIMEOUT);
    }
  }

  /** Gives each category of the sample figures a real reply, at which a drill-down can end. */
  private void causeUsualRefusals(AdminClient admin) throws InterruptedException, TimeoutException {
    Customer sender = SampleFigures.CARELESS;
    Map<String, String> states =
        Map.of(
            DemoReceivers.UNKNOWN + "1@" + SampleFigures.BLOCKING_DOMAIN, "bounced",
            DemoReceivers.UNKNOWN + "2@" + SampleFigures.BLOCKING_DOMAIN, "bounced",
            DemoReceivers.FULL + "1@" + SampleFigures.BLOCKING_DOMAIN, "deferred",
            DemoReceivers.GREYLISTED + "1@" + SampleFigures.BLOCKING_DOMAIN, "deferred");
    for (String recipient : states.keySet()) {
      sendRequired(sender, recipient, subject(sender));
    }
    for (Map.Entry<String, String> state : states.entrySet()) {
      awaitState(admin, state.getKey(), state.getValue());
    }
  }

  /**
   * Lets one receiver refuse some mail as spam, and then report a blocklist. The receiver also
   * refuses the tests of the address, until {@link #followDelisting}.
   */
  private void causeBlock(AdminClient admin) throws InterruptedException, TimeoutException {
    Customer sender = SampleFigures.CARELESS;
    receivers.beginRefusals("550 5.7.1 Message rejected as spam");
    for (int i = 1; i <= SPAM_REFUSALS; i++) {
      String recipient = "reader" + i + "@" + SampleFigures.BLOCKING_DOMAIN;
      sendRequired(sender, recipient, subject(sender));
      awaitState(admin, recipient, "bounced");
    }
    String source = SampleFigures.BLOCKED_SOURCE;
    receivers.beginRefusals(
        "554 5.7.1 Client host [" + source + "] blocked using dnsbl.example.net");
    // Enough for one of the nodes to see the refusals of several mailboxes.
    for (int i = 0; i <= NODES * (AutomationRule.CONFIRMING_MAILBOXES - 1); i++) {
      sendRequired(sender, "member" + i + "@" + SampleFigures.BLOCKING_DOMAIN, subject(sender));
    }
    awaitBlock(admin);
  }

  /**
   * Lets the receiver accept the address after the visitor has ended the block. Any node can be the
   * first to learn that, and can retry its mail at once.
   */
  private void followDelisting() throws InterruptedException, TimeoutException {
    for (NodeProcess node : cluster.nodes()) {
      try (AdminClient admin = node.adminClient()) {
        awaitBlock(admin);
      }
    }
    receivers.endRefusalsWhen(() -> cluster.nodes().stream().anyMatch(ConsoleDemo::hasNoBlock));
  }

  private static boolean hasNoBlock(NodeProcess node) {
    try (AdminClient admin = node.adminClient()) {
      return admin
          .call(ClusterGrpc.getStatusMethod(), StatusRequest.getDefaultInstance(), SILENCE_MAX)
          .getActionsList()
          .stream()
          .noneMatch(ConsoleDemo::isBlock);
    } catch (AdminException _) {
      return false; // The visitor has stopped this node.
    }
  }

  private static boolean isBlock(AutomaticAction action) {
    return action.getAction().equals("pause_source")
        && action.getSource().equals(SampleFigures.BLOCKED_SOURCE);
  }

  private static void awaitBlock(AdminClient admin) throws InterruptedException, TimeoutException {
    String source = SampleFigures.BLOCKED_SOURCE;
    awaitAction(
        admin,
        "source " + source + " is paused for " + SampleFigures.BLOCKING_RECEIVER,
        ConsoleDemo::isBlock);
  }

  private static void awaitState(AdminClient admin, String recipient, String state)
      throws InterruptedException, TimeoutException {
    ListDeliveriesRequest request =
        ListDeliveriesRequest.newBuilder()
            .setSelection(Selection.newBuilder().addRecipients(recipient).addStates(state))
            .build();
    await(
        "the message to " + recipient + " is " + state,
        () ->
            admin
                    .call(QueueAdminGrpc.getListDeliveriesMethod(), request, TIMEOUT)
                    .getDeliveriesCount()
                > 0);
  }

  private static void awaitAction(AdminClient admin, String what, Predicate<AutomaticAction> wanted)
      throws InterruptedException, TimeoutException {
    await(
        what,
        () ->
            admin
                .call(ClusterGrpc.getStatusMethod(), StatusRequest.getDefaultInstance(), TIMEOUT)
                .getActionsList()
                .stream()
                .anyMatch(wanted));
  }

  /** Condition whose check calls a node. */
  @FunctionalInterface
  private interface NodeCondition {
    boolean holds() throws AdminException, IOException, InterruptedException;
  }

  /** Waits for a condition. Repeats failed calls, because a busy machine can cause an election. */
  private static void await(String what, NodeCondition condition)
      throws InterruptedException, TimeoutException {
    AtomicReference<String> lastError = new AtomicReference<>("");
    try {
      Await.until(
          TIMEOUT,
          what,
          () -> {
            try {
              return condition.holds();
            } catch (AdminException | IOException e) {
              lastError.set("; last error: " + e);
              return false;
            }
          });
    } catch (TimeoutException e) {
      throw new TimeoutException(
          "cannot create the incident of the demo: %s%s; run the demo with --keep, and read the logs of the nodes"
              .formatted(e.getMessage(), lastError.get()));
    }
  }

  private void apply(AdminClient admin, Map<String, List<String>> pools) throws AdminException {
    admin.call(
        DocumentsGrpc.getApplyDocumentMethod(),
        ApplyDocumentRequest.newBuilder()
            .setYaml(zones(pools) + SETTINGS)
            .setAuthor("demo")
            .setComment("settings of the demo")
            .build(),
        TIMEOUT);
  }

  private String zones(Map<String, List<String>> pools) {
    StringBuilder yaml =
        new StringBuilder(
            "zones:\n  default: { host: 127.0.0.1, port: %d }\n".formatted(receivers.sinkPort()));
    new TreeMap<>(pools)
        .forEach((zone, pool) -> {
          yaml.append("  ").append(zone).append(":\n    pool:\n");
          for (String source : pool) {
            yaml.append(
                "      - { address: %s, name: %s, proxy: { haproxy: \"127.0.0.1:%d\" } }\n"
                    .formatted(source, DemoReceivers.name(source), receivers.proxyPort()));
          }
        });
    return yaml.toString();
  }

  /** Returns a private key as PEM. All domains share it, because each RSA key can take seconds. */
  private String generateDkimKey() throws IOException {
    try {
      KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
      generator.initialize(DKIM_KEY_BITS);
      byte[] key = generator.generateKeyPair().getPrivate().getEncoded();
      return Files.readString(
          PeerCertificate.pem(cluster.directory(), "dkim.key", "PRIVATE KEY", key));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has RSA", e);
    }
  }

  /** Creates an account with an API key and a DKIM key, and returns its id. */
  private String addAccount(AdminClient admin, Customer customer, String dkimKey)
      throws AdminException {
    // First, because the new account would add its domain with a key that waits for its record.
    DkimKeyInfo dkim =
        admin.call(
            DkimKeysGrpc.getAddDkimKeyMethod(),
            AddDkimKeyRequest.newBuilder()
                .setDomain(customer.domain())
                .setSelector("demo")
                .setPrivateKey(dkimKey)
                .build(),
            TIMEOUT);
    AccountInfo.Builder account =
        AccountInfo.newBuilder()
            .setName(customer.account())
            .addRoles(Role.MANAGE)
            .addDomains(customer.domain())
            .setOwnZone(customer.zone());
    String id =
        admin
            .call(
                AccountsGrpc.getSetAccountMethod(),
                SetAccountRequest.newBuilder().setAccount(account).build(),
                TIMEOUT)
            .getId();
    AddKeyRequest key =
        AddKeyRequest.newBuilder().setAccount(customer.account()).setName("demo").build();
    keys.put(
        customer.account(), admin.call(AccountsGrpc.getAddKeyMethod(), key, TIMEOUT).getSecret());
    receivers
        .dns()
        .txt(
            dkim.getRecordName(),
            Splitter.fixedLength(TXT_CHARS_MAX).splitToList(dkim.getRecordText()))
        .txt(customer.domain(), "v=spf1 ip4:192.0.2.0/24 -all")
        .txt("_dmarc." + customer.domain(), "v=DMARC1; p=reject")
        .mx(customer.domain(), 10, "mx.office.example");
    return id;
  }

  /** Returns a link that signs in once. */
  public String loginLink() throws AdminException {
    try (AdminClient admin = cluster.nodes().getFirst().adminClient()) {
      return admin
          .call(
              AccountsGrpc.getCreateLoginMethod(), CreateLoginRequest.getDefaultInstance(), TIMEOUT)
          .getUrl();
    }
  }

  /**
   * Sends one message of each account. A suspended account or a stopped node refuses it, as the
   * visitor intends.
   */
  public void sendMail() throws InterruptedException {
    for (Customer customer : SampleFigures.CUSTOMERS) {
      int percent = random.nextInt(100);
      boolean isUnknown =
          customer.equals(SampleFigures.CARELESS) && percent >= 100 - UNKNOWN_PERCENT;
      String usual =
          percent < FULL_PERCENT + GREYLISTED_PERCENT ? DemoReceivers.GREYLISTED : "user";
      String local =
          isUnknown ? DemoReceivers.UNKNOWN : percent < FULL_PERCENT ? DemoReceivers.FULL : usual;
      String recipient = local + random.nextInt(RECIPIENTS) + "@" + domain();
      NodeProcess node = cluster.nodes().get(random.nextInt(NODES));
      try {
        http.send(
            request(node, customer, recipient, subject(customer)).build(),
            HttpResponse.BodyHandlers.discarding());
      } catch (IOException _) {
        // The visitor has stopped this node.
      }
    }
  }

  private static String subject(Customer customer) {
    return "Sample message: " + customer.tag();
  }

  private String domain() {
    double share = random.nextDouble();
    for (Map.Entry<String, Double> domain : SampleFigures.DOMAINS) {
      share -= domain.getValue();
      if (share < 0) {
        return domain.getKey();
      }
    }
    return SampleFigures.DOMAINS.getFirst().getKey();
  }

  /** Sends a message that the incident needs, and repeats the request until it is accepted. */
  private void sendRequired(Customer customer, String recipient, String subject)
      throws InterruptedException, TimeoutException {
    HttpRequest request =
        request(cluster.nodes().getFirst(), customer, recipient, subject)
            .header("Idempotency-Key", recipient)
            .build();
    await(
        "the message to " + recipient + " is accepted",
        () -> {
          HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
          if (response.statusCode() != HttpURLConnection.HTTP_ACCEPTED) {
            throw new IOException("HTTP status " + response.statusCode() + ": " + response.body());
          }
          return true;
        });
  }

  private HttpRequest.Builder request(
      NodeProcess node, Customer customer, String recipient, String subject) {
    String body =
        "{\"from\": \"mail@%s\", \"to\": \"%s\", \"subject\": \"%s\", \"text\": \"A message of the demo.\", \"tags\": [\"%s\"]}"
            .formatted(customer.domain(), recipient, subject, customer.tag());
    return HttpRequest.newBuilder(
            URI.create("http://127.0.0.1:" + node.http().getPort() + "/v1/messages"))
        .header("Authorization", "Bearer " + keys.get(customer.account()))
        .header("Content-Type", "application/json")
        .timeout(TIMEOUT)
        .POST(HttpRequest.BodyPublishers.ofString(body));
  }

  @Override
  public void close() throws IOException {
    try (receivers;
        cluster) {
      http.shutdownNow();
    }
  }
}
