package io.mailraft.admin.problem;

import io.mailraft.admin.call.ActionMessages;
import io.mailraft.admin.call.NodeQuestions;
import io.mailraft.admin.check.DomainMonitor;
import io.mailraft.admin.diagnose.WaitingReasons;
import io.mailraft.admin.traffic.SiteList;
import io.mailraft.admin.traffic.SiteView;
import io.mailraft.api.actions.StoredSenderAction;
import io.mailraft.api.admin.AutomaticAction;
import io.mailraft.api.admin.ListProblemsResponse;
import io.mailraft.api.admin.Problem;
import io.mailraft.api.admin.Selection;
import io.mailraft.api.backup.BackupHeader;
import io.mailraft.api.backup.StoredRestore;
import io.mailraft.api.link.Fault;
import io.mailraft.api.log.ReplyCategory;
import io.mailraft.api.stored.StoredWebhook;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.receiver.AutomationRule;
import io.mailraft.config.receiver.Outage;
import io.mailraft.config.receiver.ReceiverAction;
import io.mailraft.config.value.SitePattern;
import io.mailraft.config.zone.WarmUp;
import io.mailraft.config.zone.WarmUpKey;
import io.mailraft.config.zone.ZonePool;
import io.mailraft.delivery.reach.NoAnswer;
import io.mailraft.delivery.route.PrivateNetworkReply;
import io.mailraft.feedback.webhook.WebhookControl;
import io.mailraft.feedback.webhook.WebhookResponse;
import io.mailraft.mail.smtp.SmtpReply;
import io.mailraft.queue.QueueAdministration;
import io.mailraft.queue.control.NodeAssignment;
import io.mailraft.queue.control.NodeRecord;
import io.mailraft.queue.control.Suspension;
import io.mailraft.queue.control.SuspensionTarget;
import io.mailraft.queue.grants.SlotSpacing;
import io.mailraft.queue.health.FaultCause;
import io.mailraft.queue.model.GroupState;
import io.mailraft.queue.model.ReplyCategories;
import io.mailraft.queue.operation.Suspensions;
import io.mailraft.queue.query.MessageQuery.State;
import io.mailraft.queue.raft.FailedRecordException;
import io.mailraft.queue.raft.member.Member;
import io.mailraft.queue.selection.QueueTally;
import io.mailraft.queue.selection.QueueTally.By;
import io.mailraft.queue.selection.QueueTally.Refusals;
import io.mailraft.queue.shard.row.DeliveryCounts;
import io.mailraft.queue.traffic.TrafficHistory;
import io.mailraft.queue.traffic.TrafficHistory.LastResults;
import io.mailraft.runtime.flow.Sender;
import io.mailraft.runtime.shell.ShellCommand;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Finds what prevents or delays mail now. */
public final class ProblemFinder {
  private static final String CRITICAL = "critical";
  private static final String WARNING = "warning";
  private static final String INFO = "info";
  private static final List<String> SEVERITIES = List.of(CRITICAL, WARNING, INFO);

  /**
   * Kinds that endanger all mail, the most harmful first. They precede the others, which concern
   * single receivers.
   */
  private static final List<String> HARMFUL =
      List.of(
          "no-majority",
          "shard-out",
          "election",
          "node-down",
          "node-sick",
          "node-not-ready",
          "zone-unserved",
          "suspended",
          "standstill",
          "bounce-rate",
          "complaint-rate",
          "source-blocked",
          "harmful-sender",
          "signing-failed");

  /** Faults with which a node accepts or delivers no mail at all. */
  private static final Set<FaultCause> STOPPING_FAULTS =
      Set.of(FaultCause.DISK_FULL, FaultCause.DISK_HUNG, FaultCause.STALLED, FaultCause.NO_DNS);

  /** Maximum number of sites and of failed domains. The most important ones are listed. */
  private static final int LISTED_MAX = 50;

  private static final Duration HOUR = Duration.ofHours(1);

  /** Number of refused deliveries from which a site is listed. */
  private static final int REFUSED_MIN = 5;

  /** Time after which a site is listed only if mail waits for it. */
  private static final Duration RECENT = Duration.ofMinutes(10);

  /** The counts are those of the last scan, which the next call renews. */
  private static final Duration COUNT_TIMEOUT = Duration.ofMillis(100);

  /** Further wait if there is no recent scan, because only a scan shows some problems. */
  private static final Duration FIRST_COUNT_TIMEOUT = Duration.ofSeconds(2);

  /** A node that is only busy can need more than a second. */
  private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(4);

  private final QueueAdministration queue;
  private final Standstills standstills;
  private final FlowVerdict verdict;
  private final NodeQuestions nodes;
  private final SiteList sites;
  private final WebhookControl webhooks;
  private final DomainMonitor domains;
  private final Function<NodeQuestions.Answers, List<Problem>> health;
  private final InstantSource clock;

  /**
   * @param health returns the findings of the health checks of all nodes, and the notices
   * @param clock wall clock, because the results have times of the log
   */
  public ProblemFinder(
      QueueAdministration queue,
      WebhookControl webhooks,
      DomainMonitor domains,
      Function<NodeQuestions.Answers, List<Problem>> health,
      InstantSource clock) {
    this.queue = queue;
    WaitingReasons reasons = new WaitingReasons(queue);
    this.standstills = new Standstills(queue, reasons);
    this.verdict = new FlowVerdict(queue, reasons, clock);
    this.nodes = new NodeQuestions(queue);
    this.sites = new SiteList(queue, nodes, clock);
    this.webhooks = webhooks;
    this.domains = domains;
    this.health = health;
    this.clock = clock;
  }

  /** Returns the problems, the most harmful ones first. */
  public ListProblemsResponse find() throws InterruptedException {
    NodeQuestions.Answers answers = nodes.sites("", ANSWER_TIMEOUT);
    SearchGaps gaps = new SearchGaps();
    Optional<QueueTally> recent = tally();
    // A monitor that asks rarely gets the result of the scan that its last question has started.
    Optional<QueueTally> tally = recent.or(queue.scans()::previous);
    if (recent.isEmpty()) {
      gaps.addRunningScan(tally, queue.scans().nowMillis());
    }
    recent.ifPresent(gaps::addMissingShards);
    List<Problem> problems = new ArrayList<>();
    addGroups(problems);
    if (queue.cluster().isRestoring()) {
      // All other findings would be those of a part of the data.
      problems.add(restore());
      return ListProblemsResponse.newBuilder()
          .addAllProblems(problems)
          .setFlow(verdict.of(problems, tally))
          .build();
    }
    addNodes(answers, problems);
    addZones(problems);
    List<SiteView> views = sites.views(answers, "", HOUR);
    addSites(views, tally, problems, gaps);
    tally.ifPresent(counted -> addDeferred(views, counted, problems, gaps));
    queue.assignment().ifPresent(current -> addWarmUps(current.settings(), views, problems, gaps));
    tally.flatMap(PrivateNetworkProblem::find).ifPresent(problems::add);
    tally.flatMap(ProblemFinder::unsigned).ifPresent(problems::add);
    addActions(problems);
    problems.addAll(RateProblems.find(queue, clock.instant()));
    addSenders(tally, problems, gaps);
    addSuspensions(tally, problems);
    tally.ifPresent(counted -> problems.addAll(standstills.find(counted, problems, gaps)));
    addDomains(problems, gaps);
    addWebhooks(problems);
    problems.addAll(health.apply(answers));
    problems.addAll(gaps.problems());
    problems.sort(
        Comparator.comparingInt((Problem problem) -> SEVERITIES.indexOf(problem.getSeverity()))
            .thenComparingInt(problem ->
                HARMFUL.contains(problem.getKind())
                    ? HARMFUL.indexOf(problem.getKind())
                    : HARMFUL.size())
            .thenComparing(Comparator.comparingLong(Problem::getDeliveries).reversed()));
    return ListProblemsResponse.newBuilder()
        .setIncomplete(!gaps.problems().isEmpty() || !answers.missing().isEmpty())
        .setCounting(recent.isEmpty())
        .addAllMissingNodes(answers.missing())
        .addAllProblems(problems)
        .setFlow(verdict.of(problems, tally))
        .build();
  }

  private Optional<QueueTally> tally() throws InterruptedException {
    Selection all = Selection.getDefaultInstance();
    Optional<QueueTally> recent = queue.scans().tally(all, COUNT_TIMEOUT);
    return recent.isPresent() ? recent : queue.scans().tally(all, FIRST_COUNT_TIMEOUT);
  }

  private static Problem.Builder problem(
      String severity, String kind, String text, String cause, String remedy) {
    return Problem.newBuilder()
        .setSeverity(severity)
        .setKind(kind)
        .setText(text)
        .setCause(cause)
        .setRemedy(remedy);
  }

  private void addGroups(List<Problem> problems) {
    List<GroupState> groups = queue.groups();
    List<String> leaderless =
        groups.stream().filter(group -> group.leader().isEmpty()).map(GroupState::name).toList();
    List<String> unreachable = queue.health().unreachableNodes();
    if (groups.getFirst().leader().isPresent() && leaderless.size() < groups.size() - 1) {
      queue
          .health()
          .shardsOut()
          .forEach(shard ->
              problems.add(
                  stoppedShard(shard, WARNING).orElseGet(() -> shardOut(shard, unreachable))));
    } else if (leaderless.stream().allMatch(group -> stoppedShard(group, CRITICAL).isPresent())) {
      leaderless.forEach(shard -> stoppedShard(shard, CRITICAL).ifPresent(problems::add));
    } else if (queue.health().expectsLeaders()) {
      problems.add(
          problem(
                  WARNING,
                  "election",
                  "Mail waits while the nodes elect a leader",
                  "usually, a node has just started or stopped",
                  "wait a few seconds")
              .build());
    } else {
      problems.add(
          problem(
                  CRITICAL,
                  "no-majority",
                  "The nodes have no majority, so no mail is accepted",
                  unreachable.isEmpty()
                      ? "the nodes have not elected a leader"
                      : "not reachable: " + String.join(", ", unreachable),
                  "start the missing nodes; a majority must be running"
                      + (groups.getFirst().leader().isEmpty()
                          ? ". If a majority is lost permanently, stop a remaining node and run \"mailraft node recover\" there"
                          : ". If the disks of a shard are lost, run \"mailraft shard recover SHARD\""))
              .build());
    }
  }

  private Problem restore() {
    BackupHeader backup =
        queue
            .restorer()
            .restore()
            .map(StoredRestore::getBackup)
            .orElseGet(BackupHeader::getDefaultInstance);
    return problem(
            CRITICAL,
            "restore",
            "A restore is incomplete, so no mail is accepted or delivered",
            "it runs or was interrupted; its backup is of "
                + Instant.ofEpochMilli(backup.getCreatedMillis()).truncatedTo(ChronoUnit.SECONDS),
            "wait for \"mailraft restore FILE\", or repeat it with the same file")
        .build();
  }

  private Problem shardOut(String shard, List<String> unreachable) {
    List<String> replicas = queue.members().replicas(shard);
    List<String> missing = replicas.stream().filter(unreachable::contains).toList();
    return problem(
            WARNING,
            "shard-out",
            "A part of the queue waits, because most of its nodes are missing; the other parts accept and deliver mail",
            "this part is stored on "
                + String.join(", ", replicas)
                + (missing.isEmpty() ? "" : "; not reachable: " + String.join(", ", missing)),
            "start the missing nodes; if their disks are lost, run "
                + ShellCommand.inQuotes("mailraft shard recover %s", shard))
        .build();
  }

  private Optional<Problem> stoppedShard(String shard, String severity) {
    return queue.health().reports().failedRecords(shard).values().stream()
        .findFirst()
        .map(record ->
            problem(
                    severity,
                    "shard-out",
                    "Mail waits because of an internal error",
                    FailedRecordException.describe(record),
                    ShellCommand.inQuotes("mailraft shard skip-record %s", shard)
                        + " shows the error, and what a skip would lose")
                .build());
  }

  private static boolean isOfLeaders(Problem problem) {
    return problem.getKind().equals("no-majority") || problem.getKind().equals("election");
  }

  private void addNodes(NodeQuestions.Answers answers, List<Problem> problems) {
    boolean known = queue.groups().getFirst().leader().isPresent();
    Set<String> live =
        queue.cluster().nodes().values().stream()
            .filter(NodeRecord::live)
            .map(NodeRecord::name)
            .collect(Collectors.toSet());
    for (Member member : queue.members().present()) {
      String node = member.name();
      List<Fault> faults = queue.health().reports().faults(node);
      if (!faults.isEmpty()) {
        faults.forEach(fault -> problems.add(sick(node, fault)));
      } else if (known && !live.contains(node)) {
        problems.add(
            problem(
                    WARNING,
                    "node-down",
                    "Node " + node + " is down",
                    "it has stopped answering the other nodes",
                    "start it; if it has lost its data, its log names the command that repairs it")
                .setNode(node)
                .build());
      } else if (answers.missing().contains(node)) {
        problems.add(
            problem(
                    WARNING,
                    "node-not-ready",
                    "Node " + node + " does not answer",
                    "no answer within " + ANSWER_TIMEOUT.toSeconds() + " s",
                    "check the node and its network")
                .setNode(node)
                .build());
      }
    }
    answers
        .sites()
        .forEach((node, answer) -> {
          String reason = answer.getNotReady();
          if (!reason.isEmpty()
              && queue.health().reports().faults(node).isEmpty()
              && problems.stream().noneMatch(ProblemFinder::isOfLeaders)) {
            problems.add(
                problem(
                        WARNING,
                        "node-not-ready",
                        "Node " + node + " is not ready",
                        reason,
                        "wait; if it lasts, see the log of the node")
                    .setNode(node)
                    .build());
          }
        });
  }

  /** Returns the problem of a sick node. It is critical if the fault stops mail on all nodes. */
  private Problem sick(String node, Fault fault) {
    boolean stopsMail =
        STOPPING_FAULTS.stream()
            .filter(cause -> cause.label().equals(fault.getCause()))
            .anyMatch(this::allHave);
    return problem(
            stopsMail ? CRITICAL : WARNING,
            "node-sick",
            "Node " + node + " is sick: " + fault.getCause(),
            fault.getDetail(),
            fault.getRemedy())
        .setSinceMillis(fault.getSinceMillis())
        .setNode(node)
        .build();
  }

  private boolean allHave(FaultCause cause) {
    return queue.members().present().stream()
        .allMatch(member -> queue.health().reports().has(member.name(), cause));
  }

  private void addZones(List<Problem> problems) {
    Map<String, DeliveryCounts> counts = queue.zones();
    Optional<NodeAssignment> assignment = queue.assignment();
    Map<String, Set<String>> suspended =
        assignment
            .map(current -> current.assignments().zonesWithSuspendedSources())
            .orElse(Map.of());
    assignment
        .map(NodeAssignment::unservedZones)
        .orElse(Set.of())
        .forEach(zone ->
            problems.add(
                unserved(zone, suspended.getOrDefault(zone, Set.of()))
                    .setZone(zone)
                    .setDeliveries(counts.getOrDefault(zone, DeliveryCounts.ZERO).total())
                    .build()));
  }

  private static Problem.Builder unserved(String zone, Set<String> suspendedSources) {
    if (suspendedSources.isEmpty()) {
      return problem(
          WARNING,
          "zone-unserved",
          "No live node can send mail of zone " + zone,
          "the nodes with the addresses of its pool are down, or no node has them",
          "start these nodes, or change the pool with \"mailraft config apply\"");
    }
    return problem(
        WARNING,
        "zone-unserved",
        "No source can send mail of zone " + zone,
        "suspended source " + String.join(", ", suspendedSources),
        ShellCommand.of(
            "mailraft resume --source %s --reason TEXT", suspendedSources.iterator().next()));
  }

  /**
   * A site that refuses mail.
   *
   * @param waiting open deliveries whose last attempt was refused there
   */
  private record RefusingSite(SiteView view, LastResults last, long waiting) {}

  private void addSites(
      List<SiteView> views, Optional<QueueTally> tally, List<Problem> problems, SearchGaps gaps) {
    long recentMillis = clock.millis() - RECENT.toMillis();
    Stream<RefusingSite> refusing =
        views.stream()
            .map(view ->
                new RefusingSite(
                    view,
                    queue.traffic().lastResults(view.zone(), view.hosts()),
                    view.hosts().stream()
                        .mapToLong(host -> count(tally, By.RECEIVER, view.zone(), host))
                        .sum()))
            .filter(site -> site.last().refused() >= REFUSED_MIN)
            .filter(site -> !PrivateNetworkReply.matches(site.view().lastRefusal()))
            .filter(site -> site.last().refused() > site.last().delivered())
            .filter(site -> site.last().lastMillis() >= recentMillis || site.waiting() > 0)
            .sorted(
                Comparator.comparingLong((RefusingSite site) -> site.last().refused()).reversed());
    gaps.first(LISTED_MAX, "receivers", refusing)
        .forEach(site -> problems.add(refusal(site, tally)));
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
    Problem.Builder problem =
        scope
            .addTo(
                problem(
                    WARNING,
                    "receiver-refuses",
                    "%s %s %s%s: %d of the last %d deliveries failed"
                        .formatted(
                            view.name(),
                            isSilent ? "cannot be reached for" : "refuses",
                            scope.describe(view.zone()),
                            source.isEmpty() ? "" : " from " + source,
                            last.refused(),
                            last.refused() + last.delivered()),
                    frequent.map(ReplyCategories::name).orElse("").replace('_', ' ')
                        + ": "
                        + view.lastRefusal(),
                    ""))
            .setSinceMillis(last.sinceMillis())
            .setZone(view.zone())
            .setReceiver(view.name())
            .setSource(source)
            .setDeliveries(site.waiting());
    String check =
        isSilent
            ? "check whether the receiver is down, or a firewall blocks this cluster"
            : "see the conversation with "
                + ShellCommand.inQuotes("mailraft trace %s", view.name());
    String change =
        source.isEmpty()
            ? "keep only this mail back with " + RefusalScope.command("hold", problem)
            : "use other addresses for this mail with " + RefusalScope.command("move", problem);
    return problem.setRemedy(check + "; " + change).build();
  }

  /**
   * Adds deferred mail that the results of the last hour do not explain. Late retries are hours
   * apart, and a failed lookup has no host.
   */
  private void addDeferred(
      List<SiteView> views, QueueTally tally, List<Problem> problems, SearchGaps gaps) {
    Set<ZoneHost> judged =
        views.stream()
            .filter(view -> view.hasResults() || isListed(view, problems))
            .flatMap(view -> view.hosts().stream().map(host -> new ZoneHost(view.zone(), host)))
            .collect(Collectors.toSet());
    Stream<Problem> ofHosts =
        deferrals(tally, By.RECEIVER)
            .filter(mail -> !mail.name().isEmpty() && !mail.isOfDns())
            .filter(mail -> !PrivateNetworkReply.matches(mail.part().reply()))
            .filter(mail -> !judged.contains(new ZoneHost(mail.zone(), mail.name())))
            .filter(mail -> !hasAcceptedLast(mail.zone(), mail.name()))
            .map(ProblemFinder::lateRetry);
    Stream<Problem> ofDomains =
        deferrals(tally, By.DOMAIN)
            .filter(mail -> mail.isOfDns() && !allHave(FaultCause.NO_DNS))
            .map(ProblemFinder::failedLookup);
    problems.addAll(gaps.first(LISTED_MAX, "hosts with deferred mail", ofHosts));
    problems.addAll(gaps.first(LISTED_MAX, "domains with failed lookups", ofDomains));
  }

  private static boolean isListed(SiteView view, List<Problem> problems) {
    return problems.stream()
        .anyMatch(problem ->
            problem.getZone().equals(view.zone()) && problem.getReceiver().equals(view.name()));
  }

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

    /** Completes a problem that has its host or domain. */
    Problem problem(Problem.Builder problem, String text, String check) {
      new RefusalScope(part).addTo(problem).setZone(zone);
      return problem
          .setSeverity(WARNING)
          .setKind("receiver-refuses")
          .setText(text)
          .setCause(ReplyCategories.name(part.category()).replace('_', ' ') + ": " + part.reply())
          .setRemedy(check + "; " + RefusalScope.command("retry", problem) + " tries the mail now")
          .setDeliveries(part.count())
          .build();
    }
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
                  .filter(part -> part.count() >= REFUSED_MIN)
                  .filter(part -> !TrafficHistory.isIndividual(part.category()))
                  .max(Comparator.comparingLong(Refusals::count))
                  .ifPresent(part -> found.add(new Deferrals(zone, name, part))));
    }
    return found.stream()
        .sorted(Comparator.comparingLong((Deferrals mail) -> mail.part().count()).reversed());
  }

  /** Returns false if the results are not known any more, as after a restart. */
  private boolean hasAcceptedLast(String zone, String host) {
    LastResults last = queue.traffic().lastResults(zone, Set.of(host));
    return last.delivered() > 0 && last.delivered() >= last.refused();
  }

  private static Problem lateRetry(Deferrals mail) {
    return mail.problem(
        Problem.newBuilder().setReceiver(mail.name()),
        "Mail of zone %s waits for its next attempt at %s".formatted(mail.zone(), mail.name()),
        "solve the cause with the receiver");
  }

  private static Problem failedLookup(Deferrals mail) {
    return mail.problem(
        Problem.newBuilder().setDomain(mail.name()),
        "Mail of zone %s to %s waits, because a DNS lookup failed"
            .formatted(mail.zone(), mail.name()),
        "repeat the lookup with "
            + ShellCommand.inQuotes("mailraft probe %s", "postmaster@" + mail.name()));
  }

  /** Returns the problem that mail waits because a node cannot sign it. */
  private static Optional<Problem> unsigned(QueueTally tally) {
    QueueTally.Group all = tally.total("", Optional.empty());
    long waiting = all.refused(ReplyCategory.SIGNING_FAILED);
    return waiting == 0
        ? Optional.empty()
        : Optional.of(
            problem(
                    WARNING,
                    "signing-failed",
                    "Mail waits because a node cannot use a DKIM key",
                    all.reply(ReplyCategory.SIGNING_FAILED),
                    "solve the cause; then \"mailraft message retry --category signing_failed --reason"
                        + " TEXT\" sends the mail at once")
                .setDeliveries(waiting)
                .build());
  }

  /** Returns the number of open deliveries; 0 if they are not counted yet. */
  private static long count(Optional<QueueTally> tally, By by, String zone, String name) {
    return tally
        .map(counted -> counted.groups(by, zone, Optional.empty()).get(name))
        .map(QueueTally.Group::count)
        .orElse(0L);
  }

  /** Adds the zones whose mail waits for the next day, once for each receiver of a warm-up. */
  private void addWarmUps(
      ClusterDocumentSettings settings,
      List<SiteView> views,
      List<Problem> problems,
      SearchGaps gaps) {
    if (settings.warmUps().isEmpty()) {
      return;
    }
    record Waiting(String zone, String receiver) {}
    Stream<Problem> usedUp =
        views.stream()
            .filter(view -> view.waiting() > 0 && settings.zones().containsKey(view.zone()))
            .flatMap(view ->
                view.hosts().stream()
                    .limit(1)
                    .map(host ->
                        new Waiting(view.zone(), settings.warmUpReceiver(view.zone(), host))))
            .distinct()
            .flatMap(
                waiting -> warmUpUsedUp(settings, waiting.zone(), waiting.receiver()).stream());
    problems.addAll(gaps.first(LISTED_MAX, "warm-ups", usedUp));
  }

  /** Returns a problem if no source of the zone takes its waiting mail today. */
  private Optional<Problem> warmUpUsedUp(
      ClusterDocumentSettings settings, String zone, String receiver) {
    ZonePool pool = Objects.requireNonNull(settings.zones().get(zone)).pool();
    if (pool.sources().isEmpty()
        || !pool.sources().stream()
            .allMatch(source -> isUsedUp(new WarmUpKey(source.id(), receiver)))) {
      return Optional.empty();
    }
    return Optional.of(
        problem(
                WARNING,
                "warm-up",
                "Mail of zone %s to %s waits for a warm-up"
                    .formatted(zone, receiver.equals(WarmUp.OTHER) ? "small receivers" : receiver),
                "no source of the pool has sends left today (UTC)",
                "add a warm source to the pool, or "
                    + (pool.overflow().isPresent()
                        ? "move the mail, because the overflow takes none from an account's own zone"
                        : "set warmup.overflow")
                    + "; \"mailraft warmup list\" shows the limits")
            .setZone(zone)
            .build());
  }

  private boolean isUsedUp(WarmUpKey key) {
    long used =
        queue.control().slots().next(SlotSpacing.dated(key.counter(), clock.instant())).orElse(0);
    return queue
        .warmUps()
        .status(key)
        .filter(status -> !status.getState().equals("complete") && used >= status.getLimit())
        .isPresent();
  }

  private void addActions(List<Problem> problems) {
    for (ReceiverAction action : queue.actions().active()) {
      if (action.rule().when() == Outage.UNSERVED) {
        problems.add(
            problem(
                    INFO,
                    "automatic-action",
                    "Mail of zone %s continues in zone %s"
                        .formatted(action.zone(), action.rule().zone().orElseThrow()),
                    action.reply(),
                    "the action ends when a node serves the zone; "
                        + ShellCommand.inQuotes(
                            "mailraft suspend --zone %s --reason TEXT", action.zone())
                        + " lets the mail wait")
                .setSinceMillis(action.sinceMillis())
                .setZone(action.zone())
                .build());
        continue;
      }
      AutomaticAction shown = ActionMessages.of(action);
      boolean paused = action.rule().action() == AutomationRule.Action.PAUSE_SOURCE;
      String target =
          (paused ? "source " + action.source() : "mail")
              + action.sender().map(sender -> " from " + sender.describe()).orElse("");
      String receiver = action.domain().map(domain -> domain + " at ").orElse("") + action.site();
      problems.add(
          problem(
                  paused ? WARNING : INFO,
                  paused ? "source-blocked" : "automatic-action",
                  switch (action.rule().action()) {
                    case PAUSE_SOURCE ->
                        receiver
                            + " blocks the "
                            + target
                            + ", which is paused for this "
                            + (action.domain().isPresent() ? "domain" : "receiver");
                    case SLOW_DOWN -> "The " + target + " to " + receiver + " is sent more slowly";
                    case CHANGE_ZONE ->
                        "The "
                            + target
                            + " to "
                            + receiver
                            + " continues in zone "
                            + action.rule().zone().orElseThrow();
                    case SUSPEND -> "The " + target + " to " + receiver + " is paused";
                    case ALERT, NOTHING -> receiver + " has refused mail repeatedly";
                  },
                  action.reply(),
                  "solve the cause with the receiver; then "
                      + howToEnd(shown)
                      + (shown.getEndsByTest() ? "; so does the next test" : ""))
              .setAction(shown.getAction())
              .setActionId(shown.getId())
              .setSinceMillis(action.sinceMillis())
              .setZone(action.zone())
              .setReceiver(action.site())
              .setSource(action.source())
              .setDomain(action.domain().orElse(""))
              .setSenderDomain(action.sender().map(Sender::domain).orElse(""))
              .build());
    }
  }

  private void addSenders(Optional<QueueTally> tally, List<Problem> problems, SearchGaps gaps) {
    for (StoredSenderAction action :
        gaps.first(LISTED_MAX, "harmful senders", queue.senderActions().active().stream())) {
      AutomaticAction shown = ActionMessages.of(action);
      String account = shown.getAccount();
      String finding =
          switch (action.getTrigger()) {
            case "volume" -> " sends far more than usual";
            case "complaints" -> " causes too many complaints";
            default -> " causes too many bounces";
          };
      String consequence =
          switch (action.getAction()) {
            case "lower_priority" -> "; its mail has the priority low";
            case "change_zone" -> "; its mail continues in zone " + action.getZone();
            case "suspend" -> "; it was suspended";
            default -> "";
          };
      problems.add(
          problem(
                  WARNING,
                  "harmful-sender",
                  "Account " + account + finding + consequence,
                  action.getReason(),
                  "see "
                      + ShellCommand.inQuotes("mailraft stats --account %s --by receiver", account)
                      + "; "
                      + howToEnd(shown))
              .setAction(shown.getAction())
              .setActionId(shown.getId())
              .setSinceMillis(action.getSinceMillis())
              .setAccount(account)
              .setDeliveries(
                  shown.getAction().equals("suspend") ? count(tally, By.ACCOUNT, "", account) : 0)
              .build());
    }
  }

  private static String howToEnd(AutomaticAction action) {
    boolean ofAccount = !action.getAccount().isEmpty();
    String target = ofAccount ? action.getAccount() : action.getReceiver();
    if (ofAccount && action.getAction().equals("suspend")) {
      return ShellCommand.inQuotes("mailraft resume --account %s --reason TEXT", target)
          + " lets the account send again";
    }
    String options = (ofAccount ? "--account" : "--receiver") + " %s --id %s --reason TEXT";
    return action.getAction().equals("alert")
        ? ShellCommand.inQuotes("mailraft action dismiss " + options, target, action.getId())
            + " dismisses the alert"
        : ShellCommand.inQuotes("mailraft action end " + options, target, action.getId())
            + " ends the action early";
  }

  private void addSuspensions(Optional<QueueTally> tally, List<Problem> problems)
      throws InterruptedException {
    Map<String, DeliveryCounts> zones = queue.zones();
    // Mail to a suspended receiver has no attempts, so only this count knows its receiver.
    Optional<QueueTally> byReceiver =
        queue.cluster().targets().active(SuspensionTarget.Kind.RECEIVER).isEmpty()
            ? Optional.empty()
            : queue.scans().tallyByReceiver(Selection.getDefaultInstance(), COUNT_TIMEOUT);
    queue
        .suspensions()
        .active()
        .forEach((target, suspension) -> {
          if (isListed(target, suspension, problems)) {
            return;
          }
          long waiting =
              switch (target.kind()) {
                case ZONE -> zones.getOrDefault(target.name(), DeliveryCounts.ZERO).total();
                case DOMAIN -> queue.browser().domain(target.name()).total();
                case RECEIVER -> countAt(byReceiver.or(() -> tally), target.name());
                case SOURCE -> count(tally, By.SOURCE, "", target.name());
                case ACCOUNT -> count(tally, By.ACCOUNT, "", target.name());
              };
          problems.add(suspension(target, suspension, waiting));
        });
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
                problem.getAccount().equals(target.name())
                    && problem.getAction().equals("suspend"));
  }

  private static Problem suspension(SuspensionTarget target, Suspension suspension, long waiting) {
    String kind = target.kind().text();
    Problem.Builder problem =
        problem(
                waiting > 0 ? WARNING : INFO,
                "suspended",
                "Delivery is suspended for " + target,
                "by " + suspension.author() + ": " + suspension.reason(),
                ShellCommand.of("mailraft resume --" + kind + " %s --reason TEXT", target.name()))
            .setSinceMillis(suspension.stampMillis())
            .setDeliveries(waiting);
    return switch (target.kind()) {
      case ZONE -> problem.setZone(target.name()).build();
      case DOMAIN -> problem.setDomain(target.name()).build();
      case RECEIVER -> problem.setReceiver(target.name()).build();
      case SOURCE -> problem.setSource(target.name()).build();
      case ACCOUNT -> problem.setAccount(target.name()).build();
    };
  }

  private void addDomains(List<Problem> problems, SearchGaps gaps) {
    for (String domain :
        gaps.first(LISTED_MAX, "sender domains", domains.failed(LISTED_MAX + 1).stream())) {
      problems.add(
          problem(
                  WARNING,
                  "domain-check",
                  "Sender domain " + domain + " has failed its daily check",
                  "SPF, DKIM, DMARC or reverse DNS does not fit the mail of this cluster",
                  ShellCommand.of("mailraft domain check %s", domain))
              .setDomain(domain)
              .build());
    }
  }

  private void addWebhooks(List<Problem> problems) {
    for (WebhookControl.Status status : webhooks.list()) {
      StoredWebhook state = status.state();
      String name = status.endpoint().name();
      if (status.disabled() || state.getFailures() > 0) {
        problems.add(
            problem(
                    WARNING,
                    "webhook",
                    "Webhook " + name + (status.disabled() ? " is disabled" : " fails"),
                    status.disabled()
                        ? "its URL has answered 410"
                        : WebhookResponse.withoutAnswer(state.getError()),
                    "correct the application, then run "
                        + ShellCommand.inQuotes("mailraft webhook retry %s", name))
                .setSinceMillis(state.getFailingSinceMillis())
                .build());
      }
    }
  }
}
