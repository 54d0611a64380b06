package io.mailraft.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.delivery.tls.CertificateCheck;
import io.mailraft.delivery.tls.DomainCertificates;
import io.mailraft.delivery.tls.TlsContexts;
import io.mailraft.demo.TestAuthority;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Certificates of remote hosts with BoringSSL, which the tests of delivery do not have. */
class HostCertificatesTest {
  private static final String MX = "mx.example.com";
  private static final CertificateCheck CHECKED = new CertificateCheck.ByAuthority(MX);

  private final TestAuthority authority = TestAuthority.create("authority");

  HostCertificatesTest() throws IOException {}

  @Test
  void a_host_that_sends_needless_certificates_gets_tls() throws Exception {
    assertThat(connects(CertificateCheck.NONE, authority.issueThrough(30, 1, 0, MX))).isTrue();
  }

  @Test
  void i13_a_host_with_very_many_certificates_gets_no_tls_session() throws Exception {
    assertThat(connects(CertificateCheck.NONE, authority.issueThrough(31, 1, 0, MX))).isFalse();
  }

  @Test
  void a_checked_certificate_needs_the_name_and_a_known_authority() throws Exception {
    assertThat(connects(CHECKED, authority.issueThrough(2, 1, 0, MX))).isTrue();
    assertThat(connects(CHECKED, authority.issue("other.example.com"))).isFalse();
    assertThat(connects(CHECKED, TestAuthority.create("unknown").issue(MX))).isFalse();
  }

  private boolean connects(CertificateCheck check, TestAuthority.Server host) throws Exception {
    EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    try (ServerSocket server =
        host.context()
            .getServerSocketFactory()
            .createServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      Thread.ofPlatform().daemon().start(new FutureTask<>(() -> serve(server)));
      SslHandler tls =
          new TlsContexts(authority.trust(), new DomainCertificates())
              .newHandler(
                  check,
                  TlsContexts.Implementation.BORING_SSL,
                  ByteBufAllocator.DEFAULT,
                  MX,
                  server.getLocalPort(),
                  Optional.empty());
      new Bootstrap()
          .group(loop)
          .channel(NioSocketChannel.class)
          .handler(tls)
          .connect(server.getLocalSocketAddress())
          .sync();
      return tls.handshakeFuture().await().isSuccess();
    } finally {
      loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).await();
    }
  }

  private static int serve(ServerSocket server) throws IOException {
    try (Socket socket = server.accept()) {
      return socket.getInputStream().read();
    }
  }
}
