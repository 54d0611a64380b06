package io.mailraft.config.document;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.value.HttpUrls;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** URLs and documents for readers who are no admins. */
final class HiddenCredentialsTest {
  @ParameterizedTest
  @CsvSource({
    "https://example.com, https://example.com",
    "http://[::1]:80/, http://[::1]:80/",
    "https://example.com/a?b=c, https://example.com/<hidden>",
    "https://example.com?b=c@d, https://example.com/<hidden>",
    "https://ann:pass@example.com/a, https://<hidden>@example.com/<hidden>",
    "example.com/a?next=https://b, example.com/<hidden>"
  })
  void a_url_keeps_only_its_origin(String url, String shown) {
    assertThat(HttpUrls.withoutCredentials(url)).isEqualTo(shown);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "webhooks: { endpoints: { a: { url: 'HTTPS://example.com/T0KEN', secret: a } } }",
        "hooks: { http: { a: { events: [sender], url: \"\\x68ttp://example.com?T0KEN\" } } }",
        "hooks:\n  http:\n    a:\n      events: [sender]\n      url: >-\n        http://example.com/T0KEN\n",
        "hooks: { checks: { a: { rspamd: 'http://example.com/T0KEN' } } }",
        "hooks: { checks: { a: { rspamd: 'http://example.com', headers: { X-Key: T0KEN } } } }",
        "hooks: { plugins: { a: { settings: { T0KEN: [{ b: T0KEN }] }, timeout: 1s } } }",
        "\uFEFFhooks:\n  'plugins':\n    a:\n      ? settings\n      : b: |\n          T0KEN\n    b: {}\n"
      })
  void i12_a_document_is_shown_without_credentials_and_cannot_be_applied_then(String yaml)
      throws Exception {
    var _ = ClusterDocumentYaml.parse(yaml, "original");
    String shown = HiddenCredentials.document(yaml + "\n# formerly T0KEN\nblocklistPause: 7h\n");
    assertThat(shown).doesNotContain("T0KEN").contains("blocklistPause: 7h");
    assertThatThrownBy(() -> ClusterDocumentYaml.parse(shown, "shown"))
        .isInstanceOf(ConfigException.class)
        .hasMessageNotContaining("invalid YAML");
  }

  @Test
  void other_settings_stay_as_they_are() throws Exception {
    assertThat(HiddenCredentials.document("zones:   { a: {} }\n"))
        .isEqualTo("zones:   { a: {} }\n");
    try (InputStream in =
        HiddenCredentialsTest.class.getResourceAsStream(
            "/io/mailraft/config/problem/all-keys.yaml")) {
      String all = new String(Objects.requireNonNull(in).readAllBytes(), StandardCharsets.UTF_8);
      ClusterDocumentSettings settings = ClusterDocumentYaml.parse(all, "all");
      String shown = HiddenCredentials.document("# T0KEN\n" + all);
      assertThat(shown).doesNotContain("T0KEN");
      ClusterDocumentSettings read = ClusterDocumentYaml.understand(shown, "shown").settings();
      assertThat(read.zones()).isEqualTo(settings.zones());
      assertThat(read.rewriting()).isEqualTo(settings.rewriting());
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "url: 'https://ann:T0KEN@example.com/'",
        "url: 'https://example.com/ T0KEN'",
        "url: 'https://example.com', secretHeaders: { X-Key: Bearer T0KEN }",
        "url: 'https://example.com', secretHeaders: { Host: a }",
        "url: 'https://example.com', secretHeaders: { X-Key: a, x-key: b }",
        "url: 'https://example.com', secretHeaders: { 'X Key': a }",
        "url: 'https://example.com', secretHeaders: { Authorization: a }, format: zonemta"
      })
  void invalid_credentials_are_refused_without_being_repeated(String keys) {
    String yaml = "hooks: { http: { a: { events: [auth], " + keys + " } } }";
    assertThatThrownBy(() -> ClusterDocumentYaml.parse(yaml, "document"))
        .hasMessageContaining("hooks.http.a.")
        .hasMessageNotContaining("T0KEN");
  }
}
