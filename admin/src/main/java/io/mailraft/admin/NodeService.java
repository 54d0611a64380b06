package io.mailraft.admin;

import static io.mailraft.admin.call.ErrorStatus.respond;

import io.grpc.stub.StreamObserver;
import io.mailraft.api.admin.CreateJoinTokenRequest;
import io.mailraft.api.admin.CreateJoinTokenResponse;
import io.mailraft.api.admin.DrainNodeRequest;
import io.mailraft.api.admin.DrainNodeResponse;
import io.mailraft.api.admin.GetKeyRotationRequest;
import io.mailraft.api.admin.IncreaseShardsRequest;
import io.mailraft.api.admin.IncreaseShardsResponse;
import io.mailraft.api.admin.KeyRotation;
import io.mailraft.api.admin.ListMembersRequest;
import io.mailraft.api.admin.ListMembersResponse;
import io.mailraft.api.admin.Member;
import io.mailraft.api.admin.MemberState;
import io.mailraft.api.admin.NodesGrpc;
import io.mailraft.api.admin.PlanShardRecoveryRequest;
import io.mailraft.api.admin.RecordSkipPlan;
import io.mailraft.api.admin.RecoverShardRequest;
import io.mailraft.api.admin.RemoveMemberRequest;
import io.mailraft.api.admin.RemoveMemberResponse;
import io.mailraft.api.admin.RotateKeysRequest;
import io.mailraft.api.admin.SetReplicasRequest;
import io.mailraft.api.admin.SetReplicasResponse;
import io.mailraft.api.admin.ShardRecoveryPlan;
import io.mailraft.api.admin.SkipRecordRequest;
import io.mailraft.api.admin.UndrainNodeRequest;
import io.mailraft.api.admin.UndrainNodeResponse;
import io.mailraft.config.value.Durations;
import io.mailraft.config.value.HostPort;
import io.mailraft.queue.cluster.ClusterMembers;
import io.mailraft.queue.cluster.Drains;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.recovery.ShardRecovery;
import io.mailraft.security.join.JoinTokenIssuer;
import io.mailraft.security.join.KeyRotations;
import java.util.NoSuchElementException;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** gRPC service for the nodes of the cluster. */
public final class NodeService extends NodesGrpc.NodesImplBase {
  private static final Logger LOG = LoggerFactory.getLogger(NodeService.class);

  private final Drains drains;
  private final ClusterMembers members;
  private final ShardRecovery shardRecovery;
  private final JoinTokenIssuer joinTokens;
  private final KeyRotations rotations;

  public NodeService(
      Drains drains,
      ClusterMembers members,
      ShardRecovery shardRecovery,
      JoinTokenIssuer joinTokens,
      KeyRotations rotations) {
    this.shardRecovery = shardRecovery;
    this.drains = drains;
    this.members = members;
    this.joinTokens = joinTokens;
    this.rotations = rotations;
  }

  @Override
  public void drain(DrainNodeRequest request, StreamObserver<DrainNodeResponse> observer) {
    respond(observer, () -> drain(request));
  }

  private DrainNodeResponse drain(DrainNodeRequest request) throws QueueException {
    RequestTexts.check(request.getAuthor(), request.getReason());
    boolean changed =
        drains.drain(
            request.getNode(),
            request.getAuthor(),
            request.getReason(),
            request.getUntilRestart(),
            request.getForce());
    if (changed) {
      LOG.info(
          "node drains node={} author=\"{}\" reason=\"{}\"",
          request.getNode(),
          request.getAuthor(),
          request.getReason());
    }
    return DrainNodeResponse.newBuilder().setChanged(changed).build();
  }

  @Override
  public void undrain(UndrainNodeRequest request, StreamObserver<UndrainNodeResponse> observer) {
    respond(observer, () -> undrain(request));
  }

  private UndrainNodeResponse undrain(UndrainNodeRequest request) throws QueueException {
    RequestTexts.checkAuthor(request.getAuthor());
    boolean changed = drains.end(request.getNode());
    if (changed) {
      LOG.info("drain ended node={} author=\"{}\"", request.getNode(), request.getAuthor());
    }
    return UndrainNodeResponse.newBuilder().setChanged(changed).build();
  }

  @Override
  public void listMembers(
      ListMembersRequest request, StreamObserver<ListMembersResponse> observer) {
    respond(
        observer,
        () ->
            ListMembersResponse.newBuilder()
                .addAllMembers(members.list().stream().map(this::toMember).toList())
                .build());
  }

  static MemberState toState(io.mailraft.replication.raft.member.Member.State state) {
    return switch (state) {
      case JOINING -> MemberState.MEMBER_JOINING;
      case ACTIVE -> MemberState.MEMBER_ACTIVE;
      case REMOVING -> MemberState.MEMBER_REMOVING;
      case REMOVED -> MemberState.MEMBER_REMOVED;
    };
  }

  private Member toMember(io.mailraft.replication.raft.member.Member member) {
    return Member.newBuilder()
        .setName(member.name())
        .setAddress(member.address().toString())
        .setState(toState(member.state()))
        .setWaitsFor(members.obstacle(member.name()))
        .build();
  }

  @Override
  public void removeMember(
      RemoveMemberRequest request, StreamObserver<RemoveMemberResponse> observer) {
    respond(observer, () -> remove(request));
  }

  private RemoveMemberResponse remove(RemoveMemberRequest request) throws QueueException {
    RequestTexts.checkAuthor(request.getAuthor());
    boolean changed = members.remove(request.getNode(), request.getForce());
    if (changed) {
      LOG.info("node is removed node={} author=\"{}\"", request.getNode(), request.getAuthor());
    }
    return RemoveMemberResponse.newBuilder().setChanged(changed).build();
  }

  @Override
  public void increaseShards(
      IncreaseShardsRequest request, StreamObserver<IncreaseShardsResponse> observer) {
    respond(observer, () -> increaseShards(request));
  }

  private IncreaseShardsResponse increaseShards(IncreaseShardsRequest request)
      throws QueueException {
    RequestTexts.checkAuthor(request.getAuthor());
    boolean changed = members.addShards(request.getShards());
    if (changed) {
      LOG.info(
          "shards are added shards={} author=\"{}\"", request.getShards(), request.getAuthor());
    }
    return IncreaseShardsResponse.newBuilder().setChanged(changed).build();
  }

  @Override
  public void setReplicas(
      SetReplicasRequest request, StreamObserver<SetReplicasResponse> observer) {
    respond(observer, () -> setReplicas(request));
  }

  private SetReplicasResponse setReplicas(SetReplicasRequest request) throws QueueException {
    RequestTexts.checkAuthor(request.getAuthor());
    boolean changed = members.setReplicas(request.getReplicas());
    if (changed) {
      LOG.info(
          "replicas are changed replicas={} author=\"{}\"",
          request.getReplicas(),
          request.getAuthor());
    }
    return SetReplicasResponse.newBuilder().setChanged(changed).build();
  }

  @Override
  public void planShardRecovery(
      PlanShardRecoveryRequest request, StreamObserver<ShardRecoveryPlan> observer) {
    respond(observer, () -> shardRecovery.plan(request.getShard()));
  }

  @Override
  public void recoverShard(
      RecoverShardRequest request, StreamObserver<ShardRecoveryPlan> observer) {
    respond(observer, () -> recoverShard(request));
  }

  private ShardRecoveryPlan recoverShard(RecoverShardRequest request)
      throws QueueException, InterruptedException {
    RequestTexts.check(request.getAuthor(), request.getReason());
    if (request.getGiveUp() != request.getSource().isEmpty()) {
      throw new IllegalArgumentException("set either source or giveUp");
    }
    ShardRecoveryPlan plan =
        shardRecovery.recover(
            request.getShard(), Optional.of(request.getSource()).filter(node -> !node.isEmpty()));
    LOG.warn(
        "shard is recovered group={} source={} missing={} author=\"{}\" reason=\"{}\"",
        plan.getShard(),
        request.getGiveUp() ? "none" : plan.getSource(),
        String.join(",", plan.getMissingList()),
        request.getAuthor(),
        request.getReason());
    return plan;
  }

  @Override
  public void planRecordSkip(
      PlanShardRecoveryRequest request, StreamObserver<RecordSkipPlan> observer) {
    respond(observer, () -> shardRecovery.planSkip(request.getShard()));
  }

  @Override
  public void skipRecord(SkipRecordRequest request, StreamObserver<RecordSkipPlan> observer) {
    respond(observer, () -> skipRecord(request));
  }

  private RecordSkipPlan skipRecord(SkipRecordRequest request) throws QueueException {
    RequestTexts.check(request.getAuthor(), request.getReason());
    RecordSkipPlan plan = shardRecovery.skip(request.getShard(), request.getRecord());
    LOG.warn(
        "record is skipped group={} record=\"{}\" lost=\"{}\" author=\"{}\" reason=\"{}\"",
        plan.getShard(),
        plan.getRecord(),
        plan.getLoss(),
        request.getAuthor(),
        request.getReason());
    return plan;
  }

  @Override
  public void createJoinToken(
      CreateJoinTokenRequest request, StreamObserver<CreateJoinTokenResponse> observer) {
    respond(
        observer,
        () ->
            joinTokens.issue(
                Durations.parse(request.getValidity()),
                Optional.of(request.getAddress())
                    .filter(address -> !address.isEmpty())
                    .map(HostPort::parse)));
  }

  @Override
  public void rotateKeys(RotateKeysRequest request, StreamObserver<KeyRotation> observer) {
    respond(
        observer,
        () -> {
          RequestTexts.checkAuthor(request.getAuthor());
          KeyRotation rotation = rotations.begin();
          LOG.info(
              "keys are replaced rotation={} author=\"{}\"", rotation.getId(), request.getAuthor());
          return rotation;
        });
  }

  @Override
  public void getKeyRotation(GetKeyRotationRequest request, StreamObserver<KeyRotation> observer) {
    respond(
        observer,
        () ->
            rotations
                .progress()
                .orElseThrow(() ->
                    new NoSuchElementException("the keys of this cluster were never replaced")));
  }
}
