package io.mailraft.ops.cluster;

import io.mailraft.api.admin.ClusterGrpc;
import io.mailraft.api.admin.ListMembersRequest;
import io.mailraft.api.admin.Member;
import io.mailraft.api.admin.MemberState;
import io.mailraft.api.admin.NodesGrpc;
import io.mailraft.api.admin.RemoveMemberRequest;
import io.mailraft.api.admin.StatusRequest;
import io.mailraft.api.client.AdminException;
import io.mailraft.api.client.CurrentUser;
import io.mailraft.api.client.UnreachableException;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.ExitStatus;
import io.mailraft.ops.command.ReasonOption;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Removes a node from the cluster, and waits until it has left. */
@Command(
    name = "remove",
    description = {
      "Removes a node from the cluster for ever, and waits until it has left. The node first completes"
          + " its deliveries. Then it stops, and its data directory is not needed any more. No mail is"
          + " lost. A node that does not run can be removed, too.",
      "Exit status: 0 if the node has left; 1 if it is unknown, if the cluster would lose its"
          + " majority, if mail of a zone would wait, or if the node has not left after --wait; 2 if the"
          + " command line is wrong; 3 if the node selected by --server cannot be reached."
    })
final class NodeRemoveCommand extends AdminCommand implements Callable<Integer> {
  private static final long INTERVAL_MILLIS = 500;

  @Parameters(index = "0", paramLabel = "NAME", description = "Name of the node.")
  private String node = "";

  @Option(
      names = "--force",
      description = "Also remove the last node that delivers for a zone. Its mail waits.")
  private boolean force;

  @Option(
      names = "--wait",
      paramLabel = "DURATION",
      defaultValue = "5m",
      description =
          "Time after which the command ends while the removal continues (default:"
              + " ${DEFAULT-VALUE}); 0s: do not wait.")
  private String wait = "5m";

  @Mixin private ReasonOption reason = new ReasonOption();

  @Override
  public Integer call() throws AdminException, InterruptedException {
    Duration waitMax = duration("--wait", wait);
    RemoveMemberRequest request =
        RemoveMemberRequest.newBuilder()
            .setNode(node)
            .setAuthor(CurrentUser.name())
            .setForce(force)
            .setReason(reason.text())
            .build();
    boolean removesServer =
        rpc(ClusterGrpc.getStatusMethod(), StatusRequest.getDefaultInstance())
            .getNode()
            .equals(node);
    var _ = rpc(NodesGrpc.getRemoveMemberMethod(), request);
    return await(waitMax, removesServer);
  }

  private int await(Duration waitMax, boolean removesServer)
      throws AdminException, InterruptedException {
    long end = System.nanoTime() + waitMax.toNanos();
    Member last = Member.getDefaultInstance();
    while (true) {
      try {
        Member member = member();
        if (!member.equals(last)) {
          last = member;
          print(member);
        }
      } catch (UnreachableException e) {
        if (removesServer) {
          // A removed node stops when the other nodes have confirmed its removal.
          print(last.toBuilder().setState(MemberState.MEMBER_REMOVED).clearWaitsFor().build());
          return 0;
        }
        if (System.nanoTime() - end >= 0) {
          throw e;
        }
      }
      if (last.getState() == MemberState.MEMBER_REMOVED) {
        return 0;
      }
      if (System.nanoTime() - end >= 0) {
        return waitMax.isZero() ? 0 : ExitStatus.FAILED;
      }
      TimeUnit.MILLISECONDS.sleep(INTERVAL_MILLIS); // The API has no notification for this.
    }
  }

  private Member member() throws AdminException {
    return rpc(NodesGrpc.getListMembersMethod(), ListMembersRequest.getDefaultInstance())
        .getMembersList()
        .stream()
        .filter(each -> each.getName().equals(node))
        .findFirst()
        .orElse(Member.newBuilder().setName(node).setState(MemberState.MEMBER_REMOVED).build());
  }

  private void print(Member member) {
    output(
        member,
        out -> {
          out.println(
              ConsoleText.printable(
                  member.getState() == MemberState.MEMBER_REMOVED
                      ? node + " has left the cluster; its data directory can be deleted"
                      : node
                          + " leaves the cluster"
                          + (member.getWaitsFor().isEmpty() ? "" : ": " + member.getWaitsFor())));
          if (member.getState() == MemberState.MEMBER_REMOVED) {
            out.println(
                "Its disk has the keys of the cluster. Unless you erase it, replace them: mailraft node rotate-keys");
          }
        });
  }
}
