package io.mailraft.replication.raft.member;

import io.mailraft.api.Baseline;
import io.mailraft.api.member.RegistrationRequest;
import io.mailraft.api.member.RegistrationResponse;
import io.mailraft.api.member.RegistrationResponse.Verdict;
import io.mailraft.api.member.Storage;
import io.mailraft.replication.raft.ProtobufMarshaller;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.ServerServiceDefinition;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCalls;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** gRPC service on the Raft port, with which other nodes register their storages. */
public final class StorageRegistry {
  private static final Logger LOG = LoggerFactory.getLogger(StorageRegistry.class);
  private static final String SERVICE = Baseline.name("Members");

  static final MethodDescriptor<RegistrationRequest, RegistrationResponse> INTRODUCE =
      MethodDescriptor.<RegistrationRequest, RegistrationResponse>newBuilder()
          .setType(MethodDescriptor.MethodType.UNARY)
          .setFullMethodName(MethodDescriptor.generateFullMethodName(SERVICE, "Introduce"))
          .setRequestMarshaller(new ProtobufMarshaller<>(RegistrationRequest.parser()))
          .setResponseMarshaller(new ProtobufMarshaller<>(RegistrationResponse.parser()))
          .build();

  private final String self;
  private final String cluster;
  private final CurrentMembers members;
  private final StorageMembership storageMembership;
  private final StorageHistory history;
  private final Supplier<Optional<Map<String, Long>>> terms;

  /**
   * @param terms current term of each group by its name; empty until all groups are open
   */
  public StorageRegistry(
      String self,
      String cluster,
      CurrentMembers members,
      StorageMembership storageMembership,
      StorageHistory history,
      Supplier<Optional<Map<String, Long>>> terms) {
    this.self = self;
    this.cluster = cluster;
    this.members = members;
    this.storageMembership = storageMembership;
    this.history = history;
    this.terms = terms;
  }

  public ServerServiceDefinition definition() {
    return ServerServiceDefinition.builder(SERVICE)
        .addMethod(INTRODUCE, ServerCalls.asyncUnaryCall(this::introduce))
        .build();
  }

  private void introduce(
      RegistrationRequest request, StreamObserver<RegistrationResponse> response) {
    MemberList known = members.replicated();
    Optional<Member> node = known.member(request.getNode());
    if (!request.getCluster().equals(cluster) || node.isEmpty()) {
      response.onError(
          Status.PERMISSION_DENIED
              .withDescription(
                  "this node belongs to cluster "
                      + cluster
                      + " with the nodes "
                      + known.addresses().keySet())
              .asRuntimeException());
      return;
    }
    if (known.version() == 0
        && request.getReplicas() >= 0
        && request.getReplicas() != known.firstReplicas()) {
      response.onError(
          Status.PERMISSION_DENIED
              .withDescription(
                  "node " + self + " has another cluster.replicas; set the same value on all nodes")
              .asRuntimeException());
      return;
    }
    try {
      RegistrationResponse.Builder reply =
          !node.get().isPresent()
              ? RegistrationResponse.newBuilder().setVerdict(Verdict.REMOVED)
              : request.getRejoin() ? replace(request) : register(request, node.get());
      if (known.version() > 0) {
        reply.setMembers(known.stored());
      }
      if (reply.getVerdict() == Verdict.KNOWN
          && history.onRequest(request.getNode(), request.getMarks())
          && request.getMember().getName().equals(request.getNode())) {
        members.onAnnounced(Member.of(request.getMember()));
      }
      members.list().member(self).map(Member::stored).ifPresent(reply::setMember);
      response.onNext(reply.setMarks(history.marks()).build());
      response.onCompleted();
    } catch (IOException e) {
      LOG.error("cannot register a storage node={}", request.getNode(), e);
      response.onError(Status.INTERNAL.withDescription(e.getMessage()).asRuntimeException());
    }
  }

  private RegistrationResponse.Builder register(RegistrationRequest request, Member node)
      throws IOException {
    Storage storage = request.getStorage();
    if (storage.getGeneration() < node.generation()) {
      if (!request.getNewStorage()) {
        // This storage belongs to an earlier member of the same name.
        return RegistrationResponse.newBuilder().setVerdict(Verdict.REMOVED);
      }
      storage = storage.toBuilder().setGeneration(node.generation()).build();
    }
    boolean known = storageMembership.register(request.getNode(), storage);
    RegistrationResponse.Builder reply =
        RegistrationResponse.newBuilder().setVerdict(known ? Verdict.KNOWN : Verdict.OTHER_STORAGE);
    if (node.state() == Member.State.JOINING) {
      reply.putAllStorages(storageMembership.peers());
      reply.putStorages(self, storageMembership.storage());
    }
    return reply;
  }

  private RegistrationResponse.Builder replace(RegistrationRequest request) throws IOException {
    Optional<Map<String, Long>> currentTerms = terms.get();
    if (storageMembership.state() != StorageMembership.State.MEMBER || currentTerms.isEmpty()) {
      return RegistrationResponse.newBuilder().setVerdict(Verdict.NOT_YET);
    }
    Storage known = storageMembership.replace(request.getNode(), request.getStorage());
    LOG.warn(
        "node rejoins with an empty storage node={} generation={}",
        request.getNode(),
        known.getGeneration());
    return RegistrationResponse.newBuilder()
        .setVerdict(Verdict.KNOWN)
        .putAllTerms(currentTerms.get())
        .putAllStorages(storageMembership.peers());
  }
}
