package io.mailraft.policy.http;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.config.hook.HttpHookConfig;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.runtime.tls.Authorities;
import io.mailraft.runtime.tls.HttpClients;
import io.mailraft.testkit.TestAuthority;
import io.mailraft.testkit.WebhookReceiver;
import java.net.URI;
import java.net.http.HttpRequest;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

@InTier(Tier.STRESS)
final class HookClientTest {
  @Test
  void a_failed_connection_names_the_server_but_not_the_rest_of_the_url() {
    // The port of the discard service, which is privileged, so that no other test listens on it.
    URI url = URI.create("http://127.0.0.1:9/auth?key=s3cret");
    HttpHookConfig config = HookServer.zoneMta(url.toString(), Duration.ofSeconds(60));
    try (HookClient client =
        new HookClient(new HttpClients(Authorities.of(List.of())), config, _ -> Optional.empty())) {
      assertThatThrownBy(() -> client.call(HttpRequest.newBuilder(url)))
          .hasMessage("cannot connect to 127.0.0.1:9");
    }
  }

  @Test
  void i13_certificates_with_very_many_paths_are_refused() throws Exception {
    TestAuthority.Server server =
        TestAuthority.create("unknown").issueThrough(2, 3, 0, "localhost");
    try (WebhookReceiver hostile = new WebhookReceiver(server.context())) {
      URI url = URI.create("https://127.0.0.1:" + hostile.url("/").getPort() + "/");
      HttpHookConfig config = HookServer.zoneMta(url.toString(), Duration.ofSeconds(60));
      try (HookClient client =
          new HookClient(
              new HttpClients(Authorities.of(List.of())), config, _ -> Optional.empty())) {
        assertThatThrownBy(() -> client.call(HttpRequest.newBuilder(url)))
            .hasMessageContaining("more than 2 certificates for one subject");
      }
    }
  }
}
