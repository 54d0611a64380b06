package io.mailraft.replication.raft.auth;

import io.mailraft.api.SocketOwner;
import io.mailraft.config.value.HostPort;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.apache.ratis.thirdparty.io.grpc.Attributes;
import org.apache.ratis.thirdparty.io.grpc.CallCredentials;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.Channel;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.ClientInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Grpc;
import org.apache.ratis.thirdparty.io.grpc.InternalConfigurator;
import org.apache.ratis.thirdparty.io.grpc.InternalConfiguratorRegistry;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.jspecify.annotations.Nullable;

/**
 * Credentials that add a proof of the {@link ClusterSecret} to the calls to other nodes, after a
 * check that the callee runs as the same user.
 *
 * <p>Ratis 3.3.1 creates its channels itself and has no option for the metadata of their calls. So
 * this class registers with the copy of gRPC inside Ratis, which is used only for calls between
 * nodes. It recognizes the other nodes by their addresses.
 */
public final class SecretCredentials extends CallCredentials {
  /** Metadata key of the proof. */
  public static final Metadata.Key<String> PROOF =
      Metadata.Key.of("mailraft-proof", Metadata.ASCII_STRING_MARSHALLER);

  private static final Map<String, SecretCredentials> BY_AUTHORITY = new ConcurrentHashMap<>();

  static {
    InternalConfiguratorRegistry.setConfigurators(
        List.of(
            new InternalConfigurator() {
              @Override
              public void configureChannelBuilder(ManagedChannelBuilder<?> builder) {
                builder.intercept(new Interceptor());
              }
            }));
  }

  private final ClusterSecret secret;
  private final String callee;

  /** Last connection whose other end was verified; null before the first one. */
  private volatile @Nullable Attributes verified;

  private SecretCredentials(ClusterSecret secret, String callee) {
    this.secret = secret;
    this.callee = callee;
  }

  /** Registers with gRPC. Channels that were created earlier do not add proofs. */
  public static void register() {
    // The static initializer registers once in a process.
  }

  /** Adds proofs to all further calls to these nodes. */
  public static void use(ClusterSecret secret, Map<String, HostPort> nodes) {
    nodes.forEach((node, address) ->
        BY_AUTHORITY.put(address.toString(), new SecretCredentials(secret, node)));
  }

  @Override
  public void applyRequestMetadata(RequestInfo request, Executor executor, MetadataApplier to) {
    executor.execute(() -> {
      Attributes connection = request.getTransportAttrs();
      if (!connection.equals(verified)) {
        Optional<String> fault = fault(connection);
        if (fault.isPresent()) {
          // Temporary: the node may start on its port soon.
          to.fail(Status.UNAVAILABLE.withDescription(fault.get()));
          return;
        }
        verified = connection;
      }
      Metadata headers = new Metadata();
      headers.put(PROOF, secret.proof(callee, System.nanoTime()));
      to.apply(headers);
    });
  }

  /**
   * Returns why the process at the other end of a connection is not a node of this cluster. All
   * nodes without TLS run as one user. While a node is down, another user could listen on its port.
   */
  private Optional<String> fault(Attributes transport) {
    if (!(transport.get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR) instanceof InetSocketAddress here)
        || !(transport.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR) instanceof InetSocketAddress there)) {
      return Optional.of("the connection to " + callee + " has no addresses");
    }
    try {
      Optional<Integer> owner = SocketOwner.of(here, there);
      return owner.isPresent() && owner.get() == SocketOwner.self()
          ? Optional.empty()
          : Optional.of(
              "port "
                  + there.getPort()
                  + " of node "
                  + callee
                  + " is used by "
                  + owner.map(user -> "user id " + user).orElse("a closed connection")
                  + ", not by this node's user");
    } catch (IOException e) {
      return Optional.of("cannot read the owner of the port of " + callee + ": " + e);
    }
  }

  private static final class Interceptor implements ClientInterceptor {
    @Override
    public <Q, A> ClientCall<Q, A> interceptCall(
        MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
      SecretCredentials credentials = BY_AUTHORITY.get(String.valueOf(next.authority()));
      return next.newCall(
          method, credentials == null ? options : options.withCallCredentials(credentials));
    }
  }
}
