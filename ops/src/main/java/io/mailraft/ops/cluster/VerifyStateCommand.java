package io.mailraft.ops.cluster;

import io.mailraft.api.admin.ClusterGrpc;
import io.mailraft.api.admin.ReplicaChecksum;
import io.mailraft.api.admin.VerifyStateRequest;
import io.mailraft.api.admin.VerifyStateResponse;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.ExitStatus;
import java.io.PrintWriter;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;

/** Compares the checksums of all replicas (I8). */
@Command(
    name = "verify-state",
    description = {
      "Compares the checksums of all replicas of each Raft group at the same log index.",
      "Exit status: 0 if all replicas are equal; 1 if replicas differ; 3 if the node cannot be"
          + " reached; 4 if the replicas that answered are equal, but some did not answer."
    })
public final class VerifyStateCommand extends AdminCommand implements Callable<Integer> {
  /** Exit status if the replicas that answered are equal, but some did not answer. */
  static final int EXIT_INCOMPLETE = 4;

  private static final int DIGEST_SHOWN_CHARACTERS = 16;

  @Override
  public Integer call() throws AdminException {
    // The checksums get less time than the call, so that the response names silent nodes.
    VerifyStateResponse response =
        rpc(
            ClusterGrpc.getVerifyStateMethod(),
            VerifyStateRequest.newBuilder().setTimeoutMillis(timeout().toMillis() * 3 / 5).build());
    output(response, out -> print(response, out));
    if (allEqual(response)) {
      return 0;
    }
    return differ(response) ? ExitStatus.FAILED : EXIT_INCOMPLETE;
  }

  /** Returns whether there are replicas, and all of them have answered and are equal. */
  public static boolean allEqual(VerifyStateResponse response) {
    return response.getEqual()
        && response.getReplicasCount() > 0
        && response.getReplicasList().stream().allMatch(replica -> replica.getError().isEmpty());
  }

  /** Returns whether two replicas of a group have different checksums. */
  private static boolean differ(VerifyStateResponse response) {
    record State(long index, String digest) {}
    return response.getReplicasList().stream()
        .filter(replica -> replica.getError().isEmpty())
        .collect(
            Collectors.groupingBy(
                ReplicaChecksum::getGroup,
                Collectors.mapping(
                    replica -> new State(replica.getIndex(), replica.getDigest()),
                    Collectors.toSet())))
        .values()
        .stream()
        .anyMatch(states -> states.size() > 1);
  }

  private static String summary(VerifyStateResponse response) {
    if (allEqual(response)) {
      return "All replicas hold the same state.";
    }
    if (differ(response)) {
      return "The replicas do not hold the same state.";
    }
    Set<String> silent = new TreeSet<>();
    Set<String> equal = new TreeSet<>();
    response
        .getReplicasList()
        .forEach(replica -> (replica.getError().isEmpty() ? equal : silent).add(replica.getNode()));
    equal.removeAll(silent);
    return (equal.isEmpty() ? "" : "Equal: " + String.join(", ", equal) + ". ")
        + "No complete answer: "
        + (silent.isEmpty() ? "all nodes" : String.join(", ", silent))
        + ".";
  }

  static void print(VerifyStateResponse response, PrintWriter out) {
    ConsoleText.Table table = new ConsoleText.Table("GROUP", "NODE", "INDEX", "ROWS", "CHECKSUM");
    for (ReplicaChecksum replica : response.getReplicasList()) {
      String digest = replica.getDigest();
      table.row(
          replica.getGroup(),
          replica.getNode(),
          Long.toUnsignedString(replica.getIndex()),
          Long.toUnsignedString(replica.getRows()),
          replica.getError().isEmpty()
              ? digest.substring(0, Math.min(DIGEST_SHOWN_CHARACTERS, digest.length()))
              : replica.getError());
    }
    table.print(out);
    out.println(ConsoleText.printable(summary(response)));
  }
}
