package io.mailraft.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.config.problem.ConfigException;
import java.util.List;
import org.junit.jupiter.api.Test;

class ListenerHostNameTest {
  private static List<String> names(String yaml) throws ConfigException {
    MailraftConfig config = ConfigLoader.parse(yaml.replace("TLS", "tls: { acme: true }"), "f");
    return ListenerHostName.all(config, config.document()).stream()
        .map(each -> each.listener() + " " + each.name())
        .toList();
  }

  @Test
  void only_complete_names_of_the_settings_count() throws ConfigException {
    assertThat(names("{ smtp: { TLS }, http: { TLS }, reportListener: { TLS } }")).isEmpty();
    for (String name : List.of("localhost", "mx1", "localhost.localdomain")) {
      assertThat(names("smtp: { hostname: %s, TLS }".formatted(name))).isEmpty();
    }
    assertThat(names("http: { names: [api], TLS }")).isEmpty();
  }

  @Test
  void listeners_without_a_name_have_that_of_the_node() throws ConfigException {
    assertThat(
            names(
                """
                delivery: { helo: MX.example.com }
                http: { TLS }
                reportListener: { TLS }
                consoleListener: { TLS }
                unsubscribeListener: { TLS }
                """))
        .containsExactly(
            "reportListener mx.example.com",
            "http mx.example.com",
            "consoleListener mx.example.com");
  }

  @Test
  void https_listeners_have_the_hosts_of_their_urls_unless_a_proxy_serves_them()
      throws ConfigException {
    String yaml =
        """
        smtp: { hostname: mx.example.com }
        http: { names: [api.example.com], allow: [127.0.0.1], TLS }
        consoleListener: { TLS }
        unsubscribeListener: { TLS }
        unsubscribe: { url: "https://links.example.com:8443/u" }
        console:
          oidc:
            { issuer: "https://login.example.com", clientId: a, secret: a,
              url: "https://console.example.com", roles: { admin: [a] } }
        """;
    assertThat(names(yaml))
        .containsExactly(
            "http api.example.com",
            "consoleListener console.example.com",
            "unsubscribeListener links.example.com");
    assertThat(names(yaml.replace("TLS", "proxies: [127.0.0.1], TLS"))).isEmpty();
  }

  @Test
  void a_section_without_names_waits_for_the_upgrade_of_all_nodes() throws ConfigException {
    assertThat(ClusterDocumentYaml.newerThan(1, "acme: { acceptTerms: true }", "f")).hasSize(1);
    assertThat(
            ClusterDocumentYaml.newerThan(
                0, "acme: { acceptTerms: true, names: [a.example.com] }", "f"))
        .isEmpty();
  }
}
