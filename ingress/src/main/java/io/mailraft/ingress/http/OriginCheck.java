package io.mailraft.ingress.http;

import static java.util.Objects.requireNonNull;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.server.DecoratingHttpServiceFunction;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.mailraft.mail.InputException;
import io.mailraft.runtime.text.AsciiCase;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/**
 * Decorator that rejects requests from web pages of other sites (RFC 6454) and requests with more
 * than one host.
 */
public final class OriginCheck implements DecoratingHttpServiceFunction {
  private static final Pattern ORIGIN = Pattern.compile("(https?)://([^/:]+|\\[[^/]+])(:[0-9]+)?");

  private final Set<String> names;

  /**
   * @param names host names of the listener, in lower case
   */
  public OriginCheck(Set<String> names) {
    this.names = names;
  }

  @Override
  public HttpResponse serve(
      HttpService delegate, ServiceRequestContext context, HttpRequest request) throws Exception {
    RequestHeaders headers = request.headers();
    // HTTP/2 sends the host in :authority, and may send a Host field in addition.
    Set<String> hosts = new HashSet<>();
    headers.getAll(HttpHeaderNames.HOST).forEach(host -> hosts.add(AsciiCase.lower(host)));
    headers.getAll(HttpHeaderNames.AUTHORITY).forEach(host -> hosts.add(AsciiCase.lower(host)));
    if (hosts.size() > 1) {
      return JsonErrorHandler.respond(
          context.path(), HttpStatus.BAD_REQUEST, "the request names more than one host");
    }
    Optional<String> origin = Optional.ofNullable(headers.get(HttpHeaderNames.ORIGIN));
    if (origin.isPresent() && !isOwnOrigin(AsciiCase.lower(origin.get()), hosts)) {
      return JsonErrorHandler.respond(
          context.path(),
          HttpStatus.FORBIDDEN,
          "ForeignOrigin",
          "web pages of "
              + InputException.quoted(origin.get())
              + " cannot use this listener; if this is a name of the listener, add it to"
              + " http.names");
    }
    return delegate.serve(context, request);
  }

  private boolean isOwnOrigin(String origin, Set<String> hosts) {
    Matcher parts = ORIGIN.matcher(origin);
    if (!parts.matches()) {
      return false;
    }
    String defaultPort = requireNonNull(parts.group(1)).equals("https") ? ":443" : ":80";
    String port = Optional.ofNullable(parts.group(3)).orElse(defaultPort);
    String host = parts.group(2);
    boolean same = hosts.contains(host + port);
    if (port.equals(defaultPort)) {
      // A proxy may have replaced the Host of the request.
      return same || hosts.contains(host) || names.contains(host);
    }
    return same;
  }
}
