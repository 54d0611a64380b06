package io.mailraft.replication.raft.ratis;

import static java.util.Objects.requireNonNull;

import io.mailraft.config.value.HostPort;
import java.io.IOException;
import java.net.ServerSocket;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcUtil;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.jspecify.annotations.Nullable;

/**
 * Port of a Raft server, which can move to another address and to TLS while the groups run.
 *
 * <p>Ratis 3.3.1 binds its port once. So further gRPC services of the same server listen on the new
 * address, and the first ones keep the connections to other nodes. Not thread-safe.
 *
 * <p>A single node moves its port with its first join token. It must not restart for that, because
 * no other node could accept mail meanwhile.
 */
public final class RaftPort implements AutoCloseable {
  /** Key of the port in the parameters of Ratis. */
  public static final String PARAMETER = "mailraft.port";

  /** The first services read the TLS settings from their builder for each new connection. */
  private final GrpcServicesImpl.Builder builder = GrpcServicesImpl.newBuilder();

  private @Nullable RaftServer server;
  private @Nullable GrpcServices moved;

  /** Creates the services with which a server starts. */
  GrpcServices services(RaftServer of, Parameters parameters) {
    server = of;
    return builder
        .setServer(of)
        .setCustomizer(GrpcConfigKeys.Server.servicesCustomizer(parameters))
        .setServerSslContextForServer(
            GrpcUtil.buildSslContextForServer(GrpcConfigKeys.TLS.conf(parameters)))
        .setServerSslContextForClient(
            GrpcUtil.buildSslContextForClient(GrpcConfigKeys.TLS.conf(parameters)))
        .build();
  }

  /**
   * Listens on another address. The caller has closed the former socket.
   *
   * @param clientTls settings of later connections to other nodes
   */
  public void move(HostPort address, SslContext clientTls) throws IOException {
    close();
    // Ratis would log a failure as the end of the process.
    try (ServerSocket probe = new ServerSocket()) {
      probe.bind(address.toSocketAddress());
    }
    RaftServer raft = requireNonNull(server, "the server has not started");
    GrpcConfigKeys.Server.setHost(raft.getProperties(), address.host());
    GrpcConfigKeys.Server.setPort(raft.getProperties(), address.port());
    GrpcServices next = builder.setServer(raft).build();
    moved = next;
    try {
      next.start();
    } catch (RuntimeException e) {
      throw new IOException("cannot listen on " + address, e);
    }
    builder.setServerSslContextForClient(clientTls);
  }

  /** Closes the services of {@link #move}. Ratis closes the first ones. */
  @Override
  public void close() throws IOException {
    GrpcServices open = moved;
    moved = null;
    if (open != null) {
      open.close();
    }
  }
}
