package io.mailraft.config.hook;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.config.problem.ConfigException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class WebhookReaderTest {
  private static WebhookConfig endpoint(String keys) throws ConfigException {
    String yaml = "zones: { bulk: {} }\nwebhooks:\n  endpoints:\n    shop: { " + keys + " }\n";
    return ClusterDocumentYaml.parse(yaml, "x.yaml").webhooks().endpoints().values().stream()
        .findFirst()
        .orElseThrow();
  }

  private static void assertRefused(String keys, String problem) {
    assertThatThrownBy(() -> endpoint(keys))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining(problem);
  }

  @Test
  void an_endpoint_needs_only_a_url_and_a_secret() throws Exception {
    WebhookConfig shop = endpoint("url: 'https://shop.example.com', secret: shop-webhook");
    assertThat(shop.secrets()).containsExactly("shop-webhook");
    assertThat(shop.events()).isEqualTo(EventFilter.ALL);
    assertThat(shop.timeout()).isEqualTo(Duration.ofSeconds(20));
    assertRefused("secret: a", "x.yaml:4: webhooks.endpoints.shop.url: missing");
    assertRefused("url: 'https://shop.example.com'", "webhooks.endpoints.shop.secret: missing");
    assertThat(endpoint("url: 'http://a.example', format: zonemta").secrets()).isEmpty();
    assertThat(endpoint("url: 'http://a.example', format: ses").secrets()).isEmpty();
    assertRefused("url: 'http://a.example', format: mailgun", "shop.secret: missing");
    assertRefused("url: 'http://a.example', format: mailgun, secret: [a, b]", "give one secret");
  }

  @Test
  void filters_name_known_types_and_zones() throws Exception {
    String url = "url: 'https://shop.example.com', secret: a, ";
    assertThat(endpoint(url + "events: [bounced, domain-check-failed]").events().types())
        .containsExactly("bounced", "domain-check-failed");
    assertThat(endpoint(url + "zones: bulk, accounts: Ann").events().accounts())
        .containsExactly("Ann");
    assertRefused(url + "events: bounce", "'bounce' is not an event type; expected accepted, ");
    assertRefused(url + "zones: [bulck]", "'bulck' is not a zone of this document");
    assertRefused(url + "events: []", "is empty; add an entry, or remove the key");
    assertRefused("url: 'http://a.example', format: zonemta, events: bounced", "format: zonemta");
  }

  @Test
  void a_secret_in_the_document_is_refused_and_not_repeated() {
    String secret = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";
    assertThatThrownBy(() -> endpoint("url: 'https://a.example', secret: " + secret))
        .hasMessageContaining("expected the name of a stored secret")
        .hasMessageNotContaining(secret);
  }

  @Test
  void all_endpoints_together_ask_for_few_header_fields() {
    String yaml =
        """
        webhooks:
          endpoints:
            a: { url: "https://example.com/", secret: s, headerFields: [a, b, c, d, e, f] }
            b: { url: "https://example.com/", secret: s, headerFields: [A, g, h, i, j%s] }
        """;
    assertThatCode(() -> ClusterDocumentYaml.parse(yaml.formatted(""), "x.yaml"))
        .doesNotThrowAnyException();
    assertThatCode(() -> ClusterDocumentYaml.parse(yaml.formatted(", k"), "x.yaml"))
        .hasMessageContaining("more than 10 different header fields");
  }
}
