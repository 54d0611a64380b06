package io.mailraft.replication.raft.group;

import io.mailraft.api.log.Entry;
import io.mailraft.api.log.Record;
import io.mailraft.replication.raft.ApplyResult;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;

/**
 * Entry in progress, with the futures of its proposals. The entry is passed to Ratis as the message
 * of a request, and returns as the context of the transaction. So results need not be serialized.
 */
final class ProposedEntry implements Message {

  /**
   * Proposed record with its future.
   *
   * @param record proposed record
   * @param bytes size of the record
   * @param result completed when the record was applied or rejected
   */
  record Proposal(Record record, int bytes, CompletableFuture<ApplyResult> result) {}

  private final List<Proposal> proposals;
  private final ByteString content;

  ProposedEntry(List<Proposal> proposals, long stampMillis) {
    this.proposals = List.copyOf(proposals);
    Entry.Builder entry = Entry.newBuilder().setStampMillis(stampMillis);
    for (Proposal proposal : proposals) {
      entry.addRecords(proposal.record());
    }
    content = UnsafeByteOperations.unsafeWrap(entry.build().toByteArray());
  }

  @Override
  public ByteString getContent() {
    return content;
  }

  List<Proposal> proposals() {
    return proposals;
  }

  /** Completes the proposals with the results of the state machine, in order. */
  void complete(List<ApplyResult> results) {
    for (int i = 0; i < proposals.size(); i++) {
      proposals.get(i).result().complete(results.get(i));
    }
  }

  /** Fails all proposals that are not complete. */
  void fail(Throwable reason) {
    proposals.forEach(proposal -> proposal.result().completeExceptionally(reason));
  }
}
