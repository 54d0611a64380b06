package io.mailraft.ingress.http.v1;

import io.mailraft.config.value.Dates;
import io.mailraft.http.server.HttpCall;
import io.mailraft.mail.InputException;
import io.mailraft.mail.InputException.Fault;
import io.mailraft.queue.query.MessageHistory;
import io.mailraft.queue.query.MessageQuery;
import io.mailraft.runtime.text.TextForm;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Query parameters of a call below {@code /v1}. Unknown and repeated parameters are rejected,
 * because a search that ignores them would return other messages than requested.
 */
public final class QueryParameters {
  private static final int LIMIT_DEFAULT = 100;

  /** Limit of a value. Addresses, tags and zones are shorter. */
  private static final int VALUE_MAX = 1_000;

  private final HttpCall exchange;

  private QueryParameters(HttpCall exchange) {
    this.exchange = exchange;
  }

  /**
   * Returns the parameters of a request.
   *
   * @param names parameters of the call
   * @throws InputException if the request has another parameter, or one of them twice
   */
  public static QueryParameters of(HttpCall exchange, String... names) throws InputException {
    return of(exchange, Set.of(), names);
  }

  /** Like {@link #of(HttpCall, String...)}, for a call with parameters that can be repeated. */
  public static QueryParameters of(HttpCall exchange, Set<String> repeatable, String... names)
      throws InputException {
    for (String name : exchange.queryNames()) {
      if (!List.of(names).contains(name)) {
        throw new InputException(
            Fault.INVALID_PARAMETER,
            "unknown query parameter "
                + InputException.quoted(name)
                + (names.length == 0
                    ? "; this call has no query parameters"
                    : "; this call has " + String.join(", ", names)));
      }
      if (exchange.queries(name).size() > 1 && !repeatable.contains(name)) {
        throw invalid(name, "must not be repeated");
      }
    }
    return new QueryParameters(exchange);
  }

  /** Returns a parameter; empty if it is missing or has no value. */
  public Optional<String> text(String name) throws InputException {
    return given(name).filter(value -> !value.isEmpty());
  }

  /**
   * Returns a parameter that selects messages. It must have a value, because a search without it
   * would return all messages.
   */
  public Optional<String> filter(String name) throws InputException {
    Optional<String> value = given(name);
    if (value.isPresent() && value.get().isBlank()) {
      throw invalid(name, "has no value; omit it to search for all");
    }
    return value;
  }

  private Optional<String> given(String name) throws InputException {
    Optional<String> value = exchange.query(name);
    if (value.isPresent() && value.get().length() > VALUE_MAX) {
      throw invalid(name, "is longer than " + VALUE_MAX + " characters");
    }
    return value;
  }

  /** Returns the size of a page, by default 100. */
  public int limit() throws InputException {
    return limit("limit");
  }

  /** Like {@link #limit()}, for a parameter with another name. */
  public int limit(String name) throws InputException {
    Optional<String> text = text(name);
    if (text.isEmpty()) {
      return LIMIT_DEFAULT;
    }
    int limit = TextForm.digits(4).matches(text.get()) ? Integer.parseInt(text.get()) : 0;
    if (limit < 1 || limit > MessageHistory.PAGE_MAX) {
      throw invalid(name, "must be a number from 1 to " + MessageHistory.PAGE_MAX);
    }
    return limit;
  }

  /** Returns an exception for an invalid value. */
  public static InputException invalid(String name, String problem) {
    return new InputException(Fault.INVALID_PARAMETER, name + " " + problem);
  }

  /** Returns an exception for an invalid value. */
  public static InputException invalid(String name, String problem, RuntimeException cause) {
    return new InputException(Fault.INVALID_PARAMETER, name + " " + problem, cause);
  }

  /** Returns a time in Unix milliseconds, or a default if the parameter is missing. */
  public long time(String name, long missing) throws InputException {
    String text = filter(name).orElse("");
    if (text.isEmpty()) {
      return missing;
    }
    try {
      Instant time = Dates.withZoneOrDay(text).toInstant();
      return Math.clamp(time.toEpochMilli(), 0, MessageQuery.MILLIS_END);
    } catch (DateTimeException e) {
      throw invalid(name, "must be a time such as " + name + "=2026-01-31T10:00:00Z", e);
    }
  }
}
