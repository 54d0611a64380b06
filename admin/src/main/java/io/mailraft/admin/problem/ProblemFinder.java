package io.mailraft.admin.problem;

import com.google.common.collect.Comparators;
import io.mailraft.admin.call.NodeQuestions;
import io.mailraft.admin.call.ProblemMessages;
import io.mailraft.admin.diagnose.WaitingReasons;
import io.mailraft.admin.domain.check.DomainMonitor;
import io.mailraft.admin.traffic.SiteList;
import io.mailraft.admin.traffic.SiteView;
import io.mailraft.api.admin.ListProblemsResponse;
import io.mailraft.api.stored.StoredWebhook;
import io.mailraft.events.webhook.WebhookControl;
import io.mailraft.events.webhook.WebhookResponse;
import io.mailraft.queue.QueueAdministration;
import io.mailraft.runtime.health.Problem;
import io.mailraft.runtime.health.Problem.Field;
import io.mailraft.runtime.health.Problem.Kind;
import io.mailraft.runtime.shell.ShellCommand;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/** Finds what prevents or delays mail now. */
public final class ProblemFinder {
  /** Kinds that endanger all mail precede the others, among which only the deliveries decide. */
  private static final Comparator<Problem> MOST_HARMFUL_FIRST =
      Comparator.comparing(Problem::severity)
          .thenComparing(problem -> Comparators.min(problem.kind(), Kind.RESTORE))
          .thenComparing(Comparator.comparingLong(Problem::deliveries).reversed());

  private final QueueAdministration queue;
  private final WaitingReasons reasons;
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
    this.reasons = new WaitingReasons(queue);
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
    NodeQuestions.Answers answers = nodes.sites("", NodeProblems.ANSWER_TIMEOUT);
    ProblemSearch search = new ProblemSearch(queue);
    ClusterProblems.find(queue, search);
    if (search.has(Kind.RESTORE)) {
      // All other findings would be those of a part of the data.
      return response(search.found(), search).build();
    }
    // A finder omits what the problems of earlier finders explain.
    NodeProblems.find(queue, answers, search);
    ZoneProblems.findUnserved(queue, search);
    List<SiteView> views = sites.views(answers, "", Duration.ofHours(1));
    ReceiverProblems.find(queue, views, clock.instant(), search);
    search.tally().ifPresent(tally -> DeferralProblems.find(queue, views, tally, search));
    ZoneProblems.findWarmUps(queue, views, clock.instant(), search);
    ActionProblems.find(queue, search);
    RateProblems.find(queue, clock.instant()).forEach(search::add);
    SuspensionProblems.find(queue, search);
    search.tally().ifPresent(tally -> Standstills.find(queue, reasons, tally, search));
    Stream<String> failed = domains.failed(ProblemSearch.LISTED_MAX + 1).stream();
    search.addFirst("sender domains", failed.map(ProblemFinder::failedDomain));
    findWebhooks(search);
    health.apply(answers).forEach(search::add);
    List<Problem> problems =
        Stream.concat(search.found().stream(), search.gaps().stream())
            .sorted(MOST_HARMFUL_FIRST)
            .toList();
    return response(problems, search)
        .setIncomplete(!search.gaps().isEmpty() || !answers.missing().isEmpty())
        .setCounting(search.isCounting())
        .addAllMissingNodes(answers.missing())
        .build();
  }

  private ListProblemsResponse.Builder response(List<Problem> problems, ProblemSearch search) {
    return ListProblemsResponse.newBuilder()
        .addAllProblems(problems.stream().map(ProblemMessages::of).toList())
        .setFlow(verdict.of(problems, search.tally()));
  }

  private static Problem failedDomain(String domain) {
    String text = "Sender domain " + domain + " has failed its daily check";
    return Problem.warning(Kind.DOMAIN_CHECK, text)
        .withCause("SPF, DKIM, DMARC or reverse DNS does not fit the mail of this cluster")
        .withRemedy(ShellCommand.of("mailraft domain check %s", domain))
        .with(Field.DOMAIN, domain);
  }

  private void findWebhooks(ProblemSearch search) {
    for (WebhookControl.Status status : webhooks.list()) {
      StoredWebhook state = status.state();
      String name = status.endpoint().name();
      if (status.disabled() || state.getFailures() > 0) {
        String text = "Webhook " + name + (status.disabled() ? " is disabled" : " fails");
        String error = WebhookResponse.withoutAnswer(state.getError());
        String retry = ShellCommand.inQuotes("mailraft webhook retry %s", name);
        search.add(
            Problem.warning(Kind.WEBHOOK, text)
                .withCause(status.disabled() ? "its URL has answered 410" : error)
                .withRemedy("correct the application, then run " + retry)
                .withSince(state.getFailingSinceMillis()));
      }
    }
  }
}
