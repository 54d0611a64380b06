package io.mailraft.ops.cluster;

import com.google.common.base.Splitter;
import io.mailraft.api.admin.AccountInfo;
import io.mailraft.api.admin.AccountsGrpc;
import io.mailraft.api.admin.AddDkimKeyRequest;
import io.mailraft.api.admin.AddKeyRequest;
import io.mailraft.api.admin.AddSampleStatisticsRequest;
import io.mailraft.api.admin.ApplyDocumentRequest;
import io.mailraft.api.admin.CreateLoginRequest;
import io.mailraft.api.admin.DkimKeyInfo;
import io.mailraft.api.admin.DkimKeysGrpc;
import io.mailraft.api.admin.DocumentsGrpc;
import io.mailraft.api.admin.Role;
import io.mailraft.api.admin.SetAccountRequest;
import io.mailraft.api.admin.StatisticsGrpc;
import io.mailraft.api.client.AdminClient;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.cluster.SampleFigures.Customer;
import io.mailraft.testkit.cluster.LocalCluster;
import io.mailraft.testkit.cluster.NodeProcess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/** Three nodes with sample figures, live mail and an incident, for a look at the web console. */
public final class ConsoleDemo implements AutoCloseable {
  /** Recipient who has got a message. */
  public static final String RECIPIENT = "ada@office.example";

  private static final int NODES = 3;
  private static final int DAYS_PER_LINE = 3;
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  /** Of 100 recipients of the careless account, and of any account. */
  private static final int UNKNOWN_PERCENT = 16;

  private static final int FULL_PERCENT = 2;
  private static final int RECIPIENTS = 100_000;
  private static final int TXT_CHARS_MAX = 255;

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
            LocalCluster.Options.of(NODES, receivers.sinkPort()).withSettings(dns).withKeep(keep));
  }

  /** Returns the nodes. */
  public LocalCluster cluster() {
    return cluster;
  }

  /**
   * Starts the nodes, and creates zones, accounts and figures.
   *
   * @param progress receives a line for each step
   */
  public void start(Consumer<String> progress)
      throws IOException, InterruptedException, TimeoutException, AdminException {
    progress.accept("Starting three nodes in " + cluster.directory());
    cluster.startAll(TIMEOUT);
    try (AdminClient admin = cluster.nodes().getFirst().adminClient()) {
      // Otherwise the alert would begin with a part of the figures.
      apply(admin, "senders: { automation: [{ when: unknown_recipients, do: nothing }] }\n");
      Map<String, String> ids = new HashMap<>();
      for (Customer customer : SampleFigures.CUSTOMERS) {
        ids.put(customer.account(), addAccount(admin, customer));
      }
      progress.accept("Adding " + SampleFigures.DAYS + " days of sample figures");
      // The figures belong to days of the calendar.
      SampleFigures figures = new SampleFigures(Instant.now());
      for (int daysAgo = SampleFigures.DAYS; daysAgo > 0; daysAgo--) {
        admin.call(
            StatisticsGrpc.getAddSampleStatisticsMethod(),
            AddSampleStatisticsRequest.newBuilder()
                .addAllSamples(figures.day(daysAgo, ids))
                .build(),
            TIMEOUT);
        int days = SampleFigures.DAYS - daysAgo + 1;
        if (days % DAYS_PER_LINE == 0) {
          progress.accept(days + " of " + SampleFigures.DAYS + " days added");
        }
      }
      apply(admin, "");
    }
    send(SampleFigures.CUSTOMERS.getFirst(), RECIPIENT, "Your order 1042 has shipped");
  }

  private void apply(AdminClient admin, String more) throws AdminException {
    admin.call(
        DocumentsGrpc.getApplyDocumentMethod(),
        ApplyDocumentRequest.newBuilder()
            .setYaml(document() + more)
            .setAuthor("demo")
            .setComment("settings of the demo")
            .build(),
        TIMEOUT);
  }

  private String document() {
    StringBuilder yaml =
        new StringBuilder(
            "zones:\n  default: { host: 127.0.0.1, port: %d }\n".formatted(receivers.sinkPort()));
    new TreeMap<>(SampleFigures.POOLS)
        .forEach(
            (zone, pool) -> {
              yaml.append("  ").append(zone).append(":\n    pool:\n");
              for (String source : pool) {
                yaml.append(
                    "      - { address: %s, name: %s, proxy: { haproxy: \"127.0.0.1:%d\" } }\n"
                        .formatted(source, DemoReceivers.name(source), receivers.proxyPort()));
              }
            });
    return yaml
        + "receivers:\n  university.example: { rate: 6/minute }\ndeliveryLog: { enabled: true }\nnotifications: { default: [] }\n";
  }

  /** Creates an account with an API key and a DKIM key, and returns its id. */
  private String addAccount(AdminClient admin, Customer customer) throws AdminException {
    AccountInfo.Builder account =
        AccountInfo.newBuilder()
            .setName(customer.account())
            .addRoles(Role.SEND)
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
    DkimKeyInfo dkim =
        admin.call(
            DkimKeysGrpc.getAddDkimKeyMethod(),
            AddDkimKeyRequest.newBuilder().setDomain(customer.domain()).build(),
            TIMEOUT);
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
      String local =
          isUnknown ? DemoReceivers.UNKNOWN : percent < FULL_PERCENT ? DemoReceivers.FULL : "user";
      send(
          customer,
          local + random.nextInt(RECIPIENTS) + "@" + domain(),
          "Sample message: " + customer.tag());
    }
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

  private void send(Customer customer, String recipient, String subject)
      throws InterruptedException {
    NodeProcess node = cluster.nodes().get(random.nextInt(NODES));
    String body =
        "{\"from\": \"mail@%s\", \"to\": \"%s\", \"subject\": \"%s\", \"text\": \"A message of the demo.\", \"tags\": [\"%s\"]}"
            .formatted(customer.domain(), recipient, subject, customer.tag());
    HttpRequest request =
        HttpRequest.newBuilder(
                URI.create("http://127.0.0.1:" + node.http().getPort() + "/v1/messages"))
            .header("Authorization", "Bearer " + keys.get(customer.account()))
            .header("Content-Type", "application/json")
            .timeout(TIMEOUT)
            .POST(HttpRequest.BodyPublishers.ofString(body))
            .build();
    try {
      http.send(request, HttpResponse.BodyHandlers.discarding());
    } catch (IOException _) {
      // The visitor has stopped this node.
    }
  }

  @Override
  public void close() throws IOException {
    try (receivers;
        cluster) {
      http.shutdownNow();
    }
  }
}
