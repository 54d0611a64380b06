package io.mailraft.config.node;

import io.mailraft.config.value.Cidr;
import io.mailraft.config.value.HostPort;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The HTTP listener: API, health checks and metrics.
 *
 * @param listen address; an address beyond loopback requires {@code allow} or {@code auth}
 * @param allow networks whose clients may connect; empty allows all clients, which beyond loopback
 *     requires accounts
 * @param trustRouting whether clients may choose zones, users and origins; by default only if the
 *     listener is on loopback, requires no accounts and has no proxies
 * @param proxies networks of proxies whose X-Forwarded-For header names the client
 * @param auth authentication of clients
 * @param tls certificate and key; if set, the listener accepts HTTPS only
 * @param anonymous rights of clients without an account, for messages without an owner
 * @param anonymousScope which clients have these rights
 * @param hideClientAddress whether the Received header of messages omits the address of the client
 * @param scheduleByDate whether a message with a Date in the future is sent at that time
 * @param names host names, in lower case, that clients without an account may use in the Host field
 * @param givenNames those of the names that {@code http.names} lists
 * @param limits limits of each message
 * @param readTimeout longest time without data from the client of a request
 * @param dataTimeout longest time for the body of a request
 */
public record HttpConfig(
    HostPort listen,
    List<Cidr> allow,
    boolean trustRouting,
    List<Cidr> proxies,
    ListenerAuth auth,
    Optional<ListenerCertificate> tls,
    Set<AccessRight> anonymous,
    AnonymousScope anonymousScope,
    boolean hideClientAddress,
    boolean scheduleByDate,
    Set<String> names,
    List<String> givenNames,
    MessageLimits limits,
    Duration readTimeout,
    Duration dataTimeout) {
  static final Duration READ_TIMEOUT = Duration.ofMinutes(5);
  static final Duration DATA_TIMEOUT = Duration.ofHours(1);

  /** Default rights of clients without an account. */
  public static final Set<AccessRight> ANONYMOUS_DEFAULT =
      Set.of(AccessRight.SEND, AccessRight.READ);

  /** Clients that have rights without an account. */
  public enum AnonymousScope {
    /** Clients on loopback can send. Only root and the user of the node have the other rights. */
    DEFAULT,
    /** All clients on loopback, because the settings have {@code loopbackRights}. */
    LOOPBACK,
    /** All allowed clients, because the settings have {@code anonymous}. */
    ALL
  }

  public HttpConfig {
    allow = List.copyOf(allow);
    proxies = List.copyOf(proxies);
    anonymous = Set.copyOf(anonymous);
    names = Set.copyOf(names);
  }

  /** Creates the settings of a listener without TLS and authentication. */
  public HttpConfig(HostPort listen, List<Cidr> allow) {
    this(listen, allow, List.of(), Optional.empty());
  }

  /** Creates the settings of a listener without authentication. */
  public HttpConfig(
      HostPort listen, List<Cidr> allow, List<Cidr> proxies, Optional<ListenerCertificate> tls) {
    this(
        listen,
        allow,
        listen.isLoopback() && proxies.isEmpty(),
        proxies,
        ListenerAuth.OPTIONAL,
        tls,
        ANONYMOUS_DEFAULT,
        AnonymousScope.DEFAULT,
        false,
        false,
        Set.of(),
        List.of(),
        MessageLimits.DEFAULT,
        READ_TIMEOUT,
        DATA_TIMEOUT);
  }
}
