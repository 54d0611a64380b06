package io.mailraft.events.webhook;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.google.common.util.concurrent.Uninterruptibles;
import com.standardwebhooks.Webhook;
import io.mailraft.api.StandardWebhooks;
import io.mailraft.api.log.AddClusterEvent;
import io.mailraft.api.log.ClusterEventKind;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.Recipient;
import io.mailraft.api.stored.StoredRefusedEvent;
import io.mailraft.api.stored.StoredWebhook;
import io.mailraft.config.hook.EventFilter;
import io.mailraft.config.hook.SecretHeaders;
import io.mailraft.config.hook.WebhookConfig;
import io.mailraft.config.hook.WebhookConfig.Format;
import io.mailraft.config.node.DnsConfig;
import io.mailraft.config.value.Cidr;
import io.mailraft.config.value.HostPort;
import io.mailraft.delivery.dns.DnsResolver;
import io.mailraft.demo.FakeDnsServer;
import io.mailraft.demo.TestAuthority;
import io.mailraft.demo.cluster.Await;
import io.mailraft.events.format.EventJson;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.ingress.http.v1.OpenApi;
import io.mailraft.queue.LoneQueue;
import io.mailraft.queue.Queue;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.operation.MessageOperations;
import io.mailraft.queue.submit.Upload;
import io.mailraft.runtime.flow.AccountIds;
import io.mailraft.runtime.limit.KeyedPermits;
import io.mailraft.runtime.tls.Authorities;
import io.mailraft.testkit.WebhookReceiver;
import io.mailraft.testkit.WebhookReceiver.Answer;
import io.mailraft.testkit.WebhookReceiver.Received;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpHeaders;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.ToIntFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.management.JMException;
import javax.management.ObjectName;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Senders of webhooks with a real queue and HTTP server. */
@InTier(Tier.CLUSTER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class WebhookSenderTest {
  private static final Pattern SESSIONS_ROW =
      Pattern.compile("(\\d+) +\\d+ +io\\.netty\\S+NativeSslSession\\s");
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Pattern EVENT =
      Pattern.compile("\"id\":\"([^\"]+)\",\"type\":\"([a-z-]+)\"[^{]*?\"message\":\"(\\w+)\"");
  private static final Cidr LOOPBACK = Cidr.parse("127.0.0.0/8");

  private final Map<String, String> secrets =
      Map.of("new", StandardWebhooks.newSecret(), "old", StandardWebhooks.newSecret());
  private final List<WebhookSender> senders = new ArrayList<>();
  private final AtomicLong skippedMillis = new AtomicLong();
  private final AtomicInteger names = new AtomicInteger();
  private Queue queue;
  private FakeDnsServer dns;
  private WebhookClient client;
  private SharedEventReader events;

  private record Event(String id, String type, String message) {}

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    queue = LoneQueue.start(directory);
    // Holds about ten events, so that the senders change between memory and the database.
    events = new SharedEventReader(queue.history(), Instant::now, _ -> {}, 10_000);
    events.start();
    dns = FakeDnsServer.start().address("inside.example", "127.0.0.1");
    client = client(Authorities.load(Optional.empty()));
  }

  private WebhookClient client(TrustManagerFactory authorities) {
    return new WebhookClient(
        new DnsResolver(
            new DnsConfig(List.of(new HostPort("127.0.0.1", dns.port())), Duration.ofSeconds(5)),
            ForkJoinPool.commonPool()),
        List.of(),
        _ ->
            name ->
                Optional.ofNullable(secrets.get(name))
                    .map(secret -> secret.getBytes(StandardCharsets.UTF_8)),
        authorities,
        Instant::now);
  }

  @AfterEach
  void stopSenders() {
    senders.forEach(WebhookSender::stop);
    senders.forEach(sender -> sender.end(System.nanoTime() + TIMEOUT.toNanos()));
    senders.clear();
  }

  @AfterAll
  void stop() throws Exception {
    events.close();
    client.close();
    queue.close();
    dns.close();
  }

  private Instant now() {
    return Instant.now().plusMillis(skippedMillis.get());
  }

  private WebhookConfig endpoint(URI url, Format format, EventFilter filter, int batch) {
    return new WebhookConfig(
        "w" + names.incrementAndGet(),
        url,
        List.of("new", "old"),
        format,
        filter,
        batch,
        64 << 10,
        TIMEOUT,
        List.of(LOOPBACK),
        SecretHeaders.NONE,
        List.of(),
        Optional.empty());
  }

  private WebhookConfig endpoint(URI url) {
    return endpoint(url, Format.STANDARD, EventFilter.ALL, 100);
  }

  private WebhookSender send(WebhookConfig endpoint) throws Exception {
    return send(endpoint, false);
  }

  private WebhookSender send(WebhookConfig endpoint, boolean retryNow) throws Exception {
    WebhookSender sender =
        new WebhookSender(
            endpoint,
            new WebhookStates(queue.entries()),
            queue,
            events,
            new EventJson(queue::cluster),
            client,
            new WebhookMetrics(new SimpleMeterRegistry(), name -> 0),
            this::now,
            Instant.now());
    sender.start(retryNow);
    senders.add(sender);
    Await.until(TIMEOUT, "the sender has a position", () -> state(endpoint).isPresent());
    return sender;
  }

  private Optional<StoredWebhook> state(WebhookConfig endpoint) {
    return new WebhookStates(queue.entries())
        .get(endpoint.name())
        .map(WebhookStates.Versioned::state);
  }

  private MessageId submit(String account, String... tags) throws Exception {
    try (Upload upload = queue.begin()) {
      upload.write(ByteBuffer.wrap("Subject: x\r\n\r\nx\r\n".getBytes(StandardCharsets.UTF_8)));
      upload.commit(
          Envelope.newBuilder()
              .setSender("shop@example.com")
              .setUser(account)
              .setAcceptedMillis(upload.id().millis())
              .setTls("version=TLSv1.3 cipher=TLS_AES_256_GCM_SHA384")
              .setMetadata("{\"order\":7}")
              .addAllTags(List.of(tags))
              .build(),
          List.of(
              Recipient.newBuilder()
                  .setSeq(1)
                  .setAddress("ada@example.net")
                  .setZone("default")
                  .setDomain("example.net")
                  .build()));
      return upload.id();
    }
  }

  private static List<Event> events(List<Received> requests) {
    List<Event> events = new ArrayList<>();
    for (Received request : requests) {
      Matcher matcher = EVENT.matcher(request.body());
      while (matcher.find()) {
        events.add(new Event(matcher.group(1), matcher.group(2), matcher.group(3)));
      }
    }
    return events;
  }

  private static void awaitEvents(WebhookReceiver receiver, int count) throws Exception {
    Await.until(TIMEOUT, count + " events", () -> events(receiver.requests()).size() >= count);
  }

  @Test
  void the_library_of_standard_webhooks_accepts_requests_with_each_of_two_secrets()
      throws Exception {
    try (WebhookReceiver receiver = new WebhookReceiver()) {
      send(endpoint(receiver.url("/events?key=a%2Fb")));
      MessageId id = submit("ann", "orders");
      awaitEvents(receiver, 1);
      Received request = receiver.requests().getFirst();
      assertThat(request.path()).isEqualTo("/events?key=a%2Fb");
      assertThat(request.body())
          .startsWith("{\"type\":\"events\",\"timestamp\":\"")
          .contains("\"type\":\"accepted\"", id.toString(), "\"metadata\":{\"order\":7}")
          .contains("\"tls\":{\"version\":\"TLSv1.3\",\"cipher\":\"TLS_AES_256_GCM_SHA384\"}");
      try (InputStream document =
          EventJson.class.getResourceAsStream("/io/mailraft/ingress/http/v1/openapi.json")) {
        OpenApi openApi =
            OpenApi.parse(
                new String(
                    Objects.requireNonNull(document).readAllBytes(), StandardCharsets.UTF_8));
        openApi.checkWebhook(request.body());
        for (RequestFormat.Entry other :
            List.of(RequestFormat.gap(1_000, 5_000), RequestFormat.sampleEvent(Instant.now()))) {
          openApi.checkWebhook(
              new String(
                  StandardWebhooks.body(Instant.now(), List.of(other.body())),
                  StandardCharsets.UTF_8));
        }
      }
      HttpHeaders headers =
          HttpHeaders.of(
              request.headers().entrySet().stream()
                  .collect(Collectors.toMap(Map.Entry::getKey, entry -> List.of(entry.getValue()))),
              (name, value) -> true);
      for (String secret : secrets.values()) {
        new Webhook(secret).verify(request.body(), headers.map());
      }
    }
  }

  @Test
  void filters_select_events_by_type_account_tag_and_zone() throws Exception {
    try (WebhookReceiver receiver = new WebhookReceiver()) {
      send(
          endpoint(
              receiver.url("/"),
              Format.STANDARD,
              new EventFilter(
                  List.of("cancelled"), List.of("default"), List.of("ann"), List.of("a", "b")),
              100));
      MessageId wanted = submit("ann", "b", "c");
      for (MessageId id : List.of(submit("Ann", "b"), submit("ann", "c"), submit("ann"), wanted)) {
        assertThat(queue.operations().cancel(id, 1, "test"))
            .isEqualTo(MessageOperations.Result.DONE);
      }
      awaitEvents(receiver, 1);
      send(endpoint(receiver.url("/all")));
      submit("ann");
      awaitEvents(receiver, 2);
      assertThat(events(receiver.requests()))
          .filteredOn(event -> event.type().equals("cancelled"))
          .extracting(Event::message)
          .containsExactly(wanted.toString());
    }
  }

  @Test
  void a_failed_request_is_repeated_with_its_id_and_delays_no_other_endpoint() throws Exception {
    CountDownLatch end = new CountDownLatch(1);
    try (WebhookReceiver failing = new WebhookReceiver();
        WebhookReceiver hanging = new WebhookReceiver();
        WebhookReceiver working = new WebhookReceiver()) {
      failing.script(_ -> new Answer(503, Map.of("Retry-After", "3600")));
      hanging.script(_ -> {
        try {
          end.await();
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
        }
        return Answer.OK;
      });
      WebhookConfig failed = endpoint(failing.url("/"));
      WebhookSender sender = send(failed);
      send(endpoint(hanging.url("/")));
      send(endpoint(working.url("/")));
      submit("ann");
      awaitEvents(failing, 1);
      awaitEvents(hanging, 1);
      submit("ann");
      awaitEvents(working, 2);
      Await.until(
          TIMEOUT,
          "the failure is stored",
          () -> state(failed).filter(state -> state.getFailures() == 1).isPresent());
      StoredWebhook state = state(failed).orElseThrow();
      assertThat(state.getError()).isEqualTo("status 503");
      assertThat(state.getNextMillis() - state.getFailingSinceMillis()).isEqualTo(3_600_000);
      failing.script(_ -> Answer.OK);
      skippedMillis.addAndGet(3_600_000);
      sender.onChange();
      awaitEvents(failing, 3);
      List<Received> requests = failing.requests();
      assertThat(requests.get(1).id()).isEqualTo(requests.get(0).id());
      assertThat(requests.get(1).body()).isEqualTo(requests.get(0).body());
      assertThat(requests.get(2).id()).isNotEqualTo(requests.get(0).id());
      end.countDown();
    }
  }

  @Test
  void the_next_sender_repeats_an_unconfirmed_batch_unchanged_and_loses_nothing() throws Exception {
    try (WebhookReceiver receiver = new WebhookReceiver()) {
      CountDownLatch lost = new CountDownLatch(1);
      receiver.script(request -> {
        if (receiver.requests().size() == 3) {
          lost.countDown();
        }
        return Answer.of(lost.getCount() == 0 ? 500 : 200);
      });
      WebhookConfig endpoint = endpoint(receiver.url("/"), Format.STANDARD, EventFilter.ALL, 3);
      send(endpoint);
      Set<String> submitted = new TreeSet<>();
      for (int i = 0; i < 20; i++) {
        submitted.add(submit("ann").toString());
      }
      lost.await();
      Await.until(TIMEOUT, "it failed", () -> state(endpoint).orElseThrow().getFailures() > 0);
      stopSenders();
      for (int i = 0; i < 5; i++) {
        submitted.add(submit("ann").toString());
      }
      receiver.script(_ -> Answer.OK);
      skippedMillis.addAndGet(60_000);
      send(endpoint);
      // The repeated batch can have fewer than three events, so the number of events is unknown.
      Await.until(
          TIMEOUT,
          "all events",
          () -> Set.copyOf(events(receiver.requests())).size() >= submitted.size());
      List<Received> requests = receiver.requests();
      assertThat(requests.get(3).id()).isEqualTo(requests.get(2).id());
      assertThat(requests.get(3).body()).isEqualTo(requests.get(2).body());
      List<Event> accepted = new ArrayList<>(events(requests));
      accepted.removeAll(events(requests.subList(2, 3)));
      accepted.addAll(events(requests.subList(2, 3)));
      assertThat(accepted).doesNotHaveDuplicates().hasSize(submitted.size());
      assertThat(accepted.stream().map(Event::message)).containsAll(submitted);
    }
  }

  @Test
  void a_refused_connection_is_named_and_repeated_at_once_if_the_settings_change()
      throws Exception {
    URI closed;
    try (WebhookReceiver receiver = new WebhookReceiver()) {
      closed = receiver.url("/");
    }
    WebhookConfig endpoint = endpoint(closed);
    send(endpoint);
    submit("ann");
    Await.until(TIMEOUT, "it failed", () -> state(endpoint).orElseThrow().getFailures() > 0);
    assertThat(state(endpoint).orElseThrow().getError()).isEqualTo("Connection refused");
    stopSenders();
    skippedMillis.addAndGet(-Duration.ofDays(1).toMillis()); // The next attempt is a day ahead.
    try (WebhookReceiver receiver = new WebhookReceiver()) {
      send(
          new WebhookConfig(
              endpoint.name(),
              receiver.url("/"),
              endpoint.secrets(),
              endpoint.format(),
              endpoint.events(),
              endpoint.maxEventsPerRequest(),
              endpoint.requestBytesMax(),
              endpoint.timeout(),
              endpoint.allowedNetworks(),
              SecretHeaders.NONE,
              List.of(),
              Optional.empty()),
          true);
      awaitEvents(receiver, 1);
    } finally {
      skippedMillis.addAndGet(Duration.ofDays(1).toMillis());
    }
  }

  @Test
  void the_error_of_a_silent_endpoint_does_not_show_the_address_of_the_node() throws Exception {
    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      WebhookConfig endpoint = endpoint(URI.create("https://127.0.0.1:" + silent.getLocalPort()));
      send(endpoint);
      submit("ann");
      Await.until(TIMEOUT, "it failed", () -> state(endpoint).orElseThrow().getFailures() > 0);
      assertThat(state(endpoint).orElseThrow().getError())
          .contains("timed out")
          .doesNotContain("127.0.0.1");
    }
  }

  @Test
  void status_410_disables_an_endpoint_until_its_url_changes() throws Exception {
    try (WebhookReceiver receiver = new WebhookReceiver()) {
      receiver.script(_ -> Answer.of(410));
      WebhookConfig gone = endpoint(receiver.url("/"));
      send(gone);
      send(
          endpoint(
              receiver.url("/alerts"),
              Format.STANDARD,
              new EventFilter(List.of("webhook-disabled"), List.of(), List.of(), List.of()),
              100));
      submit("ann");
      Await.until(
          TIMEOUT,
          "the endpoint is disabled, and an event reports it",
          () ->
              !state(gone).orElseThrow().getDisabledUrl().isEmpty()
                  && receiver.requests().stream()
                      .anyMatch(request ->
                          request.path().equals("/alerts")
                              && request.body().contains("webhook " + gone.name() + " was")));
      stopSenders();
      receiver.script(_ -> Answer.OK);
      send(
          new WebhookConfig(
              gone.name(),
              receiver.url("/new"),
              gone.secrets(),
              gone.format(),
              gone.events(),
              gone.maxEventsPerRequest(),
              gone.requestBytesMax(),
              gone.timeout(),
              gone.allowedNetworks(),
              SecretHeaders.NONE,
              List.of(),
              Optional.empty()));
      Await.until(
          TIMEOUT,
          "the new URL gets the event",
          () -> receiver.requests().stream().anyMatch(request -> request.path().equals("/new")));
    }
  }

  @Test
  void a_replay_sends_events_again_with_their_ids_while_there_are_no_new_ones() throws Exception {
    try (WebhookReceiver receiver = new WebhookReceiver()) {
      WebhookConfig endpoint = endpoint(receiver.url("/"));
      WebhookSender sender = send(endpoint);
      submit("ann");
      awaitEvents(receiver, 1);
      Await.until(
          TIMEOUT,
          "the batch is confirmed",
          () -> state(endpoint).orElseThrow().getBatchEnd().isEmpty());
      new WebhookStates(queue.entries())
          .update(endpoint.name(), _ -> WebhookSender.startingAt(queue.history(), Instant.EPOCH));
      sender.onChange();
      Event first = events(receiver.requests()).getFirst();
      Await.until(
          TIMEOUT,
          "the event arrives again",
          () -> events(receiver.requests()).stream().filter(first::equals).count() == 2);
    }
  }

  /** Lets the time pass until the next attempt, again and again, until a condition is met. */
  private void retryUntil(WebhookSender sender, String what, BooleanSupplier condition)
      throws Exception {
    Await.until(
        TIMEOUT,
        what,
        () -> {
          skippedMillis.addAndGet(
              Math.max(
                  0,
                  state(sender.endpoint()).orElseThrow().getNextMillis() - now().toEpochMilli()));
          sender.onChange();
          return condition.getAsBoolean();
        });
  }

  /** Answers requests by a function, and returns the events of the accepted ones. */
  private static List<Event> accept(WebhookReceiver receiver, ToIntFunction<String> status) {
    List<Event> accepted = new CopyOnWriteArrayList<>();
    receiver.script(request -> {
      int answer = status.applyAsInt(request.body());
      if (answer == 200) {
        accepted.addAll(events(List.of(request)));
      }
      return Answer.of(answer);
    });
    return accepted;
  }

  private List<StoredRefusedEvent> refused(WebhookSender sender) {
    return new RefusedEvents(queue.entries(), this::now).list(sender.endpoint().name());
  }

  private int failures(WebhookSender sender) {
    return state(sender.endpoint()).orElseThrow().getFailures();
  }

  @ParameterizedTest
  @CsvSource({"422, 100", "500, 100", "400, 1"})
  void an_event_that_is_always_refused_is_set_aside_and_the_others_arrive_once(
      int status, int batch) throws Exception {
    try (WebhookReceiver receiver = new WebhookReceiver()) {
      List<Event> accepted = accept(receiver, body -> body.contains("poison") ? status : 200);
      WebhookSender sender =
          send(endpoint(receiver.url("/"), Format.STANDARD, EventFilter.ALL, batch));
      MessageId poison = submit("ann", "poison");
      retryUntil(sender, "attempts without other events", () -> failures(sender) > 6);
      assertThat(refused(sender)).isEmpty();

      List<String> others =
          List.of(submit("ann").toString(), submit("ann").toString(), submit("ann").toString());
      retryUntil(sender, "the other events", () -> accepted.size() >= others.size());

      assertThat(accepted).extracting(Event::message).containsExactlyInAnyOrderElementsOf(others);
      assertThat(refused(sender))
          .extracting(
              StoredRefusedEvent::getMessage,
              StoredRefusedEvent::getRecipient,
              StoredRefusedEvent::getError)
          .containsExactly(tuple(poison.toString(), "ada@example.net", "status " + status));
    }
  }

  @ParameterizedTest
  @CsvSource({"400, accepted", "503, cancelled", "500, cancelled"})
  void an_endpoint_that_is_down_loses_nothing_even_if_it_accepts_types_that_it_ignores(
      int status, String failingType) throws Exception {
    try (WebhookReceiver receiver = new WebhookReceiver()) {
      AtomicBoolean down = new AtomicBoolean(true);
      List<Event> accepted =
          accept(
              receiver,
              body -> down.get() && (status == 400 || body.contains(failingType)) ? status : 200);
      WebhookSender sender = send(endpoint(receiver.url("/")));
      for (int i = 0; i < 3; i++) {
        assertThat(queue.operations().cancel(submit("ann"), 1, "test"))
            .isEqualTo(MessageOperations.Result.DONE);
      }
      retryUntil(sender, "many attempts", () -> failures(sender) > 8);
      down.set(false);
      retryUntil(sender, "all events", () -> Set.copyOf(accepted).size() == 6);

      assertThat(refused(sender)).isEmpty();
    }
  }

  @Test
  void an_endpoint_with_a_full_list_keeps_its_events_waiting() throws Exception {
    try (WebhookReceiver receiver = new WebhookReceiver()) {
      var _ = accept(receiver, body -> body.contains("poison") ? 400 : 200);
      WebhookSender sender = send(endpoint(receiver.url("/")));
      RefusedEvents list = new RefusedEvents(queue.entries(), this::now);
      for (int i = 0; i < RefusedEvents.EVENTS_MAX; i++) {
        assertThat(
                list.add(
                    sender.endpoint().name(),
                    RequestFormat.gap(i, i),
                    new WebhookResponse(400, "", "", Optional.empty(), Duration.ZERO)))
            .isTrue();
      }
      MessageId poison = submit("ann", "poison");
      submit("ann");
      retryUntil(sender, "several searches", () -> failures(sender) > 4);
      assertThat(refused(sender)).hasSize(RefusedEvents.EVENTS_MAX);

      assertThat(list.clear(sender.endpoint().name())).isEqualTo(RefusedEvents.EVENTS_MAX);
      submit("ann");
      retryUntil(sender, "the event is set aside", () -> !refused(sender).isEmpty());
      assertThat(refused(sender))
          .extracting(StoredRefusedEvent::getMessage)
          .containsExactly(poison.toString());
    }
  }

  private WebhookConfig ofAccount(String id, URI url, Duration eventAgeMax) {
    return ofAccount(id, url, eventAgeMax, Format.STANDARD);
  }

  private WebhookConfig ofAccount(String id, URI url, Duration eventAgeMax, Format format) {
    WebhookConfig plain = endpoint(url, format, EventFilter.ALL, 100);
    return new WebhookConfig(
        plain.name(),
        url,
        plain.secrets(),
        plain.format(),
        new EventFilter(List.of(), List.of(), List.of(AccountIds.name(id)), List.of()),
        plain.maxEventsPerRequest(),
        plain.requestBytesMax(),
        TIMEOUT,
        plain.allowedNetworks(),
        SecretHeaders.NONE,
        List.of(),
        Optional.of(new WebhookConfig.Owner(id, eventAgeMax, 0, 0)));
  }

  @Test
  void i13_endpoints_of_accounts_that_hang_share_a_limit_of_requests_and_block_nobody()
      throws Exception {
    int endpoints = 40;
    int requestsMax = endpoints + 100; // An account gets half of the permits.
    Instant start = Instant.now();
    int messages = 30;
    for (int i = 0; i < messages; i++) {
      submit("many:1");
      submit("other:1");
    }
    // A sender that is ahead of the shared reader would get only a few events in its batch.
    try (WebhookReceiver first = new WebhookReceiver()) {
      sendSince(start, first.url("/"), Format.STANDARD);
      Await.until(
          TIMEOUT, "all events are read", () -> events(first.requests()).size() >= messages);
    }
    CountDownLatch answer = new CountDownLatch(1);
    List<KeyedPermits.Permit> ofOthers = new ArrayList<>();
    try (WebhookReceiver hanging = new WebhookReceiver();
        WebhookReceiver parallel = new WebhookReceiver();
        WebhookReceiver working = new WebhookReceiver()) {
      hanging.script(_ -> {
        Uninterruptibles.awaitUninterruptibly(answer);
        return Answer.OK;
      });
      for (int i = 0; i < endpoints; i++) {
        sendSince(start, hanging.url("/"), Format.RESEND);
      }
      Await.until(TIMEOUT, "the requests hang", () -> hanging.requests().size() >= requestsMax);
      sendSince(start, working.url("/"), Format.RESEND);
      Await.until(TIMEOUT, "events arrive", () -> working.requests().size() >= messages);

      assertThat(hanging.requests().size()).isEqualTo(requestsMax);

      for (int i = 0; i < 100; i++) {
        client.extraRequests().acquire("account " + i).ifPresent(ofOthers::add);
      }
      assertThat(client.extraRequests().acquire("any")).isEmpty();
      CountDownLatch together = new CountDownLatch(ParallelRequests.PARALLEL_MAX - 1);
      parallel.script(_ -> {
        together.countDown();
        var _ = Uninterruptibles.awaitUninterruptibly(together, TIMEOUT);
        return Answer.OK;
      });
      sendSince("other:1", start, parallel.url("/"), Format.RESEND);
      Await.until(
          TIMEOUT, "another account gets parallel requests", () -> together.getCount() == 0);

      answer.countDown();
      Await.until(
          TIMEOUT,
          "the interrupted requests are repeated",
          () -> hanging.requests().size() > endpoints * messages);
      assertThat(senders).allMatch(sender -> failures(sender) == 0);
    } finally {
      ofOthers.forEach(KeyedPermits.Permit::release);
      answer.countDown();
    }
  }

  private void sendSince(Instant start, URI url, Format format) throws Exception {
    sendSince("many:1", start, url, format);
  }

  private void sendSince(String account, Instant start, URI url, Format format) throws Exception {
    WebhookConfig endpoint = ofAccount(account, url, Duration.ofDays(365), format);
    new WebhookStates(queue.entries())
        .update(endpoint.name(), _ -> WebhookSender.startingAt(queue.history(), start));
    send(endpoint);
  }

  @Test
  void an_endpoint_of_an_account_gets_only_the_events_with_its_id() throws Exception {
    try (WebhookReceiver receiver = new WebhookReceiver()) {
      send(ofAccount("ann:new", receiver.url("/"), Duration.ofDays(365)));
      for (String other : List.of("ann:old", "ann", ":ann", "bob:new", "")) {
        submit(other);
        queue.addClusterEvent(
            AddClusterEvent.newBuilder()
                .setKind(ClusterEventKind.WEBHOOK_DISABLED)
                .setAccount("ann")
                .setAccountId(other)
                .setText("foreign")
                .build());
      }
      queue.addClusterEvent(
          AddClusterEvent.newBuilder()
              .setKind(ClusterEventKind.WEBHOOK_DISABLED)
              .setAccountId("ann:new")
              .setText("for ann")
              .build());
      MessageId own = submit("ann:new");
      Await.until(
          TIMEOUT,
          "the own events",
          () ->
              receiver.requests().toString().contains("for ann")
                  && receiver.requests().toString().contains(own.toString()));

      assertThat(events(receiver.requests()))
          .extracting(Event::message)
          .containsExactly(own.toString());
      assertThat(receiver.requests().toString()).doesNotContain("foreign");
    }
  }

  @Test
  void an_endpoint_of_an_account_gets_a_gap_instead_of_events_that_are_too_old() throws Exception {
    try (WebhookReceiver receiver = new WebhookReceiver()) {
      skippedMillis.set(0);
      receiver.script(_ -> Answer.of(503));
      WebhookSender sender = send(ofAccount("ann:1", receiver.url("/"), Duration.ofHours(1)));
      submit("ann:1");
      Await.until(TIMEOUT, "it failed", () -> failures(sender) > 0);
      List<Event> accepted = accept(receiver, _ -> 200);
      skippedMillis.set(Duration.ofHours(2).toMillis());
      retryUntil(
          sender,
          "the gap",
          () -> receiver.requests().getLast().body().contains("\"type\":\"gap\""));
      assertThat(accepted).isEmpty();

      skippedMillis.set(0);
      MessageId next = submit("ann:1");
      Await.until(TIMEOUT, "the next event", () -> !accepted.isEmpty());
      assertThat(accepted).extracting(Event::message).containsExactly(next.toString());
    }
  }

  @Test
  void redirects_and_private_addresses_are_refused() throws Exception {
    try (WebhookReceiver receiver = new WebhookReceiver()) {
      receiver.script(_ -> new Answer(307, Map.of("Location", receiver.url("/other").toString())));
      WebhookRequest sample = RequestFormat.sample(Format.STANDARD, Instant.now());
      WebhookConfig endpoint = endpoint(receiver.url("/"));
      assertThat(client.send(endpoint, sample).failure())
          .isEqualTo(
              "status 307: redirects are not followed; change the URL to "
                  + receiver.url("/other"));
      assertThat(receiver.requests()).hasSize(1);
      for (String host : List.of("127.0.0.1", "localhost", "inside.example")) {
        URI url = URI.create("http://" + host + ":" + receiver.url("/").getPort() + "/");
        WebhookConfig outside =
            new WebhookConfig(
                "x",
                url,
                List.of("new"),
                Format.STANDARD,
                EventFilter.ALL,
                1,
                1,
                TIMEOUT,
                List.of(),
                SecretHeaders.NONE,
                List.of(),
                Optional.empty());
        assertThat(client.send(outside, sample).failure())
            .endsWith(
                "127.0.0.1"
                    + (host.equals("127.0.0.1") ? "" : ", which")
                    + " is not public; if it is right, add its network to allowedNetworks");
      }
      assertThat(receiver.requests()).hasSize(1);
      URI allowed = URI.create("http://inside.example:" + receiver.url("/").getPort() + "/");
      assertThat(client.send(endpoint(allowed), sample).status()).isEqualTo(307);
    }
  }

  @Test
  void an_oversized_response_header_is_a_failure_with_a_reason() throws Exception {
    try (WebhookReceiver receiver = new WebhookReceiver()) {
      receiver.script(_ -> new Answer(200, Map.of("X-Long", "x".repeat(100_000))));
      WebhookRequest sample = RequestFormat.sample(Format.STANDARD, Instant.now());
      assertThat(client.send(endpoint(receiver.url("/")), sample).failure())
          .startsWith("connection closed without a valid response");
    }
  }

  @Test
  void the_certificate_must_match_the_host_of_the_url() throws Exception {
    TestAuthority authority = TestAuthority.create("authority.example");
    WebhookRequest sample = RequestFormat.sample(Format.STANDARD, Instant.now());
    try (WebhookClient strict = client(authority.trust());
        WebhookReceiver right = new WebhookReceiver(authority.issue("inside.example").context());
        WebhookReceiver wrong = new WebhookReceiver(authority.issue("other.example").context())) {
      URI url = URI.create("https://inside.example:" + right.url("/").getPort() + "/");
      assertThat(strict.send(endpoint(url), sample).status()).isEqualTo(200);
      assertThat(client.send(endpoint(url), sample).failure())
          .isEqualTo("no known authority has signed the certificate");
      URI other = URI.create("https://inside.example:" + wrong.url("/").getPort() + "/");
      assertThat(strict.send(endpoint(other), sample).failure()).contains("inside.example");
      assertThat(wrong.requests()).isEmpty();
    }
  }

  @Test
  void i13_few_tls_sessions_are_kept() throws Exception {
    TestAuthority authority = TestAuthority.create("authority.example");
    WebhookRequest sample = RequestFormat.sample(Format.STANDARD, Instant.now());
    long before = tlsSessions();
    try (WebhookClient strict = client(authority.trust());
        WebhookReceiver receiver =
            new WebhookReceiver(authority.issue("*.hosts.example").context())) {
      for (int i = 0; i < 150; i++) {
        String host = "h" + i + ".hosts.example";
        dns.address(host, "127.0.0.1");
        URI url = URI.create("https://" + host + ":" + receiver.url("/").getPort() + "/");
        assertThat(strict.send(endpoint(url), sample).status()).isEqualTo(200);
      }
      assertThat(tlsSessions() - before).isBetween(1L, 100L);
    }
  }

  /** Counts the sessions in the caches of Netty, which have no public size. */
  private static long tlsSessions() throws JMException {
    Object histogram =
        ManagementFactory.getPlatformMBeanServer()
            .invoke(
                new ObjectName("com.sun.management:type=DiagnosticCommand"),
                "gcClassHistogram",
                new Object[] {new String[0]},
                new String[] {String[].class.getName()});
    Matcher row = SESSIONS_ROW.matcher(histogram.toString());
    return row.find() ? Long.parseLong(row.group(1)) : 0;
  }

  @Test
  void i13_certificates_with_very_many_paths_are_refused() throws Exception {
    TestAuthority.Server server =
        TestAuthority.create("unknown").issueThrough(2, 3, 0, "inside.example");
    try (WebhookReceiver hostile = new WebhookReceiver(server.context())) {
      URI url = URI.create("https://inside.example:" + hostile.url("/").getPort() + "/");
      WebhookRequest sample = RequestFormat.sample(Format.STANDARD, Instant.now());
      assertThat(client.send(endpoint(url), sample).failure())
          .contains("more than 2 certificates for one subject");
    }
  }

  @Test
  void i13_an_endpoint_with_very_many_certificates_is_refused() throws Exception {
    TestAuthority.Server server =
        TestAuthority.create("unknown").issueThrough(40, 1, 0, "inside.example");
    try (WebhookReceiver hostile = new WebhookReceiver(server.context())) {
      URI url = URI.create("https://inside.example:" + hostile.url("/").getPort() + "/");
      WebhookRequest sample = RequestFormat.sample(Format.STANDARD, Instant.now());
      assertThat(client.send(endpoint(url), sample).failure()).contains("more than 9 certificates");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "'HTTP/1.1 200 OK|', 'X-Field: value|', 0",
    "'', 'HTTP/1.1 102 Processing||', 0",
    "'', '|', 0",
    "'HTTP/1.1 200 OK|Transfer-Encoding: chunked||0|', 'X-Field: value|', 200",
    "'HTTP/1.1 200 OK||', 'body', 200"
  })
  void i13_an_endless_response_is_not_read(String start, String repeated, int status)
      throws Exception {
    long bytesMax = 64 << 20;
    try (ServerSocket server = new ServerSocket(0, 0, InetAddress.ofLiteral("127.0.0.1"))) {
      FutureTask<Long> sent =
          new FutureTask<>(() -> {
            byte[] part =
                repeated.replace("|", "\r\n").repeat(4096).getBytes(StandardCharsets.UTF_8);
            long bytes = 0;
            try (Socket socket = server.accept()) {
              assertThat(socket.getInputStream().read()).isEqualTo('P');
              OutputStream out = socket.getOutputStream();
              out.write(start.replace("|", "\r\n").getBytes(StandardCharsets.UTF_8));
              for (; bytes < bytesMax; bytes += part.length) {
                out.write(part);
              }
            } catch (IOException e) {
              // The client has closed the connection.
            }
            return bytes;
          });
      Thread.ofPlatform().start(sent);
      URI url = URI.create("http://127.0.0.1:" + server.getLocalPort() + "/");
      WebhookRequest sample = RequestFormat.sample(Format.STANDARD, Instant.now());
      WebhookResponse response = client.send(endpoint(url), sample);
      assertThat(response.status()).isEqualTo(status);
      assertThat(response.failure()).doesNotStartWith("no response within");
      assertThat(sent.get()).isLessThan(bytesMax);
    }
  }

  @Test
  void the_limit_of_a_response_does_not_count_earlier_ones_of_its_connection() throws Exception {
    try (WebhookReceiver receiver = new WebhookReceiver()) {
      receiver.script(_ -> new Answer(200, Map.of("X-Long", "x".repeat(7_000))));
      WebhookRequest sample = RequestFormat.sample(Format.STANDARD, Instant.now());
      for (int i = 0; i < 100; i++) {
        assertThat(client.send(endpoint(receiver.url("/")), sample).status()).isEqualTo(200);
      }
    }
  }
}
