package io.mailraft.admin.problem;

import io.mailraft.admin.diagnose.WaitingReasons;
import io.mailraft.api.admin.WaitReason;
import io.mailraft.api.log.ReplyCategory;
import io.mailraft.delivery.reach.NoAnswer;
import io.mailraft.mail.smtp.SmtpReply;
import io.mailraft.queue.QueueAdministration;
import io.mailraft.queue.selection.Backlog;
import io.mailraft.queue.selection.QueueTally;
import io.mailraft.queue.shard.row.StoredTexts;
import io.mailraft.queue.traffic.TrafficHistory;
import io.mailraft.runtime.health.Problem;
import io.mailraft.runtime.health.Problem.Field;
import io.mailraft.runtime.health.Problem.Kind;
import io.mailraft.runtime.health.Problem.Severity;
import io.mailraft.runtime.shell.ShellCommand;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Finds zones whose mail stands still, by the effect. The other problems look for known causes,
 * mostly at single receivers, and miss what stops a little mail for each of many receivers.
 */
final class Standstills {

  /** Phases of a delivery whose receiver does not answer. */
  private static final Set<String> SILENT = Set.of("connecting", "backing off", "another node");

  private static final WaitReason UNKNOWN =
      WaitReason.newBuilder().setPhase("queued").setDetail("no attempt has ended yet").build();

  private static final int LISTED_MAX = 20;
  private static final int REPLY_CHARS_MAX = 300;
  private static final Duration REASON_TIMEOUT = Duration.ofSeconds(2);

  /**
   * Waiting mail of a zone.
   *
   * @param isSmall whether so little mail has failed that all of it can have bad addresses
   */
  private record Standstill(String zone, long waiting, Backlog.Waiting example, boolean isSmall) {}

  private Standstills() {}

  /** Adds a problem for each standstill that the known problems do not explain. */
  static void find(
      QueueAdministration queue, WaitingReasons reasons, QueueTally tally, ProblemSearch search) {
    List<Problem> known = search.found();
    List<Standstill> all = new ArrayList<>();
    for (Map.Entry<String, Backlog> each : tally.backlogs().entrySet()) {
      String zone = each.getKey();
      Backlog backlog = each.getValue();
      TrafficHistory.LastDelivery last = queue.traffic().lastDelivery(zone);
      Optional<Backlog.Waiting> ofMany = backlog.standstill(last);
      Optional<Backlog.Waiting> example = ofMany.or(() -> backlog.newFailure(last));
      example.ifPresent(
          one -> all.add(new Standstill(zone, backlog.dueCount(), one, ofMany.isEmpty())));
    }
    all.sort(Comparator.comparing(Standstill::isSmall));
    List<CompletableFuture<Optional<Problem>>> found =
        search.first(LISTED_MAX, "zones whose mail stands still", all.stream()).stream()
            .map(mail ->
                reason(reasons, mail.example()).thenApply(reason -> problem(mail, reason, known)))
            .toList();
    found.forEach(each -> each.join().ifPresent(search::add));
  }

  private static CompletableFuture<WaitReason> reason(
      WaitingReasons reasons, Backlog.Waiting example) {
    if (example.reply().isEmpty()) {
      return reasons.of(example.id(), REASON_TIMEOUT).thenApply(reason -> reason.orElse(UNKNOWN));
    }
    String reply = StoredTexts.shortened(example.reply(), REPLY_CHARS_MAX);
    return CompletableFuture.completedFuture(
        WaitReason.newBuilder().setPhase("last reply").setDetail(reply).build());
  }

  private static Optional<Problem> problem(
      Standstill mail, WaitReason reason, List<Problem> known) {
    if (isCounted(mail, known) || known.stream().anyMatch(each -> explains(each, mail, reason))) {
      return Optional.empty();
    }
    String text =
        mail.isSmall()
            ? "New mail of zone " + mail.zone() + " was deferred, and none has left since"
            : "Mail of zone " + mail.zone() + " stands still";
    return Optional.of(
        Problem.of(Kind.STANDSTILL, mail.isSmall() ? Severity.INFO : Severity.WARNING, text)
            .withCause(reason.getPhase() + ": " + reason.getDetail())
            .withRemedy(remedy(mail, reason))
            .with(Field.ZONE, mail.zone())
            .withDeliveries(mail.waiting()));
  }

  /** Returns whether the problems of the zone leave too few deliveries for a standstill. */
  private static boolean isCounted(Standstill mail, List<Problem> known) {
    long counted =
        known.stream()
            .filter(each -> each.get(Field.ZONE).equals(mail.zone()))
            .mapToLong(Problem::deliveries)
            .sum();
    return mail.waiting() - counted < (mail.isSmall() ? 1 : Backlog.DELIVERIES_MIN);
  }

  private static boolean explains(Problem problem, Standstill mail, WaitReason reason) {
    if (!problem.get(Field.ZONE).isEmpty() && !problem.get(Field.ZONE).equals(mail.zone())) {
      return false;
    }
    return switch (problem.kind()) {
      case NO_MAJORITY, SHARD_OUT, ZONE_UNSERVED -> true;
      case NODE_SICK -> problem.severity() == Severity.CRITICAL;
      case SIGNING_FAILED -> mail.example().category() == ReplyCategory.SIGNING_FAILED;
      case SUSPENDED, HARMFUL_SENDER -> reason.getPhase().equals("suspended");
      case WARM_UP -> reason.getPhase().equals("throttled");
      case SOURCE_BLOCKED -> reason.getPhase().equals("source blocklisted");
      default -> false;
    };
  }

  private static String remedy(Standstill mail, WaitReason reason) {
    Optional<SmtpReply> reply = SmtpReply.find(mail.example().reply());
    String check;
    if (reply.filter(NoAnswer::isOfDns).isPresent()) {
      check = "check the name servers of the nodes";
    } else if (reply.filter(NoAnswer::isReason).isPresent() || SILENT.contains(reason.getPhase())) {
      check = "check whether a firewall or the hoster blocks outgoing port 25";
    } else {
      check =
          ShellCommand.inQuotes("mailraft why %s", mail.example().id().message())
              + " explains one of the messages";
    }
    String retry =
        ShellCommand.inQuotes("mailraft message retry --zone %s --reason TEXT", mail.zone());
    return mail.example().reply().isEmpty() ? check : check + "; " + retry + " tries the mail now";
  }
}
