package io.mailraft.replication.raft.auth;

import io.mailraft.api.link.CallFrame;
import io.mailraft.api.member.RegistrationRequest;
import io.mailraft.replication.raft.RaftHostSettings;
import io.mailraft.replication.raft.member.CurrentMembers;
import io.mailraft.replication.raft.member.Member;
import io.mailraft.replication.raft.member.MemberList;
import io.mailraft.replication.raft.ratis.CheckedCall;
import io.mailraft.replication.raft.ratis.RaftPortConnections;
import io.mailraft.replication.raft.ratis.SnapshotNames;
import io.mailraft.replication.store.StoreException;
import io.mailraft.runtime.limit.LogThrottle;
import java.io.IOException;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import javax.net.ssl.SSLSession;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.ReadIndexRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.thirdparty.io.grpc.Grpc;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.OpenSslServerSessionContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Authentication of the caller of every method of the Raft port. All calls except those of other
 * nodes, and of new nodes to the {@link JoinService}, are rejected.
 *
 * <p>With TLS, the certificate of the caller must contain the host of a member. If the cluster
 * issues the certificates, it must instead have one of the {@link Member#keys} of a member, which
 * do not change when the node moves. Without TLS, the caller must prove that it knows the {@link
 * ClusterSecret}. Several nodes can share a host or the secret, so a call can come from any of a
 * set of nodes. A request must name one of them as its sender. Requests of unknown types are
 * rejected. The rejected requests include those of Ratis' client and admin services, which this
 * program uses only inside its own process.
 */
public final class PeerAuthentication implements ServerInterceptor {
  private static final Logger LOG = LoggerFactory.getLogger(PeerAuthentication.class);

  private final String self;
  private final CurrentMembers members;
  private final RaftHostSettings settings;
  private final Supplier<Optional<PeerCertificates>> tls;

  /** Secret of a cluster of several nodes without TLS; empty until it is needed. */
  private volatile Optional<ClusterSecret> secret = Optional.empty();

  private final RaftPortConnections connections;
  private final JoinService joins;
  private final LogThrottle warnings = new LogThrottle(Duration.ofSeconds(10));

  /** {@link System#nanoTime} from which on proofs are accepted; null until the port is open. */
  private volatile @Nullable Long listeningSince;

  private PeerAuthentication(
      RaftHostSettings settings,
      Supplier<Optional<PeerCertificates>> tls,
      CurrentMembers members,
      RaftPortConnections connections,
      JoinService joins) {
    this.connections = connections;
    this.joins = joins;
    this.self = settings.node();
    this.settings = settings;
    this.tls = tls;
    this.members = members;
  }

  /**
   * Prepares both sides of calls between nodes.
   *
   * @throws IOException if the cluster needs a secret and its file cannot be checked
   * @throws StoreException if the file cannot be used
   */
  public static PeerAuthentication of(
      RaftHostSettings settings,
      Supplier<Optional<PeerCertificates>> tls,
      CurrentMembers members,
      RaftPortConnections connections,
      JoinService joins)
      throws IOException {
    PeerAuthentication authentication =
        new PeerAuthentication(settings, tls, members, connections, joins);
    authentication.useSecret(members.list());
    members.onChange(authentication::follow);
    return authentication;
  }

  /** Sets the TLS context of the port, if the cluster issues the certificates. */
  public void use(OpenSslServerSessionContext sessions) {
    connections.use(sessions);
  }

  private void follow(MemberList list) {
    // The newest list: this one can lack the key of a node that has connected meanwhile.
    connections.closeUnless(
        key -> members.list().present().stream().anyMatch(member -> member.canHave(key)));
    try {
      useSecret(list);
    } catch (IOException | StoreException e) {
      LOG.error("cannot authenticate the other nodes reason=\"{}\"", e.getMessage());
    }
  }

  /** Adds proofs to the calls to these members, if the cluster needs them. */
  private synchronized void useSecret(MemberList list) throws IOException {
    // A single node gets no calls and needs no secret.
    if (tls.get().isEmpty() && list.all().size() > 1) {
      ClusterSecret opened =
          secret.isPresent() ? secret.get() : ClusterSecret.open(settings.secretFile());
      SecretCredentials.use(opened, list.addresses());
      secret = Optional.of(opened);
    }
  }

  /**
   * Accepts calls from now on. Call this method only after the port is open: before, another
   * process could have listened on the port and received proofs.
   */
  public void listening() {
    listeningSince = System.nanoTime();
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    Long since = listeningSince;
    if (since == null) {
      call.close(
          Status.UNAVAILABLE.withDescription("node " + self + " is starting; try again"),
          new Metadata());
      return new ServerCall.Listener<>() {};
    }
    if (JoinService.isCalled(call)) {
      Optional<Status> fault = joins.fault(headers);
      if (fault.isEmpty()) {
        return JoinService.startCall(call, headers, next);
      }
      log(call, String.valueOf(fault.get().getDescription()));
      call.close(fault.get(), new Metadata());
      return new ServerCall.Listener<>() {};
    }
    SocketAddress caller = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
    SSLSession session = call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
    Optional<String> key =
        tls.get()
            .filter(PeerCertificates::issued)
            .flatMap(_ -> SubjectAltNames.certificate(session))
            .map(certificate -> PeerCertificates.fingerprint(certificate.getPublicKey()));
    if (caller != null && key.isPresent()) {
      // Before the list is read, so that the next change of the list finds this connection.
      connections.onKey(caller, key.get());
      if (members.list().all().values().stream().noneMatch(member -> member.canHave(key.get()))) {
        log(call, "the key of the certificate belongs to no member of the cluster");
        // A member whose key was replaced connects again with its new certificate.
        connections.close(caller);
        return new ServerCall.Listener<>() {};
      }
    }
    Set<String> callers = new TreeSet<>();
    String reason;
    Map<String, Member> known = members.list().all();
    Optional<ClusterSecret> shared = secret;
    if (known.size() == 1) {
      reason = "node " + self + " is the only node of its cluster";
    } else if (tls.get().isEmpty()) {
      String proof = headers.get(SecretCredentials.PROOF);
      if (proof != null && shared.isPresent() && shared.get().isProof(proof, self, since)) {
        callers.addAll(known.keySet());
      }
      reason =
          proof == null
              ? "the call has no proof of the cluster secret"
              : "the caller has another secret; all nodes need the same cluster.secretFile";
    } else {
      SubjectAltNames names = SubjectAltNames.of(session);
      known.forEach((node, member) -> {
        if (key.filter(_ -> !member.keys().isEmpty())
            .map(member::canHave)
            .orElseGet(() -> names.include(member.address().host()))) {
          callers.add(node);
        }
      });
      reason = "the certificate is valid for " + names + ", but for no member of the cluster";
    }
    callers.remove(self);
    if (callers.isEmpty()) {
      log(call, reason);
      call.close(Status.UNAUTHENTICATED.withDescription(reason), new Metadata());
      return new ServerCall.Listener<>() {};
    }
    if (caller != null) {
      connections.onAuthenticated(caller);
    }
    return new Checked<>(next.startCall(call, headers), call, callers);
  }

  private void log(ServerCall<?, ?> call, String reason) {
    if (warnings.admit()) {
      LOG.warn(
          "call to the Raft port rejected reason=\"{}\" from={} method={}",
          reason,
          call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR),
          call.getMethodDescriptor().getFullMethodName());
    }
  }

  /** Returns why a request is not acceptable from these callers, or nothing if it is. */
  static Optional<String> fault(@Nullable Object request, Set<String> callers) {
    if (callers.isEmpty()) {
      return Optional.of("the calling node is not a member of the cluster");
    }
    return switch (request) {
      case AppendEntriesRequestProto append -> sender(append.getServerRequest(), callers);
      case RequestVoteRequestProto vote -> sender(vote.getServerRequest(), callers);
      case StartLeaderElectionRequestProto start -> sender(start.getServerRequest(), callers);
      case ReadIndexRequestProto read -> sender(read.getServerRequest(), callers);
      case InstallSnapshotRequestProto install ->
          sender(install.getServerRequest(), callers).or(() -> SnapshotNames.fault(install));
      case RegistrationRequest introduction -> sender(introduction.getNode(), callers);
      case CallFrame frame ->
          frame.hasHello() ? sender(frame.getHello().getNode(), callers) : Optional.empty();
      case null, default -> Optional.of("requests of this type are not accepted on this port");
    };
  }

  private static Optional<String> sender(RaftRpcRequestProto request, Set<String> callers) {
    return sender(request.getRequestorId().toStringUtf8(), callers);
  }

  private static Optional<String> sender(String node, Set<String> callers) {
    return callers.contains(node)
        ? Optional.empty()
        : Optional.of(
            "node "
                + node
                + " is not a member of the cluster, or its caller is another node; accepted: "
                + callers);
  }

  /** Forwards requests until one has a {@link #fault}. */
  private final class Checked<Q> extends CheckedCall<Q> {
    private final ServerCall<Q, ?> call;
    private final Set<String> callers;

    Checked(ServerCall.Listener<Q> to, ServerCall<Q, ?> call, Set<String> callers) {
      super(to, call);
      this.call = call;
      this.callers = callers;
    }

    @Override
    protected Optional<Status> fault(Q request) {
      Optional<String> fault = PeerAuthentication.fault(request, accepted(request));
      fault.ifPresent(reason -> log(call, reason));
      return fault.map(Status.PERMISSION_DENIED::withDescription);
    }

    /** Excludes removed nodes, except from the call that informs them. */
    private Set<String> accepted(Q request) {
      MemberList list = members.list();
      return request instanceof RegistrationRequest
          ? callers
          : callers.stream().filter(node -> !list.isRemoved(node)).collect(Collectors.toSet());
    }
  }
}
