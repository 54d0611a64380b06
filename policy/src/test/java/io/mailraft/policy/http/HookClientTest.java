package io.mailraft.policy.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.base.Throwables;
import io.mailraft.config.hook.HttpHookConfig;
import io.mailraft.demo.TestAuthority;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.runtime.tls.Authorities;
import io.mailraft.runtime.tls.HttpClients;
import io.mailraft.testkit.WebhookReceiver;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.Writer;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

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

  @ParameterizedTest
  @ValueSource(
      strings = {
        "%s\r\n\r\n",
        "%s",
        "HTTP/1.1 200 OK\r\n%s: x\r\n\r\n",
        "HTTP/1.1 200 OK\r\nContent-Length: %s\r\n\r\n"
      })
  void an_error_has_nothing_of_an_answer_that_repeats_the_request(String answer) throws Exception {
    try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      FutureTask<Void> echo =
          new FutureTask<>(() -> {
            try (Socket socket = server.accept()) {
              BufferedReader request =
                  new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
              socket.getOutputStream().write(answer.formatted(request.readLine()).getBytes(UTF_8));
              socket.shutdownOutput();
              request.transferTo(Writer.nullWriter());
            }
            return null;
          });
      Thread.startVirtualThread(echo);
      URI url = URI.create("http://127.0.0.1:" + server.getLocalPort() + "/p?token=SECRET");
      HttpHookConfig config = HookServer.zoneMta(url.toString(), Duration.ofSeconds(60));
      try (HookClient client =
          new HookClient(
              new HttpClients(Authorities.of(List.of())), config, _ -> Optional.empty())) {
        assertThatThrownBy(
                () -> client.call(HttpRequest.newBuilder(url).POST(BodyPublishers.noBody())))
            .satisfies(
                e -> assertThat(Throwables.getStackTraceAsString(e)).doesNotContain("SECRET"))
            .hasMessageContaining("the answer is incomplete or not valid HTTP");
      }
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
