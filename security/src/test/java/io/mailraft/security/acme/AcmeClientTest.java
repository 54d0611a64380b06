package io.mailraft.security.acme;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.mailraft.demo.TestAuthority;
import io.mailraft.runtime.tls.Authorities;
import io.mailraft.runtime.tls.HttpClients;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executors;
import javax.net.ServerSocketFactory;
import org.junit.jupiter.api.Test;

class AcmeClientTest {
  private static final String HEAD =
      "HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: 1000000\r\n\r\n";

  /** Returns the error of a client whose server sends a text, and then waits. */
  private static String error(
      ServerSocketFactory sockets, String scheme, String response, Duration timeout)
      throws IOException {
    try (var threads = Executors.newVirtualThreadPerTaskExecutor();
        ServerSocket server = sockets.createServerSocket(0, 0, InetAddress.getLoopbackAddress());
        AcmeClient client =
            new AcmeClient(
                new HttpClients(Authorities.of(List.of())),
                URI.create(scheme + "://localhost:" + server.getLocalPort()),
                timeout)) {
      var _ =
          threads.submit(() -> {
            try (Socket socket = server.accept()) {
              socket.getOutputStream().write(response.getBytes(US_ASCII));
              return socket.getInputStream().readAllBytes();
            }
          });
      return AcmeAttempt.describe(catchThrowable(client.session()::getMetadata));
    }
  }

  @Test
  void a_body_that_stalls_ends_with_the_timeout() throws IOException {
    assertThat(error(ServerSocketFactory.getDefault(), "http", HEAD + "{", Duration.ofSeconds(1)))
        .isEqualTo("no answer from localhost within 1 s");
  }

  @Test
  void i13_a_large_body_is_not_read() throws IOException {
    String response = HEAD + " ".repeat(200_000);
    assertThat(error(ServerSocketFactory.getDefault(), "http", response, AcmeClient.TIMEOUT))
        .contains("capacity");
  }

  @Test
  void i13_long_links_are_not_parsed() throws IOException {
    String problem = "{\"type\": \"urn:ietf:params:acme:error:rateLimited\"}";
    String response =
        """
        HTTP/1.1 429 Too Many Requests\r
        Content-Type: application/problem+json\r
        Content-Length: %d\r
        Link: <https://example.com/%s>;rel="help"\r
        \r
        %s\
        """
            .formatted(problem.length(), "a".repeat(5_000), problem);
    assertThat(error(ServerSocketFactory.getDefault(), "http", response, AcmeClient.TIMEOUT))
        .isEqualTo("the Link fields from localhost have more than 4096 characters");
  }

  @Test
  void an_unknown_authority_of_the_server_names_the_setting() throws IOException {
    ServerSocketFactory tls =
        TestAuthority.create("private").issue("localhost").context().getServerSocketFactory();
    assertThat(error(tls, "https", HEAD, AcmeClient.TIMEOUT)).contains("node.authorities");
  }
}
