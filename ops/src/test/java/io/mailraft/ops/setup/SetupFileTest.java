package io.mailraft.ops.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.config.ConfigLoader;
import io.mailraft.config.MailraftConfig;
import io.mailraft.config.node.ListenerCertificate;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** The settings that the setup writes, as a node reads them. */
class SetupFileTest {
  private static final String HOST = "mail.example.com";

  @TempDir private Path directory;
  private Path settings;
  private SetupFile file;

  @BeforeEach
  void installed() throws Exception {
    settings = directory.resolve("mailraft.yaml");
    Files.copy(Path.of(System.getProperty("mailraft.root"), "packaging/mailraft.yaml"), settings);
    file = new SetupFile(settings);
  }

  private MailraftConfig setup(String hostname, boolean acme, String... options) throws Exception {
    file.write(
        CommandLine.populateCommand(new ListenerOptions(), options)
            .apply(file.editor(), file.text().isEmpty(), file.load(""), hostname, acme)
            .text());
    return ConfigLoader.load(settings);
  }

  private static List<String> smtp(MailraftConfig config) {
    return config.smtp().stream()
        .map(each ->
            each.listen()
                + (each.auth().required() ? " login" : "")
                + each.tls().map(_ -> each.implicitTls() ? " tls" : " starttls").orElse(""))
        .toList();
  }

  @Test
  void public_ports_require_tls_and_a_login_and_the_console_stays_local() throws Exception {
    MailraftConfig config = setup(HOST, true);

    assertThat(smtp(config))
        .containsExactly("127.0.0.1:2525", "0.0.0.0:587 login starttls", "0.0.0.0:465 login tls");
    assertThat(config.http().listen()).hasToString("0.0.0.0:443");
    assertThat(config.http().auth().required()).isTrue();
    assertThat(config.http().tls()).contains(new ListenerCertificate.Acme());
    assertThat(config.consoleListener().orElseThrow().listen()).hasToString("127.0.0.1:8080");
    assertThat(config.delivery().helo()).contains(HOST);
    assertThat(ListenerOptions.hostname(file.editor())).contains(HOST);
    assertThat(config.smtp().getFirst().postmaster())
        .as("notifications take their names from the first listener")
        .isEqualTo("postmaster@" + HOST);
  }

  @Test
  void a_later_run_changes_only_what_its_options_name() throws Exception {
    Path pem = Files.writeString(directory.resolve("a.pem"), "");
    setup(HOST, false, "--cert=" + pem, "--key=" + pem, "--smtps-port=0", "--listen=192.0.2.11");
    Files.writeString(file.path(), file.text() + "log: { level: debug }   # mine\n");
    String before = file.text();
    setup(HOST, false);
    assertThat(file.text()).isEqualTo(before);

    MailraftConfig config = setup("mx.example.com", false, "--smtps-port=2465", "--smtp-port=0");
    assertThat(smtp(config)).containsExactly("127.0.0.1:2525", "192.0.2.11:2465 login tls");
    assertThat(config.tlsListeners()).containsOnlyKeys(new ListenerCertificate.Files(pem, pem));
    assertThat(config.smtp().getLast().hostname()).isEqualTo("mx.example.com");

    config = setup(HOST, true, "--https-port=0");
    assertThat(config.tlsListeners()).containsOnlyKeys(new ListenerCertificate.Acme());
    assertThat(config.http().listen()).hasToString("127.0.0.1:8080");
    assertThat(config.consoleListener()).isEmpty();
    assertThat(file.text()).contains("log: { level: debug }   # mine\n");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"anonymous: [send, read]", "proxies: [127.0.0.1/32], allow: [10.0.0.0/8]"})
  void listeners_of_the_operator_stay_as_they_are(String access) throws Exception {
    Files.writeString(
        settings,
        """
        smtp: { listen: "192.0.2.11:587", allow: [192.0.2.0/24] }
        http: { %s }
        delivery: { helo: out.example.com }
        """
            .formatted(access));
    MailraftConfig config = setup(HOST, true);

    assertThat(smtp(config)).containsExactly("192.0.2.11:587", "0.0.0.0:465 login tls");
    assertThat(config.http().listen()).hasToString("127.0.0.1:8080");
    assertThat(config.delivery().helo()).contains("out.example.com");
    assertThatThrownBy(() -> setup(HOST, true, "--https-port=8443"))
        .hasMessageContaining("change http.listen there");
  }

  @Test
  void a_later_run_can_return_to_the_text_with_which_the_node_last_ran() throws Exception {
    setup(HOST, true);
    assertThat(file.revert()).isTrue();
    assertThat(file.path().getParent()).isEmptyDirectory();

    setup(HOST, true);
    file.confirm();
    String confirmed = file.text();
    setup(HOST, false, "--smtp-port=2587");
    setup(HOST, false, "--smtp-port=3587");
    assertThat(new SetupFile(settings).revert()).isTrue();
    assertThat(file.text()).isEqualTo(confirmed);
    assertThat(file.revert()).isFalse();
  }

  @Test
  void an_error_names_the_real_file() throws Exception {
    assertThatThrownBy(() -> file.load("smtp+: [{ listen: nowhere }]\n"))
        .hasMessageStartingWith(file.path() + ":1: ");
  }
}
