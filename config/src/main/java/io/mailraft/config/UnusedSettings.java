package io.mailraft.config;

import io.mailraft.config.node.HttpConfig;
import io.mailraft.config.problem.IneffectiveSetting;
import io.mailraft.config.problem.Setting;
import io.mailraft.config.problem.Suggestion;
import io.mailraft.config.value.Cidr;
import io.mailraft.runtime.file.DurableFiles;
import io.mailraft.runtime.shell.ShellCommand;
import io.mailraft.runtime.text.AsciiCase;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** Search for keys, variables and files that look like settings, but that a node does not use. */
public final class UnusedSettings {
  private static final String MAIN_FILE = "mailraft.yaml";

  /** Variables that are no keys. */
  private static final List<String> VARIABLES =
      List.of(
          "MAILRAFT_BACKUP_PASSPHRASE",
          "MAILRAFT_JAVA_OPTS",
          "MAILRAFT_SERVER",
          "MAILRAFT_SETTINGS",
          "MAILRAFT_TOKEN_FILE");

  /** Endings of files with settings. Backups like {@code a.yaml.dpkg-old} have other ones. */
  private static final Set<String> ENDINGS =
      Set.of(".yaml", ".yml", ".yaml.txt", ".yam", ".conf", ".cfg", ".ini", ".json", ".toml");

  private final List<IneffectiveSetting> found = new ArrayList<>();
  private final LoadedConfig loaded;

  private UnusedSettings(LoadedConfig loaded) {
    this.loaded = loaded;
  }

  /**
   * Returns what is unused.
   *
   * @throws IOException if the directory {@code conf.d} cannot be read
   */
  public static List<IneffectiveSetting> of(ConfigSources sources, LoadedConfig loaded)
      throws IOException {
    UnusedSettings search = new UnusedSettings(loaded);
    search.keys();
    new TreeMap<>(sources.environment()).forEach(search::variable);
    search.files(sources);
    return List.copyOf(search.found);
  }

  private void keys() {
    MailraftConfig config = loaded.config();
    if (config.metrics().isEmpty()) {
      key("metrics.allow", "there is no listener for metrics", "set metrics.listen");
    }
    if (!config.dns().validate()) {
      key("dns.trustAnchors", "this node does not validate DNSSEC", "set dns.validate: true");
    }
    if (config.log().subjects() && !config.log().messages()) {
      key("log.subjects", "the message log is off", "set log.messages: true");
    }
    if (config.cluster().tls().filter(files -> !files.issued()).isPresent()) {
      key("cluster.secretFile", "the nodes use certificates", "remove cluster.tls");
    }
    config.delivery().allowedNetworks().forEach(this::allowedNetwork);
    anonymousRights(config.http());
  }

  private void allowedNetwork(Cidr allowed) {
    InetAddress first = allowed.network();
    if (first.isLoopbackAddress() || first.isLinkLocalAddress()) {
      key(
          "delivery.allowedNetworks",
          "MX records never lead to " + allowed,
          "send this mail through a zone with a fixed host: mailraft config edit");
    } else if (loaded.config().delivery().refusedNetworks().stream()
        .anyMatch(refused -> refused.contains(first) && refused.prefix() <= allowed.prefix())) {
      key(
          "delivery.allowedNetworks",
          allowed + " is in delivery.refusedNetworks",
          "remove the refused network; private networks are closed without it");
    }
  }

  /** The packages set {@code loopbackRights: [send]}, and the setup adds required accounts. */
  private void anonymousRights(HttpConfig http) {
    if (http.anonymousScope() != HttpConfig.AnonymousScope.ALL) {
      return;
    }
    if (http.auth().required() && !http.anonymous().isEmpty()) {
      key("http.anonymous", "all clients need an account", "set http.auth.required: false");
    }
    if (loaded
        .given("http.loopbackRights")
        .filter(set -> !set.value().equals("[send]"))
        .isPresent()) {
      key("http.loopbackRights", "http.anonymous replaces it", "remove http.anonymous");
    }
  }

  private void key(String key, String reason, String remedy) {
    loaded
        .given(key)
        .map(Setting::origin)
        .ifPresent(origin ->
            found.add(
                new IneffectiveSetting(origin + ": " + key, reason, "remove it, or " + remedy)));
  }

  /** Most unknown variables are harmless: Kubernetes and applications use the same prefix. */
  private void variable(String name, String value) {
    if (name.startsWith(EnvironmentSettings.PREFIX) || VARIABLES.contains(name)) {
      return;
    }
    Optional<String> meant =
        EnvironmentSettings.meant(name, value)
            .or(() -> Suggestion.misspelled(name, VARIABLES))
            .or(() ->
                name.equals("MAILRAFT_JAVA_OPTIONS") || name.equals("MAILRAFT_OPTS")
                    ? Optional.of("MAILRAFT_JAVA_OPTS")
                    : Optional.empty());
    meant.ifPresent(right ->
        found.add(
            new IneffectiveSetting(
                name, "Mailraft reads no such variable", "unset it, or rename it to " + right)));
  }

  private void files(ConfigSources sources) throws IOException {
    Optional.ofNullable(sources.environment().get("MAILRAFT_CONFIG"))
        .filter(named -> !named.isEmpty() && sources.file().isEmpty())
        .ifPresent(named ->
            found.add(
                new IneffectiveSetting(
                    "MAILRAFT_CONFIG",
                    "Mailraft reads no such variable",
                    "start the node with: " + ShellCommand.of("mailraft start -c %s", named))));
    if (sources.file().isEmpty()) {
      Path here = Path.of(MAIN_FILE).toAbsolutePath();
      if (Files.exists(here)) {
        found.add(
            new IneffectiveSetting(
                here.toString(),
                "a node reads no file without -c or -d",
                "start the node with: "
                    + ShellCommand.of("mailraft start -d %s", here.resolveSibling(""))));
      }
      return;
    }
    Path file = sources.file().get().toAbsolutePath();
    Path fragments = file.resolveSibling(ConfigSources.DIRECTORY);
    Path twin = file.resolveSibling("mailraft.yml");
    if (file.endsWith(MAIN_FILE) && Files.exists(twin) && !Files.isSameFile(twin, file)) {
      found.add(
          new IneffectiveSetting(
              twin.toString(),
              "the node reads " + MAIN_FILE,
              "move its keys there, and delete it"));
    }
    if (Files.isDirectory(fragments)) {
      DurableFiles.list(fragments).forEach(this::fragment);
    }
  }

  private void fragment(Path file) {
    String name = file.getFileName().toString();
    if (name.startsWith(".") || name.endsWith(".yaml")) {
      return;
    }
    ENDINGS.stream()
        .filter(AsciiCase.lower(name)::endsWith)
        .map(ending ->
            file.resolveSibling(name.substring(0, name.length() - ending.length()) + ".yaml"))
        .findFirst()
        .ifPresent(renamed ->
            found.add(
                new IneffectiveSetting(
                    file.toString(),
                    "only files named *.yaml are read",
                    "move it away, or run: " + ShellCommand.of("mv -i %s %s", file, renamed))));
  }
}
