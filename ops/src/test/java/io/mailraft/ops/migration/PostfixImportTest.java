package io.mailraft.ops.migration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.config.ConfigLoader;
import io.mailraft.config.ConfigSources;
import io.mailraft.config.MailraftConfig;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.config.rewriting.Rewriting;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Import of a directory with the files of Postfix. */
final class PostfixImportTest {
  @TempDir private Path directory;

  private void write(String name, String text) throws IOException {
    Files.writeString(directory.resolve(name), text);
  }

  private MailraftConfig node(ImportedSettings imported) throws Exception {
    Path file = directory.resolve("mailraft.yaml");
    Files.writeString(file, imported.nodeYaml());
    return ConfigLoader.load(new ConfigSources(Optional.of(file), Map.of())).config();
  }

  private static ClusterDocumentSettings document(ImportedSettings imported) throws Exception {
    return ClusterDocumentYaml.parse(imported.clusterYaml(), "cluster.yaml");
  }

  private static void run(String... command) throws Exception {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
  }

  /** The files that Debian's package creates, changed by Postfix's own tool. */
  @Test
  @Needs(Prerequisite.POSTFIX)
  void the_files_of_debian_are_converted() throws Exception {
    Path debian = Path.of("/usr/share/postfix");
    Path tool = Path.of("/usr/sbin/postconf");
    write(
        "main.cf",
        Files.readString(debian.resolve("main.cf.debian"))
            + Files.readString(debian.resolve("main.cf.tls")));
    Files.copy(debian.resolve("master.cf.dist"), directory.resolve("master.cf"));
    run(
        tool.toString(),
        "-c",
        directory.toString(),
        "-e",
        "myhostname=mail.example.com",
        "mynetworks=127.0.0.0/8 [::ffff:127.0.0.0]/104 [::1]/128 192.0.2.0/24",
        "relayhost=",
        "recipient_delimiter=+",
        "inet_interfaces=loopback-only");
    assertThat(PostfixImport.read(directory).nodeYaml())
        .contains("tls: {certificate: /etc/ssl/certs/ssl-cert-snakeoil.pem, key: ");
    // Not every machine has this certificate.
    run(tool.toString(), "-c", directory.toString(), "-e", "smtpd_tls_security_level=none");
    ImportedSettings imported = PostfixImport.read(directory);
    MailraftConfig node = node(imported);
    assertThat(node.smtp()).hasSize(1);
    assertThat(node.smtp().getFirst().listen()).hasToString("127.0.0.1:25");
    assertThat(node.smtp().getFirst().hostname()).isEqualTo("mail.example.com");
    assertThat(imported.nodeYaml()).contains("192.0.2.0/24");
    assertThat(document(imported).zones()).containsOnlyKeys("default");
    assertThat(imported.missing())
        .anyMatch(line -> line.matches("main.cf:[0-9]+: biff: .*no local mailboxes"))
        .anyMatch(line -> line.contains("recipient_delimiter: "));
    assertThat(imported.tasks()).isEmpty();
  }

  @Test
  void routes_become_zones() throws Exception {
    write(
        "main.cf",
        """
        myhostname = mail.example.com
        relayhost = [smtp.provider.example]:submission
        smtp_sasl_auth_enable = yes
        smtp_sasl_password_maps = hash:/etc/postfix/sasl_passwd
        transport_maps =
          hash:${config_directory}/transport, ldap:/etc/postfix/ldap.cf
        sender_dependent_relayhost_maps = inline:{@shop.example=[192.0.2.9]}
        slow_destination_rate_delay = 2s
        maximal_queue_lifetime = 36h
        delay_warning_time = 4
        """);
    write(
        "master.cf",
        """
        # service type  private unpriv  chroot  wakeup  maxproc command + args
        smtp      inet  n       -       y       -       -       smtpd
        smtp      unix  -       -       y       -       -       smtp
        slow      unix  -       -       y       -       2       smtp
          -o smtp_bind_address=192.0.2.7
          -o { smtp_helo_name = slow.$mydomain }
        """);
    write("sasl_passwd", "[smtp.provider.example]:submission shop:s3cret\n");
    write(
        "transport",
        """
        partner.example smtp:[mx.partner.example]:2525
        .partner.example smtp:[mx.partner.example]:2525
        big.example slow:
        lists.example mailman:
        """);
    ImportedSettings imported = PostfixImport.read(directory);
    Map<String, ZoneConfig> zones = document(imported).zones();
    assertThat(zones).containsOnlyKeys("default", "mx-partner-example-2525", "slow", "192-0-2-9");
    assertThat(zones.get("default"))
        .satisfies(
            zone -> {
              assertThat(zone.host()).contains("smtp.provider.example");
              assertThat(zone.port()).isEqualTo(587);
              assertThat(zone.security().login().orElseThrow().user()).isEqualTo("shop");
            });
    assertThat(imported.clusterYaml())
        .contains(
            "recipientDomains: [partner.example, '*.partner.example']",
            "senders: ['@shop.example']",
            "{address: 192.0.2.7, name: slow.example.com}",
            "rate: 30/minute")
        .doesNotContain("s3cret");
    assertThat(imported.tasks())
        .anyMatch(task -> task.endsWith("mailraft secret set relay-smtp-provider-example"))
        .noneMatch(task -> task.contains("s3cret"));
    assertThat(imported.missing())
        .contains(
            "transport:4: lists.example mailman:: the transport mailman does not send mail by SMTP")
        .anyMatch(line -> line.contains("ldap"));
    assertThat(node(imported).delivery().receivers()).isNotNull();
    assertThat(imported.nodeYaml()).contains("expireAfter: 36h");
    assertThat(document(imported).notifications().delayAfter()).isEqualTo(Duration.ofHours(4));
  }

  @Test
  void no_entry_of_static_inline_and_cidr_tables_is_lost() throws Exception {
    write(
        "main.cf",
        """
     relayhost = [smtp.provider.example]
     smtp_sasl_auth_enable = yes
     smtp_sasl_password_maps = inline:{partner.example=ann:s3cret}, static:shop:s3cret
     mynetworks = 127.0.0.0/8, cidr:networks
     transport_maps = inline:{ {a.example = smtp:[one.example]}, {b.example = smtp:[two.example]} }
     """);
    write("master.cf", "smtp inet n - y - - smtpd\n");
    write("networks", "192.0.2.0/24 OK\n");
    ImportedSettings imported = PostfixImport.read(directory);
    assertThat(imported.clusterYaml())
        .contains("auth: {user: shop,", "host: one.example", "host: two.example");
    assertThat(imported.nodeYaml()).contains("192.0.2.0/24");
    assertThat(imported.missing())
        .anyMatch(line -> line.contains("partner.example: no zone has this next hop"))
        .noneMatch(line -> line.contains("s3cret"));
  }

  @Test
  void tables_become_rules_for_rewriting() throws Exception {
    write(
        "main.cf",
        """
        myorigin = example.com
        canonical_maps = hash:canonical
        sender_canonical_maps = tcp:localhost:10001
        masquerade_domains = example.com
        always_bcc = archive@example.com
        recipient_bcc_maps = inline:{example.net=copy@example.com, a@b.example=c@example.com}
        header_checks = regexp:headers
        smtpd_milters = inet:localhost:11332, { unix:spamass/spamass.sock, connect_timeout=10s }
        milter_default_action = accept
        """);
    write(
        "canonical",
        "@old.example @example.com\nroot@web01.internal ops@example.com\njoe joe.doe\n");
    write("headers", "/^X-Mailer:/ IGNORE\n/^Subject: .*x/ REJECT no\n");
    ImportedSettings imported = PostfixImport.read(directory);
    assertThat(imported.clusterYaml())
        .contains(
            "milter1: {milter: 'localhost:11332', onError: continue}",
            "milter2: {milter: 'unix:/var/spool/postfix/spamass/spamass.sock', onError: continue}");
    Rewriting rewriting = document(imported).rewriting();
    assertThat(rewriting.addresses())
        .extracting(rule -> rule.match() + " " + rule.replace())
        .containsExactly(
            "root@web01.internal ops@example.com",
            "joe@example.com joe.doe@example.com",
            "*@old.example *@example.com",
            "*@*.example.com *@example.com");
    assertThat(rewriting.copies()).hasSize(2);
    assertThat(rewriting.headers().getFirst().remove()).isEqualTo(List.of("x-mailer"));
    assertThat(imported.tasks()).anyMatch(task -> task.contains("postsrsd"));
    assertThat(imported.missing())
        .anyMatch(line -> line.startsWith("headers:2: /^Subject: .*x/ REJECT no"))
        .anyMatch(line -> line.contains("a@b.example c@example.com"));
  }

  @Test
  void invalid_values_and_missing_files_are_named() throws Exception {
    assertThatThrownBy(() -> PostfixImport.read(directory))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("main.cf");
    write(
        "main.cf",
        "a = $b\nb = $a\nmyhostname = $mydomain\nrelayhost = x\ncanonical_maps = hash:no\nalways_bcc = root\n");
    ImportedSettings imported = PostfixImport.read(directory);
    assertThat(imported.missing()).anyMatch(line -> line.contains("cannot be read"));
    assertThat(imported.tasks())
        .anyMatch(task -> task.startsWith("Correct cluster.yaml:") && task.contains("'root'"));
  }
}
