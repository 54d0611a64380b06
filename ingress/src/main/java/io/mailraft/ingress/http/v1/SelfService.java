package io.mailraft.ingress.http.v1;

import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.server.HttpService;
import io.mailraft.config.hook.SelfServiceLimits;
import io.mailraft.config.node.AccessRight;
import io.mailraft.http.json.JsonReader;
import io.mailraft.http.server.ApiException;
import io.mailraft.http.server.ErrorFormat;
import io.mailraft.http.server.HttpCall;
import io.mailraft.ingress.http.submission.QueueAccess;
import io.mailraft.ingress.http.submission.RequestPreconditions;
import io.mailraft.ingress.http.submission.SubmissionEndpoints;
import io.mailraft.mail.InputException;
import io.mailraft.mail.InputException.Fault;
import io.mailraft.mail.spool.SpoolFile;
import io.mailraft.queue.model.QueueException;
import io.mailraft.runtime.limit.WindowCounter;
import io.mailraft.runtime.memory.HeapReservation;
import io.mailraft.security.account.Account;
import io.mailraft.security.account.AccountException;
import io.mailraft.security.account.AccountStore;
import io.mailraft.security.account.OwnKeys;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Common parts of the calls with which an account manages its own API keys, domains and webhooks.
 * Thread-safe.
 */
public final class SelfService {
  /**
   * Changes of one account on one node in a {@link #WINDOW}. Each change is a write of the control
   * group.
   */
  private static final int CHANGES_MAX = 60;

  private static final Duration WINDOW = Duration.ofMinutes(1);
  private static final int BODY_BYTES_MAX = 16 << 10;
  private static final int TEXT_CHARS_MAX = 1_000;

  private final SubmissionEndpoints shared;
  private final AccountStore accounts;
  private final Supplier<SelfServiceLimits> limits;

  /** Changes by account id. */
  private final WindowCounter<String> changes = new WindowCounter<>(WINDOW, System::nanoTime);

  /** Creates the parts. The limits are those of the current cluster document. */
  public SelfService(
      SubmissionEndpoints shared, AccountStore accounts, Supplier<SelfServiceLimits> limits) {
    this.shared = shared;
    this.accounts = accounts;
    this.limits = limits;
  }

  /** Call of an account of the cluster. */
  @FunctionalInterface
  public interface Call {
    /** Serves a request. */
    void serve(HttpCall exchange, Account account)
        throws IOException, QueueException, AccountException;
  }

  /** Returns the service of a call that only reads. */
  public HttpService reading(Call call) {
    return reading(call, ProblemDetails.FORMAT);
  }

  /** Like {@link #reading(Call)}, with another format of errors. */
  public HttpService reading(Call call, ErrorFormat errors, String... parameters) {
    return service(AccessRight.READ, call, errors, parameters);
  }

  /**
   * Returns the service of a call that changes or sends something. The rate of such calls is
   * limited.
   */
  public HttpService changing(Call call) {
    return changing(call, ProblemDetails.FORMAT);
  }

  /**
   * Like {@link #changing(Call)}, with another format of errors, and the names of its query
   * parameters.
   */
  public HttpService changing(Call call, ErrorFormat errors, String... parameters) {
    return service(
        AccessRight.OPERATE,
        (exchange, account) -> {
          countChange(account);
          call.serve(exchange, account);
        },
        errors,
        parameters);
  }

  private HttpService service(
      AccessRight right, Call call, ErrorFormat errors, String... parameters) {
    return shared.service(
        right,
        exchange -> {
          Account account =
              Account.of(exchange.context())
                  .filter(known -> accounts.isKnown(known.id()))
                  .orElseThrow(() ->
                      new ApiException(
                          HttpStatus.FORBIDDEN,
                          "Forbidden",
                          "only accounts of the cluster have API keys, domains and webhooks; authenticate as such an account"));
          if (!account.has(AccessRight.MANAGE)) {
            throw QueueAccess.lacksRole(account, AccessRight.MANAGE);
          }
          QueryParameters.of(exchange, parameters);
          try {
            call.serve(exchange, account);
          } catch (AccountException e) {
            throw error(e);
          }
        },
        errors);
  }

  private static ApiException error(AccountException cause) {
    String message = String.valueOf(cause.getMessage());
    ApiException error =
        switch (cause.reason()) {
          case INVALID ->
              new ApiException(HttpStatus.BAD_REQUEST, Fault.INVALID_FIELD.code(), message);
          case FORBIDDEN -> new ApiException(HttpStatus.FORBIDDEN, "Forbidden", message);
          case UNKNOWN -> new ApiException(HttpStatus.NOT_FOUND, "NotFound", message);
          case EXISTS -> new ApiException(HttpStatus.CONFLICT, "Exists", message);
          case CHANGED -> new ApiException(HttpStatus.CONFLICT, "Changed", message);
          case LIMIT -> new ApiException(HttpStatus.CONFLICT, "LimitReached", message);
        };
    error.initCause(cause);
    return error;
  }

  private void countChange(Account account) throws ApiException {
    if (changes.add(account.id()) > CHANGES_MAX) {
      throw new ApiException(
          HttpStatus.TOO_MANY_REQUESTS,
          "TooManyRequests",
          "an account can make "
              + CHANGES_MAX
              + " changes of keys, domains and webhooks in a minute; try again later",
          Optional.of(WINDOW));
    }
  }

  AccountStore accounts() {
    return accounts;
  }

  /** See {@link OwnKeys#lineage}. Fails if the key was removed while the request was read. */
  public List<String> lineage(Account caller) throws AccountException {
    return new OwnKeys(accounts).lineage(caller);
  }

  /** Returns the limits of the operator. */
  public SelfServiceLimits limits() {
    return limits.get();
  }

  /**
   * Reads the JSON object of a request.
   *
   * @param known names of the fields that it can have
   */
  public Fields body(HttpCall exchange, String... known) throws IOException {
    RequestPreconditions.json(exchange, shared.context());
    try (HeapReservation heap = shared.context().heap().share(exchange.clientName());
        SpoolFile spool = shared.spools().begin();
        JsonReader reader = new JsonReader(exchange.body(), spool, heap, BODY_BYTES_MAX)) {
      if (reader.next() != JsonToken.START_OBJECT) {
        throw new InputException(Fault.INVALID_CONTENT, "the body must be a JSON object");
      }
      Map<String, JsonNode> values = new HashMap<>();
      while (reader.next() != JsonToken.END_OBJECT) {
        String name = reader.name();
        reader.next();
        if (!List.of(known).contains(name)) {
          throw reader.invalid("is unknown; known are " + String.join(", ", known));
        }
        if (reader.token() != JsonToken.VALUE_NULL) {
          values.put(name, reader.tree(TEXT_CHARS_MAX));
        }
      }
      reader.end();
      return new Fields(values);
    }
  }

  /**
   * Fields of a request. Their parsers throw {@link IllegalArgumentException} with a message for
   * the client.
   */
  public static final class Fields {
    private final Map<String, JsonNode> values;

    private Fields(Map<String, JsonNode> values) {
      this.values = values;
    }

    /** Returns a field with a string; empty if it is missing. */
    public <T> Optional<T> value(String name, Function<String, T> parser) throws InputException {
      JsonNode value = values.get(name);
      return value == null ? Optional.empty() : Optional.of(parse(name, value, parser));
    }

    /** Returns a field of any type; a missing node if it is missing. */
    public JsonNode tree(String name) {
      return values.getOrDefault(name, MissingNode.getInstance());
    }

    /** Returns a field with a boolean; false if it is missing. */
    boolean flag(String name) throws InputException {
      JsonNode value = values.get(name);
      if (value != null && !value.isBoolean()) {
        throw InputException.field(name, "must be true or false");
      }
      return value != null && value.booleanValue();
    }

    /** Returns a field with an array of strings, without duplicates; empty if it is missing. */
    public <T> Optional<List<T>> list(String name, int countMax, Function<String, T> parser)
        throws InputException {
      JsonNode array = values.get(name);
      if (array == null) {
        return Optional.empty();
      }
      if (!array.isArray() || array.size() > countMax) {
        throw InputException.field(name, "must be an array of at most " + countMax + " strings");
      }
      Set<T> parsed = new LinkedHashSet<>();
      for (int i = 0; i < array.size(); i++) {
        parsed.add(parse(name + "[" + i + "]", array.get(i), parser));
      }
      return Optional.of(List.copyOf(parsed));
    }

    private static <T> T parse(String path, JsonNode value, Function<String, T> parser)
        throws InputException {
      if (!value.isTextual()) {
        throw InputException.field(path, "must be a string");
      }
      try {
        return parser.apply(value.textValue());
      } catch (IllegalArgumentException e) {
        InputException invalid = InputException.field(path, String.valueOf(e.getMessage()));
        invalid.initCause(e);
        throw invalid;
      }
    }
  }
}
