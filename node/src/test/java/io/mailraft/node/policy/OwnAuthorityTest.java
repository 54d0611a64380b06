package io.mailraft.node.policy;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.mailraft.demo.PeerCertificate;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.TestNode;
import io.mailraft.runtime.tls.Authorities;
import io.mailraft.runtime.tls.ChainLimits;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A hook whose certificate is from the authority of a company. */
@InTier(Tier.CLUSTER)
class OwnAuthorityTest {
  @ParameterizedTest
  @CsvSource({"true, 250", "false, 451"})
  void the_hook_is_called_only_if_the_settings_name_its_authority(
      boolean named, int code, @TempDir Path directory) throws Exception {
    PeerCertificate own = PeerCertificate.make(directory.resolve("tls"), List.of("127.0.0.1"));
    HttpsServer hook =
        HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    hook.setHttpsConfigurator(new HttpsConfigurator(own.issuer().issue("localhost").context()));
    hook.createContext(
        "/",
        exchange -> {
          exchange.getRequestBody().readAllBytes();
          exchange.sendResponseHeaders(204, -1);
          exchange.close();
        });
    hook.start();
    try (TestNode node =
        TestNode.in(directory)
            .node(named ? "authorities: '" + own.authority() + "'" : "")
            .start(
                "hooks: { http: { app: { url: 'https://localhost:%d/', events: [sender], timeout: 30s } } }"
                    .formatted(hook.getAddress().getPort()))) {
      assertThat(node.smtp().send("a@example.com", "b@example.net").code()).isEqualTo(code);
    } finally {
      hook.stop(0);
    }
  }

  @Test
  void public_authorities_stay_valid(@TempDir Path directory) throws Exception {
    Path file = PeerCertificate.make(directory, List.of("127.0.0.1")).authority();
    assertThat(new ChainLimits(Authorities.loadAdditional(Optional.of(file))).getAcceptedIssuers())
        .hasSize(
            new ChainLimits(Authorities.load(Optional.empty())).getAcceptedIssuers().length + 1);
  }
}
