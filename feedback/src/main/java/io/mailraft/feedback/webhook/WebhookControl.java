package io.mailraft.feedback.webhook;

import io.mailraft.api.stored.StoredWebhook;
import io.mailraft.config.hook.WebhookConfig;
import io.mailraft.queue.Queue;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.WebhookPositions;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** State of the webhooks, and commands of operators for them. Works on every node. */
public final class WebhookControl {
  private final Queue queue;
  private final WebhookClient client;
  private final InstantSource clock;
  private final WebhookStates states;

  /** Creates the control. The client sends the requests of tests. */
  public WebhookControl(Queue queue, WebhookClient client, InstantSource clock) {
    this.queue = queue;
    this.client = client;
    this.clock = clock;
    this.states = new WebhookStates(queue.entries());
  }

  /**
   * State of an endpoint.
   *
   * @param state replicated state; the default one if no node has sent anything yet
   * @param lag age of the oldest event that the endpoint has not accepted
   */
  public record Status(
      WebhookConfig endpoint, StoredWebhook state, boolean disabled, Duration lag) {}

  /** Returns the states of all endpoints, in the order of the cluster document. */
  public List<Status> list() {
    List<Status> list = new ArrayList<>();
    queue
        .assignment()
        .ifPresent(
            assignment ->
                assignment
                    .settings()
                    .webhooks()
                    .endpoints()
                    .values()
                    .forEach(endpoint -> list.add(status(endpoint))));
    return list;
  }

  private Status status(WebhookConfig endpoint) {
    StoredWebhook state =
        states
            .get(endpoint.name())
            .map(WebhookStates.Versioned::state)
            .orElse(StoredWebhook.getDefaultInstance());
    return new Status(
        endpoint,
        state,
        WebhookPositions.isDisabled(endpoint, state),
        WebhookSenders.lag(state, clock.millis()));
  }

  /** Returns a line about each endpoint that fails or is disabled. */
  public List<String> problems() {
    List<String> problems = new ArrayList<>();
    for (Status status : list()) {
      String name = status.endpoint().name();
      StoredWebhook state = status.state();
      if (status.disabled()) {
        problems.add(
            "webhook %s is disabled: its URL has answered 410; enable it with: mailraft webhook retry %s"
                .formatted(name, name));
      } else if (state.getFailures() > 0) {
        problems.add(
            "webhook %s fails since %s, next attempt at %s: %s"
                .formatted(
                    name,
                    Instant.ofEpochMilli(state.getFailingSinceMillis()),
                    Instant.ofEpochMilli(state.getNextMillis()),
                    WebhookResponse.withoutAnswer(state.getError())));
      }
    }
    return problems;
  }

  /** Returns an endpoint of the cluster document. */
  public Optional<WebhookConfig> find(String name) {
    return queue
        .assignment()
        .flatMap(
            assignment ->
                Optional.ofNullable(assignment.settings().webhooks().endpoints().get(name)));
  }

  /** Sends an invented event and returns the response. */
  public WebhookResponse test(WebhookConfig endpoint) throws InterruptedException {
    return client.send(endpoint, RequestFormat.sample(endpoint.format(), clock.instant()));
  }

  /**
   * Repeats a failed request at once, and enables a disabled endpoint. Returns false if there is
   * nothing to do.
   */
  public boolean retry(WebhookConfig endpoint) throws QueueException {
    Status status = status(endpoint);
    if (!status.disabled() && status.state().getFailures() == 0) {
      return false;
    }
    states.update(
        endpoint.name(),
        state ->
            state.toBuilder()
                .clearDisabledUrl()
                .clearFailures()
                .clearFailingSinceMillis()
                .clearNextMillis()
                .clearError()
                .build());
    return true;
  }

  /** Makes the endpoint receive all events from a time on. */
  public void replay(WebhookConfig endpoint, Instant from) throws QueueException {
    StoredWebhook start = WebhookSender.startingAt(queue.history(), from);
    states.update(endpoint.name(), state -> start);
  }
}
