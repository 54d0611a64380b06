package io.mailraft.admin;

import static io.mailraft.admin.call.ErrorStatus.error;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.mailraft.admin.call.ErrorStatus;
import io.mailraft.api.EventNames;
import io.mailraft.api.admin.Event;
import io.mailraft.api.admin.ReadEventsRequest;
import io.mailraft.api.log.AddClusterEvent;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.stored.EventKind;
import io.mailraft.api.stored.StoredEvent;
import io.mailraft.config.hook.EventFilter;
import io.mailraft.config.hook.EventTypes;
import io.mailraft.events.format.EventJson;
import io.mailraft.events.webhook.EventSelector;
import io.mailraft.queue.KnownNames;
import io.mailraft.queue.QueueMessages;
import io.mailraft.queue.model.EventPage;
import io.mailraft.queue.model.Flows;
import io.mailraft.queue.model.MessageEvent;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.MessageSummary;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.query.EventStream;
import io.mailraft.queue.query.MessageHistory;
import io.mailraft.queue.query.StreamPage;
import io.mailraft.queue.replica.EventCursor;
import io.mailraft.runtime.flow.AccountIds;
import io.mailraft.runtime.json.Json;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** Server of the call that reads events. Each call has a virtual thread. */
final class EventReader {
  private static final int STREAMS_MAX = 20;
  private static final int PAGE = 200;
  private static final Duration WAIT = Duration.ofSeconds(1);
  private static final Duration MESSAGE_INTERVAL = Duration.ofMillis(200);

  private final QueueMessages queue;
  private final EventJson json;
  private final Semaphore streams = new Semaphore(STREAMS_MAX);

  EventReader(QueueMessages queue) {
    this.queue = queue;
    this.json = new EventJson(queue::cluster);
  }

  void read(ReadEventsRequest request, StreamObserver<Event> observer) {
    EventSelector selector;
    Optional<MessageId> message;
    try {
      message =
          request.getMessage().isEmpty()
              ? Optional.empty()
              : Optional.of(MessageId.parse(request.getMessage()));
      selector = new EventSelector(filter(request), queue.history());
      KnownNames names = queue.names();
      request.getZonesList().forEach(names::checkZone);
      request.getAccountsList().stream()
          .filter(name -> !AccountIds.isMarked(name))
          .forEach(names::checkAccount);
    } catch (IllegalArgumentException | NoSuchElementException e) {
      observer.onError(ErrorStatus.of(e).asRuntimeException());
      return;
    }
    if (!streams.tryAcquire()) {
      observer.onError(
          error(
              Status.RESOURCE_EXHAUSTED,
              "this node serves " + STREAMS_MAX + " streams already; use another node"));
      return;
    }
    ServerCallStreamObserver<Event> call = (ServerCallStreamObserver<Event>) observer;
    Semaphore ready = new Semaphore(0);
    call.setOnReadyHandler(ready::release);
    call.setOnCancelHandler(ready::release);
    Thread.ofVirtual()
        .name("events")
        .start(() -> {
          try {
            if (message.isPresent()) {
              sendTimeline(message.get(), request.getFollow(), selector, call, ready);
            } else {
              send(request, selector, call, ready);
            }
          } catch (StatusRuntimeException e) {
            call.onError(e);
          } catch (QueueException | IOException e) {
            call.onError(error(Status.UNAVAILABLE, String.valueOf(e.getMessage())));
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
          } finally {
            streams.release();
          }
        });
  }

  private static EventFilter filter(ReadEventsRequest request) {
    return new EventFilter(
        request.getTypesList().stream().map(EventTypes::parse).toList(),
        request.getZonesList(),
        request.getAccountsList().stream().map(AccountIds::withoutMark).toList(),
        request.getTagsList());
  }

  private void send(
      ReadEventsRequest request,
      EventSelector selector,
      ServerCallStreamObserver<Event> call,
      Semaphore ready)
      throws QueueException, IOException, InterruptedException {
    MessageHistory history = queue.history();
    EventCursor start =
        request.getFromMillis() == 0
            ? history.now()
            : history.at(Instant.ofEpochMilli(request.getFromMillis()));
    try (EventStream stream = history.follow(start)) {
      while (!call.isCancelled()) {
        StreamPage page = stream.next(PAGE, request.getFollow() ? WAIT : Duration.ZERO);
        for (StreamPage.Item item : page.events()) {
          if (selector.matches(item.event())) {
            awaitReady(call, ready);
            call.onNext(event(item.id(), item.event()));
          }
        }
        if (page.idle() && !request.getFollow()) {
          call.onCompleted();
          return;
        }
      }
    }
  }

  private static void awaitReady(ServerCallStreamObserver<Event> call, Semaphore ready)
      throws InterruptedException {
    while (!call.isReady() && !call.isCancelled()) {
      var _ = ready.tryAcquire(WAIT.toMillis(), TimeUnit.MILLISECONDS);
    }
  }

  /** Sends the events of one message. Reading its timeline costs less than reading all events. */
  private void sendTimeline(
      MessageId id,
      boolean follow,
      EventSelector selector,
      ServerCallStreamObserver<Event> call,
      Semaphore ready)
      throws IOException, InterruptedException {
    Optional<MessageSummary> message = queue.history().message(id);
    if (message.isEmpty()) {
      throw error(Status.NOT_FOUND, "no message " + id + ", or its record has expired");
    }
    String last = "";
    while (!call.isCancelled()) {
      // Read first, so that no event can follow the last page of an ended message.
      boolean ended =
          queue.history().message(id).filter(each -> each.endedMillis().isPresent()).isPresent();
      EventPage page = queue.history().events(id, last, PAGE);
      for (MessageEvent event : page.events()) {
        last = event.position();
        if (selector.matches(event)) {
          awaitReady(call, ready);
          call.onNext(event(last, event));
        }
      }
      if (page.next().isEmpty() && (ended || !follow)) {
        call.onCompleted();
        return;
      }
      if (page.next().isEmpty()) {
        var _ = ready.tryAcquire(MESSAGE_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
      }
    }
  }

  private Event event(String id, MessageEvent event) throws IOException {
    StoredEvent what = event.what();
    MessageId message = event.message().id();
    return Event.newBuilder()
        .setId(id)
        .setType(EventNames.of(what))
        .setTimeMillis(what.getStampMillis())
        .setJson(Json.text(generator -> json.write(generator, event, id)))
        .setMessage(message.equals(MessageId.CLUSTER) ? "" : message.toString())
        .setSeq(what.getSeq())
        .setRecipient(event.recipient())
        .setText(text(event))
        .build();
  }

  private static String text(MessageEvent event) {
    StoredEvent what = event.what();
    if (what.getKind() == EventKind.EVENT_CLUSTER) {
      return clusterText(what.getCluster());
    }
    if (what.getKind() == EventKind.EVENT_ACCEPTED) {
      Envelope envelope = event.message().envelope();
      return "from <"
          + envelope.getSender()
          + "> "
          + envelope.getSubject()
          + (envelope.getNotesCount() == 0
              ? ""
              : " (" + String.join("; ", envelope.getNotesList()) + ")");
    }
    String text =
        what.getKind() == EventKind.EVENT_PRIORITIZED
            ? "now " + Flows.priority(what.getPriority()).text() + ", " + what.getReply()
            : what.getReply();
    return what.getOperation().isEmpty() ? text : text + " (" + what.getOperation() + ")";
  }

  /** Returns what an event of the cluster concerns, and its reason. */
  private static String clusterText(AddClusterEvent event) {
    StringBuilder text = new StringBuilder(event.getAction());
    append(text, "zone", event.getZone());
    append(text, "receiver", event.getReceiver());
    append(text, "source", event.getSource());
    append(text, "account", event.getAccount());
    append(text, "domain", event.getDomain());
    append(text, "recipient", event.getRecipient());
    return text.isEmpty() ? event.getText() : text.append(": ").append(event.getText()).toString();
  }

  private static void append(StringBuilder text, String name, String value) {
    if (!value.isEmpty()) {
      text.append(text.isEmpty() ? "" : " ").append(name).append('=').append(value);
    }
  }
}
