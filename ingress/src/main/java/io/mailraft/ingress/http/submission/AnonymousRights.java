package io.mailraft.ingress.http.submission;

import io.mailraft.config.node.AccessRight;
import io.mailraft.config.node.HttpConfig;
import io.mailraft.config.value.Cidr;
import io.mailraft.ingress.http.server.HttpCall;
import java.net.InetAddress;
import java.util.List;
import java.util.Set;

/** Rights of HTTP clients without an account. The default rights apply on loopback only (I12). */
final class AnonymousRights {
  /** Header fields that reverse proxies add. A client that sends one can only lose rights. */
  private static final List<String> PROXY_HEADERS =
      List.of(
          "Forwarded",
          "Via",
          "X-Forwarded-For",
          "X-Forwarded-Host",
          "X-Forwarded-Proto",
          "X-Real-IP");

  private AnonymousRights() {}

  /** Returns the rights of the client of a request, if it has no account. */
  static Set<AccessRight> of(HttpConfig listener, HttpCall exchange) {
    return listener.anonymousBeyondLoopback() || isLocal(listener, exchange)
        ? listener.anonymous()
        : Set.of();
  }

  /** The clients of a proxy on loopback can be anywhere, whichever address the proxy names. */
  private static boolean isLocal(HttpConfig listener, HttpCall exchange) {
    InetAddress peer = exchange.peer();
    return peer.isLoopbackAddress()
        && !Cidr.anyContains(listener.proxies(), peer)
        && PROXY_HEADERS.stream().noneMatch(name -> exchange.header(name).isPresent());
  }
}
