package io.mailraft.ingress.http.ses;

import com.google.common.hash.HashCode;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.mailraft.http.server.ApiException;
import io.mailraft.http.server.BlockingCalls;
import io.mailraft.http.server.HttpCall;
import io.mailraft.ingress.http.submission.SubmissionEndpoints;
import io.mailraft.runtime.limit.KeyedPermits;
import io.mailraft.runtime.memory.HeapShare;
import io.mailraft.security.account.Account;
import io.mailraft.security.account.ApiKey;
import io.mailraft.security.account.SesKeys;
import io.mailraft.security.auth.AccessControl;
import io.mailraft.security.auth.AuthResult;
import io.mailraft.security.auth.Authenticator;
import io.netty.util.AttributeKey;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * Authentication of SES calls by their {@link RequestSignature}. The signature covers the body, so
 * the body is spooled, and the call begins only after the check (I9, I12).
 */
public final class SesAuthenticator implements AutoCloseable {
  private static final AttributeKey<SesAuthenticator> KEY =
      AttributeKey.valueOf(SesAuthenticator.class, "SIGNED");

  /** Largest difference between the time of a signature and the arrival of its request. */
  private static final Duration SKEW_MAX = Duration.ofMinutes(5);

  private static final Duration RETRY_AFTER = Duration.ofSeconds(5);

  /** Limit of a body. It is enough for the 40 MB that SES allows a message, in base64. */
  private static final long BODY_BYTES_MAX = 64L << 20;

  private static final long SMALL_BODY_BYTES = 1L << 20;
  private static final int LARGE_BODIES_MAX = 64;

  /** Limits the disk space that clients can use before their signature is checked (I13). */
  private final KeyedPermits largeBodies = new KeyedPermits(LARGE_BODIES_MAX);

  private final SubmissionEndpoints shared;
  private final Authenticator authenticator;
  private final SesKeys keys;

  /** Has its own permits, so that clients before their check cannot use those of accounts (I13). */
  private final BlockingCalls calls;

  public SesAuthenticator(SubmissionEndpoints shared, AccessControl access) {
    this.shared = shared;
    this.authenticator = access.authenticator();
    this.keys = access.sesKeys();
    this.calls =
        new BlockingCalls(
            HeapShare.HTTP_REQUESTS.capacity(4 * BlockingCalls.REQUEST_BYTES),
            shared.context().callSettings());
  }

  /** Makes this object available to the authentication of a server, through {@link #of}. */
  public void register(ServerBuilder server) {
    server.decorator((delegate, context, request) -> {
      if (SesErrors.of(context.method(), context.path()).isPresent()
          && request.headers().get(HttpHeaderNames.AUTHORIZATION, "").startsWith("AWS4-")) {
        context.setAttr(KEY, this);
      }
      return delegate.serve(context, request);
    });
  }

  /** Returns the authenticator of a request; empty unless it is an SES call with a signature. */
  public static Optional<SesAuthenticator> of(ServiceRequestContext context) {
    return Optional.ofNullable(context.attr(KEY));
  }

  /** Returns whether the access key id in an Authorization field has the form of our keys. */
  public static boolean namesApiKey(String authorization) {
    return authorization.contains("Credential=" + ApiKey.PREFIX);
  }

  /** Verifies a request, attaches its account, and passes it to a service. */
  public HttpResponse serve(HttpService next, ServiceRequestContext context, HttpRequest request)
      throws Exception {
    return calls
        .service(
            exchange -> verify(exchange, next, context, request.headers()),
            SesErrors.of(context.method(), context.path()).orElseThrow())
        .serve(context, request);
  }

  private void verify(
      HttpCall exchange, HttpService next, ServiceRequestContext context, RequestHeaders headers)
      throws IOException {
    RequestSignature signature = parse(headers);
    checkTime(signature.time(), context);
    if (!authenticator.isReady()) {
      throw unavailable();
    }
    Optional<String> secret = keys.secret(signature.keyId());
    if (secret.isEmpty()) {
      // Only clients that know the id of a key can make this node store a body.
      throw error(
          authenticator.authenticateSigned(signature.keyId(), false, exchange.client()).join(),
          SesErrors.UNKNOWN_KEY,
          "the access key id is not that of an SES key; ordinary API keys cannot sign requests."
              + " Create a key with \"mailraft account key add ACCOUNT --ses\"");
    }
    HashCode body = spool(exchange);
    boolean valid =
        signature.matches(secret.get(), headers, context.rawPath(), context.queryParams(), body);
    AuthResult result =
        authenticator.authenticateSigned(signature.keyId(), valid, exchange.client()).join();
    if (!(result instanceof AuthResult.Accepted(Account account))) {
      throw error(
          result,
          SesErrors.WRONG_SIGNATURE,
          "the signature does not match the request; check the secret access key, and that no"
              + " proxy changes the Host field, the path or the body");
    }
    account.attachTo(context, () -> authenticator.isCurrent(account));
    exchange.forward(next);
  }

  /** Spools the body, and returns its SHA-256. */
  private HashCode spool(HttpCall exchange) throws IOException {
    long bytesMax = Math.min(BODY_BYTES_MAX, shared.context().maxMessageBytes());
    long unknownBytes = exchange.contentType().isPresent() ? bytesMax : 0;
    if (exchange.contentLength().orElse(unknownBytes) <= SMALL_BODY_BYTES) {
      return exchange.spoolBody(shared.spools(), Math.min(SMALL_BODY_BYTES, bytesMax));
    }
    String client = exchange.clientName();
    KeyedPermits.Permit permit =
        largeBodies
            .acquire(client)
            .orElseThrow(() ->
                ApiException.tooMany(
                    "large requests", largeBodies.hasFairShare(client), RETRY_AFTER));
    try {
      return exchange.spoolBody(shared.spools(), bytesMax);
    } finally {
      permit.release();
    }
  }

  private static RequestSignature parse(RequestHeaders headers) throws ApiException {
    try {
      return RequestSignature.parse(headers);
    } catch (IllegalArgumentException e) {
      ApiException invalid =
          new ApiException(
              HttpStatus.BAD_REQUEST,
              SesErrors.INCOMPLETE_SIGNATURE,
              String.valueOf(e.getMessage()));
      invalid.initCause(e);
      throw invalid;
    }
  }

  private void checkTime(Instant signed, ServiceRequestContext context) throws ApiException {
    Instant now = shared.context().clock().instant();
    if (Duration.between(signed, now).abs().compareTo(SKEW_MAX) > 0) {
      // The SDKs recognize the start of the message, and correct their clock by this field.
      context.mutateAdditionalResponseHeaders(
          headers -> headers.setTimeMillis(HttpHeaderNames.DATE, now.toEpochMilli()));
      throw new ApiException(
          HttpStatus.FORBIDDEN,
          SesErrors.WRONG_SIGNATURE,
          "%s: %s differs from %s by more than %d minutes; correct the clock of the client"
              .formatted(
                  signed.isBefore(now) ? "Signature expired" : "Signature not yet current",
                  RequestSignature.TIME.format(signed),
                  RequestSignature.TIME.format(now),
                  SKEW_MAX.toMinutes()));
    }
  }

  /** Returns the error for a failed login, with the code and message for wrong credentials. */
  private static ApiException error(AuthResult result, String code, String message) {
    return switch (result) {
      case AuthResult.Accepted _, AuthResult.Denied _ ->
          new ApiException(HttpStatus.FORBIDDEN, code, message);
      case AuthResult.Refused refused ->
          new ApiException(HttpStatus.FORBIDDEN, "Forbidden", refused.text());
      case AuthResult.Throttled throttled ->
          new ApiException(
              HttpStatus.TOO_MANY_REQUESTS,
              "TooManyRequests",
              throttled.text(),
              Optional.of(Duration.ofSeconds(throttled.retryAfterSeconds())));
      case AuthResult.Unavailable _ -> unavailable();
    };
  }

  private static ApiException unavailable() {
    return new ApiException(
        HttpStatus.SERVICE_UNAVAILABLE,
        "ServiceUnavailable",
        AuthResult.Unavailable.TEXT,
        Optional.of(RETRY_AFTER));
  }

  /** Interrupts running checks. */
  @Override
  public void close() {
    calls.close();
  }
}
