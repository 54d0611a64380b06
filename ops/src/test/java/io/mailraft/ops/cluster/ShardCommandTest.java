package io.mailraft.ops.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import io.grpc.InsecureServerCredentials;
import io.grpc.Server;
import io.grpc.okhttp.OkHttpServerBuilder;
import io.grpc.stub.StreamObserver;
import io.mailraft.api.admin.ClusterGrpc;
import io.mailraft.api.admin.GroupStatus;
import io.mailraft.api.admin.IncreaseShardsRequest;
import io.mailraft.api.admin.IncreaseShardsResponse;
import io.mailraft.api.admin.NodesGrpc;
import io.mailraft.api.admin.PlanShardRecoveryRequest;
import io.mailraft.api.admin.RecordSkipPlan;
import io.mailraft.api.admin.RecoverShardRequest;
import io.mailraft.api.admin.SetReplicasRequest;
import io.mailraft.api.admin.SetReplicasResponse;
import io.mailraft.api.admin.ShardRecoveryPlan;
import io.mailraft.api.admin.SkipRecordRequest;
import io.mailraft.api.admin.StatusRequest;
import io.mailraft.api.admin.StatusResponse;
import io.mailraft.ops.Main;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import picocli.CommandLine.Help.Ansi;

/** The commands for shards, with a fake admin API. */
class ShardCommandTest {
  private static final StatusResponse STATUS =
      StatusResponse.newBuilder()
          .addGroups(GroupStatus.newBuilder().setName("control"))
          .addGroups(
              GroupStatus.newBuilder()
                  .setName("shard-0")
                  .setLeader("n1")
                  .addReplicas("n1")
                  .setAppliedIndex(8))
          .build();

  private final List<Message> changes = new CopyOnWriteArrayList<>();
  private final StringWriter text = new StringWriter();
  private volatile ShardRecoveryPlan plan =
      ShardRecoveryPlan.newBuilder().setShard("shard-0").setSource("n1").addReplicas("n1").build();
  private Server server;

  private final class Nodes extends NodesGrpc.NodesImplBase {
    @Override
    public void increaseShards(
        IncreaseShardsRequest request, StreamObserver<IncreaseShardsResponse> reply) {
      changes.add(request.toBuilder().clearAuthor().build());
      answer(reply, IncreaseShardsResponse.getDefaultInstance());
    }

    @Override
    public void setReplicas(SetReplicasRequest request, StreamObserver<SetReplicasResponse> reply) {
      changes.add(request.toBuilder().clearAuthor().build());
      answer(reply, SetReplicasResponse.getDefaultInstance());
    }

    @Override
    public void planShardRecovery(
        PlanShardRecoveryRequest request, StreamObserver<ShardRecoveryPlan> reply) {
      answer(reply, plan);
    }

    @Override
    public void recoverShard(RecoverShardRequest request, StreamObserver<ShardRecoveryPlan> reply) {
      changes.add(request.toBuilder().clearAuthor().build());
      answer(reply, plan);
    }

    @Override
    public void planRecordSkip(
        PlanShardRecoveryRequest request, StreamObserver<RecordSkipPlan> reply) {
      answer(reply, RecordSkipPlan.newBuilder().setRecord("7").build());
    }

    @Override
    public void skipRecord(SkipRecordRequest request, StreamObserver<RecordSkipPlan> reply) {
      changes.add(request.toBuilder().clearAuthor().build());
      answer(reply, RecordSkipPlan.getDefaultInstance());
    }
  }

  private static <R> void answer(StreamObserver<R> reply, R response) {
    reply.onNext(response);
    reply.onCompleted();
  }

  @BeforeEach
  void listen() throws IOException {
    server =
        OkHttpServerBuilder.forPort(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                InsecureServerCredentials.create())
            .addService(new Nodes())
            .addService(
                new ClusterGrpc.ClusterImplBase() {
                  @Override
                  public void status(StatusRequest request, StreamObserver<StatusResponse> reply) {
                    answer(reply, STATUS);
                  }
                })
            .build()
            .start();
  }

  @AfterEach
  void stop() throws InterruptedException {
    server.shutdownNow().awaitTermination();
  }

  private int run(String command) {
    PrintWriter out = new PrintWriter(text, true);
    String line = "shard " + command + " --timeout 1m --server 127.0.0.1:" + server.getPort();
    return Main.run(out, out, Ansi.OFF, line.split(" ", -1));
  }

  @Test
  void the_list_omits_the_control_group() {
    assertThat(run("list")).isZero();
    assertThat(text.toString()).containsPattern("shard-0 +n1 +n1").doesNotContain("control");
  }

  @Test
  void a_change_fails_if_it_is_not_complete_after_the_wait() {
    assertThat(run("increase --to 2 --wait 1ms")).isEqualTo(1);
    assertThat(text.toString()).contains("The cluster gets 2 shards");
    assertThat(run("set-replicas 3")).isZero();
    assertThat(changes)
        .containsExactly(
            IncreaseShardsRequest.newBuilder().setShards(2).build(),
            SetReplicasRequest.newBuilder().setReplicas(3).build());
  }

  @Test
  void nothing_is_lost_without_a_reason_and_a_confirmation() {
    assertThat(run("recover shard-0 --yes")).isEqualTo(2);
    assertThat(run("skip-record shard-0 --reason lost")).isEqualTo(2);
    assertThat(run("give-up shard-0 --reason lost --yes")).isEqualTo(1);
    assertThat(text.toString())
        .contains("a replica is left, so run: mailraft shard recover shard-0");
    assertThat(changes).isEmpty();
  }

  @Test
  void each_confirmed_command_sends_its_own_request() {
    assertThat(run("recover shard-0 --reason lost --yes")).isZero();
    assertThat(run("skip-record shard-0 --reason lost --yes")).isZero();
    plan = plan.toBuilder().clearSource().build();
    assertThat(run("give-up shard-0 --reason lost --yes")).isZero();
    RecoverShardRequest recovery =
        RecoverShardRequest.newBuilder().setShard("shard-0").setReason("lost").build();
    assertThat(changes)
        .containsExactly(
            recovery.toBuilder().setSource("n1").build(),
            SkipRecordRequest.newBuilder()
                .setShard("shard-0")
                .setRecord("7")
                .setReason("lost")
                .build(),
            recovery.toBuilder().setGiveUp(true).build());
  }
}
