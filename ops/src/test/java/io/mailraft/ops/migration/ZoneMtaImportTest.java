package io.mailraft.ops.migration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.config.ConfigLoader;
import io.mailraft.config.ConfigSources;
import io.mailraft.config.MailraftConfig;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.config.value.Cidr;
import io.mailraft.ops.migration.ImportedSettings.Omission;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Import of a configuration in the layout of ZoneMTA's template. */
final class ZoneMtaImportTest {
  @TempDir private Path directory;

  private void write(String name, String text) throws IOException {
    Path file = directory.resolve(name);
    Files.createDirectories(file.getParent());
    Files.writeString(file, text);
  }

  @Test
  void included_files_belong_to_the_table_that_includes_them() throws Exception {
    write(
        "config/zonemta.toml",
        """
        name = "ZoneMTA"
        [api]
        port = 12080
        [smtpInterfaces]
        # @include "interfaces/*.toml"
        [plugins]
        # @include "plugins/*.toml"
        [pools]
        # @include "pools.toml"
        [zones]
        # @include "zones/*.toml"
        [domainConfig]
        # @include "domains.toml"
        """);
    write(
        "config/interfaces/feeder.toml",
        "[feeder]\nenabled = true\nhost = \"127.0.0.1\"\nport = 2526\nmaxSize = 1000000\n");
    write("config/interfaces/old.toml", "[old]\nenabled = false\nport = 25\n");
    write(
        "config/pools.toml",
        "default = [\"0.0.0.0\"]\n[[eu]]\naddress = \"192.0.2.3\"\nname = \"a.example.com\"\n");
    write(
        "config/domains.toml",
        "[default]\nmaxConnections = 5\n[\"gmail.com\"]\nmaxConnections = 10\n");
    write(
        "config/zones/default.toml",
        "[default]\nconnections = 5\nprocesses = 2\nignoreIPv6 = true\n");
    write(
        "config/zones/shop.toml",
        """
        [Shop]
        pool = "eu"
        host = "smtp.provider.example"
        port = 587
        connections = 3
        throttling = "10 messages/second"
        senderDomains = ["shop.example"]
        [Shop.auth]
        user = "u"
        pass = "topsecret"
        [Shop.routingHeaders]
        "x-user-id" = "123"
        """);
    write(
        "config/plugins/all.toml",
        """
        ["core/default-headers"]
        enabled = ["receiver"]
        xOriginatingIP = true
        ["core/http-bounce"]
        enabled = "main"
        url = "http://localhost:12080/report-bounce"
        ["core/http-auth"]
        enabled = "receiver"
        url = "http://localhost:12080/test-auth"
        ["core/http-config"]
        enabled = ["main", "receiver"]
        url = "http://localhost:12080/get-config"
        ["core/srs"]
        enabled = "sender"
        secret = "a cat"
        rewriteDomain = "srs.example.com"
        ["modules/zonemta-limiter"]
        enabled = ["sender"]
        ["core/clamav"]
        enabled = false
        ["core/rspamd"]
        enabled = ["receiver"]
        url = "http://localhost:11333/check"
        """);
    ImportedSettings imported = ZoneMtaImport.read(directory);
    ClusterDocumentSettings document =
        ClusterDocumentYaml.parse(imported.clusterYaml(), "cluster.yaml");
    assertThat(document.zones()).containsOnlyKeys("default", "shop");
    assertThat(document.zones().get("default"))
        .satisfies(zone -> assertThat(zone.connections()).isEqualTo(10));
    assertThat(imported.clusterYaml())
        .contains(
            "rate: 30/second",
            "{address: 192.0.2.3, name: a.example.com}",
            "gmail.com: {connections: 10, per: zone}",
            "X-Originating-IP",
            "format: zonemta",
            "rspamd: 'http://localhost:11333'",
            "domain: srs.example.com")
        .doesNotContain("topsecret", "a cat");
    assertThat(document.hooks().http())
        .map(hook -> hook.format() + " " + hook.events() + " " + hook.url().getPath())
        .containsExactly("ZONEMTA [AUTH] /test-auth", "ZONEMTA [SENDER] /get-config");
    assertThat(document.webhooks().endpoints()).containsOnlyKeys("bounces");
    assertThat(imported.tasks())
        .anyMatch(task -> task.endsWith("mailraft secret set relay-shop"))
        .anyMatch(task -> task.endsWith("mailraft secret set srs"));
    assertThat(restrictions(imported)).containsExactly("plugins.modules/zonemta-limiter");
    assertThat(imported.errors()).isEmpty();
    Path file = directory.resolve("mailraft.yaml");
    Files.writeString(file, imported.nodeYaml());
    MailraftConfig node =
        ConfigLoader.load(new ConfigSources(Optional.of(file), Map.of())).config();
    assertThat(node.smtp()).hasSize(1);
    assertThat(node.delivery().allowedNetworks())
        .containsExactly(Cidr.parse("0.0.0.0/0"), Cidr.parse("::/0"));
    assertThat(imported.nodeYaml()).as("the hook locks nobody out").contains("required: false");
    assertThat(node.http().listen()).hasToString("127.0.0.1:12080");
  }

  private static List<String> restrictions(ImportedSettings imported) {
    return imported.omissions().stream()
        .filter(Omission::restricts)
        .map(Omission::setting)
        .toList();
  }

  @Test
  void a_node_can_start_with_listeners_beyond_loopback() throws Exception {
    write(
        "zonemta.toml",
        """
        [api]
        host = "0.0.0.0"
        port = 12080
        [smtpInterfaces.open]
        port = 25
        [smtpInterfaces.submission]
        authentication = true
        """);
    ImportedSettings imported = ZoneMtaImport.read(directory);
    assertThat(imported.errors()).isEmpty();
    assertThat(restrictions(imported)).isEmpty();
    assertThat(imported.omissions())
        .map(Omission::setting)
        .containsExactlyInAnyOrder("api.host", "smtpInterfaces.open.host");
    assertThat(imported.tasks()).anyMatch(task -> task.contains("passwords without TLS"));
  }

  @Test
  void restrictions_and_unknown_keys_fail_the_import() throws Exception {
    write(
        "zonemta.toml",
        """
        name = "ZoneMTA"
        [queueServer]
        enabled = false
        [dns]
        blockDomains = ["example.net"]
        [smtpInterfaces.feeder]
        host = "127.0.0.1"
        secure = true
        maxRecipients = "few"
        [zones.bulk]
        disabled = true
        [plugins]
        "core/rcpt-mx" = true
        [plugins."core/rspamd"]
        url = "http://localhost:11333/check"
        maxAllowedScore = 5
        """);
    assertThat(restrictions(ZoneMtaImport.read(directory)))
        .containsExactlyInAnyOrder(
            "queueServer.enabled",
            "dns.blockDomains",
            "smtpInterfaces.feeder.secure",
            "smtpInterfaces.feeder.maxRecipients",
            "zones.bulk.disabled",
            "plugins.core/rcpt-mx",
            "plugins.core/rspamd.maxAllowedScore");
  }

  @Test
  void json_is_read_and_errors_name_file_and_line() throws Exception {
    write("default.json", "{\"zones\": {\"default\": {\"connections\": 7}}}");
    assertThat(ZoneMtaImport.read(directory).clusterYaml()).contains("connections: 7");
    write("default.json", "{\n\"zones\": }");
    assertThatThrownBy(() -> ZoneMtaImport.read(directory))
        .hasMessageContaining("default.json:2: ");
    assertThatThrownBy(() -> ZoneMtaImport.read(directory.resolve("none")))
        .hasMessageContaining("has none of the files zonemta.toml");
  }
}
