package io.mailraft.config.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.mailraft.config.ConfigLoader;
import io.mailraft.config.MailraftConfig;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.receiver.ReceiverKey;
import io.mailraft.config.receiver.ReceiverSettings;
import io.mailraft.config.value.HostPort;
import io.mailraft.config.zone.ZoneConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Asserts every default, so that none changes unnoticed. */
final class ConfigDefaultsTest {
  private final MailraftConfig config = ConfigLoader.defaults();

  @Test
  void a_node_is_called_n1_and_keeps_its_data_in_the_working_directory() {
    assertThat(config.node().id()).isEqualTo("n1");
    assertThat(config.node().dataDir()).isEqualTo(Path.of("data"));
    assertThat(config.secretsKeyFile()).isEqualTo(Path.of("data/secrets.key"));
    assertThat(config.node().addresses()).isEmpty();
  }

  @Test
  void a_cluster_has_one_node_and_one_shard() {
    ClusterConfig cluster = config.cluster();
    assertThat(cluster.name()).isEqualTo("mailraft");
    assertThat(cluster.shards()).isEqualTo(1);
    assertThat(cluster.replicas()).isEqualTo(5);
    assertThat(cluster.peers()).containsOnlyKeys("n1");
    assertThat(cluster.peers().get("n1")).isEqualTo(new HostPort("127.0.0.1", 7100));
    assertThat(cluster.tls()).isEmpty();
    assertThat(cluster.electionTimeout()).isEqualTo(Duration.ofSeconds(1));
    assertThat(cluster.leaseTerm()).isEqualTo(Duration.ofSeconds(5));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "smtp: [{ name: local }, { name: submission, listen: '127.0.0.1:587', hostname: mx1.example.com }]",
        "delivery: { helo: mx1.example.com }"
      })
  void listeners_without_a_host_name_use_the_public_one(String yaml) throws ConfigException {
    MailraftConfig named =
        ConfigLoader.parse(yaml + "\nreportListener: { listen: '127.0.0.1:2526' }", "test");
    assertThat(List.of(named.smtp().getFirst(), named.reportListener().orElseThrow()))
        .extracting(SmtpConfig::hostname, SmtpConfig::postmaster)
        .containsOnly(tuple("mx1.example.com", "postmaster@mx1.example.com"));
  }

  @Test
  void one_smtp_listener_serves_loopback() {
    assertThat(config.smtp()).hasSize(1);
    SmtpConfig smtp = config.smtp().getFirst();
    assertThat(smtp.name()).isEqualTo("feeder");
    assertThat(smtp.listen()).isEqualTo(new HostPort("127.0.0.1", 2525));
    assertThat(smtp.hostname()).isEqualTo(LocalHostName.get());
    assertThat(smtp.allow()).isEmpty();
    assertThat(smtp.trustRouting()).isTrue();
    assertThat(smtp.limits().maxMessageBytes()).isEqualTo(1_073_741_824L);
    assertThat(smtp.limits().maxRecipients()).isEqualTo(10_000);
    assertThat(smtp.limits().maxLineBytes()).isEqualTo(100_000);
    assertThat(smtp.limits().maxHeaderBytes()).isEqualTo(1_048_576);
    assertThat(smtp.limits().maxReceivedHeaders()).isEqualTo(35);
    assertThat(smtp.maxConnections()).isEqualTo(1000);
    assertThat(smtp.isDefaultMaxConnections()).isTrue();
    assertThat(smtp.maxConnectionsPerAddress()).isEqualTo(200);
    assertThat(smtp.commandTimeout()).isEqualTo(Duration.ofMinutes(5));
    assertThat(smtp.dataTimeout()).isEqualTo(Duration.ofHours(1));
    assertThat(smtp.auth().required()).isFalse();
    assertThat(smtp.auth().allowPlaintext()).isTrue();
    assertThat(smtp.tls()).isEmpty();
    assertThat(smtp.implicitTls()).isFalse();
  }

  @Test
  void http_and_admin_listen_on_loopback() {
    assertThat(config.http().listen()).isEqualTo(new HostPort("127.0.0.1", 8080));
    assertThat(config.http().allow()).isEmpty();
    assertThat(config.http().trustRouting()).isTrue();
    assertThat(config.http().proxies()).isEmpty();
    assertThat(config.http().auth().required()).isFalse();
    assertThat(config.http().auth().allowPlaintext()).isTrue();
    assertThat(config.http().tls()).isEmpty();
    assertThat(config.admin().listen()).isEqualTo(new HostPort("127.0.0.1", 9090));
  }

  @Test
  void nobody_is_known_and_failures_are_limited() {
    AccessConfig access = config.access();
    assertThat(access.usersFile()).isEmpty();
    assertThat(access.loginCacheTime()).isEqualTo(Duration.ofSeconds(30));
    assertThat(access.failuresPerAddress()).isEqualTo(20);
    assertThat(access.failuresPerAccount()).isEqualTo(100);
    assertThat(access.failuresWithin()).isEqualTo(Duration.ofMinutes(10));
    assertThat(access.maxPasswordChecks()).isEqualTo(2);
  }

  @Test
  void beyond_loopback_known_accounts_are_required_and_passwords_need_tls() throws ConfigException {
    MailraftConfig far =
        ConfigLoader.parse(
            """
            access: { usersFile: users }
            smtp: { listen: "0.0.0.0:587", auth: { allowPlaintext: true } }
            http: { listen: "0.0.0.0:8080", allow: [192.0.2.0/24], auth: { required: false } }
            """,
            "f");
    assertThat(far.smtp().getFirst().auth()).isEqualTo(new ListenerAuth(true, true));
    assertThat(far.http().auth()).isEqualTo(new ListenerAuth(false, false));
    assertThat(far.http().trustRouting()).isFalse();
  }

  @Test
  void beyond_loopback_a_hook_for_logins_requires_accounts_unless_the_settings_decide()
      throws ConfigException {
    MailraftConfig config =
        ConfigLoader.parse(
            """
            smtp:
              - { name: far, listen: "0.0.0.0:25", allow: [192.0.2.0/24] }
              - { name: open, listen: "0.0.0.0:26", allow: [192.0.2.0/24], auth: { required: false } }
              - { name: near, listen: "127.0.0.1:27" }
            http: { listen: "127.0.0.1:8080", allow: [192.0.2.0/24], proxies: [127.0.0.1] }
            """,
            "f");
    assertThat(config.smtp())
        .map(listener -> listener.auth().requiredWithHook())
        .containsExactly(true, false, false);
    assertThat(config.http().auth().requiredWithHook()).isTrue();
  }

  @Test
  void on_loopback_http_trusts_nobody_who_must_say_who_he_is_or_comes_by_a_proxy()
      throws ConfigException {
    for (String more : List.of("auth: { required: true }", "proxies: [127.0.0.1]")) {
      MailraftConfig near =
          ConfigLoader.parse(
              """
              access: { usersFile: users }
              http: { listen: "127.0.0.1:8080", %s }
              """
                  .formatted(more),
              "f");
      assertThat(near.http().trustRouting()).as(more).isFalse();
      assertThat(near.http().auth()).as(more).isEqualTo(new ListenerAuth(true, true));
    }
  }

  @Test
  void a_http_listener_behind_a_proxy_does_not_serve_everyone() {
    assertThatThrownBy(() ->
            ConfigLoader.parse("http: { listen: \"127.0.0.1:80\", proxies: [127.0.0.1] }", "f"))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("127.0.0.1:80 is behind a proxy and would serve everyone");
  }

  @Test
  void names_are_looked_up_with_the_systems_resolver() {
    assertThat(config.dns().servers()).isEmpty();
    assertThat(config.dns().timeout()).isEqualTo(Duration.ofSeconds(5));
  }

  @Test
  void one_zone_delivers_by_mx_lookup() {
    assertThat(config.zones()).containsOnlyKeys("default");
    assertThat(config.zones().get("default"))
        .isEqualTo(new ZoneConfig("default", ZoneConfig.UNLIMITED, Optional.empty(), 25));
  }

  @Test
  void delivery_keeps_the_times_of_the_standard() {
    DeliveryConfig delivery = config.delivery();
    assertThat(delivery.helo()).isEmpty();
    ReceiverSettings receivers = delivery.receivers();
    assertThat(receivers.get(ReceiverKey.RETRY).waits())
        .containsExactly(
            Duration.ofMinutes(5),
            Duration.ofMinutes(7),
            Duration.ofMinutes(8),
            Duration.ofMinutes(25),
            Duration.ofMinutes(75),
            Duration.ofHours(2),
            Duration.ofHours(4));
    assertThat(receivers.get(ReceiverKey.EXPIRE_AFTER)).isEqualTo(Duration.ofDays(5));
    assertThat(receivers.get(ReceiverKey.CONNECT_TIMEOUT)).isEqualTo(Duration.ofSeconds(30));
    assertThat(receivers.get(ReceiverKey.GREETING_TIMEOUT)).isEqualTo(Duration.ofMinutes(5));
    assertThat(receivers.get(ReceiverKey.COMMAND_TIMEOUT)).isEqualTo(Duration.ofMinutes(5));
    assertThat(receivers.get(ReceiverKey.DATA_START_TIMEOUT)).isEqualTo(Duration.ofMinutes(2));
    assertThat(receivers.get(ReceiverKey.DATA_BLOCK_TIMEOUT)).isEqualTo(Duration.ofMinutes(3));
    assertThat(receivers.get(ReceiverKey.DATA_END_TIMEOUT)).isEqualTo(Duration.ofMinutes(10));
    assertThat(receivers.get(ReceiverKey.IDLE_TIMEOUT)).isEqualTo(Duration.ofSeconds(5));
    assertThat(receivers.get(ReceiverKey.MAX_MESSAGES_PER_CONNECTION)).isEqualTo(1000);
    assertThat(receivers.get(ReceiverKey.MAX_RECIPIENTS_PER_TRANSACTION)).isEqualTo(100);
  }

  @Test
  void the_queue_has_its_limits() {
    QueueConfig queue = config.queue();
    assertThat(queue.submitTimeout()).isEqualTo(Duration.ofSeconds(60));
    assertThat(queue.uploadTimeout()).isEqualTo(Duration.ofMinutes(15));
    assertThat(queue.keepCompletedIds()).isEqualTo(Duration.ofHours(1));
    assertThat(queue.snapshotLogBytes()).isEqualTo(268_435_456L);
    assertThat(queue.memoryBytes()).isEmpty();
    assertThat(queue.minFreeBytes()).isEqualTo(268_435_456L);
    assertThat(queue.timeline().keep()).isEqualTo(Duration.ofDays(7));
    assertThat(queue.timeline().maxBytes()).isEqualTo(1_073_741_824L);
  }

  @Test
  void logs_are_text_from_info_on_with_a_line_for_what_happens_to_each_message() {
    assertThat(config.log())
        .isEqualTo(new LogConfig(LogConfig.Format.TEXT, LogConfig.Level.INFO, true, false));
  }

  @Test
  void empty_files_and_empty_sections_mean_the_defaults() throws ConfigException {
    assertThat(ConfigLoader.parse("", "empty")).isEqualTo(config);
    assertThat(ConfigLoader.parse("# nothing\n---\n", "comment")).isEqualTo(config);
    assertThat(
            ConfigLoader.parse(
                "node:\ncluster:\nsmtp:\nhttp: {}\nadmin:\ndns:\nzones:\ndelivery:\nqueue:\nlog:\n",
                "sections"))
        .usingRecursiveComparison()
        .ignoringFields("documentYaml")
        .isEqualTo(config);
  }

  @Test
  void a_node_of_another_name_is_its_own_only_peer() throws ConfigException {
    assertThat(ConfigLoader.parse("node: { id: mx7 }", "f").cluster().peers())
        .containsOnlyKeys("mx7");
  }

  @Test
  void untrusted_accounts_lower_the_message_size_only_if_it_is_not_set() throws Exception {
    MailraftConfig sized = ConfigLoader.parse("http: { maxMessageBytes: 1GiB }", "f");
    assertThat(sized.smtp().getFirst().limits().forUntrustedAccounts().maxMessageBytes())
        .isEqualTo(25L << 20);
    assertThat(sized.http().limits().forUntrustedAccounts().maxMessageBytes()).isEqualTo(1L << 30);
  }
}
