package io.mailraft.feedback.unsubscribe;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.mailraft.http.server.RequestEnd;
import io.mailraft.runtime.text.AsciiCase;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * Answers all requests to the listener for unsubscriptions. The last segment of the path is the
 * token, so a proxy can add or remove a prefix.
 *
 * <p>Runs on event loops. A request uses a thread only after its token and its body have been
 * checked.
 */
public final class UnsubscribeService implements HttpService {
  private static final int BODY_BYTES_MAX = 4 << 10;
  private static final Duration BODY_TIMEOUT = Duration.ofSeconds(10);
  private static final String FIELD = "list-unsubscribe";

  private final UnsubscribeLinks links;
  private final UnsubscriptionRecorder recorder;
  private final BooleanSupplier isRestoring;

  /**
   * @param isRestoring returns whether a restore is incomplete, so that the key can be a wrong one
   */
  public UnsubscribeService(
      UnsubscribeLinks links, UnsubscriptionRecorder recorder, BooleanSupplier isRestoring) {
    this.isRestoring = isRestoring;
    this.links = links;
    this.recorder = recorder;
  }

  @Override
  public HttpResponse serve(ServiceRequestContext context, HttpRequest request) {
    context.setMaxRequestLength(BODY_BYTES_MAX);
    context.setRequestTimeout(BODY_TIMEOUT);
    HttpMethod method = request.method();
    if (method != HttpMethod.POST && method != HttpMethod.GET && method != HttpMethod.HEAD) {
      return UnsubscribePage.error(
          ResponseHeaders.builder(HttpStatus.METHOD_NOT_ALLOWED)
              .set(HttpHeaderNames.ALLOW, "GET, HEAD, POST"),
          "Use GET or POST.");
    }
    Optional<byte[]> key = links.key();
    if (key.isEmpty() || isRestoring.getAsBoolean()) {
      return unavailable();
    }
    String path = context.path();
    Optional<UnsubscribeToken> found =
        UnsubscribeToken.open(path.substring(path.lastIndexOf('/') + 1), key.get());
    if (found.isEmpty()) {
      return error(HttpStatus.NOT_FOUND, "This link is not valid. Check that it is complete.");
    }
    UnsubscribeToken token = found.get();
    if (links.isExpired(token)) {
      return error(HttpStatus.GONE, "This link has expired. Use the link in a newer message.");
    }
    if (method != HttpMethod.POST) {
      return UnsubscribePage.question(token);
    }
    return RequestEnd.respondLater(
        context,
        request.aggregate().thenCompose(body -> unsubscribe(context, token, body.contentAscii())));
  }

  private CompletableFuture<HttpResponse> unsubscribe(
      ServiceRequestContext context, UnsubscribeToken token, String body) {
    if (!isOneClick(body)) {
      return CompletableFuture.completedFuture(
          error(
              HttpStatus.BAD_REQUEST,
              "The request must have the form field List-Unsubscribe=One-Click."));
    }
    context.clearRequestTimeout(); // The writes have their own timeouts.
    return recorder
        .record(token)
        .thenApply(stored -> stored ? UnsubscribePage.confirmation(token) : unavailable());
  }

  /**
   * Looks for the name and the value, which finds them in both encodings of forms (RFC 8058 3.1).
   */
  private static boolean isOneClick(String body) {
    String text = AsciiCase.lower(body).replace("%2d", "-");
    int name = text.indexOf(FIELD);
    return name >= 0 && text.indexOf("one-click", name + FIELD.length()) >= 0;
  }

  private static HttpResponse unavailable() {
    return UnsubscribePage.error(
        ResponseHeaders.builder(HttpStatus.SERVICE_UNAVAILABLE)
            .set(HttpHeaderNames.RETRY_AFTER, "30"),
        "The service is temporarily unavailable. Try again later.");
  }

  private static HttpResponse error(HttpStatus status, String text) {
    return UnsubscribePage.error(ResponseHeaders.builder(status), text);
  }
}
