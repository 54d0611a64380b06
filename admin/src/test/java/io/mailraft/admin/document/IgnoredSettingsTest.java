package io.mailraft.admin.document;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.problem.ConfigException;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class IgnoredSettingsTest {
  private static final String DOCUMENT =
      "zones: { default: { port: 26 }, bulk: {} }\nreceivers: { a.example: { connections: 1 } }\n";

  private static List<String> differences(String file) throws ConfigException {
    return IgnoredSettings.differences(file, DOCUMENT);
  }

  @Test
  void sections_with_only_defaults_are_not_compared() throws ConfigException {
    assertThat(differences("zones: { default: { port: 25 } }")).isEmpty();
    assertThat(IgnoredSettings.differences("zones: { a: {} }", "zones: { a: {}, default: {} }"))
        .isEmpty();
  }

  @Test
  void lists_and_nested_sections_are_compared() throws ConfigException {
    assertThat(differences("replies: [{ match: busy, action: slow_down }]"))
        .contains("replies[0].match: busy in the file, absent in the document");
    assertThat(differences("mailerDaemon: { name: Relay }"))
        .containsExactly(
            "mailerDaemon.name: Relay in the file, Mail Delivery System in the document");
  }

  @Test
  void keys_that_a_very_large_document_does_not_list_are_no_differences() throws ConfigException {
    String large =
        IntStream.range(0, 11_000)
            .mapToObj(i -> "  d" + i + ".example: { connections: 1 }\n")
            .collect(Collectors.joining("", "receivers:\n", "blocklistPause: 7h\n"));
    assertThat(IgnoredSettings.differences("blocklistPause: 7h", large)).isEmpty();
  }

  @Test
  void only_sections_of_the_file_are_compared() throws ConfigException {
    assertThat(differences("")).isEmpty();
    assertThat(differences("zones: { bulk: {}, default: { port: 26 } }")).isEmpty();
    assertThat(differences("receivers: { a.example: { connections: 1 } }")).isEmpty();
    assertThat(differences("blocklistPause: 7h"))
        .containsExactly("blocklistPause: 7h in the file, 6h in the document");
    assertThat(differences("zones: { default: { host: 127.0.0.1, port: 26 }, test: {} }"))
        .containsExactly(
            "zones.bulk: only in the document",
            "zones.default.connections: 20 in the file, unlimited in the document",
            "zones.default.host: 127.0.0.1 in the file, absent in the document",
            "zones.test: only in the file");
    assertThat(differences("receivers: { a.example: { connections: 2 } }"))
        .containsExactly("receivers.a.example.connections: 2 in the file, 1 in the document");
    assertThat(differences("quotas: { accounts: { default: { messages: 5/hour } } }"))
        .containsExactly(
            "quotas.accounts.default.messages: 5/hour in the file, absent in the document");
  }
}
