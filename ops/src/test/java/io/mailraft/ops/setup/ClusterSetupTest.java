package io.mailraft.ops.setup;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.yaml.YamlEditor;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ClusterSetupTest {
  private static final String ACME =
      "acme: { names: [mail.example.com, new.mail.example.com], acceptTerms: true }\n";

  private static Optional<String> without(String document) throws Exception {
    return ClusterSetup.withoutAcmeName(YamlEditor.of(document, "document"), "mail.example.com")
        .map(YamlEditor::text);
  }

  @Test
  void a_former_host_name_leaves_the_certificate() throws Exception {
    assertThat(without(ACME))
        .contains("acme: { names: [new.mail.example.com], acceptTerms: true }\n");
  }

  @Test
  void a_former_host_name_stays_if_another_setting_uses_it() throws Exception {
    assertThat(without(ACME + "unsubscribe: { url: 'https://Mail.example.com:8443' }\n")).isEmpty();
  }
}
