package io.mailraft.replication.raft;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

class RaftInvariantsTest {
  private final RaftInvariants invariants = new RaftInvariants(_ -> true);
  private final RaftGroupId group = RaftGroupId.randomId();

  private void append(String leader, long term, String content) {
    invariants.onRequest(
        AppendEntriesRequestProto.newBuilder()
            .setServerRequest(
                RaftRpcRequestProto.newBuilder()
                    .setRaftGroupId(RaftGroupIdProto.newBuilder().setId(group.toByteString()))
                    .setRequestorId(ByteString.copyFromUtf8(leader)))
            .setLeaderTerm(term)
            .addEntries(
                LogEntryProto.newBuilder()
                    .setTerm(1)
                    .setIndex(7)
                    .setStateMachineLogEntry(
                        StateMachineLogEntryProto.newBuilder()
                            .setLogData(ByteString.copyFromUtf8(content))))
            .build());
  }

  @Test
  void i8_a_second_leader_and_a_second_content_are_found() {
    append("n1", 1, "first");
    append("n2", 2, "first");
    invariants.check();

    append("n3", 2, "second");

    assertThatThrownBy(invariants::close)
        .hasMessageContainingAll(
            "two leaders in term 2: n2 and n3", "two contents for entry 7 of term 1");
  }
}
