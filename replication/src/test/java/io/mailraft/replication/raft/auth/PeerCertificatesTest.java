package io.mailraft.replication.raft.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.config.node.PeerCertificateFiles;
import io.mailraft.demo.PeerCertificate;
import io.mailraft.demo.TestAuthority;
import io.mailraft.replication.store.StoreException;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.FutureTask;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLServerSocket;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PeerCertificatesTest {
  @TempDir Path directory;

  private PeerCertificate first;
  private PeerCertificateFiles files;

  @BeforeEach
  void createFiles() throws IOException {
    first = PeerCertificate.make(directory, List.of("127.0.0.1"));
    files = new PeerCertificateFiles(first.certificate(), first.key(), first.authority());
  }

  /** Connects with the certificates on both sides, and returns that of the server. */
  private static Certificate connect(PeerCertificates certificates) throws Exception {
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(
        new KeyManager[] {certificates.keyManager()},
        new TrustManager[] {certificates.trustManager()},
        null);
    InetAddress address = InetAddress.ofLiteral("127.0.0.1");
    try (SSLServerSocket server =
        (SSLServerSocket) context.getServerSocketFactory().createServerSocket(0, 1, address)) {
      server.setNeedClientAuth(true);
      FutureTask<Certificate> client =
          new FutureTask<>(() -> {
            try (SSLSocket socket =
                (SSLSocket)
                    context.getSocketFactory().createSocket(address, server.getLocalPort())) {
              assertThat(socket.getInputStream().read()).isEqualTo(1);
              return socket.getSession().getPeerCertificates()[0];
            }
          });
      Thread.ofVirtual().start(client);
      try (SSLSocket accepted = (SSLSocket) server.accept()) {
        accepted.getOutputStream().write(1);
      }
      return client.get();
    }
  }

  @Test
  void new_connections_use_the_files_of_the_last_reload() throws Exception {
    PeerCertificates certificates = PeerCertificates.open(files);
    Certificate before = connect(certificates);
    assertThat(before).isEqualTo(certificates.certificate());

    PeerCertificate second = first.another("second", List.of("127.0.0.1"));
    Files.move(second.key(), first.key(), StandardCopyOption.REPLACE_EXISTING);
    assertThatThrownBy(certificates::reload)
        .isInstanceOf(IOException.class)
        .hasMessageContaining("is not the private key of");
    assertThat(connect(certificates)).isEqualTo(before);

    Files.move(second.certificate(), first.certificate(), StandardCopyOption.REPLACE_EXISTING);
    certificates.reload();
    assertThat(connect(certificates)).isNotEqualTo(before).isEqualTo(certificates.certificate());
  }

  @Test
  void unusable_files_are_named() throws Exception {
    PeerCertificateFiles swapped =
        new PeerCertificateFiles(first.key(), first.certificate(), first.authority());
    assertThatThrownBy(() -> PeerCertificates.open(swapped))
        .isInstanceOf(StoreException.class)
        .hasMessageContaining(first.key() + " has no PEM certificate");
  }

  @Test
  void i13_no_path_is_searched_in_the_certificates_of_a_stranger() throws Exception {
    X509TrustManager trust = (X509TrustManager) PeerCertificates.open(files).trustManager();
    X509Certificate[] chain =
        TestAuthority.create("unknown").issueThrough(4, 2, 0, "n1.example").chain();
    assertThatThrownBy(() -> trust.checkClientTrusted(chain, "EC"))
        .hasMessageContaining("no authority of the cluster has signed");
    assertThatThrownBy(() -> trust.checkServerTrusted(chain, "UNKNOWN"))
        .hasMessageContaining("no authority of the cluster has signed");
  }

  @Test
  void certificates_can_have_intermediate_authorities() throws Exception {
    TestAuthority root = TestAuthority.create("root");
    Files.writeString(
        first.authority(),
        "-----BEGIN CERTIFICATE-----\n"
            + Base64.getMimeEncoder().encodeToString(root.certificate().getEncoded())
            + "\n-----END CERTIFICATE-----\n");
    X509TrustManager trust = (X509TrustManager) PeerCertificates.open(files).trustManager();
    trust.checkClientTrusted(root.issueThrough(3, 1, 0, "n1.example").chain(), "EC");
  }
}
