package io.mailraft.replication.raft.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.Baseline;
import io.mailraft.api.link.CallFrame;
import io.mailraft.api.link.Hello;
import io.mailraft.api.member.RegistrationRequest;
import io.mailraft.config.node.PeerCertificateFiles;
import io.mailraft.config.value.HostPort;
import io.mailraft.demo.PeerCertificate;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.replication.raft.GroupSpec;
import io.mailraft.replication.raft.LedgerStateMachine;
import io.mailraft.replication.raft.RaftHostSettings;
import io.mailraft.replication.raft.TestCluster;
import io.mailraft.replication.raft.host.RaftHost;
import io.mailraft.replication.raft.member.CurrentMembers;
import io.mailraft.runtime.task.PeriodicTasks;
import io.mailraft.testkit.FatalErrors;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.proto.RaftProtos.RaftClientRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.Channel;
import org.apache.ratis.thirdparty.io.grpc.ClientInterceptors;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.ServerMethodDefinition;
import org.apache.ratis.thirdparty.io.grpc.ServerServiceDefinition;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.ClientCalls;
import org.apache.ratis.thirdparty.io.grpc.stub.MetadataUtils;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Rejection of callers of the Raft port that are not nodes of the cluster. */
@InTier(Tier.CLUSTER)
class PeerAuthenticationTest {
  private static final String JOIN = JoinService.JOIN.getFullMethodName();

  @TempDir Path directory;
  @AutoClose private final FatalErrors fatalErrors = new FatalErrors();

  /** Names of all methods of the port, from the running server. */
  private final List<String> methods = new ArrayList<>();

  private RaftHost open(RaftHostSettings settings) throws Exception {
    RaftHost host =
        new RaftHost(
            settings,
            CurrentMembers.of(settings),
            List.of(new GroupSpec("ledger", new LedgerStateMachine())),
            port -> {
              for (ServerServiceDefinition service : port.build().getServices()) {
                for (ServerMethodDefinition<?, ?> method : service.getMethods()) {
                  methods.add(method.getMethodDescriptor().getFullMethodName());
                }
              }
              return port;
            },
            new PeriodicTasks());
    host.start();
    host.onBroken(fatalErrors);
    return host;
  }

  private TestCluster cluster(int nodes) throws Exception {
    return TestCluster.of(directory.resolve("data"), nodes);
  }

  /** Status of a call with an empty request. */
  private static Status call(Channel channel, String method) {
    MethodDescriptor<byte[], byte[]> descriptor =
        MethodDescriptor.<byte[], byte[]>newBuilder()
            .setType(MethodDescriptor.MethodType.UNARY)
            .setFullMethodName(method)
            .setRequestMarshaller(new Bytes())
            .setResponseMarshaller(new Bytes())
            .build();
    try {
      ClientCalls.blockingUnaryCall(
          channel,
          descriptor,
          CallOptions.DEFAULT.withDeadlineAfter(20, TimeUnit.SECONDS),
          new byte[0]);
      return Status.OK;
    } catch (StatusRuntimeException e) {
      return e.getStatus();
    }
  }

  private record Bytes() implements MethodDescriptor.Marshaller<byte[]> {
    @Override
    public InputStream stream(byte[] value) {
      return new ByteArrayInputStream(value);
    }

    @Override
    public byte[] parse(InputStream stream) {
      return new byte[0];
    }
  }

  private void assertEveryMethodAnswers(Channel channel, Status.Code code) {
    assertThat(methods)
        .hasSizeGreaterThan(10)
        .anyMatch(method -> method.contains("installSnapshot"))
        .anyMatch(method -> method.contains("groupManagement"))
        .contains(Baseline.name("Members/Introduce"))
        .contains(JOIN)
        .allSatisfy(method ->
            assertThat(call(channel, method).getCode())
                .as(method)
                // Needs a token, whoever calls it.
                .isEqualTo(method.equals(JOIN) ? Status.Code.UNAUTHENTICATED : code));
  }

  @Test
  void without_tls_every_method_needs_a_proof_of_the_secret() throws Exception {
    try (TestCluster cluster = cluster(3).asMembers();
        RaftHost _ = open(cluster.settings("n1"))) {
      int port = cluster.settings("n1").address().port();
      // This process adds proofs only to calls to 127.0.0.1.
      ManagedChannel stranger =
          NettyChannelBuilder.forAddress("localhost", port).usePlaintext().build();
      ManagedChannel peer =
          NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build();
      try {
        assertEveryMethodAnswers(stranger, Status.Code.UNAUTHENTICATED);

        ClusterSecret ours = ClusterSecret.open(cluster.settings("n1").secretFile());
        ClusterSecret other = ClusterSecret.open(directory.resolve("other.secret"));
        long now = System.nanoTime();
        for (String wrong :
            List.of(
                "",
                "a:b",
                other.proof("n1", now),
                ours.proof("n2", now),
                ours.proof("n1", now - TimeUnit.HOURS.toNanos(1)))) {
          Metadata headers = new Metadata();
          headers.put(SecretCredentials.PROOF, wrong);
          assertEveryMethodAnswers(
              ClientInterceptors.intercept(
                  stranger, MetadataUtils.newAttachHeadersInterceptor(headers)),
              Status.Code.UNAUTHENTICATED);
        }

        // A call of a cluster node passes this check, but an empty request does not name the node.
        assertEveryMethodAnswers(peer, Status.Code.PERMISSION_DENIED);
      } finally {
        stranger.shutdownNow();
        peer.shutdownNow();
      }
    }
  }

  @Test
  void with_tls_every_method_needs_the_certificate_of_a_peers_host() throws Exception {
    PeerCertificate ours = PeerCertificate.make(directory.resolve("tls"), List.of("127.0.0.1"));
    PeerCertificate another = ours.another("another", List.of("127.0.0.9"));
    try (TestCluster cluster =
            new TestCluster(
                    directory.resolve("data"),
                    "tls",
                    TestCluster.freePeers(3),
                    1L << 40,
                    _ -> Optional.of(files(ours)))
                .asMembers();
        RaftHost _ = open(cluster.settings("n1"))) {
      HostPort address = cluster.settings("n1").address();
      ManagedChannel stranger = channel(address, files(another));
      ManagedChannel peer = channel(address, files(ours));
      try {
        assertEveryMethodAnswers(stranger, Status.Code.UNAUTHENTICATED);
        assertThat(call(stranger, methods.getFirst()).getDescription()).contains("127.0.0.9");
        assertEveryMethodAnswers(peer, Status.Code.PERMISSION_DENIED);
      } finally {
        stranger.shutdownNow();
        peer.shutdownNow();
      }
    }
  }

  private static PeerCertificateFiles files(PeerCertificate certificate) {
    return new PeerCertificateFiles(
        certificate.certificate(), certificate.key(), certificate.authority());
  }

  private static ManagedChannel channel(HostPort address, PeerCertificateFiles files) {
    return NettyChannelBuilder.forAddress(address.host(), address.port())
        .sslContext(
            RaftPortFilter.clientTls(Optional.of(PeerCertificates.open(files))).orElseThrow())
        .build();
  }

  @Test
  void a_single_node_accepts_no_calls_and_needs_no_secret() throws Exception {
    try (TestCluster cluster = cluster(1);
        RaftHost _ = open(cluster.settings("n1"))) {
      ManagedChannel channel =
          NettyChannelBuilder.forAddress("127.0.0.1", cluster.settings("n1").address().port())
              .usePlaintext()
              .build();
      try {
        assertEveryMethodAnswers(channel, Status.Code.UNAUTHENTICATED);
        assertThat(cluster.settings("n1").secretFile()).doesNotExist();
      } finally {
        channel.shutdownNow();
      }
    }
  }

  @Test
  void a_request_must_name_one_of_its_possible_senders() {
    assertThat(PeerAuthentication.fault(append("n2"), Set.of("n2", "n3"))).isEmpty();
    assertThat(PeerAuthentication.fault(append("n1"), Set.of("n2", "n3"))).isPresent();
    assertThat(PeerAuthentication.fault(hello("n2"), Set.of("n2"))).isEmpty();
    assertThat(PeerAuthentication.fault(hello("n3"), Set.of("n2"))).isPresent();
    assertThat(PeerAuthentication.fault(introduction("n2"), Set.of("n2"))).isEmpty();
    assertThat(PeerAuthentication.fault(introduction("n3"), Set.of("n2"))).isPresent();
    assertThat(PeerAuthentication.fault(RaftClientRequestProto.getDefaultInstance(), Set.of("n2")))
        .isPresent();
  }

  private static AppendEntriesRequestProto append(String node) {
    return AppendEntriesRequestProto.newBuilder().setServerRequest(request(node)).build();
  }

  private static RaftRpcRequestProto request(String node) {
    return RaftRpcRequestProto.newBuilder().setRequestorId(ByteString.copyFromUtf8(node)).build();
  }

  private static CallFrame hello(String node) {
    return CallFrame.newBuilder().setHello(Hello.newBuilder().setNode(node)).build();
  }

  private static RegistrationRequest introduction(String node) {
    return RegistrationRequest.newBuilder().setNode(node).build();
  }

  @Test
  void a_snapshot_may_contain_only_file_names_of_a_database() {
    String id = "0d9fb2b4-3a59-4f3c-9d3b-0d5a3b6f2c11";
    for (String name : List.of("000012.sst", "000013.blob", "MANIFEST-000005", "CURRENT")) {
      assertThat(snapshotFault(id, "sm/3_1200/" + name)).as(name).isEmpty();
    }
    assertThat(snapshotFault("7", "sm/3_1200/CURRENT")).isPresent();
    assertThat(snapshotFault(id + "/x", "sm/3_1200/CURRENT")).isPresent();
    for (String name :
        List.of("", "CURRENT", "current/raft-meta", "sm/x/CURRENT", "sm/3_1200/a/b", "sm/3_1/.a")) {
      assertThat(snapshotFault(id, name)).as(name).isPresent();
    }
  }

  private static Optional<String> snapshotFault(String requestId, String file) {
    return PeerAuthentication.fault(
        InstallSnapshotRequestProto.newBuilder()
            .setServerRequest(request("n2"))
            .setSnapshotChunk(
                SnapshotChunkProto.newBuilder()
                    .setRequestId(requestId)
                    .addFileChunks(FileChunkProto.newBuilder().setFilename(file)))
            .build(),
        Set.of("n2"));
  }

  @Test
  void a_certificate_is_valid_for_its_names_only() throws Exception {
    SubjectAltNames names =
        new SubjectAltNames(
            List.of("n1.example.com", "*.example.net"),
            List.of(java.net.InetAddress.ofLiteral("2001:db8::1")));
    Map<String, Boolean> hosts =
        Map.of(
            "N1.example.com", true,
            "n2.example.com", false,
            "n2.example.net", true,
            "a.n2.example.net", false,
            "example.net", false,
            "2001:db8:0::1", true,
            "192.0.2.1", false);
    hosts.forEach((host, expected) -> assertThat(names.include(host)).as(host).isEqualTo(expected));
    assertThat(SubjectAltNames.of(null).include("n1.example.com")).isFalse();
  }
}
