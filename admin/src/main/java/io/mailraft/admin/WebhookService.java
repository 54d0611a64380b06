package io.mailraft.admin;

import static io.mailraft.admin.call.ErrorStatus.error;
import static io.mailraft.admin.call.ErrorStatus.respond;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.mailraft.admin.call.Caller;
import io.mailraft.api.admin.ClearRefusedEventsRequest;
import io.mailraft.api.admin.ClearRefusedEventsResponse;
import io.mailraft.api.admin.Event;
import io.mailraft.api.admin.ListRefusedEventsRequest;
import io.mailraft.api.admin.ListRefusedEventsResponse;
import io.mailraft.api.admin.ListWebhooksRequest;
import io.mailraft.api.admin.ListWebhooksResponse;
import io.mailraft.api.admin.ReadEventsRequest;
import io.mailraft.api.admin.RefusedEvent;
import io.mailraft.api.admin.RemoveWebhookRequest;
import io.mailraft.api.admin.RemoveWebhookResponse;
import io.mailraft.api.admin.ReplayWebhookRequest;
import io.mailraft.api.admin.ReplayWebhookResponse;
import io.mailraft.api.admin.RetryWebhookRequest;
import io.mailraft.api.admin.RetryWebhookResponse;
import io.mailraft.api.admin.TestWebhookRequest;
import io.mailraft.api.admin.TestWebhookResponse;
import io.mailraft.api.admin.WebhookInfo;
import io.mailraft.api.admin.WebhooksGrpc;
import io.mailraft.api.stored.StoredRefusedEvent;
import io.mailraft.config.hook.WebhookConfig;
import io.mailraft.config.value.HttpUrls;
import io.mailraft.events.webhook.WebhookControl;
import io.mailraft.events.webhook.WebhookResponse;
import io.mailraft.queue.QueueMessages;
import io.mailraft.runtime.flow.AccountIds;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** gRPC service for webhooks and events. */
public final class WebhookService extends WebhooksGrpc.WebhooksImplBase {
  private static final Logger LOG = LoggerFactory.getLogger(WebhookService.class);

  /** Difference between the clocks of client and node that is not an error. */
  private static final Duration CLOCK_DIFFERENCE_MAX = Duration.ofMinutes(1);

  private final WebhookControl webhooks;
  private final QueueMessages queue;
  private final InstantSource clock;
  private final EventReader events;

  public WebhookService(WebhookControl webhooks, QueueMessages queue, InstantSource clock) {
    this.webhooks = webhooks;
    this.queue = queue;
    this.clock = clock;
    this.events = new EventReader(queue);
  }

  private WebhookConfig endpoint(String name) {
    return webhooks
        .find(name)
        .orElseThrow(() ->
            error(
                Status.NOT_FOUND,
                "the cluster has no webhook " + name + "; mailraft webhook list shows all"));
  }

  @Override
  public void listWebhooks(
      ListWebhooksRequest request, StreamObserver<ListWebhooksResponse> observer) {
    respond(
        observer,
        () -> {
          ListWebhooksResponse.Builder response = ListWebhooksResponse.newBuilder();
          webhooks.list().forEach(status -> response.addWebhooks(info(status)));
          webhooks.listOfAccounts().forEach(status -> response.addWebhooks(info(status)));
          return response.build();
        });
  }

  private static String url(WebhookConfig endpoint) {
    String url = endpoint.url().toString();
    return Caller.current().seesCredentials() ? url : HttpUrls.withoutCredentials(url);
  }

  private static String failure(String line) {
    return Caller.current().seesCredentials() ? line : WebhookResponse.withoutAnswer(line);
  }

  private static String body(WebhookResponse response) {
    return Caller.current().seesCredentials() ? response.text() : "";
  }

  private WebhookInfo info(WebhookControl.Status status) {
    return WebhookInfo.newBuilder()
        .setName(status.endpoint().name())
        .setUrl(url(status.endpoint()))
        .setState(status.word())
        .setAccount(
            status.endpoint().owner().map(owner -> AccountIds.name(owner.accountId())).orElse(""))
        .setRefused(webhooks.refused(status.endpoint()).size())
        .setLagMillis(status.lag().toMillis())
        .setFailures(status.state().getFailures())
        .setFailingSinceMillis(status.state().getFailingSinceMillis())
        .setNextMillis(status.disabled() ? 0 : status.state().getNextMillis())
        .setError(failure(status.state().getError()))
        .build();
  }

  @Override
  public void testWebhook(
      TestWebhookRequest request, StreamObserver<TestWebhookResponse> observer) {
    respond(
        observer,
        () -> {
          WebhookConfig endpoint = endpoint(request.getName());
          WebhookResponse response = webhooks.test(endpoint);
          return TestWebhookResponse.newBuilder()
              .setAccepted(response.isSuccess())
              .setStatus(response.status())
              .setText(response.isSuccess() ? body(response) : failure(response.failure()))
              .setTookMillis(response.took().toMillis())
              .setUrl(url(endpoint))
              .build();
        });
  }

  @Override
  public void retryWebhook(
      RetryWebhookRequest request, StreamObserver<RetryWebhookResponse> observer) {
    respond(
        observer,
        () -> {
          boolean changed = webhooks.retry(endpoint(request.getName()));
          if (changed) {
            LOG.info("webhook retried by command webhook={}", request.getName());
          }
          return RetryWebhookResponse.newBuilder().setChanged(changed).build();
        });
  }

  @Override
  public void replayWebhook(
      ReplayWebhookRequest request, StreamObserver<ReplayWebhookResponse> observer) {
    respond(
        observer,
        () -> {
          WebhookConfig endpoint = endpoint(request.getName());
          Instant from = Instant.ofEpochMilli(request.getFromMillis());
          if (from.isAfter(clock.instant().plus(CLOCK_DIFFERENCE_MAX))) {
            throw new IllegalArgumentException(from + " is in the future");
          }
          webhooks.replay(endpoint, from);
          LOG.info("webhook replayed by command webhook={} from={}", request.getName(), from);
          return ReplayWebhookResponse.newBuilder()
              .setDeletedUntilMillis(
                  queue
                      .history()
                      .deletedUntil()
                      .filter(from::isBefore)
                      .map(Instant::toEpochMilli)
                      .orElse(0L))
              .build();
        });
  }

  @Override
  public void listRefusedEvents(
      ListRefusedEventsRequest request, StreamObserver<ListRefusedEventsResponse> observer) {
    respond(
        observer,
        () ->
            ListRefusedEventsResponse.newBuilder()
                .addAllEvents(
                    webhooks.refused(endpoint(request.getName())).stream()
                        .map(WebhookService::refused)
                        .toList())
                .build());
  }

  private static RefusedEvent refused(StoredRefusedEvent event) {
    return RefusedEvent.newBuilder()
        .setId(event.getId())
        .setType(event.getType())
        .setTimeMillis(event.getTimeMillis())
        .setMessage(event.getMessage())
        .setRecipient(event.getRecipient())
        .setRefusedMillis(event.getRefusedMillis())
        .setError(failure(event.getError()))
        .build();
  }

  @Override
  public void clearRefusedEvents(
      ClearRefusedEventsRequest request, StreamObserver<ClearRefusedEventsResponse> observer) {
    respond(
        observer,
        () ->
            ClearRefusedEventsResponse.newBuilder()
                .setRemoved(webhooks.clearRefused(endpoint(request.getName())))
                .build());
  }

  @Override
  public void removeWebhook(
      RemoveWebhookRequest request, StreamObserver<RemoveWebhookResponse> observer) {
    respond(
        observer,
        () -> {
          webhooks.remove(endpoint(request.getName()));
          return RemoveWebhookResponse.getDefaultInstance();
        });
  }

  @Override
  public void readEvents(ReadEventsRequest request, StreamObserver<Event> observer) {
    events.read(request, observer);
  }
}
