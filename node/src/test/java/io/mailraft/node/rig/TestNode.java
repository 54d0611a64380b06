package io.mailraft.node.rig;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.Closer;
import com.google.protobuf.ByteString;
import io.mailraft.api.AdminTokenFiles;
import io.mailraft.api.admin.AccountInfo;
import io.mailraft.api.admin.AccountsGrpc;
import io.mailraft.api.admin.AddDkimKeyRequest;
import io.mailraft.api.admin.ApplyDocumentRequest;
import io.mailraft.api.admin.ChangeDomainRequest;
import io.mailraft.api.admin.ChangeMessageRequest;
import io.mailraft.api.admin.DkimKeysGrpc;
import io.mailraft.api.admin.DocumentsGrpc;
import io.mailraft.api.admin.DomainInfo;
import io.mailraft.api.admin.DomainOwnerList;
import io.mailraft.api.admin.DomainsGrpc;
import io.mailraft.api.admin.GetDocumentRequest;
import io.mailraft.api.admin.ListProblemsRequest;
import io.mailraft.api.admin.QueueAdminGrpc;
import io.mailraft.api.admin.RemoveAccountRequest;
import io.mailraft.api.admin.Role;
import io.mailraft.api.admin.SecretsGrpc;
import io.mailraft.api.admin.SetAccountRequest;
import io.mailraft.api.admin.SetSecretRequest;
import io.mailraft.api.admin.TrafficGrpc;
import io.mailraft.api.client.AdminClient;
import io.mailraft.api.client.AdminException;
import io.mailraft.config.ConfigLoader;
import io.mailraft.config.ConfigSources;
import io.mailraft.config.LoadedConfig;
import io.mailraft.config.MailraftConfig;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.demo.FakeDnsServer;
import io.mailraft.demo.FreePorts;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.cluster.Await;
import io.mailraft.node.Node;
import io.mailraft.node.log.LoggingSetup;
import io.mailraft.testkit.FatalErrors;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Node in the process of a test, with its own name server, a receiver for its mail, and clients for
 * its listeners.
 *
 * <p>In settings, {@code $SINK} stands for the keys of a zone that lead to the {@link #inbox}, and
 * each {@code $LISTEN} for the key {@code listen} with a free port. Settings without zones get a
 * default zone with {@code $SINK}.
 *
 * <p>{@link #close} fails after a fatal error of the node, unless the test has taken the error.
 */
public final class TestNode implements AutoCloseable {
  public static final Duration TIMEOUT = Duration.ofSeconds(60);

  /** Password of the accounts from {@link #setAccount}. */
  public static final String PASSWORD = "correct horse";

  private static final Pattern LISTEN = Pattern.compile("\\$LISTEN");
  private static final Pattern STATE = Pattern.compile("\"state\":\"(\\w+)\"");

  private final FatalErrors fatalErrors = new FatalErrors();
  private final Set<String> accounts = new CopyOnWriteArraySet<>();
  private final Closer resources;
  private final Path directory;
  private final InstantSource clock;
  private final Inbox inbox;
  private final FakeDnsServer dns;
  private LoadedConfig loaded;
  private final HttpCaller http;
  private final AdminClient admin;
  private Optional<Node> node = Optional.empty();

  /** Settings of a node. Each parameter {@code keys} has YAML keys, separated by commas. */
  public static final class Builder {
    private final Path directory;
    private final List<String> smtpListeners = new ArrayList<>();
    private String nodeKeys = "";
    private int shards = 1;
    private String httpKeys = "";
    private SinkScript script = SinkScript.OBEDIENT;
    private InstantSource clock = InstantSource.system();

    private Builder(Path directory) {
      this.directory = directory;
    }

    /** Adds an SMTP listener. Without this call, the node has one with default settings. */
    public Builder smtp(String keys) {
      smtpListeners.add("{ $LISTEN, " + keys + " }");
      return this;
    }

    /** Sets further keys of the section {@code http}. */
    public Builder http(String keys) {
      httpKeys = keys;
      return this;
    }

    /** Sets further keys of the section {@code node}. */
    public Builder node(String keys) {
      nodeKeys = keys;
      return this;
    }

    public Builder shards(int number) {
      shards = number;
      return this;
    }

    /** Sets the replies of the receiver. */
    public Builder script(SinkScript replies) {
      script = replies;
      return this;
    }

    public Builder clock(InstantSource wall) {
      clock = wall;
      return this;
    }

    /** Starts the only node of a cluster. Returns when the node accepts mail. */
    public TestNode start() throws ConfigException, IOException, InterruptedException {
      return start("");
    }

    /** Like {@link #start()}, with further sections of {@code mailraft.yaml}. */
    public TestNode start(String sections)
        throws ConfigException, IOException, InterruptedException {
      String required =
          """
          node: { dataDir: "%s", %s }
          cluster: { peers: { n1: "127.0.0.1:%d" }, shards: %d }
          admin: { $LISTEN }
          http: { $LISTEN, %s }
          smtp: %s
          """
              .formatted(
                  directory.resolve("data"),
                  nodeKeys,
                  FreePorts.free(1).getFirst(),
                  shards,
                  httpKeys,
                  smtpListeners.isEmpty() ? "{ $LISTEN }" : smtpListeners);
      return open(required + withZones(sections)).start();
    }

    /**
     * Creates a node from a complete {@code mailraft.yaml}, and adds only a missing section {@code
     * dns}. The caller starts the node.
     */
    public TestNode open(String settings) throws ConfigException, IOException {
      Closer resources = Closer.create();
      try {
        return new TestNode(this, settings, resources);
      } catch (Throwable failure) {
        try (resources) {
          throw failure;
        }
      }
    }
  }

  /** Returns a builder for a node whose settings, data and {@code plugins} are in a directory. */
  public static Builder in(Path directory) {
    return new Builder(directory);
  }

  private TestNode(Builder builder, String settings, Closer resources)
      throws ConfigException, IOException {
    this.resources = resources;
    directory = Files.createDirectories(builder.directory);
    clock = builder.clock;
    inbox = resources.register(new Inbox(builder.script));
    dns = FakeDnsServer.start();
    resources.register(dns::close);
    Path file =
        Files.writeString(
            directory.resolve("mailraft.yaml"),
            (settings.contains("\ndns:")
                    ? ""
                    : "dns: { servers: ['127.0.0.1:%d'] }\n".formatted(dns.port()))
                + expand(settings));
    loaded = ConfigLoader.load(ConfigSources.of(Optional.of(file)));
    HttpClient client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    resources.register(client::shutdownNow);
    MailraftConfig config = loaded.config();
    http = new HttpCaller(client, config.http().listen().port(), Optional.empty());
    admin =
        AdminClient.of(
            "127.0.0.1",
            config.admin().listen().port(),
            Optional.of(AdminTokenFiles.inDataDirectory(config.node().dataDir())));
    resources.register(this::stop);
    resources.register(admin::close);
    openNode();
  }

  private static String withZones(String settings) {
    return settings.lines().anyMatch(line -> line.startsWith("zones:"))
        ? settings
        : "zones: { default: { $SINK } }\n" + settings;
  }

  private String expand(String settings) throws IOException {
    Matcher listeners =
        LISTEN.matcher(settings.replace("$SINK", "host: 127.0.0.1, port: " + inbox.port()));
    StringBuilder expanded = new StringBuilder();
    while (listeners.find()) {
      listeners.appendReplacement(
          expanded, "listen: '127.0.0.1:%d'".formatted(FreePorts.free(1).getFirst()));
    }
    return listeners.appendTail(expanded).toString();
  }

  private void openNode() throws IOException {
    LoggingSetup logs = LoggingSetup.apply(config().log());
    node = Optional.of(new Node(loaded, Optional.empty(), directory, clock, logs, fatalErrors));
  }

  /** Starts the node after {@link Builder#open} or {@link #stop}. A failure closes this fixture. */
  public TestNode start() throws IOException, InterruptedException {
    try {
      if (node.isEmpty()) {
        openNode();
      }
      instance().start();
      return this;
    } catch (Throwable failure) {
      try (var _ = this) {
        throw failure;
      }
    }
  }

  /** Restarts the node like {@code mailraft start}: it reads its files, and follows them. */
  public void restartWithFiles() throws ConfigException, IOException, InterruptedException {
    stop();
    ConfigSources sources = ConfigSources.of(Optional.of(directory.resolve("mailraft.yaml")));
    loaded = ConfigLoader.load(sources);
    openNode();
    instance().follow(sources, "restart it", "");
    start();
  }

  /** Stops the node. Its data, its ports and the inbox remain for the next start. */
  public void stop() {
    Optional<Node> stopping = node;
    node = Optional.empty();
    stopping.ifPresent(Node::close);
  }

  public Node instance() {
    return node.orElseThrow();
  }

  /** Waits for a fatal error that the test expects. */
  public Throwable takeFatalError() throws InterruptedException {
    return fatalErrors.take();
  }

  public MailraftConfig config() {
    return loaded.config();
  }

  public Inbox inbox() {
    return inbox;
  }

  public FakeDnsServer dns() {
    return dns;
  }

  public AdminClient admin() {
    return admin;
  }

  /** Returns a client of the HTTP listener, without an account. */
  public HttpCaller http() {
    return http;
  }

  /** Returns a client of the first SMTP listener, without an account. */
  public SmtpSender smtp() {
    return new SmtpSender(config().smtp().getFirst().listen().port(), "");
  }

  /** Returns a client of the SMTP listener with a name, without an account. */
  public SmtpSender smtp(String name) {
    return config().smtp().stream()
        .filter(listener -> listener.name().equals(name))
        .map(listener -> new SmtpSender(listener.listen().port(), ""))
        .findFirst()
        .orElseThrow(() -> new IllegalArgumentException("no SMTP listener is named " + name));
  }

  /** Returns a client of the listener for reports, which the settings must have. */
  public SmtpSender reports() {
    return new SmtpSender(config().reportListener().orElseThrow().listen().port(), "");
  }

  public void setSecret(String name, String value) throws AdminException {
    SetSecretRequest request =
        SetSecretRequest.newBuilder()
            .setName(name)
            .setValue(ByteString.copyFromUtf8(value))
            .build();
    var _ = admin.call(SecretsGrpc.getSetSecretMethod(), request, TIMEOUT);
  }

  /** Returns the settings of an account that can send, and manage its own mail. */
  public static AccountInfo.Builder account(String name, String... domains) {
    return AccountInfo.newBuilder()
        .setName(name)
        .addRoles(Role.MANAGE)
        .addAllDomains(List.of(domains));
  }

  /** Creates or replaces an account. It can share its domains with others. */
  public AccountInfo setAccount(AccountInfo.Builder account) throws AdminException {
    SetAccountRequest request =
        SetAccountRequest.newBuilder()
            .setAccount(account)
            .setPassword(PASSWORD)
            .setShare(true)
            .build();
    AccountInfo stored = admin.call(AccountsGrpc.getSetAccountMethod(), request, TIMEOUT);
    accounts.add(account.getName());
    return stored;
  }

  public void removeAccount(String name) throws AdminException {
    RemoveAccountRequest request = RemoveAccountRequest.newBuilder().setName(name).build();
    var _ = admin.call(AccountsGrpc.getRemoveAccountMethod(), request, TIMEOUT);
    accounts.remove(name);
  }

  /** Adds a domain with a generated key. */
  public DomainInfo addDomain(String name, String... owners) throws AdminException {
    return admin.call(DomainsGrpc.getAddDomainMethod(), owners(name, owners), TIMEOUT);
  }

  public DomainInfo setOwners(String name, String... owners) throws AdminException {
    return admin.call(DomainsGrpc.getSetDomainMethod(), owners(name, owners), TIMEOUT);
  }

  private static ChangeDomainRequest owners(String name, String... owners) {
    return ChangeDomainRequest.newBuilder()
        .setName(name)
        .setShare(true)
        .setOwners(DomainOwnerList.newBuilder().addAllAccounts(List.of(owners)))
        .build();
  }

  /** Imports a DKIM key, and returns the text of its DNS record. */
  public String addDkimKey(String domain, String selector, String privateKey)
      throws AdminException {
    AddDkimKeyRequest request =
        AddDkimKeyRequest.newBuilder()
            .setDomain(domain)
            .setSelector(selector)
            .setPrivateKey(privateKey)
            .build();
    return admin.call(DkimKeysGrpc.getAddDkimKeyMethod(), request, TIMEOUT).getRecordText();
  }

  /** Returns the problems that {@code mailraft status} shows, as "severity kind: text: cause". */
  public List<String> problems() {
    try {
      return admin
          .call(
              TrafficGrpc.getListProblemsMethod(),
              ListProblemsRequest.getDefaultInstance(),
              TIMEOUT)
          .getProblemsList()
          .stream()
          .map(each ->
              "%s %s: %s: %s"
                  .formatted(each.getSeverity(), each.getKind(), each.getText(), each.getCause()))
          .toList();
    } catch (AdminException e) {
      throw new AssertionError("no list of problems", e);
    }
  }

  /** Waits until one of the {@link #problems} contains a text. */
  public void awaitProblem(String text) throws InterruptedException, TimeoutException {
    Await.until(TIMEOUT, text, () -> problems().stream().anyMatch(each -> each.contains(text)));
  }

  /** Waits until none of the {@link #problems} contains a text. */
  public void awaitNoProblem(String text) throws InterruptedException, TimeoutException {
    Await.until(
        TIMEOUT, "no " + text, () -> problems().stream().noneMatch(each -> each.contains(text)));
  }

  /** Returns the text of the cluster document. */
  public String document() throws AdminException {
    GetDocumentRequest request = GetDocumentRequest.getDefaultInstance();
    return admin.call(DocumentsGrpc.getGetDocumentMethod(), request, TIMEOUT).getYaml();
  }

  /** Replaces the cluster document, with the option {@code force}. */
  public void apply(String document) throws AdminException, IOException {
    ApplyDocumentRequest request =
        ApplyDocumentRequest.newBuilder()
            .setYaml(expand(withZones(document)))
            .setAuthor("test")
            .setForce(true)
            .build();
    var _ = admin.call(DocumentsGrpc.getApplyDocumentMethod(), request, TIMEOUT);
  }

  /** Retries a message, as an operator does. */
  public void retry(String id) throws AdminException {
    var _ =
        admin.call(
            QueueAdminGrpc.getChangeMessageMethod(),
            ChangeMessageRequest.newBuilder()
                .setId(id)
                .setOperation("retry")
                .setAuthor("test")
                .setReason("test")
                .build(),
            TIMEOUT);
  }

  /** Returns a message with its deliveries as JSON. */
  public String message(String id) {
    return read("/v1/messages/" + id);
  }

  /** Returns the events of a message as JSON. */
  public String timeline(String id) {
    return read("/v1/messages/" + id + "/events");
  }

  /** Tries the accounts too, because other clients do not see the messages of an account. */
  private String read(String path) {
    HttpResponse<String> response = http.get(path);
    for (String account : accounts) {
      if (response.statusCode() != 200) {
        response = http.as(account).get(path);
      }
    }
    assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    return response.body();
  }

  /** Waits until the timeline of a message contains a text. */
  public void awaitTimeline(String id, String text) throws InterruptedException, TimeoutException {
    Await.until(TIMEOUT, text, () -> timeline(id).contains(text));
  }

  /**
   * Waits for the first attempt of a message.
   *
   * @return results of its recipients: delivered, deferred, bounced, held or discarded
   */
  public SortedSet<String> outcomes(String id) throws InterruptedException, TimeoutException {
    SortedSet<String> states = new TreeSet<>();
    Await.until(
        TIMEOUT,
        "the node has tried " + id,
        () -> {
          states.clear();
          STATE
              .matcher(message(id))
              .results()
              .forEach(state -> states.add(state.group(1).replace("cancelled", "discarded")));
          return !states.isEmpty() && !states.contains("queued") && !states.contains("active");
        });
    return states;
  }

  /**
   * Stops the node and its servers.
   *
   * @throws AssertionError with a fatal error of the node as its cause
   */
  @Override
  public void close() throws IOException {
    try (fatalErrors) {
      resources.close();
    }
  }
}
