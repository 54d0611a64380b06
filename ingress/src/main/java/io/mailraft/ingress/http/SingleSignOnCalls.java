package io.mailraft.ingress.http;

import com.google.common.base.Ascii;
import com.google.common.cache.CacheBuilder;
import com.google.common.cache.CacheLoader;
import com.google.common.cache.LoadingCache;
import com.google.common.util.concurrent.RateLimiter;
import com.linecorp.armeria.common.Cookie;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.QueryParams;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.ResponseHeadersBuilder;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.mailraft.config.document.ConsoleSettings;
import io.mailraft.config.document.ConsoleSettings.OpenIdConnect;
import io.mailraft.http.server.RequestEnd;
import io.mailraft.ingress.http.submission.Audit;
import io.mailraft.queue.model.QueueException;
import io.mailraft.runtime.json.Json;
import io.mailraft.runtime.limit.ClientNetwork;
import io.mailraft.security.account.AccountException;
import io.mailraft.security.auth.ConsoleSessions;
import io.mailraft.security.auth.OpenIdClient;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Pages through which a browser passes during single sign-on. They need no account. A failure leads
 * back to the console with a fixed word, and the log of the node has its cause.
 */
public final class SingleSignOnCalls {
  private static final Logger LOG = LoggerFactory.getLogger(SingleSignOnCalls.class);
  private static final String BEGIN = "/console/oidc/begin";
  private static final String COOKIE = "mailraft-sign-in";
  private static final Duration SIGN_IN_TIME_MAX = Duration.ofMinutes(10);
  private static final Duration TIMEOUT = Duration.ofSeconds(40);
  private static final Duration TURN_TIMEOUT = Duration.ofSeconds(5);
  private static final int CLIENTS_MAX = 10_000;
  private static final int ERROR_CHARS_MAX = 200;

  private final ConsoleSessions sessions;
  private final OpenIdClient client;
  private final Audit audit;

  /** Strangers can cause failures, so the log gets few of them. */
  private final RateLimiter warnings = RateLimiter.create(1);

  /** Anybody can send a callback, and each one is a request to the provider. By client network. */
  private final LoadingCache<String, RateLimiter> callbacks =
      CacheBuilder.newBuilder()
          .maximumSize(CLIENTS_MAX)
          .build(CacheLoader.from(() -> RateLimiter.create(1)));

  public SingleSignOnCalls(ConsoleSessions sessions, OpenIdClient client, Audit audit) {
    this.sessions = sessions;
    this.client = client;
    this.audit = audit;
  }

  /** Step of a sign-in. */
  private interface Step {
    HttpResponse serve(ServiceRequestContext context, OpenIdConnect provider)
        throws IOException, AccountException, QueueException;
  }

  /** Registers the pages with a server. */
  public void register(ServerBuilder server) {
    server.route().get("/console/sign-in.json").build((_, _) -> methods());
    server.route().get(BEGIN).requestTimeout(TIMEOUT).build(service(this::begin));
    server.route().get(OpenIdClient.CALLBACK).requestTimeout(TIMEOUT).build(service(this::finish));
  }

  /**
   * Returns how users can sign in. The cookie of a sign-in must belong to the host of its callback.
   */
  private HttpResponse methods() {
    ConsoleSettings settings = sessions.settings();
    Map<String, Object> methods =
        Map.of(
            "passwords",
            settings.passwords(),
            "singleSignOn",
            settings.oidc().map(provider -> provider.url() + BEGIN).orElse(""));
    return HttpResponse.of(
        ResponseHeaders.builder(HttpStatus.OK)
            .contentType(MediaType.JSON_UTF_8)
            .set(HttpHeaderNames.CACHE_CONTROL, "no-store")
            .build(),
        HttpData.wrap(Json.bytes(Json.of(methods))));
  }

  private HttpService service(Step step) {
    return (context, _) ->
        RequestEnd.respondLater(
            context,
            CompletableFuture.supplyAsync(
                () -> serve(step, context),
                task -> Thread.ofVirtual().name("single-sign-on").start(task)));
  }

  private HttpResponse serve(Step step, ServiceRequestContext context) {
    Optional<OpenIdConnect> provider = sessions.settings().oidc();
    try {
      return provider.isEmpty() ? failed("expired") : step.serve(context, provider.get());
    } catch (IOException | AccountException | QueueException e) {
      warn(context, String.valueOf(e.getMessage()));
      return failed(
          e instanceof AccountException refused
                  && refused.reason() == AccountException.Reason.FORBIDDEN
              ? "role"
              : "error");
    }
  }

  private void warn(ServiceRequestContext context, String error) {
    if (warnings.tryAcquire()) {
      LOG.warn(
          "single sign-on failed client={} error=\"{}\"",
          context.clientAddress().getHostAddress(),
          error);
    }
  }

  private HttpResponse begin(ServiceRequestContext context, OpenIdConnect provider)
      throws IOException {
    OpenIdClient.Begun begun = client.begin(provider);
    return HttpResponse.of(
        redirect(begun.location().toASCIIString())
            .cookie(cookie(provider, begun.secret(), SIGN_IN_TIME_MAX))
            .build());
  }

  private HttpResponse finish(ServiceRequestContext context, OpenIdConnect provider)
      throws IOException, AccountException, QueueException {
    QueryParams query = context.queryParams();
    if (query.contains("error")) {
      String error = query.get("error", "") + " " + query.get("error_description", "");
      warn(
          context,
          "the provider has refused: "
              + Ascii.truncate(error.replace('"', '\''), ERROR_CHARS_MAX, "..."));
      return failed("refused");
    }
    if (!callbacks
        .getUnchecked(ClientNetwork.of(context.clientAddress()))
        .tryAcquire(TURN_TIMEOUT)) {
      throw new IOException("too many sign-ins of this client");
    }
    String secret = SessionCalls.cookieValue(context.request().headers(), COOKIE).orElse("");
    Optional<OpenIdClient.User> user =
        client.finish(
            provider,
            secret,
            query.get("state", ""),
            query.get("code", ""),
            context.clientAddress());
    if (user.isEmpty()) {
      return failed("expired");
    }
    ConsoleSessions.Token token = sessions.begin(provider, user.get(), context.clientAddress());
    audit.add(
        ConsoleSessions.accountName(user.get()),
        context.clientAddress().getHostAddress(),
        "begin session",
        "subject " + user.get().subject() + " of " + provider.issuer());
    return HttpResponse.of(
        redirect("/")
            .cookies(
                SessionCalls.cookie(
                    token.text(), ConsoleSessions.SESSION_TTL.toSeconds(), isSecure(provider)),
                cookie(provider, "", Duration.ZERO))
            .build());
  }

  private static HttpResponse failed(String why) {
    return HttpResponse.of(redirect("/#failed=" + why).build());
  }

  private static ResponseHeadersBuilder redirect(String location) {
    return ResponseHeaders.builder(HttpStatus.SEE_OTHER)
        .set(HttpHeaderNames.LOCATION, location)
        .set(HttpHeaderNames.CACHE_CONTROL, "no-store");
  }

  /** Unlike the cookie of a session, this one must come back with a link from the provider. */
  private static Cookie cookie(OpenIdConnect provider, String value, Duration age) {
    return Cookie.secureBuilder(COOKIE, value)
        .path(OpenIdClient.CALLBACK)
        .maxAge(age.toSeconds())
        .httpOnly(true)
        .secure(isSecure(provider))
        .sameSite("Lax")
        .build();
  }

  private static boolean isSecure(OpenIdConnect provider) {
    return provider.url().startsWith("https:");
  }
}
