package io.mailraft.events.webhook;

import com.google.common.collect.Iterables;
import io.mailraft.events.webhook.RequestFormat.Entry;
import io.mailraft.queue.model.QueueException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One attempt to find the events because of which an endpoint refuses a batch. Sends the events one
 * by one.
 *
 * <p>An endpoint that is down refuses each event, too. So an event counts as refused only if the
 * endpoint accepts the events of another message between its refusals. These events are the probe.
 * An invented event would prove nothing, because applications ignore unknown types.
 */
final class RefusalSearch {
  /** Statuses with which applications and their firewalls reject the content of a request. */
  private static final Set<Integer> REJECTIONS = Set.of(400, 403, 406, 409, 413, 415, 422);

  /** Status of an application that fails on an event, but also of one whose database is down. */
  private static final int SERVER_ERROR = 500;

  /** Failed attempts before a search: they take 20 s, and more than 6 minutes. */
  private static final int REJECTIONS_MIN = 3;

  private static final int SERVER_ERRORS_MIN = 5;

  /**
   * Refusals of an event before the probe, and again after it. An endpoint that fails at random
   * rarely reaches both numbers.
   */
  private static final int REFUSALS = 4;

  private static final int PROBES_MAX = 3;

  /** Endpoint of a search. */
  interface Target {
    /** Sends events. Returns a failure, or nothing if the endpoint has accepted all of them. */
    Optional<WebhookResponse> send(List<Entry> events) throws InterruptedException;

    /** Returns some of the events after the batch, without a gap and in their order. */
    List<Entry> following() throws QueueException, InterruptedException;

    /** Sets an event aside. Returns false if there is no room. */
    boolean setAside(Entry event, WebhookResponse refusal) throws QueueException;
  }

  private final Target target;
  private final int failures;
  private final List<Entry> open;
  private final Set<String> sentEarly;
  private Optional<List<Entry>> following = Optional.empty();

  /**
   * Creates a search.
   *
   * @param failures failed attempts to send the batch
   * @param open events of the batch that the endpoint has not accepted; the search removes those
   *     that it accepts, and those that are set aside
   * @param sentEarly gets the ids of the events after the batch that the endpoint accepts
   */
  RefusalSearch(Target target, int failures, List<Entry> open, Set<String> sentEarly) {
    this.target = target;
    this.failures = failures;
    this.open = open;
    this.sentEarly = sentEarly;
  }

  /**
   * Returns whether a single event can be the cause of a failure that has lasted for a number of
   * attempts.
   */
  static boolean isDue(WebhookResponse failure, int failures) {
    return failure.status() == SERVER_ERROR
        ? failures >= SERVER_ERRORS_MIN
        : REJECTIONS.contains(failure.status()) && failures >= REJECTIONS_MIN;
  }

  /** Runs the search. Returns the failure that ended it; nothing if no event is open any more. */
  Optional<WebhookResponse> run() throws QueueException, InterruptedException {
    while (!open.isEmpty()) {
      Entry event = open.getFirst();
      Optional<WebhookResponse> failure = sendRepeatedly(event);
      if (failure.isPresent()) {
        if (!isDue(failure.get(), failures) || !acceptsProbe(event, failure.get())) {
          return failure;
        }
        failure = sendRepeatedly(event);
        if (failure.isPresent()
            && !(isDue(failure.get(), failures) && target.setAside(event, failure.get()))) {
          return failure;
        }
      }
      open.removeFirst();
    }
    return Optional.empty();
  }

  private Optional<WebhookResponse> sendRepeatedly(Entry event) throws InterruptedException {
    Optional<WebhookResponse> failure = target.send(List.of(event));
    for (int count = 1;
        count < REFUSALS && failure.filter(last -> isDue(last, failures)).isPresent();
        count++) {
      failure = target.send(List.of(event));
    }
    return failure;
  }

  private boolean acceptsProbe(Entry refused, WebhookResponse refusal)
      throws QueueException, InterruptedException {
    List<List<Entry>> probes = probes(refused, refusal);
    for (int i = 0; i < Math.min(PROBES_MAX, probes.size()); i++) {
      // Later searches begin with other messages, because the first ones can be refused, too.
      List<Entry> probe =
          probes.get((i + (failures - REJECTIONS_MIN) * PROBES_MAX) % probes.size());
      if (target.send(probe).isEmpty()) {
        for (Entry accepted : probe) {
          if (!open.removeIf(event -> event.id().equals(accepted.id()))) {
            sentEarly.add(accepted.id());
          }
        }
        return true;
      }
    }
    return false;
  }

  /**
   * Returns the first events of each other message, so that the events of a message keep their
   * order.
   */
  private List<List<Entry>> probes(Entry refused, WebhookResponse refusal)
      throws QueueException, InterruptedException {
    if (following.isEmpty()) {
      following = Optional.of(target.following());
    }
    Map<String, List<Entry>> byMessage =
        Stream.concat(open.stream(), following.get().stream())
            .collect(
                Collectors.groupingBy(
                    RefusalSearch::message, LinkedHashMap::new, Collectors.toList()));
    byMessage.remove(message(refused));
    // An application whose database is down can still accept the types of events that it ignores.
    boolean sameType =
        refusal.status() == SERVER_ERROR && !refused.subject().equals(RequestFormat.Subject.GAP);
    List<List<Entry>> probes = new ArrayList<>();
    for (List<Entry> events : byMessage.values()) {
      int last =
          sameType
              ? Iterables.indexOf(
                  events, event -> event.subject().type().equals(refused.subject().type()))
              : 0;
      if (last >= 0) {
        probes.add(events.subList(0, last + 1));
      }
    }
    return probes;
  }

  private static String message(Entry event) {
    return event.subject().message().isEmpty() ? event.id() : event.subject().message();
  }
}
