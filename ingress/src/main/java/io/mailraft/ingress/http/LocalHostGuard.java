package io.mailraft.ingress.http;

import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.server.DecoratingHttpServiceFunction;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.mailraft.mail.InputException;
import io.mailraft.security.account.Account;
import java.util.Optional;
import java.util.Set;

/**
 * Decorator that rejects requests without an account whose Host is not a name of this node. This
 * prevents DNS rebinding: a web page whose domain resolves to this node sends its own domain as
 * Host.
 */
public final class LocalHostGuard implements DecoratingHttpServiceFunction {
  private final Set<String> names;
  private final Set<String> exempt;
  private final String advice;

  /** Creates the guard of a listener that serves only this machine. */
  public LocalHostGuard() {
    this(Set.of(), Set.of(), "use 127.0.0.1 or localhost");
  }

  /**
   * Creates the guard of the HTTP listener.
   *
   * @param names host names of the listener, in lower case
   * @param exempt paths that accept any Host
   */
  public LocalHostGuard(Set<String> names, Set<String> exempt) {
    this(names, exempt, "use an IP address, authenticate, or add the name to http.names");
  }

  private LocalHostGuard(Set<String> names, Set<String> exempt, String advice) {
    this.names = names;
    this.exempt = exempt;
    this.advice = advice;
  }

  @Override
  public HttpResponse serve(
      HttpService delegate, ServiceRequestContext context, HttpRequest request) throws Exception {
    Optional<String> host = Optional.ofNullable(request.authority());
    return Account.of(context).isPresent()
            || exempt.contains(context.path())
            || HostFieldCheck.isLocal(host, names)
        ? delegate.serve(context, request)
        : JsonErrorHandler.respond(
            context.path(),
            HttpStatus.FORBIDDEN,
            "ForeignHost",
            InputException.quoted(host.orElse("")) + " is not a name of this node; " + advice);
  }
}
