package io.mailraft.admin.http;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.google.protobuf.ByteString;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.util.SafeCloseable;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.mailraft.api.ProtoJson;
import io.mailraft.config.node.AccessRight;
import io.mailraft.http.server.ApiException;
import io.mailraft.http.server.BlockingCalls;
import io.mailraft.http.server.HttpCall;
import io.mailraft.mail.InputException;
import io.mailraft.runtime.json.Json;
import io.mailraft.security.account.Account;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;

/**
 * GET /v1/admin/live: responses of other GET calls as server-sent events. A response is sent at the
 * start, and again whenever it has changed.
 */
final class LiveEndpoint implements BlockingCalls.Call {
  static final int CALLS_MAX = 10;

  private static final Duration INTERVAL = Duration.ofSeconds(2);

  /** Shorter than the interval, so that each round of a stream gets new responses. */
  private static final Duration SHARED_FOR = INTERVAL.multipliedBy(3).dividedBy(4);

  /** Memory for shared events, in bytes. */
  private static final int SHARED_BYTES_MAX = 16 << 20;

  private static final Duration KEEP_ALIVE_INTERVAL = Duration.ofSeconds(15);

  /** The client reconnects after this time, and its account is checked again. */
  private static final Duration STREAM_MAX = Duration.ofMinutes(10);

  private static final MediaType EVENTS = MediaType.create("text", "event-stream");

  private final LocalCalls calls;

  /**
   * Events of all streams. Only streams of one account share them, because responses can name it.
   */
  private final Cache<Shared, Event> events =
      Caffeine.newBuilder()
          .expireAfterWrite(SHARED_FOR)
          .maximumWeight(SHARED_BYTES_MAX)
          .weigher((Shared shared, Event event) -> shared.call().length() + event.text().size())
          .build();

  /**
   * Key of a shared event.
   *
   * @param rights those of the login, which can be fewer than those of the account
   * @param call path and query
   */
  private record Shared(String account, Set<AccessRight> rights, String call) {}

  /**
   * Response of a call.
   *
   * @param digest identifies the text, so that streams need not keep what they have sent
   */
  private record Event(ByteString text, UUID digest) {
    static Event of(String text) {
      byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
      return new Event(ByteString.copyFrom(bytes), UUID.nameUUIDFromBytes(bytes));
    }
  }

  /**
   * @param services services for callers with an account
   */
  LiveEndpoint(List<ServerServiceDefinition> services) {
    this.calls = new LocalCalls(services);
  }

  @Override
  public void serve(HttpCall exchange) throws IOException {
    List<String> watched = exchange.queries("call").stream().distinct().toList();
    if (watched.isEmpty() || watched.size() > CALLS_MAX) {
      throw new InputException(
          InputException.Fault.INVALID_PARAMETER,
          "call: must be given 1 to " + CALLS_MAX + " times, like call=/v1/admin/status");
    }
    Account account =
        Account.of(exchange.context())
            .orElseThrow(() ->
                new ApiException(
                    HttpStatus.UNAUTHORIZED,
                    "Unauthenticated",
                    "the admin API requires an account",
                    Optional.empty()));
    Map<String, UUID> sent = new HashMap<>();
    try (OutputStream out = exchange.stream(EVENTS, OptionalLong.empty())) {
      write(out, "retry: 1000\n\n");
      long start = System.nanoTime();
      long lastWrite = start;
      while (Account.isCurrent(exchange.context())
          && System.nanoTime() - start < STREAM_MAX.toNanos()) {
        for (String call : watched) {
          Shared shared = new Shared(account.name(), account.rights(), call);
          Event event;
          try (SafeCloseable _ = exchange.context().push()) {
            event = events.get(shared, this::event);
          }
          if (!event.digest().equals(sent.put(call, event.digest()))) {
            exchange.hold(event.text().size());
            event.text().writeTo(out);
            lastWrite = System.nanoTime();
          }
        }
        if (System.nanoTime() - lastWrite >= KEEP_ALIVE_INTERVAL.toNanos()) {
          write(out, ": nothing changed\n\n");
          lastWrite = System.nanoTime();
        }
        out.flush();
        // Nothing reports that the response of a call has changed.
        Thread.sleep(INTERVAL);
      }
    } catch (InterruptedException e) {
      // The node is stopping. The response ends normally, and the client reconnects.
      Thread.currentThread().interrupt();
    }
  }

  /** Makes a call, and returns its response as an event. */
  private Event event(Shared shared) {
    HttpStatus status = HttpStatus.OK;
    String response;
    try {
      response = Json.text(json -> ProtoJson.write(json, calls.get(shared.call())));
    } catch (StatusRuntimeException e) {
      Status failure = e.getStatus();
      status = StatusProblem.status(failure.getCode());
      byte[] problem =
          StatusProblem.body(
              failure.getCode(),
              Optional.ofNullable(failure.getDescription()).orElse(""),
              shared.call());
      // A line break would end the data of the event.
      response = new String(problem, StandardCharsets.UTF_8).strip();
    }
    int code = status.code();
    String body = response;
    return Event.of(
        "data: "
            + Json.text(json -> {
              json.writeStartObject();
              json.writeStringField("call", shared.call());
              json.writeNumberField("status", code);
              json.writeFieldName("response");
              json.writeRawValue(body);
              json.writeEndObject();
            })
            + "\n\n");
  }

  private static void write(OutputStream out, String text) throws IOException {
    out.write(text.getBytes(StandardCharsets.UTF_8));
  }
}
