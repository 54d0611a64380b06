package io.mailraft.admin.problem;

import io.mailraft.admin.traffic.SiteView;
import io.mailraft.api.log.ReplyCategory;
import io.mailraft.delivery.reach.NoAnswer;
import io.mailraft.delivery.route.PrivateNetworkReply;
import io.mailraft.mail.smtp.SmtpReply;
import io.mailraft.queue.QueueAdministration;
import io.mailraft.queue.model.ReplyCategories;
import io.mailraft.queue.query.MessageQuery.State;
import io.mailraft.queue.selection.QueueTally;
import io.mailraft.queue.selection.QueueTally.By;
import io.mailraft.queue.selection.QueueTally.Refusals;
import io.mailraft.queue.traffic.TrafficHistory;
import io.mailraft.queue.traffic.TrafficHistory.LastResults;
import io.mailraft.runtime.health.Problem;
import io.mailraft.runtime.health.Problem.Field;
import io.mailraft.runtime.shell.ShellCommand;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds sites that have refused most of their last deliveries. */
final class ReceiverProblems {
  /** Number of refused deliveries from which a site is listed. */
  static final int REFUSED_MIN = 5;

  /** Time after which a site is listed only if mail waits for it. */
  private static final Duration RECENT = Duration.ofMinutes(10);

  /**
   * A site that refuses mail.
   *
   * @param waiting open deliveries whose last attempt was refused there
   */
  private record RefusingSite(SiteView view, LastResults last, long waiting) {}

  private ReceiverProblems() {}

  static void find(
      QueueAdministration queue, List<SiteView> views, Instant now, ProblemSearch search) {
    long recentMillis = now.minus(RECENT).toEpochMilli();
    Stream<RefusingSite> refusing =
        views.stream()
            .map(view ->
                new RefusingSite(
                    view,
                    queue.traffic().lastResults(view.zone(), view.hosts()),
                    view.hosts().stream()
                        .mapToLong(host -> search.count(By.RECEIVER, view.zone(), host))
                        .sum()))
            .filter(site -> site.last().refused() >= REFUSED_MIN)
            .filter(site -> !PrivateNetworkReply.matches(site.view().lastRefusal()))
            .filter(site -> site.last().refused() > site.last().delivered())
            .filter(site -> site.last().lastMillis() >= recentMillis || site.waiting() > 0)
            .sorted(
                Comparator.comparingLong((RefusingSite site) -> site.last().refused()).reversed());
    search.addFirst("receivers", refusing.map(site -> refusal(site, search.tally())));
  }

  /** Returns the deferred mail of a site that was refused with a category. */
  private static Optional<Refusals> deferred(
      QueueTally tally, SiteView view, ReplyCategory category) {
    Map<String, QueueTally.Group> hosts =
        tally.groups(By.RECEIVER, view.zone(), Optional.of(State.DEFERRED));
    return view.hosts().stream()
        .flatMap(host -> Stream.ofNullable(hosts.get(host)))
        .flatMap(QueueTally.Group::deferrals)
        .filter(some -> some.category() == category)
        .reduce(Refusals::plus);
  }

  private static Problem refusal(RefusingSite site, Optional<QueueTally> tally) {
    SiteView view = site.view();
    LastResults last = site.last();
    Optional<ReplyCategory> frequent =
        view.refusals().entrySet().stream()
            .filter(refusal -> !TrafficHistory.isIndividual(refusal.getKey()))
            .max(Map.Entry.comparingByValue())
            .map(Map.Entry::getKey);
    boolean isSilent = SmtpReply.find(view.lastRefusal()).filter(NoAnswer::isReason).isPresent();

    ReplyCategory category =
        frequent.filter(_ -> !isSilent).orElse(ReplyCategory.REPLY_CATEGORY_UNSPECIFIED);
    RefusalScope scope =
        new RefusalScope(
            tally
                .flatMap(counted -> deferred(counted, view, category))
                .orElseGet(() -> new Refusals(category, 0, "", "", "")));
    String source = scope.isOfSender() ? "" : last.source();
    String text =
        "%s %s %s%s: %d of the last %d deliveries failed"
            .formatted(
                view.name(),
                isSilent ? "cannot be reached for" : "refuses",
                scope.describe(view.zone()),
                source.isEmpty() ? "" : " from " + source,
                last.refused(),
                last.refused() + last.delivered());
    String cause = frequent.map(ReplyCategories::name).orElse("").replace('_', ' ');
    Problem problem =
        scope
            .problem(text, view.zone())
            .withCause(cause + ": " + view.lastRefusal())
            .withSince(last.sinceMillis())
            .with(Field.RECEIVER, view.name())
            .with(Field.SOURCE, source)
            .withDeliveries(site.waiting());
    String check =
        isSilent
            ? "check whether the receiver is down, or a firewall blocks this cluster"
            : "see the conversation with "
                + ShellCommand.inQuotes("mailraft trace %s", view.name());
    String change =
        source.isEmpty()
            ? "keep only this mail back with " + RefusalScope.command("hold", problem)
            : "use other addresses for this mail with " + RefusalScope.command("move", problem);
    return problem.withRemedy(check + "; " + change);
  }
}
