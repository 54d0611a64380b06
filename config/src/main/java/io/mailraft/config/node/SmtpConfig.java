package io.mailraft.config.node;

import io.mailraft.config.value.Cidr;
import io.mailraft.config.value.HostPort;
import io.mailraft.config.value.PublicAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * One SMTP listener.
 *
 * @param name name in logs and metrics
 * @param listen address; an address beyond loopback requires {@code allow} or {@code auth}
 * @param hostname name in the banner and in the EHLO reply
 * @param isDefaultHostname whether {@code hostname} is the name of the machine, because no setting
 *     gives one
 * @param postmaster address for mail to {@code <Postmaster>} without a domain (RFC 5321 4.5.1)
 * @param allow networks whose clients may connect; empty allows all clients, which beyond loopback
 *     requires accounts
 * @param proxies networks of load balancers, whose connections begin with a PROXY header
 * @param xclient networks of proxies that may send XCLIENT
 * @param trustRouting whether the X-Sending-Zone header of a message selects its zone; by default
 *     only if the listener is on loopback and has no proxies
 * @param limits limits of each message
 * @param maxConnections maximum number of open connections; lower if the heap is too small for them
 * @param isDefaultMaxConnections whether the settings leave {@code maxConnections} at its default
 * @param maxConnectionsPerAddress maximum number of open connections of one IPv4 address or IPv6
 *     /64
 * @param commandTimeout timeout of a complete command line, however slowly it arrives (RFC 5321
 *     4.5.3.2.7); a session without a submitted message ends after twelve times as long
 * @param dataTimeout timeout of the complete DATA or BDAT content of one message
 * @param auth authentication of clients
 * @param tls certificate and key; if set, the listener offers STARTTLS
 * @param implicitTls whether TLS begins with the connection (RFC 8314 3.3)
 * @param legacyTls whether clients may use TLS 1.0 and 1.1, and ciphers without forward secrecy
 * @param bareNewline treatment of line ends other than CRLF
 * @param completesFrom whether a From field that is missing or has no domain is completed
 * @param hideClientAddress whether the Received header of messages omits address and names of the
 *     client
 * @param scheduleByDate whether a message with a Date in the future is sent at that time
 * @param publicAddresses addresses outside of the cluster that lead to this listener, for example
 *     of a load balancer or NAT; mail is never delivered there
 */
public record SmtpConfig(
    String name,
    HostPort listen,
    String hostname,
    boolean isDefaultHostname,
    String postmaster,
    List<Cidr> allow,
    List<Cidr> proxies,
    List<Cidr> xclient,
    boolean trustRouting,
    MessageLimits limits,
    int maxConnections,
    boolean isDefaultMaxConnections,
    int maxConnectionsPerAddress,
    Duration commandTimeout,
    Duration dataTimeout,
    ListenerAuth auth,
    Optional<ListenerCertificate> tls,
    boolean implicitTls,
    boolean legacyTls,
    BareNewline bareNewline,
    boolean completesFrom,
    boolean hideClientAddress,
    boolean scheduleByDate,
    List<PublicAddress> publicAddresses) {

  /** Name of the listener for reports. */
  public static final String REPORTS = "reports";

  public SmtpConfig {
    allow = List.copyOf(allow);
    proxies = List.copyOf(proxies);
    xclient = List.copyOf(xclient);
    publicAddresses = List.copyOf(publicAddresses);
  }

  /** Returns whether all clients are on this machine. Those of a proxy can be anywhere. */
  public boolean isLocal() {
    return isLocal(listen, proxies, xclient);
  }

  static boolean isLocal(HostPort listen, List<Cidr> proxies, List<Cidr> xclient) {
    return listen.isLoopback() && proxies.isEmpty() && xclient.isEmpty();
  }
}
