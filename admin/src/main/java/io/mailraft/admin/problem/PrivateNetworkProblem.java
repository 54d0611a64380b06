package io.mailraft.admin.problem;

import io.mailraft.api.admin.Problem;
import io.mailraft.api.log.ReplyCategory;
import io.mailraft.delivery.route.PrivateNetworkReply;
import io.mailraft.queue.query.MessageQuery.State;
import io.mailraft.queue.selection.QueueTally;
import io.mailraft.queue.selection.QueueTally.By;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Problem of mail that waits because its MX host is in a private network that is not listed. */
final class PrivateNetworkProblem {
  private static final int NAMED_HOSTS_MAX = 3;

  private PrivateNetworkProblem() {}

  /** Returns the problem, even for one delivery, because no retry can solve it. */
  static Optional<Problem> find(QueueTally tally) {
    Map<String, Long> waitingByHost = new TreeMap<>();
    tally
        .groups(By.RECEIVER, "", Optional.of(State.DEFERRED))
        .forEach((host, group) ->
            Arrays.stream(ReplyCategory.values())
                .filter(category -> PrivateNetworkReply.matches(group.reply(category)))
                .forEach(
                    category -> waitingByHost.merge(host, group.refused(category), Long::sum)));
    if (waitingByHost.isEmpty()) {
      return Optional.empty();
    }
    String hosts =
        waitingByHost.keySet().stream().limit(NAMED_HOSTS_MAX).collect(Collectors.joining(", "));
    int more = waitingByHost.size() - NAMED_HOSTS_MAX;
    return Optional.of(
        Problem.newBuilder()
            .setSeverity("warning")
            .setKind("private-network")
            .setText(
                "Mail waits for hosts in private networks: "
                    + hosts
                    + (more > 0 ? " and " + more + " more" : ""))
            .setCause("at the last attempt, their addresses were not in delivery.allowedNetworks")
            .setRemedy(
                "if the hosts are yours, add their networks to delivery.allowedNetworks in"
                    + " mailraft.yaml, restart one node at a time, and run \"mailraft message retry --category routing_dns --reason TEXT\"."
                    + " The log has the addresses (host refused). Otherwise, cancel the mail, or let it expire")
            .setDeliveries(waitingByHost.values().stream().mapToLong(Long::longValue).sum())
            .build());
  }
}
