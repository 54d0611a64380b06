package io.mailraft.admin.traffic;

import io.mailraft.admin.diagnose.WaitingReasons;
import io.mailraft.api.admin.Problem;
import io.mailraft.delivery.reach.NoAnswer;
import io.mailraft.mail.smtp.SmtpReply;
import io.mailraft.queue.QueueAdministration;
import io.mailraft.queue.selection.Backlog;
import io.mailraft.queue.selection.QueueTally;
import io.mailraft.queue.shard.row.StoredTexts;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Finds zones whose mail stands still, by the effect. The other problems look for known causes,
 * mostly at single receivers, and miss what stops a little mail for each of many receivers.
 * Thread-safe.
 */
final class Standstills {
  /** Kinds of problems that explain a standstill, although they count no deliveries. */
  private static final Set<String> CAUSES =
      Set.of("no-majority", "shard-out", "zone-unserved", "warm-up", "source-blocked");

  private static final int LISTED_MAX = 20;
  private static final int REPLY_CHARS_MAX = 300;
  private static final Duration REASON_TIMEOUT = Duration.ofSeconds(2);

  private final QueueAdministration queue;
  private final WaitingReasons reasons;

  Standstills(QueueAdministration queue) {
    this.queue = queue;
    this.reasons = new WaitingReasons(queue);
  }

  /** Returns a problem for each standstill that the known problems do not explain. */
  List<Problem> find(QueueTally tally, List<Problem> known) {
    List<CompletableFuture<Problem>> found = new ArrayList<>();
    tally
        .backlogs()
        .forEach(
            (zone, backlog) ->
                backlog
                    .standstill(queue.traffic().idleSinceMillis(zone))
                    .ifPresent(
                        example -> {
                          long waiting = backlog.dueCount();
                          if (found.size() < LISTED_MAX && !isExplained(zone, waiting, known)) {
                            found.add(
                                cause(example)
                                    .thenApply(cause -> problem(zone, waiting, example, cause)));
                          }
                        }));
    return found.stream().map(CompletableFuture::join).toList();
  }

  private static boolean isExplained(String zone, long waiting, List<Problem> known) {
    List<Problem> concerning =
        known.stream()
            .filter(each -> each.getZone().isEmpty() || each.getZone().equals(zone))
            .toList();
    return 2 * concerning.stream().mapToLong(Problem::getDeliveries).sum() > waiting
        || concerning.stream()
            .anyMatch(
                each ->
                    CAUSES.contains(each.getKind())
                        || (each.getKind().equals("node-sick")
                            && each.getSeverity().equals("critical")));
  }

  private CompletableFuture<String> cause(Backlog.Waiting example) {
    if (!example.reply().isEmpty()) {
      return CompletableFuture.completedFuture(
          "last reply: " + StoredTexts.shortened(example.reply(), REPLY_CHARS_MAX));
    }
    return reasons
        .of(example.id(), REASON_TIMEOUT)
        .thenApply(
            reason ->
                reason
                    .map(each -> each.getPhase() + ": " + each.getDetail())
                    .orElse("its first attempts have not ended"));
  }

  private static Problem problem(String zone, long waiting, Backlog.Waiting example, String cause) {
    return Problem.newBuilder()
        .setSeverity("warning")
        .setKind("standstill")
        .setText("Mail of zone " + zone + " stands still")
        .setCause(cause)
        .setRemedy(remedy(zone, example))
        .setZone(zone)
        .setDeliveries(waiting)
        .build();
  }

  private static String remedy(String zone, Backlog.Waiting example) {
    Optional<SmtpReply> reply = SmtpReply.find(example.reply());
    String why = "\"mailraft why " + example.id().message() + "\" explains one of the messages";
    String retry =
        "; \"mailraft message retry --zone " + zone + " --reason TEXT\" tries the mail now";
    if (reply.filter(NoAnswer::isOfDns).isPresent()) {
      return "check the name servers of the nodes" + retry;
    }
    String firewall =
        "if no receiver answers, check whether a firewall or the hoster blocks outgoing port 25";
    if (reply.filter(NoAnswer::isReason).isPresent()) {
      return firewall + retry;
    }
    return example.reply().isEmpty() ? why + "; " + firewall : why + retry;
  }
}
