package io.mailraft.ops.migration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.ops.migration.ImportedSettings.Omission;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Import of a directory with the files of Postfix. {@link PostfixCases} has the conversions. */
final class PostfixImportTest {
  private static final String SERVICES =
      "smtp inet n - y - - smtpd\nsmtp unix - - y - - smtp\ncleanup unix n - y - 0 cleanup\n";
  private static final String USUAL =
      "compatibility_level = 3.6\nmyhostname = mail.example.com\nmynetworks = 127.0.0.1\n";

  @TempDir private Path directory;

  private void write(String name, String text) throws IOException {
    // The tools of Postfix wait for files that were written a moment ago.
    Files.setLastModifiedTime(
        Files.writeString(directory.resolve(name), text), FileTime.fromMillis(0));
  }

  /** Imports further lines of the two files. A semicolon separates lines. */
  private ImportedSettings read(String main, String master) throws IOException {
    write("main.cf", USUAL + main.replace("; ", "\n") + "\n");
    write("master.cf", SERVICES + master.replace("; ", "\n") + "\n");
    return PostfixImport.read(directory);
  }

  private static List<String> restrictions(ImportedSettings imported) {
    return imported.omissions().stream()
        .filter(Omission::restricts)
        .map(Omission::setting)
        .distinct()
        .toList();
  }

  static String run(String... command) throws Exception {
    Process process =
        new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.DISCARD).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as("%s: %s", List.of(command), output).isZero();
    return output;
  }

  private Map<String, String> postconf(String option) throws Exception {
    return run("/usr/sbin/postconf", "-c", directory.toString(), option)
        .lines()
        .map(line -> line.split(" = ?", 2))
        .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1]));
  }

  @Test
  void postfix_judges_each_conversion() {
    assertThat(
            PostfixCases.ALL.stream()
                .flatMap(each -> each.probes().stream())
                .flatMap(probe -> probe.judges().stream())
                .distinct())
        .containsExactlyInAnyOrderElementsOf(PostfixConversions.ALL);
  }

  @Test
  void the_reference_names_each_converted_parameter() throws IOException {
    String page =
        Files.readString(Path.of(System.getProperty("mailraft.root"), "docs/reference/import.md"));
    assertThat(PostfixConversions.ALL.stream().filter(entry -> entry.matches("(-o )?\\w+")))
        .allSatisfy(entry -> assertThat(page).contains("`" + entry.replace("-o ", "")));
  }

  @Test
  @Needs(Prerequisite.POSTFIX)
  void defaults_and_names_are_those_of_postconf() throws Exception {
    write("main.cf", "");
    write("master.cf", "");
    Map<String, String> defaults = postconf("-d");
    assertThat(defaults.keySet()).hasSizeGreaterThan(700).allMatch(PostfixDefaults::canBeParameter);
    PostfixDefaults.VALUES.forEach((name, value) -> {
      // These two refer to older names, or to the directory of the test.
      if (!name.matches("smtp_fallback_relay|config_directory")) {
        assertThat(defaults).containsEntry(name, value);
      }
    });
  }

  @Test
  @Needs(Prerequisite.POSTFIX)
  void values_are_read_as_by_postconf() throws Exception {
    List<String> values =
        List.of(
            "$set ${set} $(set) $$set $unset.",
            "${set?yes} ${set:no} ${empty?yes} ${empty:no} ${unset:$set}",
            "${set?{a}:{b}} ${empty?{a}:{b}} ${set?{${empty:{c}}}} ${hollow?raw}",
            "${{$set} == {last} ? {a} : {b}} ${{10} > {9} ? {a} : {b}} ${{a} != {a} : {c}}",
            "${{3.10} >level {3.6} ? {a} : {b}} ${{$compatibility_level} <level {2.0.1} ? {a}}",
            "$mydomain $myorigin $mydestination $append_dot_mydomain $mynetworks_style $relay_domains",
            "one,\n  two # no comment\n# comment\n\n\tthree $smtpd_relay_restrictions");
    List<String> names =
        List.of(
            "smtpd_banner",
            "mail_name",
            "syslog_name",
            "always_bcc",
            "relayhost",
            "home_mailbox",
            "mailbox_transport");
    for (String level : List.of("", "compatibility_level = 2\n")) {
      StringBuilder main = new StringBuilder(level);
      main.append("myhostname = a.b.example\nset = first\nset = last\nempty =\nhollow = $empty\n");
      for (int i = 0; i < values.size(); i++) {
        main.append(names.get(i)).append(" = ").append(values.get(i)).append('\n');
      }
      write("main.cf", main.toString());
      write("master.cf", "");
      Map<String, String> expected = postconf("-nx");
      PostfixSettings settings = new PostfixSettings(directory, new ImportedSettings());
      for (String name : names) {
        assertThat(settings.peek(name).words())
            .as(name)
            .isEqualTo(PostfixSettings.words(expected.getOrDefault(name, "missing")));
      }
    }
  }

  /** The files that Debian's package creates for an Internet site, and then for a smarthost. */
  @Test
  @Needs(Prerequisite.POSTFIX)
  void the_files_of_debian_are_converted() throws Exception {
    Path debian = Path.of("/usr/share/postfix");
    String site =
        Files.readString(debian.resolve("main.cf.debian"))
            + Files.readString(debian.resolve("main.cf.tls"))
            + """
            smtpd_relay_restrictions = permit_mynetworks permit_sasl_authenticated defer_unauth_destination
            myhostname = mail.example.com
            alias_maps = hash:/etc/aliases
            alias_database = hash:/etc/aliases
            myorigin = /etc/mailname
            mydestination = $myhostname, example.com, localhost.example.com, , localhost
            relayhost =
            mynetworks = 127.0.0.0/8 [::ffff:127.0.0.0]/104 [::1]/128
            mailbox_size_limit = 0
            recipient_delimiter = +
            inet_interfaces = all
            inet_protocols = all
            """;
    String smarthost =
        """
        relayhost = [smtp.provider.example]:587
        smtp_sasl_auth_enable = yes
        smtp_sasl_password_maps = hash:/etc/postfix/sasl_passwd
        smtp_sasl_security_options = noanonymous
        smtp_tls_security_level = encrypt
        smtp_tls_CAfile = /etc/ssl/certs/ca-certificates.crt
        smtp_use_tls = yes
        """;
    Files.copy(debian.resolve("master.cf.dist"), directory.resolve("master.cf"));
    write("sasl_passwd", "[smtp.provider.example]:587 shop:s3cret\n");
    for (String main : List.of(site, site + smarthost)) {
      write("main.cf", main);
      ImportedSettings imported = PostfixImport.read(directory);
      assertThat(restrictions(imported)).isEmpty();
      assertThat(imported.errors()).isEmpty();
      assertThat(imported.omissions()).map(Omission::setting).contains("biff", "mydestination");
      assertThat(imported.nodeYaml())
          .contains("0.0.0.0:25", "127.0.0.0/8", "ssl-cert-snakeoil.key");
    }
    assertThat(PostfixImport.read(directory).clusterYaml())
        .contains("user: shop", "tls: require")
        .doesNotContain("s3cret");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          a_new_parameter = 1 | '' | a_new_parameter
          smtpd_of_the_future = 1; smtpd_banner = $smtpd_of_the_future | '' | smtpd_of_the_future
          relayhost = $fallback_transport | '' | relayhost
          relayhost = $a; a = $b; b = $a | '' | relayhost
          relayhost = [a.example], [b.example] | '' | relayhost
          default_transport = error:closed | '' | default_transport
          '' | smtp unix - - y - - discard | default_transport
          transport_maps = inline:{ example.com=:, *=discard: } | '' | transport_maps
          transport_maps = ldap:/etc/postfix/ldap.cf | '' | transport_maps
          transport_maps = hash:missing | '' | transport_maps
          defer_transports = smtp | '' | defer_transports
          mydestination = static:all | '' | mydestination
          relay_domains = example.net; relay_transport = smtp:[a.example] | '' | relay_domains
          virtual_alias_maps = static:test@example.com | '' | virtual_alias_maps
          recipient_canonical_maps = regexp:{{/@example/ test@example.com}} | '' | recipient_canonical_maps
          recipient_canonical_maps = inline:{ {a@a.example = b@b.example, c@c.example} } | '' | recipient_canonical_maps
          canonical_maps = inline:{ @a.example=@b.example, x@b.example=y@c.example } | '' | canonical_maps
          recipient_canonical_maps = static:test@example.com; always_bcc = a@example.com | '' | always_bcc
          recipient_canonical_maps = static:test@example.com | '' | recipient_canonical_maps
          smtp_generic_maps = static:test@example.com | '' | smtp_generic_maps
          header_checks = regexp:{{/^Subject:/ REDIRECT test@example.com}} | '' | header_checks
          mynetworks = 127.0.0.1, !192.0.2.7, 192.0.2.0/24 | '' | mynetworks
          smtpd_sender_restrictions = reject_non_fqdn_sender | '' | smtpd_sender_restrictions
          smtpd_recipient_restrictions = check_recipient_access hash:a, permit_mynetworks | '' | smtpd_recipient_restrictions
          smtpd_recipient_restrictions = check_recipient_access hash:a, reject | '' | smtp/inet
          smtpd_milters = inet:127.0.0.1:1; milter_default_action = quarantine | '' | milter_default_action
          smtpd_tls_security_level = encrypt; smtpd_tls_cert_file = /none | '' | smtpd_tls_security_level
          smtpd_tls_protocols = >=TLSv1.3 | '' | smtpd_tls_protocols
          smtp_tls_security_level = fingerprint | '' | smtp_tls_security_level
          smtp_tls_security_level = secure | '' | smtp_tls_security_level
          smtp_enforce_tls = yes | '' | smtp_enforce_tls
          smtp_tls_policy_maps = inline:{ {a.example = verify match=b.example} } | '' | smtp_tls_policy_maps
          smtp_sasl_auth_enable = yes # really | '' | smtp_sasl_auth_enable
          '' | 587 inet n - y - - smtpd -o smtpd_upstream_proxy_protocol=haproxy | 587/inet/smtpd_upstream_proxy_protocol
          '' | 587 inet n - y - - smtpd -o cleanup_service_name=other | 587/inet/cleanup_service_name
          '' | smtp unix - - y - - smtp -o inet_protocols=ipv4 | smtp/unix/inet_protocols
          '' | smtp unix - - y - - smtp -o smtp_tls_policy_maps=hash:a | smtp/unix/smtp_tls_policy_maps
          '' | cleanup unix n - y - 0 cleanup -o canonical_maps=static:a@example.com | cleanup/unix/canonical_maps
          """)
  void a_restriction_that_is_not_converted_fails_the_import(
      String main, String master, String setting) throws IOException {
    assertThat(restrictions(read(main, master))).contains(setting);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          soft_bounce = yes | Postfix keeps refused mail
          smtp_fallback_relay = [b.example] | when: unreachable
          smtp_tls_protocols = !SSLv2, !SSLv3 | only TLS 1.2 and 1.3
          message_size_limit = 0 | not in the range
          relayhost = example.net | MX records
          sender_canonical_maps = static:a@example.com | null sender
          sender_bcc_maps = static:a@example.com | no copies
          smtpd_client_restrictions = permit_mynetworks, check_client_access hash:a, reject | check_client_access
          header_checks = regexp:{{/^X-Mailer:/i IGNORE}} | stays as it is
          """)
  void other_settings_are_listed_with_their_effect(String main, String reason) throws IOException {
    ImportedSettings imported = read(main, "");
    assertThat(restrictions(imported)).isEmpty();
    assertThat(imported.omissions())
        .anyMatch(each -> main.startsWith(each.setting() + " ") && each.reason().contains(reason));
  }

  @Test
  void macros_and_defaults_are_no_omissions() throws IOException {
    assertThat(
            read("hop = [a.example]; relayhost = $hop; soft_bounce = no; content_filter =", "")
                .omissions())
        .map(Omission::setting)
        .containsExactlyInAnyOrder("mydestination", "smtp_tls_security_level");
  }

  @Test
  void an_exception_in_mynetworks_allows_no_further_client() throws IOException {
    assertThat(read("mynetworks = 127.0.0.1, !192.0.2.7, 192.0.2.0/24", "").nodeYaml())
        .contains("allow: [127.0.0.1]");
    assertThat(read("mynetworks =", "").nodeYaml()).doesNotContain("smtp:");
  }

  @Test
  void no_password_is_printed() throws IOException {
    String login =
        "relayhost = [a.example]; smtp_sasl_auth_enable = yes; smtp_sasl_password_maps = ";
    write("passwords", "ann:s3cret\nann:s3cret! x\nb.example ann:s3cret\n[a.example] s3cret\n");
    for (String tables :
        List.of(
            "static:ann:s3cret",
            "hash:passwords",
            "inline:{ann:s3cret}",
            "pipemap:{static:ann:s3cret}")) {
      ImportedSettings imported = read(login + tables, "");
      List<Object> all = new ArrayList<>(List.of(imported.clusterYaml(), imported.tasks()));
      all.addAll(imported.omissions());
      assertThat(all.toString()).doesNotContain("s3cret");
    }
    ImportedSettings oauth =
        read(login + "static:ann:/tokens; smtp_sasl_mechanism_filter = xoauth2", "");
    assertThat(oauth.tasks()).noneMatch(task -> task.contains("password"));
    assertThat(oauth.omissions())
        .anyMatch(each -> each.restricts() && each.reason().contains("oauth2"));
  }

  @Test
  void a_list_can_occur_in_several_rules() throws Exception {
    ImportedSettings imported =
        read(
            "sender_canonical_maps = inline:{ a@a.example=a@b.example, b@a.example=b@b.example }",
            "");
    assertThat(
            ClusterDocumentYaml.parse(imported.clusterYaml(), "cluster.yaml")
                .rewriting()
                .addresses())
        .hasSize(2);
  }

  @Test
  void what_would_prevent_a_start_is_an_error() throws IOException {
    assertThat(read("myhostname = not a name", "").errors())
        .anyMatch(error -> error.startsWith("mailraft.yaml:"));
    assertThat(read("relayhost = [a.example]:99999", "").errors())
        .anyMatch(error -> error.startsWith("cluster.yaml:"));
    write("key.pem", "-----BEGIN PRIVATE KEY-----\n");
    assertThat(
            read("smtpd_use_tls = yes; smtpd_tls_cert_file = " + directory.resolve("key.pem"), "")
                .errors())
        .singleElement()
        .asString()
        .contains("has no CERTIFICATE");
    ImportedSettings copy =
        read("smtpd_use_tls = yes; smtpd_tls_chain_files = /no/key, /no/cert", "");
    assertThat(copy.errors()).isEmpty();
    assertThat(copy.nodeYaml()).contains("certificate: /no/cert, key: /no/key");
    assertThat(copy.tasks()).anyMatch(task -> task.startsWith("Copy /no/key"));
  }

  @Test
  void missing_stale_and_malformed_files_are_named() throws IOException {
    assertThatThrownBy(() -> PostfixImport.read(directory)).hasMessageContaining("main.cf");
    write("main.cf", USUAL);
    assertThat(restrictions(PostfixImport.read(directory))).containsExactly("master.cf");
    assertThatThrownBy(() -> read("relayhost [a.example]", "")).hasMessageContaining("main.cf:4");
    write("transport.db", "");
    Files.writeString(directory.resolve("transport"), "a.example smtp:\n");
    assertThat(restrictions(read("transport_maps = hash:transport", "")))
        .containsExactly("transport_maps");
  }
}
