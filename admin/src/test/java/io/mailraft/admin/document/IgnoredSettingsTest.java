package io.mailraft.admin.document;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.config.problem.ConfigException;
import java.util.List;
import org.junit.jupiter.api.Test;

class IgnoredSettingsTest {
  private static final String DOCUMENT =
      "zones: { default: { port: 26 }, bulk: {} }\nthrottles: { a.example: { connections: 1 } }\n";

  private static List<String> differences(String file) throws ConfigException {
    ClusterDocumentSettings defaults = ClusterDocumentYaml.parse("", "defaults");
    return IgnoredSettings.differences(
        ClusterDocumentYaml.parse(file, "mailraft.yaml"),
        defaults,
        ClusterDocumentYaml.parse(DOCUMENT, "document"));
  }

  @Test
  void only_sections_of_the_file_are_compared() throws ConfigException {
    assertThat(differences("")).isEmpty();
    assertThat(differences("zones: { bulk: {}, default: { port: 26 } }")).isEmpty();
    assertThat(differences("throttles: { a.example: { connections: 1 } }")).isEmpty();
    assertThat(differences("blocklistPause: 7h"))
        .containsExactly("blocklistPause: 7h in the file, 6h in the document");
    assertThat(differences("zones: { default: { host: 127.0.0.1, port: 26 }, test: {} }"))
        .containsExactly(
            "zones.bulk: only in the document",
            "zones.default.host: 127.0.0.1 in the file, absent in the document",
            "zones.test: only in the file");
    assertThat(differences("throttles: { a.example: { connections: 2 } }"))
        .containsExactly("throttles.a.example.connections: 2 in the file, 1 in the document");
    assertThat(differences("quotas: { accounts: { default: { messages: 5/hour } } }"))
        .containsExactly(
            "quotas.accounts.default.messages: [5/hour] in the file, absent in the document");
  }
}
