package io.mailraft.events.webhook;

import io.mailraft.api.stored.StoredRefusedEvent;
import io.mailraft.api.stored.StoredWebhook;
import io.mailraft.config.hook.WebhookConfig;
import io.mailraft.queue.QueueMessages;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.WebhookPositions;
import io.mailraft.runtime.shell.ShellCommand;
import io.mailraft.security.account.AccountException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** State of the webhooks, and commands of operators for them. Works on every node. */
public final class WebhookControl {
  private final QueueMessages queue;
  private final WebhookClient client;
  private final InstantSource clock;
  private final WebhookStates states;
  private final RefusedEvents refused;
  private final AccountWebhooks ofAccounts;

  /** Creates the control. The client sends the requests of tests. */
  public WebhookControl(
      QueueMessages queue, AccountWebhooks ofAccounts, WebhookClient client, InstantSource clock) {
    this.ofAccounts = ofAccounts;
    this.refused = new RefusedEvents(queue.entries(), clock);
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
      WebhookConfig endpoint, StoredWebhook state, boolean disabled, Duration lag) {
    /** Returns active, failing or disabled. */
    public String word() {
      return disabled ? "disabled" : state.getFailures() > 0 ? "failing" : "active";
    }
  }

  /** Returns the states of the endpoints of the cluster document, in its order. */
  public List<Status> list() {
    List<Status> list = new ArrayList<>();
    queue
        .assignment()
        .ifPresent(assignment ->
            assignment
                .settings()
                .webhooks()
                .endpoints()
                .values()
                .forEach(endpoint -> list.add(status(endpoint))));
    return list;
  }

  /**
   * Returns the states of the endpoints that accounts have created, by account. Their failures are
   * no problems of the cluster.
   */
  public List<Status> listOfAccounts() {
    ofAccounts.refresh();
    return ofAccounts
        .all()
        .sorted(
            Comparator.comparing(
                    (WebhookConfig endpoint) -> endpoint.owner().orElseThrow().accountId())
                .thenComparing(WebhookConfig::name))
        .map(this::status)
        .toList();
  }

  /** Returns the events that were set aside because an endpoint refuses them, oldest first. */
  public List<StoredRefusedEvent> refused(WebhookConfig endpoint) {
    return refused.list(endpoint.name());
  }

  /** Empties the list of {@link #refused}. Returns the number of its events. */
  public int clearRefused(WebhookConfig endpoint) throws QueueException {
    return refused.clear(endpoint.name());
  }

  /**
   * Removes an endpoint that an account has created.
   *
   * @throws AccountException if the endpoint is in the cluster document, or was removed meanwhile
   */
  public void remove(WebhookConfig endpoint) throws AccountException, QueueException {
    WebhookConfig.Owner owner =
        endpoint
            .owner()
            .orElseThrow(() ->
                new AccountException(
                    AccountException.Reason.INVALID,
                    "webhook " + endpoint.name() + " is in the cluster document; remove it there"));
    ofAccounts.remove(owner.accountId(), endpoint.name());
  }

  public Status status(WebhookConfig endpoint) {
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
            "webhook %s is disabled: its URL has answered 410; enable it with: %s"
                .formatted(name, ShellCommand.of("mailraft webhook retry %s", name)));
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

  /** Returns an endpoint of the cluster document or of an account. */
  public Optional<WebhookConfig> find(String name) {
    if (name.startsWith(AccountWebhooks.ID_PREFIX)) {
      ofAccounts.refresh();
      return ofAccounts.find(name);
    }
    return queue
        .assignment()
        .flatMap(assignment ->
            Optional.ofNullable(assignment.settings().webhooks().endpoints().get(name)));
  }

  /** Sends an invented event and returns the response. */
  public WebhookResponse test(WebhookConfig endpoint) throws InterruptedException {
    ofAccounts.refresh(); // Another node can have created the endpoint and its secret a moment ago.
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
