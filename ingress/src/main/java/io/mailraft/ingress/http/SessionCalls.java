package io.mailraft.ingress.http;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.util.JsonFormat;
import com.linecorp.armeria.common.AggregatedHttpRequest;
import com.linecorp.armeria.common.Cookie;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.mailraft.api.ProtoJson;
import io.mailraft.api.admin.BeginSessionRequest;
import io.mailraft.api.admin.Role;
import io.mailraft.api.admin.WhoAmIResponse;
import io.mailraft.http.server.RequestEnd;
import io.mailraft.ingress.http.submission.ErrorMapper;
import io.mailraft.queue.model.QueueException;
import io.mailraft.runtime.json.Json;
import io.mailraft.security.account.Account;
import io.mailraft.security.account.AccountException;
import io.mailraft.security.auth.ConsoleSessions;
import io.mailraft.security.auth.ConsoleSessions.Session;
import io.mailraft.security.auth.ConsoleSessions.Token;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;

/**
 * Calls that begin and end a session of the web console. The session is in a cookie that scripts
 * cannot read, and that browsers do not send with requests of other web sites.
 */
public final class SessionCalls {
  public static final String PATH = "/v1/session";

  /**
   * Header that requests with a session cookie need if they change something. Web pages of other
   * sites cannot send it.
   */
  static final String CONSOLE_HEADER = "x-mailraft-console";

  private static final String COOKIE = "mailraft-session";
  private static final int BODY_BYTES_MAX = 4096;
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  private final ConsoleSessions sessions;
  private final BiConsumer<String, String> audit;

  /**
   * @param audit receives account and client address of each new session
   */
  public SessionCalls(ConsoleSessions sessions, BiConsumer<String, String> audit) {
    this.sessions = sessions;
    this.audit = audit;
  }

  /** Registers the calls with a server. */
  public void register(ServerBuilder server) {
    server
        .route()
        .post(PATH)
        .maxRequestLength(BODY_BYTES_MAX)
        .requestTimeout(TIMEOUT)
        .build((context, request) ->
            RequestEnd.respondLater(
                context,
                request
                    .aggregate()
                    .thenApplyAsync(
                        body -> begin(context, body),
                        context.blockingTaskExecutor().withoutContext())))
        .route()
        .delete(PATH)
        .requestTimeout(TIMEOUT)
        .build((context, request) ->
            RequestEnd.respondLater(
                context,
                CompletableFuture.supplyAsync(
                    () -> end(context, request), context.blockingTaskExecutor().withoutContext())));
  }

  /** Returns the token in the session cookie of a request. */
  static Optional<String> token(RequestHeaders headers) {
    return cookieValue(headers, COOKIE);
  }

  static Optional<String> cookieValue(RequestHeaders headers, String name) {
    // The result of headers.cookies() would stay in the heap until the response is read.
    return Cookie.fromCookieHeaders(headers.getAll(HttpHeaderNames.COOKIE)).stream()
        .filter(cookie -> cookie.name().equals(name))
        .map(Cookie::value)
        .findFirst();
  }

  /** Begins a session for the account of the request, or else with the token of a login link. */
  private HttpResponse begin(ServiceRequestContext context, AggregatedHttpRequest request) {
    try {
      Optional<Account> account = Account.of(context);
      Optional<Token> begun;
      if (account.isPresent() && Session.of(context).isEmpty()) {
        begun = Optional.of(sessions.begin(account.get(), context.clientAddress()));
      } else {
        // HTML forms of other sites cannot send JSON.
        if (!MediaType.JSON.belongsTo(
            Optional.ofNullable(request.contentType())
                .orElse(MediaType.OCTET_STREAM)
                .withoutParameters())) {
          return JsonErrorHandler.respond(
              PATH, HttpStatus.UNSUPPORTED_MEDIA_TYPE, "the body must be application/json");
        }
        BeginSessionRequest.Builder body = BeginSessionRequest.newBuilder();
        JsonFormat.parser().ignoringUnknownFields().merge(request.contentUtf8(), body);
        begun = sessions.begin(body.getToken(), context.clientAddress());
      }
      Optional<Session> session =
          begun.flatMap(token -> sessions.find(token.text(), context.clientAddress()));
      if (session.isEmpty()) {
        return JsonErrorHandler.respond(
            PATH,
            HttpStatus.FORBIDDEN,
            "InvalidLogin",
            "the login link is unknown, used or expired; create one with \"mailraft console login\"");
      }
      audit.accept(session.get().account().name(), context.clientAddress().getHostAddress());
      return begun(context, request, begun.get(), session.get());
    } catch (InvalidProtocolBufferException e) {
      return JsonErrorHandler.respond(
          PATH, HttpStatus.BAD_REQUEST, "the body is not a JSON object like {\"token\": \"...\"}");
    } catch (AccountException e) {
      return JsonErrorHandler.respond(
          PATH,
          e.reason() == AccountException.Reason.LIMIT
              ? HttpStatus.TOO_MANY_REQUESTS
              : HttpStatus.FORBIDDEN,
          String.valueOf(e.getMessage()));
    } catch (QueueException e) {
      return JsonErrorHandler.respond(PATH, ErrorMapper.of(e, "POST " + PATH));
    }
  }

  private static HttpResponse begun(
      ServiceRequestContext context, AggregatedHttpRequest request, Token token, Session session) {
    WhoAmIResponse.Builder body =
        WhoAmIResponse.newBuilder()
            .setName(session.account().name())
            .setSessionUntilMillis(session.untilMillis());
    session.account().rights().stream()
        .sorted()
        .forEach(right -> body.addRoles(Role.valueOf(right.name())));
    return HttpResponse.of(
        ResponseHeaders.builder(HttpStatus.OK)
            .contentType(MediaType.JSON_UTF_8)
            .cookie(
                cookie(
                    context,
                    request.headers(),
                    token.text(),
                    ConsoleSessions.SESSION_TTL.toSeconds()))
            .build(),
        HttpData.ofUtf8(Json.text(json -> ProtoJson.write(json, body.build()))));
  }

  private HttpResponse end(ServiceRequestContext context, HttpRequest request) {
    try {
      Optional<String> token = token(request.headers());
      if (token.isPresent()) {
        sessions.end(token.get());
      }
    } catch (QueueException e) {
      return JsonErrorHandler.respond(PATH, ErrorMapper.of(e, "DELETE " + PATH));
    }
    return HttpResponse.of(
        ResponseHeaders.builder(HttpStatus.NO_CONTENT)
            .cookie(cookie(context, request.headers(), "", 0))
            .build());
  }

  private static Cookie cookie(
      ServiceRequestContext context, RequestHeaders headers, String value, long seconds) {
    // Behind a proxy that decrypts TLS, the browser uses https, too.
    return cookie(
        value,
        seconds,
        context.sessionProtocol().isTls()
            || "https".equalsIgnoreCase(headers.get("x-forwarded-proto")));
  }

  static Cookie cookie(String value, long seconds, boolean isSecure) {
    return Cookie.secureBuilder(COOKIE, value)
        .path("/")
        .maxAge(seconds)
        .httpOnly(true)
        .secure(isSecure)
        .sameSite("Strict")
        .build();
  }
}
