package io.mailraft.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.mailraft.config.node.ClusterConfig;
import io.mailraft.config.node.LogConfig;
import io.mailraft.config.node.MembershipFile;
import io.mailraft.config.node.PeerCertificateFiles;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.problem.IneffectiveSetting;
import io.mailraft.config.value.HostPort;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Settings from several files and environment variables. */
final class ConfigSourcesTest {
  @TempDir private Path directory;
  private Path file;
  private Path fragments;

  @BeforeEach
  void directories() throws Exception {
    file = directory.resolve("mailraft.yaml");
    fragments = Files.createDirectory(directory.resolve("conf.d"));
  }

  private LoadedConfig load(Map<String, String> environment) throws ConfigException {
    return ConfigLoader.load(new ConfigSources(Optional.of(file), environment));
  }

  private void assertRefused(Map<String, String> environment, String message) {
    assertThatExceptionOfType(ConfigException.class)
        .isThrownBy(() -> load(environment))
        .withMessage(message);
  }

  private static String origin(LoadedConfig loaded, String key) {
    return loaded.settings().stream()
        .filter(setting -> setting.key().equals(key))
        .map(setting -> setting.value() + " from " + setting.origin())
        .findFirst()
        .orElse("absent");
  }

  @Test
  void later_sources_have_precedence_and_maps_are_merged_by_key() throws Exception {
    Files.writeString(
        file,
        """
        node: { id: n1, dataDir: /a }
        cluster: { peers: { n1: "127.0.0.1:7100" } }
        dns: { servers: [192.0.2.1, 192.0.2.2] }
        """);
    Files.writeString(
        fragments.resolve("20.yaml"), "\nnode:\n  dataDir: /c\ndns: { servers: [192.0.2.3] }\n");
    Files.writeString(
        fragments.resolve("10.yaml"),
        "node: { dataDir: /b }\ncluster: { peers: { n2: \"127.0.0.1:7101\" } }\nsmtp:\n");
    Files.writeString(fragments.resolve("30.yaml.bak"), "node: { dataDir: /d }");
    LoadedConfig loaded = load(Map.of("MAILRAFT_CONFIG_LOG_FORMAT", "json", "LOG_LEVEL", "error"));
    MailraftConfig config = loaded.config();
    assertThat(config.node().id()).isEqualTo("n1");
    assertThat(config.node().dataDir()).isEqualTo(Path.of("/c"));
    assertThat(config.cluster().peers()).containsOnlyKeys("n1", "n2");
    assertThat(config.dns().servers()).containsExactly(new HostPort("192.0.2.3", 53));
    assertThat(config.log())
        .isEqualTo(new LogConfig(LogConfig.Format.JSON, LogConfig.Level.INFO, true, false));
    assertThat(origin(loaded, "node.id")).isEqualTo("n1 from " + file + ":1");
    assertThat(origin(loaded, "node.dataDir"))
        .isEqualTo("/c from " + fragments.resolve("20.yaml") + ":3");
    assertThat(origin(loaded, "dns.servers"))
        .isEqualTo("[192.0.2.3] from " + fragments.resolve("20.yaml") + ":4");
    assertThat(origin(loaded, "log.format")).isEqualTo("json from MAILRAFT_CONFIG_LOG_FORMAT");
    assertThat(origin(loaded, "log.level")).isEqualTo("info from default");
    assertThat(origin(loaded, "smtp.maxMessageBytes")).isEqualTo("1GiB from default");
    assertThat(origin(loaded, "delivery.idleTimeout")).isEqualTo("5s from default");
    assertThat(loaded.settings()).noneMatch(setting -> setting.key().startsWith("zones"));
  }

  @Test
  void each_problem_names_its_file_and_line_or_its_variable() throws Exception {
    Files.writeString(file, "node: {}\nhttp: { listen: x }\nsmtp: [{ name: a }]");
    Files.writeString(fragments.resolve("a.yaml"), "\n\nlog: { level: loud }\nhttp: { lisen: x }");
    assertRefused(
        Map.of("MAILRAFT_CONFIG_QUEUE_TIMELINE_KEEP", "1x", "MAILRAFT_CONFIG_SMTP_NAME", "b"),
        file
            + ":2: http.listen: 'x' is not host:port, like 127.0.0.1:2525\n"
            + fragments.resolve("a.yaml")
            + ":3: log.level: 'loud' is not one of error, warn, info, debug\n"
            + fragments.resolve("a.yaml")
            + ":4: http.lisen: unknown key; did you mean listen?\n"
            + "MAILRAFT_CONFIG_QUEUE_TIMELINE_KEEP: queue.timeline.keep: '1x' is not a duration;"
            + " write a whole number with ms, s, m, h or d, like 30s\n"
            + "MAILRAFT_CONFIG_SMTP_NAME: smtp: is a list in "
            + file
            + ":3, and keys cannot be merged into a list; write the whole list here");
  }

  @Test
  void a_key_that_one_file_gives_twice_is_refused_although_files_are_merged() throws Exception {
    Files.writeString(file, "node: { id: n1 }");
    Path fragment = Files.writeString(fragments.resolve("a.yaml"), "node:\n  id: n1\n  id: n2");
    assertRefused(
        Map.of(), fragment + ":3: node.id: given twice, first in " + fragment + ":2; keep one");
  }

  @Test
  void variables_set_keys_lists_and_maps() throws Exception {
    Files.writeString(file, "cluster: { peers: { n1: \"127.0.0.1:7100\" } }");
    MailraftConfig config =
        load(Map.of(
                "MAILRAFT_CONFIG_node_dataDir",
                "/data",
                "MAILRAFT_CONFIG_NODE_ADDRESSES",
                "[192.0.2.1, 192.0.2.2]",
                "MAILRAFT_CONFIG_CLUSTER_PEERS",
                "{ n2: \"127.0.0.1:7101\" }",
                "MAILRAFT_CONFIG_LOG_MESSAGES",
                "false",
                "MAILRAFT_CONFIG_BLOCKLISTPAUSE",
                "1h"))
            .config();
    assertThat(config.node().dataDir()).isEqualTo(Path.of("/data"));
    assertThat(config.node().addresses()).hasSize(2);
    assertThat(config.cluster().peers()).containsOnlyKeys("n1", "n2");
    assertThat(config.log().messages()).isFalse();
    assertThat(config.document().blocklistPause()).hasHours(1);
  }

  @Test
  void a_variable_without_a_key_is_refused_with_a_suggestion() throws Exception {
    Files.writeString(file, "");
    assertRefused(
        Map.of("MAILRAFT_CONFIG_NODE_DATA_DIR", "/data"),
        "MAILRAFT_CONFIG_NODE_DATA_DIR: unknown variable;"
            + " did you mean MAILRAFT_CONFIG_NODE_DATADIR?");
    assertRefused(
        Map.of("MAILRAFT_CONFIG_LOG_COLOUR", "red"),
        "MAILRAFT_CONFIG_LOG_COLOUR: unknown variable; known here: MAILRAFT_CONFIG_LOG_FORMAT,"
            + " MAILRAFT_CONFIG_LOG_LEVEL, MAILRAFT_CONFIG_LOG_MESSAGES,"
            + " MAILRAFT_CONFIG_LOG_SUBJECTS");
    assertRefused(
        Map.of("MAILRAFT_CONFIG_CLUSTER_PEERS_N1", "127.0.0.1:7100"),
        "MAILRAFT_CONFIG_CLUSTER_PEERS_N1: the keys of cluster.peers are names that you choose,"
            + " which a variable cannot contain; set MAILRAFT_CONFIG_CLUSTER_PEERS to a map like"
            + " '{ name: value }'");
    assertRefused(
        Map.of("MAILRAFT_CONFIG_NODE_ID", ""),
        "MAILRAFT_CONFIG_NODE_ID: has no value; set one, or unset it");
  }

  @Test
  void a_fragment_that_would_be_ignored_is_refused() throws Exception {
    Files.writeString(file, "");
    Path fragment = Files.writeString(fragments.resolve("a.yml"), "");
    assertRefused(Map.of(), fragment + ": only *.yaml files are read; rename this file");
  }

  @Test
  void without_a_file_only_variables_change_the_defaults() throws Exception {
    ConfigSources sources =
        new ConfigSources(Optional.empty(), Map.of("MAILRAFT_CONFIG_NODE_DATADIR", "/data"));
    assertThat(sources.files()).isEmpty();
    assertThat(ConfigLoader.load(sources).config().node().dataDir()).isEqualTo(Path.of("/data"));
    assertThat(ConfigLoader.load(new ConfigSources(Optional.empty(), Map.of())).config())
        .isEqualTo(ConfigLoader.defaults());
  }

  @Test
  void settings_from_the_cluster_replace_only_defaults() throws Exception {
    Path data = directory.resolve("data");
    MembershipFile received =
        new MembershipFile(
            "n2",
            "example",
            3,
            Duration.ofSeconds(3),
            Duration.ofMinutes(2),
            Map.of("n1", new HostPort("192.0.2.1", 7100), "n2", new HostPort("2001:db8::2", 7100)));
    received.write(data);
    Files.writeString(file, "node: { dataDir: " + data + " }\ncluster: { leaseTerm: 7s }");
    assertThatExceptionOfType(ConfigException.class)
        .isThrownBy(() -> load(Map.of()))
        .withMessageContaining("192.0.2.1:7100 is beyond loopback");

    PeerCertificateFiles issued = PeerCertificateFiles.issued(data);
    Files.createDirectories(data.resolve("certificates"));
    Files.createFile(issued.certificate());
    LoadedConfig loaded = load(Map.of());
    ClusterConfig cluster = loaded.config().cluster();
    assertThat(loaded.config().node().id()).isEqualTo("n2");
    assertThat(cluster.name()).isEqualTo("example");
    assertThat(cluster.shards()).isEqualTo(3);
    assertThat(cluster.electionTimeout()).isEqualTo(Duration.ofSeconds(3));
    assertThat(cluster.leaseTerm()).isEqualTo(Duration.ofSeconds(7));
    assertThat(cluster.peers()).isEqualTo(received.peers());
    assertThat(cluster.tls()).contains(issued);
    assertThat(loaded.config().secretsKeyFile()).isEqualTo(data.resolve("secrets.key"));
    assertThat(origin(loaded, "node.id")).isEqualTo("n2 from " + data.resolve("cluster.yaml:3"));

    assertThat(load(Map.of("MAILRAFT_CONFIG_CLUSTER_NAME", "another")).config().cluster().name())
        .isEqualTo("another");
  }

  @Test
  void empty_settings_from_the_cluster_do_not_turn_a_member_into_a_single_node() throws Exception {
    Path data = Files.createDirectory(directory.resolve("data"));
    Path received = Files.createFile(MembershipFile.in(data));
    Files.writeString(file, "node: { dataDir: " + data + " }");
    assertThatExceptionOfType(ConfigException.class)
        .isThrownBy(() -> load(Map.of()))
        .withMessageStartingWith(received + ": the file is empty");
  }

  @Test
  void added_listeners_follow_those_of_all_sources() throws Exception {
    Files.writeString(file, "");
    Path added = fragments.resolve("a.yaml");
    Files.writeString(added, "smtp+:\n  - { name: more, listen: \"127.0.0.1:587\" }\n");
    assertThat(origin(load(Map.of()), "smtp[0].listen")).isEqualTo("127.0.0.1:2525 from default");

    Files.writeString(file, "smtp: { name: own }\n");
    LoadedConfig loaded = load(Map.of("MAILRAFT_CONFIG_SMTP_LISTEN", "127.0.0.1:25"));
    assertThat(loaded.config().smtp())
        .extracting(listener -> listener.name() + " " + listener.listen().port())
        .containsExactly("own 25", "more 587");
    assertThat(origin(loaded, "smtp[1].name")).isEqualTo("more from " + added + ":2");

    Files.writeString(fragments.resolve("b.yaml"), "smtp: [{ name: more }]\n");
    assertThatExceptionOfType(ConfigException.class)
        .isThrownBy(() -> load(Map.of()))
        .withMessageContaining("is already the name of the listener");
  }

  @ParameterizedTest
  @CsvSource({
    "MAILRAFT_NODE_DATADIR, /data, MAILRAFT_CONFIG_NODE_DATADIR",
    "MAILRAFT_CONFG_LOG_LEVEL, debug, MAILRAFT_CONFIG_LOG_LEVEL",
    "mailraft_config_log_level, debug, MAILRAFT_CONFIG_LOG_LEVEL",
    "MAILRAFT_ZONES, '{ default: { port: 26 } }', MAILRAFT_CONFIG_ZONES",
    "MAILRAFT_JAVA_OPT, -Xmx1g, MAILRAFT_JAVA_OPTS",
    "MAILRAFT_CONFIG, a.yaml, mailraft start -c a.yaml",
    "MAILRAFT_SERVICE_HOST, 192.0.2.1,",
    "MAILRAFT_HTTP_PORT, tcp://192.0.2.1:8080,",
    "MAILRAFT_HTTP, http://192.0.2.1:8080,",
    "MAILRAFT_KEY, secret,"
  })
  void a_variable_that_resembles_a_setting_is_named_with_the_right_one(
      String name, String value, @Nullable String remedy) throws Exception {
    ConfigSources sources = new ConfigSources(Optional.empty(), Map.of(name, value));
    List<IneffectiveSetting> unused = UnusedSettings.of(sources, ConfigLoader.load(sources));
    assertThat(unused)
        .hasSize(remedy == null ? 0 : 1)
        .allSatisfy(setting -> assertThat(setting.text()).startsWith(name).endsWith(remedy));
  }

  @Test
  void a_variable_that_has_lost_characters_in_the_locale_is_refused() throws Exception {
    Files.writeString(file, "");
    assertRefused(
        Map.of("MAILRAFT_CONFIG_SMTP_POSTMASTER", "j\ufffd\ufffdrgen@example.com"),
        "MAILRAFT_CONFIG_SMTP_POSTMASTER has characters that are invalid in the locale; write it"
            + " in UTF-8, and set LC_ALL=C.UTF-8");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          delivery: { allowedNetworks: [10.1.2.0/24], refusedNetworks: [10.0.0.0/8] } | 10.1.2.0/24 is in delivery.refusedNetworks
          delivery: { allowedNetworks: [10.0.0.0/8], refusedNetworks: [10.0.0.0/24] } |
          delivery: { allowedNetworks: [127.0.0.0/8] }                                | never lead to 127.0.0.0/8
          delivery: { allowedNetworks: ["fe80::/64"] }                                | never lead to fe80:
          delivery: { allowedNetworks: [0.0.0.0/0, "::/0"] }                          |
          http: { anonymous: [send], loopbackRights: [send, read] }                   | http.anonymous replaces it
          http: { anonymous: [], loopbackRights: [send] }                             |
          http: { anonymous: [send, read], auth: { required: true } }                 | all clients need an account
          http: { anonymous: [], auth: { required: true } }                           |
          http: { loopbackRights: [send, read], auth: { required: true } }            |
          """)
  void a_permission_that_another_key_cancels_has_no_effect(String yaml, @Nullable String reason)
      throws Exception {
    ConfigSources sources = new ConfigSources(Optional.of(Files.writeString(file, yaml)), Map.of());
    assertThat(UnusedSettings.of(sources, ConfigLoader.load(sources)))
        .hasSize(reason == null ? 0 : 1)
        .allSatisfy(setting -> assertThat(setting.reason()).contains(reason));
  }
}
