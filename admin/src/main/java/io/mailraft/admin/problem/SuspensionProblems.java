package io.mailraft.admin.problem;

import io.mailraft.api.admin.Selection;
import io.mailraft.config.value.SitePattern;
import io.mailraft.queue.QueueAdministration;
import io.mailraft.queue.control.Suspension;
import io.mailraft.queue.control.SuspensionTarget;
import io.mailraft.queue.operation.Suspensions;
import io.mailraft.queue.selection.QueueTally;
import io.mailraft.queue.selection.QueueTally.By;
import io.mailraft.queue.shard.row.DeliveryCounts;
import io.mailraft.runtime.health.Problem;
import io.mailraft.runtime.health.Problem.Field;
import io.mailraft.runtime.health.Problem.Kind;
import io.mailraft.runtime.health.Problem.Severity;
import io.mailraft.runtime.shell.ShellCommand;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Lists the suspensions, with the mail that waits because of them. */
final class SuspensionProblems {
  private SuspensionProblems() {}

  static void find(QueueAdministration queue, ProblemSearch search) throws InterruptedException {
    Map<String, DeliveryCounts> zones = queue.zones();
    // Mail to a suspended receiver has no attempts, so only this count knows its receiver.
    Optional<QueueTally> byReceiver =
        queue.cluster().targets().active(SuspensionTarget.Kind.RECEIVER).isEmpty()
            ? Optional.empty()
            : queue
                .scans()
                .tallyByReceiver(Selection.getDefaultInstance(), ProblemSearch.COUNT_TIMEOUT);
    List<Problem> known = search.found();
    for (var entry : queue.suspensions().active().entrySet()) {
      SuspensionTarget target = entry.getKey();
      long waiting =
          switch (target.kind()) {
            case ZONE -> zones.getOrDefault(target.name(), DeliveryCounts.ZERO).total();
            case DOMAIN -> queue.browser().domain(target.name()).total();
            case RECEIVER -> countAt(byReceiver.or(search::tally), target.name());
            case SOURCE -> search.count(By.SOURCE, "", target.name());
            case ACCOUNT -> search.count(By.ACCOUNT, "", target.name());
          };
      if (!isListed(target, entry.getValue(), known)) {
        search.add(suspension(target, entry.getValue(), waiting));
      }
    }
  }

  /** Returns the number of open deliveries to the receivers that share hosts with a name. */
  private static long countAt(Optional<QueueTally> tally, String receiver) {
    return tally.stream()
        .flatMap(counted -> counted.groups(By.RECEIVER, "", Optional.empty()).entrySet().stream())
        .filter(row ->
            SitePattern.matches(receiver, row.getKey())
                || SitePattern.matches(row.getKey(), receiver))
        .mapToLong(row -> row.getValue().count())
        .sum();
  }

  /** Returns whether the problem of a harmful sender stands for its automatic suspension. */
  private static boolean isListed(
      SuspensionTarget target, Suspension suspension, List<Problem> problems) {
    return target.kind() == SuspensionTarget.Kind.ACCOUNT
        && suspension.author().equals(Suspensions.AUTOMATIC_AUTHOR)
        && problems.stream()
            .anyMatch(problem ->
                problem.get(Field.ACCOUNT).equals(target.name())
                    && problem.get(Field.ACTION).equals("suspend"));
  }

  private static Problem suspension(SuspensionTarget target, Suspension suspension, long waiting) {
    Field field =
        switch (target.kind()) {
          case ZONE -> Field.ZONE;
          case DOMAIN -> Field.DOMAIN;
          case RECEIVER -> Field.RECEIVER;
          case SOURCE -> Field.SOURCE;
          case ACCOUNT -> Field.ACCOUNT;
        };
    String kind = target.kind().text();
    Severity severity = waiting > 0 ? Severity.WARNING : Severity.INFO;
    return Problem.of(Kind.SUSPENDED, severity, "Delivery is suspended for " + target)
        .withCause("by " + suspension.author() + ": " + suspension.reason())
        .withRemedy(
            ShellCommand.of("mailraft resume --" + kind + " %s --reason TEXT", target.name()))
        .withSince(suspension.stampMillis())
        .withDeliveries(waiting)
        .with(field, target.name());
  }
}
