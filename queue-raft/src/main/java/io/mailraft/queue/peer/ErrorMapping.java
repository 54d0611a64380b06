package io.mailraft.queue.peer;

import io.mailraft.api.link.Refused;
import io.mailraft.replication.raft.BusyException;
import io.mailraft.replication.raft.BusyException.TooManyDomainsException;
import io.mailraft.replication.raft.NotLeaderException;
import io.mailraft.replication.raft.OlderNodeException;
import io.mailraft.runtime.task.Failures;
import java.util.Optional;

/** Conversion of exceptions to frames between nodes, and back. */
final class ErrorMapping {
  private ErrorMapping() {}

  static Refused toFrame(Throwable error) {
    Throwable cause = Failures.unwrap(error);
    Refused.Builder frame = Refused.newBuilder().setDetail(String.valueOf(cause.getMessage()));
    switch (cause) {
      case NotLeaderException notLeader ->
          frame.setReason(Refused.Reason.NOT_LEADER).setLeader(notLeader.leader().orElse(""));
      case TooManyDomainsException _ -> frame.setReason(Refused.Reason.TOO_MANY_DOMAINS);
      case BusyException _ -> frame.setReason(Refused.Reason.BUSY);
      case DiskFullException _ -> frame.setReason(Refused.Reason.DISK_FULL);
      case OlderNodeException _ -> frame.setReason(Refused.Reason.OLDER_NODE);
      case IllegalArgumentException _ -> frame.setReason(Refused.Reason.INVALID);
      default -> frame.setReason(Refused.Reason.STOPPING).setDetail(cause.toString());
    }
    return frame.build();
  }

  static Throwable toException(String group, Refused refused) {
    return switch (refused.getReason()) {
      case NOT_LEADER ->
          new NotLeaderException(
              group, Optional.of(refused.getLeader()).filter(name -> !name.isEmpty()));
      case BUSY -> new BusyException(refused.getDetail());
      case TOO_MANY_DOMAINS -> new TooManyDomainsException(refused.getDetail());
      case DISK_FULL -> new DiskFullException(refused.getDetail());
      case OLDER_NODE -> new OlderNodeException(refused.getDetail());
      case INVALID -> new IllegalArgumentException(refused.getDetail());
      case STOPPING, CHUNKS_GONE, KEY_USED, REASON_UNSPECIFIED, UNRECOGNIZED ->
          new PeerException(refused.getDetail());
    };
  }
}
