package io.mailraft.admin.problem;

import io.mailraft.admin.traffic.SiteView;
import io.mailraft.api.log.ReplyCategory;
import io.mailraft.delivery.reach.NoAnswer;
import io.mailraft.delivery.route.PrivateNetworkReply;
import io.mailraft.mail.smtp.SmtpReply;
import io.mailraft.queue.QueueAdministration;
import io.mailraft.queue.health.FaultCause;
import io.mailraft.queue.model.ReplyCategories;
import io.mailraft.queue.query.MessageQuery.State;
import io.mailraft.queue.selection.QueueTally;
import io.mailraft.queue.selection.QueueTally.By;
import io.mailraft.queue.selection.QueueTally.Refusals;
import io.mailraft.queue.traffic.TrafficHistory;
import io.mailraft.queue.traffic.TrafficHistory.LastResults;
import io.mailraft.runtime.health.Problem;
import io.mailraft.runtime.health.Problem.Field;
import io.mailraft.runtime.health.Problem.Kind;
import io.mailraft.runtime.shell.ShellCommand;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds deferred mail that the results of the last hour do not explain. Late retries are hours
 * apart, and a failed lookup has no host.
 */
final class DeferralProblems {
  private static final int NAMED_HOSTS_MAX = 3;

  private record ZoneHost(String zone, String host) {}

  /**
   * Deferred deliveries of a zone with the same category.
   *
   * @param name their host or domain
   */
  private record Deferrals(String zone, String name, Refusals part) {
    boolean isOfDns() {
      return SmtpReply.find(part.reply()).filter(NoAnswer::isOfDns).isPresent();
    }

    /** Returns the problem, in which a field has the host or domain. */
    Problem problem(Field field, String format, String check) {
      Problem problem =
          new RefusalScope(part).problem(format.formatted(zone, name), zone).with(field, name);
      return problem
          .withCause(ReplyCategories.name(part.category()).replace('_', ' ') + ": " + part.reply())
          .withRemedy(check + "; " + RefusalScope.command("retry", problem) + " tries the mail now")
          .withDeliveries(part.count());
    }
  }

  private DeferralProblems() {}

  static void find(
      QueueAdministration queue, List<SiteView> views, QueueTally tally, ProblemSearch search) {
    Set<ZoneHost> listed =
        search.found().stream()
            .map(each -> new ZoneHost(each.get(Field.ZONE), each.get(Field.RECEIVER)))
            .collect(Collectors.toSet());
    Set<ZoneHost> judged =
        views.stream()
            .filter(view ->
                view.hasResults() || listed.contains(new ZoneHost(view.zone(), view.name())))
            .flatMap(view -> view.hosts().stream().map(host -> new ZoneHost(view.zone(), host)))
            .collect(Collectors.toSet());
    Stream<Problem> ofHosts =
        deferrals(tally, By.RECEIVER)
            .filter(mail -> !mail.name().isEmpty() && !mail.isOfDns())
            .filter(mail -> !PrivateNetworkReply.matches(mail.part().reply()))
            .filter(mail -> !judged.contains(new ZoneHost(mail.zone(), mail.name())))
            .filter(mail -> !hasAcceptedLast(queue, mail.zone(), mail.name()))
            .map(DeferralProblems::lateRetry);
    Stream<Problem> ofDomains =
        deferrals(tally, By.DOMAIN)
            .filter(mail -> mail.isOfDns() && !NodeProblems.allHave(queue, FaultCause.NO_DNS))
            .map(DeferralProblems::failedLookup);
    search.addFirst("hosts with deferred mail", ofHosts);
    search.addFirst("domains with failed lookups", ofDomains);
    findPrivateNetworks(tally, search);
    findUnsigned(tally.total("", Optional.empty()), search);
  }

  /** Returns the hosts or domains with several deferrals that are not individual, most first. */
  private static Stream<Deferrals> deferrals(QueueTally tally, By by) {
    Optional<State> deferred = Optional.of(State.DEFERRED);
    List<Deferrals> found = new ArrayList<>();
    for (String zone : tally.groups(By.ZONE, "", deferred).keySet()) {
      tally
          .groups(by, zone, deferred)
          .forEach((name, group) ->
              group
                  .deferrals()
                  .filter(part -> part.count() >= ReceiverProblems.REFUSED_MIN)
                  .filter(part -> !TrafficHistory.isIndividual(part.category()))
                  .max(Comparator.comparingLong(Refusals::count))
                  .ifPresent(part -> found.add(new Deferrals(zone, name, part))));
    }
    return found.stream()
        .sorted(Comparator.comparingLong((Deferrals mail) -> mail.part().count()).reversed());
  }

  /** Returns false if the results are not known any more, as after a restart. */
  private static boolean hasAcceptedLast(QueueAdministration queue, String zone, String host) {
    LastResults last = queue.traffic().lastResults(zone, Set.of(host));
    return last.delivered() > 0 && last.delivered() >= last.refused();
  }

  private static Problem lateRetry(Deferrals mail) {
    String format = "Mail of zone %s waits for its next attempt at %s";
    return mail.problem(Field.RECEIVER, format, "solve the cause with the receiver");
  }

  private static Problem failedLookup(Deferrals mail) {
    String format = "Mail of zone %s to %s waits, because a DNS lookup failed";
    String probe = ShellCommand.inQuotes("mailraft probe %s", "postmaster@" + mail.name());
    return mail.problem(Field.DOMAIN, format, "repeat the lookup with " + probe);
  }

  /** Adds the hosts in unlisted networks even for one delivery, because no retry can succeed. */
  private static void findPrivateNetworks(QueueTally tally, ProblemSearch search) {
    Map<String, Long> waitingByHost = new TreeMap<>();
    tally
        .groups(By.RECEIVER, "", Optional.of(State.DEFERRED))
        .forEach((host, group) ->
            Arrays.stream(ReplyCategory.values())
                .filter(category -> PrivateNetworkReply.matches(group.reply(category)))
                .forEach(
                    category -> waitingByHost.merge(host, group.refused(category), Long::sum)));
    if (waitingByHost.isEmpty()) {
      return;
    }
    String hosts =
        waitingByHost.keySet().stream().limit(NAMED_HOSTS_MAX).collect(Collectors.joining(", "));
    int more = waitingByHost.size() - NAMED_HOSTS_MAX;
    String text = "Mail waits for hosts in private networks: " + hosts;
    search.add(
        Problem.warning(Kind.PRIVATE_NETWORK, text + (more > 0 ? " and " + more + " more" : ""))
            .withCause("at the last attempt, their addresses were not in delivery.allowedNetworks")
            .withRemedy(
                "if the hosts are yours, add their networks to delivery.allowedNetworks in"
                    + " mailraft.yaml, restart one node at a time, and run \"mailraft message retry --category routing_dns --reason TEXT\"."
                    + " The log has the addresses (host refused). Otherwise, cancel the mail, or let it expire")
            .withDeliveries(waitingByHost.values().stream().mapToLong(Long::longValue).sum()));
  }

  private static void findUnsigned(QueueTally.Group all, ProblemSearch search) {
    long waiting = all.refused(ReplyCategory.SIGNING_FAILED);
    if (waiting > 0) {
      search.add(
          Problem.warning(Kind.SIGNING_FAILED, "Mail waits because a node cannot use a DKIM key")
              .withCause(all.reply(ReplyCategory.SIGNING_FAILED))
              .withRemedy(
                  "solve the cause; then \"mailraft message retry --category signing_failed --reason TEXT\" sends the mail at once")
              .withDeliveries(waiting));
    }
  }
}
