package io.mailraft.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.PeerCertificate;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Output and exit status of commands that do not start a node. */
class MainTest {
  @TempDir private Path directory;

  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final ByteArrayOutputStream err = new ByteArrayOutputStream();

  private int run(String... args) {
    return Main.run(
        args,
        new PrintStream(out, true, StandardCharsets.UTF_8),
        new PrintStream(err, true, StandardCharsets.UTF_8));
  }

  @Test
  void the_help_of_start_is_printed_and_ends_with_0() {
    assertThat(run("start", "--help")).isZero();
    assertThat(out.toString(StandardCharsets.UTF_8))
        .startsWith("Usage: mailraft start [-d DIR | -c FILE]");
    assertThat(err.size()).isZero();
  }

  @Test
  void an_argument_that_the_locale_has_damaged_is_refused_with_2() {
    assertThat(run("config", "check", "-c", "b\ufffdro.yaml")).isEqualTo(2);
    assertThat(err.toString(StandardCharsets.UTF_8)).contains("argument 4", "LC_ALL=C.UTF-8");
  }

  @Test
  void an_unknown_option_is_refused_with_2_and_a_suggestion() {
    assertThat(run("start", "--confg")).isEqualTo(2);
    assertThat(err.toString(StandardCharsets.UTF_8))
        .startsWith(
            "mailraft: unknown option --confg; did you mean --config?\n\"mailraft start --help\" shows");
  }

  @ParameterizedTest
  @ValueSource(strings = {"node join", "node rejoin", "node recover"})
  void each_command_has_its_own_help(String command) {
    assertThat(run((command + " --unknown -h").split(" ", -1))).isZero();
    assertThat(out.toString(StandardCharsets.UTF_8))
        .startsWith("Usage: mailraft " + command + " [")
        .contains("-d, --directory DIR", "Exit status: 0");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          start -c                             | --config needs a value
          start -c a --config b                | two settings files; give one -c FILE or one -d DIR
          start --config=a                     | unknown option --config=a;
          start -ca                            | unknown option -ca;
          start @pom.xml                       | unknown option @pom.xml;
          start -d a                           | -d needs the script mailraft
          start --sink a:1 --sink a:2          | --sink is given twice
          start --sink a:0                     | the port of a:0 is 0
          node join --nme n2                   | unknown option --nme; did you mean --name?
          node join --token-file - --name      | --name needs a value
          node rejoin --sink a:1               | --sink is an option of mailraft start
          node recover --suspend               | --suspend needs --without
          node repair                          | unknown command node repair
          """)
  void a_wrong_command_line_is_refused_with_2_and_the_reason(String command, String reason) {
    assertThat(run(command.split(" ", -1))).isEqualTo(2);
    assertThat(err.toString(StandardCharsets.UTF_8)).startsWith("mailraft: ").contains(reason);
  }

  @ParameterizedTest
  @ValueSource(strings = {"start", "node rejoin", "node rejoin --if-lost", "node recover"})
  void data_of_an_earlier_build_is_refused_with_one_line_before_a_file_is_changed(String command)
      throws Exception {
    Path data = directory.resolve("data");
    Path raft = Files.createDirectories(data.resolve("raft"));
    String unmarked = "storage=0000000000000001 0\nstate=MEMBER\n";
    CRC32C crc = new CRC32C();
    crc.update(unmarked.getBytes(StandardCharsets.UTF_8));
    String content = "crc32c=%08x\n%s".formatted(crc.getValue(), unmarked);
    Path member = Files.writeString(raft.resolve("member"), content);
    Path config = directory.resolve("mailraft.yaml");
    Files.writeString(config, "node: { dataDir: \"" + data + "\" }\n");
    assertThat(run((command + " -c " + config).split(" ", -1))).isEqualTo(74);
    assertThat(err.toString(StandardCharsets.UTF_8))
        .startsWith("mailraft: " + raft + " was written by an earlier build of Mailraft")
        .contains("start a new cluster")
        .hasLineCount(1);
    try (Stream<Path> files = Files.walk(data)) {
      assertThat(files).containsExactly(data, raft, member);
    }
    assertThat(member).hasContent(content);
  }

  @Test
  void a_data_directory_that_cannot_be_used_is_named_with_the_reason() throws Exception {
    Path file = Files.writeString(directory.resolve("file"), "");
    Path config = directory.resolve("mailraft.yaml");
    Files.writeString(config, "node: { dataDir: \"" + file + "\" }\n");
    assertThat(run("start", "-c", config.toString())).isEqualTo(74);
    assertThat(err.toString(StandardCharsets.UTF_8))
        .isEqualTo("mailraft: " + file + ": exists and is not a directory\n");
  }

  @Test
  void config_check_reads_the_files_that_the_settings_name_and_changes_nothing() throws Exception {
    PeerCertificate own = PeerCertificate.make(directory, List.of("mail.example.com"));
    Path data = directory.resolve("data");
    Path config = directory.resolve("mailraft.yaml");
    Files.writeString(
        config,
        "node: { dataDir: %s }\nsmtp: { tls: { certificate: %s, key: %s } }\n"
            .formatted(data, own.certificate(), own.key()));
    assertThat(run("config", "check", "-c", config.toString())).isZero();
    assertThat(out.toString(StandardCharsets.UTF_8)).contains("valid: " + config);
    assertThat(data).doesNotExist();

    Path otherKey = own.another("other", List.of("mail.example.com")).key();
    Path users = Files.writeString(directory.resolve("users"), "no account\n");
    Files.writeString(
        Files.createDirectory(directory.resolve("conf.d")).resolve("a.yaml"),
        "smtp: { tls: { key: %s } }\naccess: { usersFile: %s }\n".formatted(otherKey, users));
    assertThat(run("config", "check", "-c", config.toString())).isEqualTo(78);
    assertThat(err.toString(StandardCharsets.UTF_8))
        .contains(otherKey + " is not the key of " + own.certificate(), users + ":1");
  }

  @Test
  void config_check_without_settings_is_a_wrong_command_line() {
    assertThat(run("config", "check")).isEqualTo(2);
    assertThat(err.toString(StandardCharsets.UTF_8)).contains("no settings to check", "-d DIR");
    assertThat(out.size()).isZero();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          a.yaml     | metrics: { allow: [192.0.2.0/24] }       | a.yaml:1: metrics.allow: no effect
          a.yaml     | log: { subjects: true, messages: false } | set log.messages: true
          a.conf     | log: { level: debug }                    | conf.d/a.yaml
          a.YAML     | log: { level: debug }                    | only files named *.yaml are read
          a.yaml.txt | log: { level: debug }                    | run: mv -i
          a.yaml     | http: { listen: '127.0.0.1:2525' }       | is already used by smtp.listen
          a.yaml     | admin: { listen: 'localhost:7100' }      | is already used by
          a.yaml     | metrics: { listen: '0.0.0.0:9090' }      | is already used by metrics.listen
          a.yaml     | reportListener: { listen: '[::]:2525' }  | is already used by smtp.listen
          """)
  void config_check_refuses_settings_that_cannot_take_effect(
      String name, String text, String message) throws Exception {
    Path config = directory.resolve("mailraft.yaml");
    Files.writeString(config, "node: { dataDir: \"" + directory.resolve("data") + "\" }\n");
    Path fragments = Files.createDirectory(directory.resolve("conf.d"));
    Files.writeString(fragments.resolve("b.yaml.dpkg-old"), text);
    Files.writeString(
        fragments.resolve("b.yaml"), "unsubscribeListener: { listen: '127.0.0.2:2525' }");
    assertThat(run("config", "check", "-c", config.toString())).isZero();

    Files.writeString(fragments.resolve(name), text);
    assertThat(run("config", "check", "-c", config.toString())).isEqualTo(78);
    assertThat(err.toString(StandardCharsets.UTF_8)).contains(message);
  }
}
