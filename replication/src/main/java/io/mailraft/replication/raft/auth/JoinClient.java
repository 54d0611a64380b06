package io.mailraft.replication.raft.auth;

import io.mailraft.api.member.JoinRequest;
import io.mailraft.api.member.JoinResponse;
import io.mailraft.config.value.HostPort;
import io.mailraft.replication.raft.member.Member;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManager;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ClientInterceptors;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.apache.ratis.thirdparty.io.grpc.netty.GrpcSslContexts;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.ClientCalls;
import org.apache.ratis.thirdparty.io.grpc.stub.MetadataUtils;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.NotSslRecordException;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContextBuilder;

/** Client of the {@link JoinService}, for a machine that is not in the cluster yet. */
public final class JoinClient {
  /** Longer than a member waits for a majority. */
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final TrustManager trust;
  private final Optional<PeerCertificates> own;

  /** Thrown if a member has refused the request. The message says why. */
  public static final class RefusedException extends IOException {
    private static final long serialVersionUID = 1;

    RefusedException(String message, Throwable cause) {
      super(message, cause);
    }
  }

  /** Thrown if a member does not run, or is starting. A later request can succeed. */
  public static final class UnavailableException extends IOException {
    private static final long serialVersionUID = 1;

    UnavailableException(String message, Throwable cause) {
      super(message, cause);
    }
  }

  private JoinClient(TrustManager trust, Optional<PeerCertificates> own) {
    this.trust = trust;
    this.own = own;
  }

  /**
   * Returns a client without a certificate.
   *
   * @param authority fingerprint of the only authority whose members are trusted
   * @param keys {@link Member#keys} of the trusted members
   */
  public static JoinClient trusting(byte[] authority, Set<String> keys, InstantSource clock) {
    return new JoinClient(new PinnedAuthority(authority, keys, clock), Optional.empty());
  }

  /** Returns a client with a certificate from the operator, which trusts the same authority. */
  public static JoinClient with(PeerCertificates own) {
    return new JoinClient(own.trustManager(), Optional.of(own));
  }

  /**
   * Asks a member for admission.
   *
   * @throws RefusedException if the member answered and refused; another one would refuse, too
   * @throws UnavailableException if the member accepts no connection, or is starting
   * @throws IOException if there is no answer from a trusted member for another reason
   */
  public JoinResponse join(HostPort member, JoinRequest request) throws IOException {
    if (trust instanceof PinnedAuthority authority) {
      authority.clearFault();
    }
    ManagedChannel channel =
        NettyChannelBuilder.forAddress(member.host(), member.port()).sslContext(tls()).build();
    Metadata headers = new Metadata();
    headers.put(JoinService.SECRET, request.getSecret().toByteArray());
    try {
      return ClientCalls.blockingUnaryCall(
          ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers)),
          JoinService.JOIN,
          CallOptions.DEFAULT.withDeadlineAfter(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS),
          request);
    } catch (StatusRuntimeException e) {
      throw describe(member, e);
    } finally {
      channel.shutdownNow();
    }
  }

  private SslContext tls() throws SSLException {
    SslContextBuilder context = GrpcSslContexts.forClient().trustManager(trust);
    own.ifPresent(certificates -> context.keyManager(certificates.keyManager()));
    return context.build();
  }

  private IOException describe(HostPort member, StatusRuntimeException e) {
    Status status = e.getStatus();
    return switch (status.getCode()) {
      case FAILED_PRECONDITION, UNAUTHENTICATED ->
          new RefusedException(String.valueOf(status.getDescription()), e);
      case UNIMPLEMENTED ->
          new RefusedException(
              member
                  + " runs a build of Mailraft with other formats; install the build of the cluster on this machine",
              e);
      default ->
          isUnavailable(status)
              ? new UnavailableException(member + ": " + failure(e), e)
              : new IOException(member + ": " + failure(e), e);
    };
  }

  /** gRPC uses the same code for errors of TLS, which do not end by themselves. */
  private static boolean isUnavailable(Status status) {
    return status.getCode() == Status.Code.UNAVAILABLE
        && (status.getCause() == null || status.getCause() instanceof ConnectException);
  }

  private String failure(StatusRuntimeException e) {
    if (trust instanceof PinnedAuthority authority && authority.fault().isPresent()) {
      return authority.fault().get();
    }
    Throwable cause = e;
    while (cause.getCause() != null) {
      cause = cause.getCause();
    }
    return switch (cause) {
      case NotSslRecordException _ -> "the node does not use its certificate yet; restart it";
      case StatusRuntimeException status -> String.valueOf(status.getStatus().getDescription());
      default -> String.valueOf(cause.getMessage());
    };
  }
}
