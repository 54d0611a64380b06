package io.mailraft.torture.application;

import io.mailraft.testkit.ProxyProcess;
import io.mailraft.testkit.WebhookReceiver;
import io.mailraft.torture.check.MailKind;
import io.mailraft.torture.check.OutcomeLedger;
import io.mailraft.torture.check.Violations;
import io.mailraft.torture.faults.CleanupStack;
import io.mailraft.torture.faults.NodeNetwork;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;

/** Servers to which nodes connect for the application: MX hosts, name server, proxy and webhook. */
public final class ApplicationServers implements AutoCloseable {
  /** Name of the secret that signs the requests of the webhook, and is the proxy's password. */
  static final String SECRET = "application";

  static final String SECRET_VALUE = "whsec_" + Base64.getEncoder().encodeToString(new byte[32]);

  /** Tag of all messages of the application. */
  static final String TAG = "application";

  private static final String PROXY_USER = "mailraft";

  private final NodeNetwork network;
  private final Map<String, String> poolAddresses;
  private final MailRecords records;
  private final Receivers receivers;
  private final WebhookReceiver webhook;
  private final String proxyAddress;
  private final Optional<ProxyProcess> proxy;
  private final CleanupStack cleanupStack = new CleanupStack();

  /**
   * Starts the servers.
   *
   * @param poolAddresses address of each node in the pool
   * @param hasProxy whether to start the proxy, which needs the program microsocks
   */
  public ApplicationServers(
      NodeNetwork network,
      Map<String, String> poolAddresses,
      boolean hasProxy,
      OutcomeLedger ledger,
      Violations violations)
      throws IOException {
    this.network = network;
    this.poolAddresses = Map.copyOf(poolAddresses);
    this.records = new MailRecords(violations);
    this.proxyAddress = network.hostAddresses().getLast();
    List<String> hosts =
        network.hostAddresses().stream().filter(host -> !host.equals(proxyAddress)).toList();
    this.receivers = new Receivers(hosts, poolAddresses, proxyAddress, records, ledger, violations);
    cleanupStack.push(receivers::close);
    try {
      this.webhook = new WebhookReceiver(InetAddress.ofLiteral(network.address()));
      cleanupStack.push(webhook::close);
      this.proxy = hasProxy ? Optional.of(startProxy()) : Optional.empty();
    } catch (IOException e) {
      cleanupStack.after(e);
      throw e;
    }
    proxy.ifPresent(started -> cleanupStack.push(started::close));
    webhook.script(new WebhookEndpoint(records, violations)::onRequest);
  }

  private ProxyProcess startProxy() throws IOException {
    try {
      return ProxyProcess.microsocks(network.address(), proxyAddress, PROXY_USER, SECRET_VALUE);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while the proxy starts");
    } catch (TimeoutException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  /** Returns the port of the proxy; empty if it was not started. */
  public Optional<Integer> proxyPort() {
    return proxy.map(ProxyProcess::port);
  }

  MailRecords records() {
    return records;
  }

  Receivers receivers() {
    return receivers;
  }

  /** Returns the port of the MX hosts. */
  public int mxPort() {
    return receivers.port();
  }

  /** Returns the port of the name server. */
  public int dnsPort() {
    return receivers.dnsPort();
  }

  /**
   * Returns the cluster document. The zones of probes keep the default retries and timeouts,
   * because the limits of I14 hold for these. They use each connection once: a connection that was
   * open before a fault would be an open transaction, to which the limits do not apply. The
   * throttled receiver does the same, because EHLO then shows it when a send starts.
   *
   * @param defaultZone settings of the zone for the SMTP clients
   * @param revision number that is a part of the names in the pool
   */
  String document(String defaultZone, int revision) {
    String pool =
        network.nodes().stream()
            .map(node ->
                "{ address: %s, name: %s }"
                    .formatted(poolAddresses.get(node), Receivers.poolName(node, revision)))
            .collect(Collectors.joining(", "));
    String port = "port: " + receivers.port();
    String retry = "receivers: { default: { retry: [2s] } }";
    // Three to five nodes get equal shares, so the leader of a shard delivers its probes itself.
    String probeSettings =
        "    connections: 60, receivers: { default: { maxMessagesPerConnection: 1 } } }";
    return String.join(
        "\n",
        "zones:",
        "  default: " + defaultZone,
        "  mx: { %s, %s, recipientDomains: ['*.%s'] }".formatted(port, retry, Receivers.DOMAIN),
        "  pooled: { %s, %s, recipientDomains: ['*.%s'], poolHash: sender, pool: [%s] }"
            .formatted(port, retry, Receivers.domain(MailKind.POOLED), pool),
        "  lingering: { %s, %s, recipientDomains: [%s], host: %s }"
            .formatted(port, retry, Receivers.domain(MailKind.LINGERING), network.address()),
        "  probe: { %s, recipientDomains: ['*.%s'],"
            .formatted(port, Receivers.domain(MailKind.PROBE)),
        probeSettings,
        "  pooled-probe: { %s, recipientDomains: ['*.%s'], pool: [%s],"
            .formatted(port, Receivers.domain(MailKind.POOLED_PROBE), pool),
        probeSettings,
        proxy.map(started -> proxiedZone(started, port) + "\n" + probeSettings).orElse(""),
        "receivers:",
        "  %s: { rate: %d/second, burst: %d, maxMessagesPerConnection: 1 }"
            .formatted(
                Receivers.domain(MailKind.THROTTLED),
                Receivers.THROTTLE_PER_SECOND,
                Receivers.THROTTLE_BURST),
        "  %s: { rate: %d/second }".formatted(Campaign.DOMAIN, Campaign.PER_SECOND),
        "webhooks:",
        "  endpoints:",
        "    application: { url: '%s', secret: %s, tags: [%s], allowedNetworks: [%s] }"
            .formatted(webhook.url("/events"), SECRET, TAG, network.range()),
        "");
  }

  private String proxiedZone(ProxyProcess proxy, String port) {
    String source =
        "{ address: %s, name: proxy.example, proxy: { socks5: '%s', auth: { user: %s, secret: %s } } }"
            .formatted(proxyAddress, proxy.server(), PROXY_USER, SECRET);
    return "  proxied-probe: { %s, recipientDomains: ['*.%s'], pool: [%s],"
        .formatted(port, Receivers.domain(MailKind.PROXIED_PROBE), source);
  }

  @Override
  public void close() throws IOException {
    cleanupStack.close();
  }
}
