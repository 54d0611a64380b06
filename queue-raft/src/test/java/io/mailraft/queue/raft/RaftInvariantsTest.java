package io.mailraft.queue.raft;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

class RaftInvariantsTest {
  private final RaftInvariants invariants = new RaftInvariants(_ -> true);

  private void append(String leader, long term, String content) {
    invariants.onRequest(
        AppendEntriesRequestProto.newBuilder()
            .setServerRequest(
                RaftRpcRequestProto.newBuilder().setRequestorId(ByteString.copyFromUtf8(leader)))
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
            "term 2 has two leaders: n2, n3", "entry 7 of term 1 has two contents");
  }
}
