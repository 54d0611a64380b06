package io.mailraft.config;

import io.mailraft.config.document.AcmeSettings;
import io.mailraft.config.document.ClusterDocumentReader;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.node.AccessConfig;
import io.mailraft.config.node.AccessReader;
import io.mailraft.config.node.AdminConfig;
import io.mailraft.config.node.AdminEndpoint;
import io.mailraft.config.node.ClusterConfig;
import io.mailraft.config.node.ClusterReader;
import io.mailraft.config.node.DeliveryConfig;
import io.mailraft.config.node.DeliveryReader;
import io.mailraft.config.node.DnsConfig;
import io.mailraft.config.node.HttpConfig;
import io.mailraft.config.node.ListenerReader;
import io.mailraft.config.node.LogConfig;
import io.mailraft.config.node.MetricsConfig;
import io.mailraft.config.node.NodeConfig;
import io.mailraft.config.node.QueueConfig;
import io.mailraft.config.node.QueueReader;
import io.mailraft.config.node.SmtpConfig;
import io.mailraft.config.node.UnsubscribeListenerConfig;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.problem.ConfigProblems;
import io.mailraft.config.problem.Setting;
import io.mailraft.config.problem.SourceLines;
import io.mailraft.config.value.HostPort;
import io.mailraft.config.yaml.YamlDocument;
import io.mailraft.config.yaml.YamlSection;
import io.mailraft.runtime.shell.LocaleText;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.snakeyaml.engine.v2.nodes.Node;

/**
 * Loader of the settings of a node.
 *
 * <p>The YAML trees of all sources are merged before they are read, so readers and errors are the
 * same for one file and for many. Variables are matched with the keys that the readers request,
 * because a list of them would be a second schema.
 */
public final class ConfigLoader {
  private static final String DEFAULTS = "defaults";

  /** First document of settings without one: a text that the operator can extend. */
  private static final String EMPTY_DOCUMENT = "zones:\n  default: {}\n";

  private ConfigLoader() {}

  /**
   * Merges and checks the settings of all sources.
   *
   * @throws ConfigException if a source cannot be read or has invalid settings; the message names
   *     at most 20 problems, one a line, each with its file and line number or its environment
   *     variable, and the expected value
   */
  public static LoadedConfig load(ConfigSources sources) throws ConfigException {
    Optional<String> loss =
        EnvironmentSettings.select(sources.environment()).entrySet().stream()
            .flatMap(each -> LocaleText.problem(each.getKey(), each.getValue()).stream())
            .findFirst();
    if (loss.isPresent()) {
      throw new ConfigException(loss.get());
    }
    SourceLines lines = new SourceLines();
    ConfigProblems problems = new ConfigProblems(lines);
    Optional<Node> merged = sources.merge(lines, problems);
    if (merged.isEmpty()) {
      lines.add(DEFAULTS, "", true);
    }
    return checked(YamlDocument.read(merged, problems, ConfigLoader::read), problems);
  }

  private static LoadedConfig checked(LoadedConfig loaded, ConfigProblems problems)
      throws ConfigException {
    problems.throwIfAny(); // An invalid address has been replaced by its default.
    ListenAddresses.check(loaded, problems);
    problems.throwIfAny();
    return loaded;
  }

  /** Reads a file and the other sources of this process, as {@link #load(ConfigSources)} does. */
  public static MailraftConfig load(Path file) throws ConfigException {
    return load(ConfigSources.of(Optional.of(file))).config();
  }

  /**
   * Returns where commands reach the node with these settings. Does not check other settings,
   * because the user of a command may not be able to read their files.
   *
   * @throws ConfigException if a source cannot be read, or this part of the settings is invalid
   */
  public static AdminEndpoint adminEndpoint(ConfigSources sources) throws ConfigException {
    SourceLines lines = new SourceLines();
    ConfigProblems problems = new ConfigProblems(lines);
    YamlSection root = YamlDocument.root(sources.merge(lines, problems), problems);
    AdminEndpoint endpoint =
        new AdminEndpoint(
            ListenerReader.admin(root.section("admin")).listen(),
            ClusterReader.dataDirectory(root.section("node")));
    problems.throwIfAny();
    return endpoint;
  }

  /** Returns the settings without a file: one node on 127.0.0.1, with its data in {@code data}. */
  public static MailraftConfig defaults() {
    try {
      return parse("", DEFAULTS);
    } catch (ConfigException e) {
      throw new AssertionError("the default settings are invalid", e);
    }
  }

  public static MailraftConfig parse(String text, String source) throws ConfigException {
    ConfigProblems problems = new ConfigProblems(source);
    return checked(YamlDocument.read(text, problems, ConfigLoader::read), problems).config();
  }

  static LoadedConfig read(YamlSection root) {
    YamlSection nodeSection = root.section("node");
    Optional<AcmeSettings> acme = AcmeSettings.readOfNode(nodeSection);
    NodeConfig node = ClusterReader.node(nodeSection);
    ClusterConfig cluster = ClusterReader.cluster(root.section("cluster"), node);
    if (nodeSection.isValid("id") && !cluster.peers().containsKey(node.id())) {
      nodeSection.refuse(
          "id",
          ConfigProblems.quoted(node.id())
              + " is not in cluster.peers; expected one of "
              + String.join(", ", cluster.peers().keySet()));
    }
    AccessConfig access = AccessReader.access(root.section("access"));
    DeliveryConfig delivery = DeliveryReader.delivery(root.section("delivery"));
    List<SmtpConfig> smtp =
        ListenerReader.smtp(root, access.usersFile().isPresent(), delivery.helo());
    Optional<SmtpConfig> reportListener = ListenerReader.reportListener(root, smtp.getFirst());
    HttpConfig http =
        ListenerReader.http(root.section("http"), access.usersFile().isPresent(), smtp);
    Optional<HttpConfig> consoleListener = ListenerReader.consoleListener(root, http);
    Optional<MetricsConfig> metrics = ListenerReader.metrics(root.section("metrics"));
    Optional<UnsubscribeListenerConfig> unsubscribeListener =
        ListenerReader.unsubscribeListener(root);
    HostPort acmeListener = ListenerReader.acmeListener(root.section("acmeListener"));
    AdminConfig admin = ListenerReader.admin(root.section("admin"));
    DnsConfig dns = DeliveryReader.dns(root.section("dns"));
    QueueConfig queue = QueueReader.queue(root.section("queue"));
    LogConfig log = LogConfig.read(root.section("log"));
    // Before the keys of the cluster document: they are in force only at the first start.
    List<Setting> settings = root.settings();
    root.endSettings();
    // The remaining keys are those of the cluster document, because all others are refused.
    String documentText = root.unreadText();
    ClusterDocumentSettings document = ClusterDocumentReader.read(root);
    return new LoadedConfig(
        new MailraftConfig(
            node,
            cluster,
            smtp,
            reportListener,
            http,
            consoleListener,
            metrics,
            unsubscribeListener,
            acmeListener,
            acme,
            admin,
            dns,
            document,
            documentText.isEmpty() ? EMPTY_DOCUMENT : documentText,
            delivery,
            queue,
            access,
            log),
        settings);
  }
}
