package io.mailraft.admin.problem;

import io.mailraft.admin.diagnose.WaitingReasons;
import io.mailraft.api.admin.Problem;
import io.mailraft.api.admin.WaitReason;
import io.mailraft.api.log.ReplyCategory;
import io.mailraft.delivery.reach.NoAnswer;
import io.mailraft.mail.smtp.SmtpReply;
import io.mailraft.queue.QueueAdministration;
import io.mailraft.queue.selection.Backlog;
import io.mailraft.queue.selection.QueueTally;
import io.mailraft.queue.shard.row.StoredTexts;
import io.mailraft.queue.traffic.TrafficHistory;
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
 * Thread-safe.
 */
final class Standstills {
  /** Kinds of problems that explain any standstill of their zone, or of all zones. */
  private static final Set<String> CAUSES = Set.of("no-majority", "shard-out", "zone-unserved");

  /** Kinds of problems that explain the wait of a delivery, by its phase. */
  private static final Map<String, Set<String>> CAUSES_OF_PHASES =
      Map.of(
          "suspended", Set.of("suspended", "harmful-sender"),
          "throttled", Set.of("warm-up"),
          "source blocklisted", Set.of("source-blocked"));

  /** Phases of a delivery whose receiver does not answer. */
  private static final Set<String> SILENT = Set.of("connecting", "backing off", "another node");

  private static final WaitReason UNKNOWN =
      WaitReason.newBuilder().setPhase("queued").setDetail("no attempt has ended yet").build();

  private static final int LISTED_MAX = 20;
  private static final int REPLY_CHARS_MAX = 300;
  private static final Duration REASON_TIMEOUT = Duration.ofSeconds(2);

  private final QueueAdministration queue;
  private final WaitingReasons reasons;

  /**
   * Waiting mail of a zone.
   *
   * @param isSmall whether so little mail has failed that all of it can have bad addresses
   */
  private record Standstill(String zone, long waiting, Backlog.Waiting example, boolean isSmall) {}

  Standstills(QueueAdministration queue, WaitingReasons reasons) {
    this.queue = queue;
    this.reasons = reasons;
  }

  /** Returns a problem for each standstill that the known problems do not explain. */
  List<Problem> find(QueueTally tally, List<Problem> known, SearchGaps gaps) {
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
    List<CompletableFuture<Optional<Problem>>> found =
        gaps
            .first(
                LISTED_MAX,
                "zones whose mail stands still",
                all.stream().sorted(Comparator.comparing(Standstill::isSmall)))
            .stream()
            .map(mail -> reason(mail.example()).thenApply(reason -> problem(mail, reason, known)))
            .toList();
    return found.stream().map(CompletableFuture::join).flatMap(Optional::stream).toList();
  }

  private CompletableFuture<WaitReason> reason(Backlog.Waiting example) {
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
    return Optional.of(
        Problem.newBuilder()
            .setSeverity(mail.isSmall() ? "info" : "warning")
            .setKind("standstill")
            .setText(
                mail.isSmall()
                    ? "New mail of zone " + mail.zone() + " was deferred, and none has left since"
                    : "Mail of zone " + mail.zone() + " stands still")
            .setCause(reason.getPhase() + ": " + reason.getDetail())
            .setRemedy(remedy(mail, reason))
            .setZone(mail.zone())
            .setDeliveries(mail.waiting())
            .build());
  }

  /** Returns whether the problems of the zone leave too few deliveries for a standstill. */
  private static boolean isCounted(Standstill mail, List<Problem> known) {
    long counted =
        known.stream()
            .filter(each -> each.getZone().equals(mail.zone()))
            .mapToLong(Problem::getDeliveries)
            .sum();
    return mail.waiting() - counted < (mail.isSmall() ? 1 : Backlog.DELIVERIES_MIN);
  }

  private static boolean explains(Problem problem, Standstill mail, WaitReason reason) {
    if (!problem.getZone().isEmpty() && !problem.getZone().equals(mail.zone())) {
      return false;
    }
    String kind = problem.getKind();
    return switch (kind) {
      case "node-sick" -> problem.getSeverity().equals("critical");
      case "signing-failed" -> mail.example().category() == ReplyCategory.SIGNING_FAILED;
      default ->
          CAUSES.contains(kind)
              || CAUSES_OF_PHASES.getOrDefault(reason.getPhase(), Set.of()).contains(kind);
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
