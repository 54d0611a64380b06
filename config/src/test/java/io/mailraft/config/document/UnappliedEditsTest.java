package io.mailraft.config.document;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.yaml.YamlEditor;
import io.mailraft.config.yaml.YamlPatch;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The columns are the settings at the first start, the settings now, and the cluster document. */
class UnappliedEditsTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          blocklistPause: 7h           | {blocklistPause: 7h}         | blocklistPause: 8h
          blocklistPause: 7h           | blocklistPause: 8h           | {blocklistPause: 8h, zones: {a: {}}}
          blocklistPause: 7h           | blocklistPause: 60m          | blocklistPause: 1h
          zones: {default: {}}         | zones: {default: {port: 25}} | zones: {a: {}}
          zones: {default: {port: 25}} | zones: {default: {}}         | zones: {default: {port: 25}}
          zones: {default: {port: 25}} | zones: {default: {}}         | zones: {default: {port: 587}}
          zones: {a: {}}               | zones: {default: {}}         | zones: {b: {}}
          """)
  void settings_that_are_unchanged_or_agree_with_the_document_lack_nothing(
      String first, String now, String document) throws ConfigException {
    assertThat(UnappliedEdits.of(first, now, document).keys()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          zones: {default: {port: 25}} | zones: {default: {port: 25, host: a.example}} | zones: {default: {port: 26}, b: {}} \
          | zones: {default: {port: 26, host: a.example}, b: {}}
          zones: {default: {host: a.example}} | blocklistPause: 7h | zones: {default: {host: a.example, connections: 3}} \
          | {zones: {default: {connections: 3}}, blocklistPause: 7h}
          zones: {a: {port: 26}} | zones: {default: {}} | zones: {a: {port: 26, connections: 3}, b: {}} | zones: {b: {}}
          zones: {a: {port: 26}} | zones: {a: {port: 26, connections: 3}} | zones: {b: {}} \
          | zones: {b: {}, a: {port: 26, connections: 3}}
          blocklistPause: 7h | zones: {default: {}} | blocklistPause: 7h | {}
          zones: {} | receivers: {a.example: {retry: [1m, 5m]}} | receivers: {a.example: {retry: [2m]}} \
          | receivers: {a.example: {retry: [1m, 5m]}}
          zones: {a: {senderDomains: [a.example, b.example]}} | zones: {a: {senderDomains: [c.example, b.example]}} \
          | zones: {a: {senderDomains: [a.example, b.example, d.example]}} \
          | zones: {a: {senderDomains: [c.example, b.example, d.example]}}
          """)
  void the_patch_applies_the_edit_and_keeps_other_changes_of_the_document(
      String first, String now, String document, String expected) throws ConfigException {
    UnappliedEdits edits = UnappliedEdits.of(first, now, document);
    assertThat(UnappliedEdits.of(edits.baseline(), now, document)).isEqualTo(edits);
    assertThat(UnappliedEdits.of(edits.baseline(), first, document).keys()).as("undone").isEmpty();

    String patched =
        YamlPatch.parse(edits.patch().orElseThrow(), "patch")
            .applyTo(YamlEditor.of(document, "document"))
            .text();
    assertThat(ClusterDocumentYaml.read(patched, "patched").settings())
        .isEqualTo(ClusterDocumentYaml.parse(expected, "expected"));
    UnappliedEdits applied = UnappliedEdits.of(edits.baseline(), now, patched);
    assertThat(applied.keys()).isEmpty();
    assertThat(UnappliedEdits.of(applied.baseline(), now, document).keys())
        .as("rolled back")
        .isEmpty();
  }

  @Test
  void no_patch_has_a_credential() throws ConfigException {
    String settings =
        "webhooks: {endpoints: {a: {url: 'https://example.com/in?token=t', secret: s}}}";
    var _ = ClusterDocumentYaml.parse(settings, "settings");
    UnappliedEdits edits = UnappliedEdits.of("", settings, "zones: {}");
    assertThat(edits.keys()).contains("webhooks.endpoints.a.url");
    assertThat(edits.patch()).isEmpty();
  }

  @Test
  void equal_documents_have_equal_settings() throws Exception {
    String all =
        Files.readString(Path.of(getClass().getResource("../problem/all-keys.yaml").toURI()));
    assertThat(ClusterDocumentYaml.understand(all, "a").settings())
        .isEqualTo(ClusterDocumentYaml.understand(all, "a").settings());
  }

  @Test
  void a_missing_space_in_a_patch_removes_no_key() {
    assertThatThrownBy(() -> YamlPatch.parse("{zones: {default: {port:587}}}", "--patch"))
        .hasMessageContaining("port:587 has no value");
  }
}
