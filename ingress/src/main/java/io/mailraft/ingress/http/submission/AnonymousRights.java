package io.mailraft.ingress.http.submission;

import io.mailraft.config.node.AccessRight;
import io.mailraft.config.node.HttpConfig;
import io.mailraft.config.node.HttpConfig.AnonymousScope;
import io.mailraft.config.value.Cidr;
import io.mailraft.config.value.EnumNames;
import io.mailraft.http.server.HttpCall;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;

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

  /** Returns whether the client of a request can send mail, if it has no account. */
  static boolean maySend(HttpConfig listener, HttpCall exchange) {
    return refusal(listener, exchange, AccessRight.SEND).isEmpty();
  }

  /** Returns why a client without an account lacks a right, and what to do; empty if it has it. */
  static Optional<String> refusal(HttpConfig listener, HttpCall exchange, AccessRight right) {
    AnonymousScope scope = listener.anonymousScope();
    if (!listener.anonymous().contains(right)) {
      return lacks(right, "", scope == AnonymousScope.ALL ? "" : " or http.loopbackRights");
    }
    if (scope != AnonymousScope.ALL && !isLocal(listener, exchange)) {
      return lacks(right, " beyond loopback and behind proxies", "");
    }
    if (scope == AnonymousScope.DEFAULT
        && right != AccessRight.SEND
        && !exchange.isPeerPrivileged()) {
      return Optional.of(
          "without an account, only root and the user of the node can read mail; authenticate, or"
              + " let all users of this machine read it with http.loopbackRights: [send, read]");
    }
    return Optional.empty();
  }

  private static Optional<String> lacks(AccessRight right, String place, String otherKey) {
    return Optional.of(
        "clients without an account do not have the right %1$s%2$s; authenticate, or add %1$s to http.anonymous%3$s"
            .formatted(EnumNames.of(right), place, otherKey));
  }

  /** The clients of a proxy on loopback can be anywhere, whichever address the proxy names. */
  private static boolean isLocal(HttpConfig listener, HttpCall exchange) {
    InetAddress peer = exchange.peer();
    return peer.isLoopbackAddress()
        && !Cidr.anyContains(listener.proxies(), peer)
        && PROXY_HEADERS.stream().noneMatch(name -> exchange.header(name).isPresent());
  }
}
