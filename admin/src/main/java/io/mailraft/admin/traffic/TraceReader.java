package io.mailraft.admin.traffic;

import static io.mailraft.admin.call.ErrorStatus.error;

import com.google.re2j.Pattern;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.mailraft.admin.call.NodeQuestions;
import io.mailraft.api.admin.TraceLine;
import io.mailraft.api.admin.TraceRequest;
import io.mailraft.api.link.NodeQuestion;
import io.mailraft.api.link.TraceQuestion;
import io.mailraft.api.link.TracedLine;
import io.mailraft.config.value.SitePattern;
import io.mailraft.config.zone.RoutingHeaders;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.delivery.engine.DeliveryEngine;
import io.mailraft.delivery.route.Route;
import io.mailraft.queue.ClusterControl;
import io.mailraft.router.Router;
import io.mailraft.router.RoutingInput;
import io.mailraft.runtime.text.AsciiCase;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Reader of SMTP conversations with a site from all nodes. Each call has a virtual thread, which
 * collects the lines of the nodes until the client ends the call.
 */
final class TraceReader {
  private static final int TRACES_MAX = 5;
  private static final int CONVERSATIONS_MAX = 100;
  private static final Duration INTERVAL = Duration.ofMillis(200);
  private static final Pattern DOMAIN = Pattern.compile("[^*:]*[a-z][^:]*");
  private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(5);

  private final ClusterControl queue;
  private final NodeQuestions nodes;
  private final DeliveryEngine delivery;
  private final Supplier<Router> router;
  private final Semaphore traces = new Semaphore(TRACES_MAX);

  TraceReader(
      ClusterControl queue, NodeQuestions nodes, DeliveryEngine delivery, Supplier<Router> router) {
    this.router = router;
    this.queue = queue;
    this.nodes = nodes;
    this.delivery = delivery;
  }

  private record NodeConversation(String node, int number) {}

  void read(TraceRequest request, ServerCallStreamObserver<TraceLine> call) {
    String site = AsciiCase.lower(SitePattern.withoutPort(request.getReceiver().strip()));
    if (site.isEmpty() || request.getConversations() > CONVERSATIONS_MAX) {
      call.onError(
          error(
              Status.INVALID_ARGUMENT,
              "a receiver and 1 to " + CONVERSATIONS_MAX + " conversations are required"));
      return;
    }
    if (!traces.tryAcquire()) {
      call.onError(
          error(
              Status.RESOURCE_EXHAUSTED,
              "this node reads " + TRACES_MAX + " traces already; use another node"));
      return;
    }
    Semaphore wake = new Semaphore(0);
    call.setOnCancelHandler(wake::release);
    Thread.ofVirtual()
        .name("trace")
        .start(() -> {
          try {
            follow(site, Math.max(1, request.getConversations()), call, wake);
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
          } finally {
            traces.release();
          }
        });
  }

  private void follow(
      String site, int wanted, ServerCallStreamObserver<TraceLine> call, Semaphore wake)
      throws InterruptedException {
    NodeQuestion question =
        NodeQuestion.newBuilder()
            .setTrace(
                TraceQuestion.newBuilder()
                    .setTrace(ThreadLocalRandom.current().nextLong())
                    .addAllHosts(hosts(site))
                    .setConversations(wanted))
            .build();
    Map<NodeConversation, Integer> numbers = new HashMap<>();
    int ended = 0;
    boolean begun = false;
    while (!call.isCancelled()) {
      NodeQuestions.Answers answers = nodes.ask(question);
      if (!begun && !call.isCancelled()) {
        begun = true;
        call.onNext(start(answers));
      }
      for (var answer : answers.byNode().entrySet()) {
        for (TracedLine line : answer.getValue().getTrace().getLinesList()) {
          NodeConversation conversation =
              new NodeConversation(answer.getKey(), line.getConversation());
          if (!numbers.containsKey(conversation) && numbers.size() < wanted) {
            numbers.put(conversation, numbers.size() + 1);
          }
          Optional<Integer> number = Optional.ofNullable(numbers.get(conversation));
          if (number.isPresent() && !call.isCancelled()) {
            call.onNext(message(answer.getKey(), number.get(), line));
            ended += line.getLast() ? 1 : 0;
          }
        }
      }
      if (ended == wanted) {
        call.onCompleted();
        return;
      }
      // The nodes keep their lines meanwhile, up to a limit.
      var _ = wake.tryAcquire(INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
    }
  }

  /** Returns the name itself, and the hosts of the site if it is a recipient domain. */
  private Set<String> hosts(String site) {
    Set<String> hosts = new HashSet<>(Set.of(site));
    List<ZoneConfig> zones =
        queue
            .assignment()
            .map(assignment -> List.copyOf(assignment.settings().zones().values()))
            .orElse(List.of());
    // A zone with a relay has a route for every name, also for that of a host.
    boolean isHost =
        !DOMAIN.matcher(site).matches()
            || zones.stream()
                .flatMap(zone -> delivery.siteReports(zone.name()).stream())
                .anyMatch(known -> known.hosts().contains(site));
    if (!isHost) {
      String usual =
          router
              .get()
              .route(new RoutingInput(RoutingHeaders.NONE, "", Optional.empty(), false))
              .decide(site)
              .zone();
      zones.stream()
          .filter(zone -> zone.host().isEmpty() || zone.name().equals(usual))
          .forEach(zone -> hosts.addAll(hosts(zone, site)));
    }
    return hosts;
  }

  private List<String> hosts(ZoneConfig zone, String domain) {
    try {
      return delivery
                  .route(zone, domain)
                  .orTimeout(LOOKUP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                  .join()
              instanceof Route.ToSite route
          ? route.hostNames()
          : List.of();
    } catch (CompletionException e) {
      return List.of(); // The name can still be that of a host.
    }
  }

  /** Returns the first line: mail that is sent from now on is traced. */
  private static TraceLine start(NodeQuestions.Answers answers) {
    return TraceLine.newBuilder()
        .setDirection("info")
        .setText(
            "tracing on "
                + String.join(", ", answers.byNode().keySet())
                + (answers.missing().isEmpty()
                    ? ""
                    : "; no answer from " + String.join(", ", answers.missing())))
        .build();
  }

  private static TraceLine message(String node, int conversation, TracedLine line) {
    return TraceLine.newBuilder()
        .setTimeMillis(line.getTimeMillis())
        .setNode(node)
        .setHost(line.getHost())
        .setSource(line.getSource())
        .setConversation(conversation)
        .setDirection(line.getDirection())
        .setText(line.getText())
        .build();
  }
}
