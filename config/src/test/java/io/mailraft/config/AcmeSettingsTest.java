package io.mailraft.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.config.document.AcmeSettings;
import io.mailraft.config.node.ListenerCertificate;
import io.mailraft.config.problem.ConfigException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AcmeSettingsTest {
  @Test
  void names_are_canonical_and_the_default_authority_is_lets_encrypt() throws ConfigException {
    MailraftConfig config =
        ConfigLoader.parse(
            """
            smtp: { listen: "0.0.0.0:587", tls: { acme: true }, auth: { required: true } }
            acme: { names: [Mail.Example.com, mail.example.com], acceptTerms: true }
            """,
            "f");
    assertThat(config.document().acme())
        .contains(
            new AcmeSettings(
                List.of("mail.example.com"), Optional.empty(), AcmeSettings.LETS_ENCRYPT));
    assertThat(config.tlsListeners())
        .isEqualTo(Map.of(new ListenerCertificate.Acme(), List.of("smtp feeder")));
    assertThat(ConfigLoader.defaults().document().acme()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          acme: { names: [a.example.com] }                       | set acceptTerms: true
          node: { acme: { email: a@example.com } }               | set acceptTerms: true
          node: { acme: { names: [a.example.com] } }             | node.acme.names: unknown key
          acme: { names: ["*.example.com"], acceptTerms: true }  | a wildcard needs certificate files
          acme: { names: [192.0.2.1], acceptTerms: true }        | is not a host name
          acme: { names: [localhost], acceptTerms: true }        | is not a host name
          acme: { directory: "http://ca.example.com/directory" } | is not an HTTPS URL
          http: { tls: { acme: true, key: /dev/null } }          | either acme: true or files
          http: { tls: { acme: false } }                         | tls needs certificate and key
          """)
  void settings_that_cannot_lead_to_a_certificate_are_refused(String yaml, String reason) {
    assertThatThrownBy(() -> ConfigLoader.parse(yaml, "f")).hasMessageContaining(reason);
  }
}
