package io.mailraft.ingress.http;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.ResponseHeadersBuilder;
import com.linecorp.armeria.server.DecoratingHttpServiceFunction;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.mailraft.config.node.ListenerAuth;
import io.mailraft.http.server.RequestEnd;
import io.mailraft.ingress.http.ses.SesAuthenticator;
import io.mailraft.security.account.Account;
import io.mailraft.security.account.Credentials;
import io.mailraft.security.auth.AuthResult;
import io.mailraft.security.auth.Authenticator;
import io.mailraft.security.auth.ConsoleSessions;
import io.mailraft.security.auth.Transport;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Decorator that authenticates requests with Basic or Bearer credentials, with the signature of an
 * SES call, or with the session cookie of the web console, and attaches the {@link
 * io.mailraft.security.account.Account} to the request. Public paths need no authentication.
 */
public final class HttpAuthenticator implements DecoratingHttpServiceFunction {
  private static final String BASIC_CHALLENGE = "Basic realm=\"mailraft\", charset=\"UTF-8\"";
  private static final String BEARER_CHALLENGE = "Bearer realm=\"mailraft\"";
  private static final String RETRY_SECONDS = "5";

  /** Methods that change nothing. */
  private static final Set<HttpMethod> SAFE_METHODS = Set.of(HttpMethod.GET, HttpMethod.HEAD);

  private final Authenticator authenticator;
  private final ListenerAuth auth;
  private final Set<String> publicPaths;

  /**
   * @param publicPaths paths that are served without authentication
   */
  public HttpAuthenticator(
      Authenticator authenticator, ListenerAuth auth, Set<String> publicPaths) {
    this.authenticator = authenticator;
    this.auth = auth;
    this.publicPaths = publicPaths;
  }

  @Override
  public HttpResponse serve(
      HttpService delegate, ServiceRequestContext context, HttpRequest request) throws Exception {
    if (publicPaths.contains(context.path())) {
      return delegate.serve(context, request);
    }
    Optional<String> header =
        Optional.ofNullable(request.headers().get(HttpHeaderNames.AUTHORIZATION));
    Optional<String> cookie =
        header.isEmpty() ? SessionCalls.token(request.headers()) : Optional.empty();
    boolean isIgnored =
        !auth.required()
            && !authenticator.hasAccounts()
            // A removed key must not work, even if it was the last one.
            && header.flatMap(Credentials::ofHeader).filter(Authenticator::isApiKey).isEmpty()
            && header.filter(SesAuthenticator::namesApiKey).isEmpty();
    if (cookie.isEmpty() && (header.isEmpty() || isIgnored)) {
      return withoutAccount(delegate, context, request);
    }
    if (!auth.allowPlaintext() && !context.sessionProtocol().isTls()) {
      return JsonErrorHandler.respond(
          context.path(),
          HttpStatus.FORBIDDEN,
          "this listener accepts credentials only over TLS; use https");
    }
    if (cookie.isPresent()) {
      return withSession(cookie.get(), delegate, context, request);
    }
    Optional<SesAuthenticator> signed = SesAuthenticator.of(context);
    if (signed.isPresent()) {
      return signed.get().serve(delegate, context, request);
    }
    Optional<Credentials> credentials = header.flatMap(Credentials::ofHeader);
    if (credentials.isEmpty()) {
      return unauthorized(context);
    }
    CompletableFuture<AuthResult> result =
        authenticator.authenticate(credentials.get(), context.clientAddress(), Transport.HTTP);
    if (result.isDone()) {
      return respond(result.join(), delegate, context, request);
    }
    return RequestEnd.respondLater(
        context,
        result.thenApplyAsync(
            received -> {
              try {
                return respond(received, delegate, context, request);
              } catch (Exception e) {
                return HttpResponse.ofFailure(e);
              }
            },
            context.eventLoop()));
  }

  private HttpResponse withoutAccount(
      HttpService delegate, ServiceRequestContext context, HttpRequest request) throws Exception {
    return authenticator.isRequiredBy(auth) && !context.path().equals(SessionCalls.PATH)
        ? unauthorized(context)
        : delegate.serve(context, request);
  }

  /** Serves a request of the web console. A session that has ended counts as none. */
  private HttpResponse withSession(
      String token, HttpService delegate, ServiceRequestContext context, HttpRequest request) {
    return RequestEnd.respondLater(
        context,
        CompletableFuture.supplyAsync(
                () -> session(token, context), context.blockingTaskExecutor().withoutContext())
            .thenApplyAsync(
                session -> {
                  try {
                    if (session.isEmpty()) {
                      return withoutAccount(delegate, context, request);
                    }
                    if (!SAFE_METHODS.contains(context.method())
                        && !request.headers().contains(SessionCalls.CONSOLE_HEADER)) {
                      return JsonErrorHandler.respond(
                          context.path(),
                          HttpStatus.FORBIDDEN,
                          "MissingHeader",
                          "requests with a session cookie need the header "
                              + SessionCalls.CONSOLE_HEADER
                              + ", which other web sites cannot send");
                    }
                    session.get().attachTo(context, () -> session(token, context).isPresent());
                    return delegate.serve(context, request);
                  } catch (Exception e) {
                    return HttpResponse.ofFailure(e);
                  }
                },
                context.eventLoop()));
  }

  private Optional<ConsoleSessions.Session> session(String token, ServiceRequestContext context) {
    return authenticator.sessions().flatMap(all -> all.find(token, context.clientAddress()));
  }

  private HttpResponse respond(
      AuthResult result, HttpService delegate, ServiceRequestContext context, HttpRequest request)
      throws Exception {
    return switch (result) {
      case AuthResult.Accepted accepted -> {
        Account account = accepted.account();
        if (account.isOperator()
            && account.keyId().isEmpty()
            && authenticator.sessions().filter(all -> !all.settings().passwords()).isPresent()) {
          yield JsonErrorHandler.respond(
              context.path(),
              HttpStatus.FORBIDDEN,
              "passwords are switched off for operators (console.passwords); use single sign-on, or an API key for programs");
        }
        account.attachTo(context, () -> authenticator.isCurrent(account));
        yield delegate.serve(context, request);
      }
      case AuthResult.Denied _ -> unauthorized(context);
      case AuthResult.Refused refused ->
          JsonErrorHandler.respond(context.path(), HttpStatus.FORBIDDEN, refused.text());
      case AuthResult.Throttled throttled ->
          retryLater(
              context,
              HttpStatus.TOO_MANY_REQUESTS,
              String.valueOf(throttled.retryAfterSeconds()),
              throttled.text());
      case AuthResult.Unavailable _ ->
          retryLater(
              context, HttpStatus.SERVICE_UNAVAILABLE, RETRY_SECONDS, AuthResult.Unavailable.TEXT);
    };
  }

  private static HttpResponse unauthorized(ServiceRequestContext context) {
    return JsonErrorHandler.respond(
        context.path(),
        ResponseHeaders.builder(HttpStatus.UNAUTHORIZED)
            .set(
                HttpHeaderNames.WWW_AUTHENTICATE,
                isOfConsole(context.request().headers())
                    ? BEARER_CHALLENGE
                    : BASIC_CHALLENGE + ", " + BEARER_CHALLENGE),
        "authentication failed or missing; send the name and password of an account (Basic), or an"
            + " API key or NAME.PASSWORD as a token (Bearer)");
  }

  /**
   * Returns whether a request can be one of the web console. After a Basic challenge, the browser
   * would ask for a password itself.
   */
  private static boolean isOfConsole(RequestHeaders headers) {
    return headers.contains(SessionCalls.CONSOLE_HEADER)
        || headers.get(HttpHeaderNames.ACCEPT, "").equals("text/event-stream");
  }

  private static HttpResponse retryLater(
      ServiceRequestContext context, HttpStatus status, String seconds, String error) {
    ResponseHeadersBuilder headers = ResponseHeaders.builder(status);
    headers.set(HttpHeaderNames.RETRY_AFTER, seconds);
    return JsonErrorHandler.respond(context.path(), headers, error);
  }
}
