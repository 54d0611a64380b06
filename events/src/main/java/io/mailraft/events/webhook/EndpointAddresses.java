package io.mailraft.events.webhook;

import com.google.common.base.CharMatcher;
import com.google.common.net.InetAddresses;
import io.mailraft.config.hook.WebhookConfig;
import io.mailraft.config.value.Cidr;
import io.mailraft.delivery.dns.DnsAddresses;
import io.mailraft.delivery.dns.DnsResolver;
import io.mailraft.runtime.text.AsciiCase;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.xbill.DNS.Type;

/**
 * Lookup of the addresses of an endpoint. An endpoint can belong to somebody else, who controls its
 * DNS records. So addresses that are not public are refused unless the cluster document allows
 * them, and the connection must go to an address that was checked.
 */
public final class EndpointAddresses {
  /**
   * Networks without public hosts, and those whose addresses contain an IPv4 address. In addition,
   * 168.63.129.16, at which Azure serves the settings of a virtual machine.
   */
  private static final List<Cidr> NOT_PUBLIC =
      Stream.of(
              "0.0.0.0/8",
              "10.0.0.0/8",
              "100.64.0.0/10",
              "127.0.0.0/8",
              "168.63.129.16/32",
              "169.254.0.0/16",
              "172.16.0.0/12",
              "192.0.0.0/24",
              "192.0.2.0/24",
              "192.168.0.0/16",
              "198.18.0.0/15",
              "198.51.100.0/24",
              "203.0.113.0/24",
              "224.0.0.0/3",
              "::/96",
              "::ffff:0:0:0/96",
              "64:ff9b::/96",
              "64:ff9b:1::/48",
              "100::/64",
              "2001::/23",
              "2001:db8::/32",
              "2002::/16",
              "3fff::/20",
              "5f00::/16",
              "fc00::/7",
              "fe80::/10",
              "fec0::/10",
              "ff00::/8")
          .map(Cidr::parse)
          .toList();

  private static final String LOCALHOST = "localhost";
  private static final int ADDRESSES_MAX = 4;

  private final DnsResolver dns;
  private final List<Cidr> refusedNetworks;

  /**
   * @param refusedNetworks public networks that are closed to the endpoints of accounts
   */
  EndpointAddresses(DnsResolver dns, List<Cidr> refusedNetworks) {
    this.refusedNetworks = refusedNetworks;
    this.dns = dns;
  }

  /**
   * Returns addresses to which requests may be sent, in the order in which to try them.
   *
   * @throws IOException if there is none; the message says why
   */
  List<InetAddress> find(WebhookConfig endpoint) throws IOException, InterruptedException {
    String host = endpoint.url().getHost();
    List<InetAddress> found = withoutDns(host);
    if (found.isEmpty()) {
      found = lookup(host, endpoint.timeout().toMillis());
    }
    if (endpoint.owner().isPresent()) {
      found =
          found.stream()
              .filter(address ->
                  !Cidr.anyContains(refusedNetworks, address)
                      || Cidr.anyContains(endpoint.allowedNetworks(), address))
              .toList();
    }
    // An account must not learn the names and addresses of the operator's network.
    if (endpoint.owner().isPresent()
        && found.stream().noneMatch(address -> isAllowed(address, endpoint.allowedNetworks()))) {
      throw new IOException(notPublic(endpoint.url()));
    }
    if (found.isEmpty()) {
      throw new IOException("host " + host + " has no address");
    }
    return allowed(endpoint.url(), endpoint.allowedNetworks(), found);
  }

  /** Returns the error for an account whose URL leads to no allowed address. */
  public static String notPublic(URI url) {
    return "host " + url.getHost() + " has no public address";
  }

  /** Returns why no request can be sent to an endpoint, as far as this is known without DNS. */
  public static Optional<String> problem(WebhookConfig endpoint) {
    return problem(endpoint.url(), endpoint.allowedNetworks());
  }

  public static Optional<String> problem(URI url, List<Cidr> allowedNetworks) {
    try {
      List<InetAddress> found = withoutDns(url.getHost());
      if (!found.isEmpty()) {
        var _ = allowed(url, allowedNetworks, found);
      }
      return Optional.empty();
    } catch (IOException e) {
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }

  private static List<InetAddress> allowed(
      URI url, List<Cidr> allowedNetworks, List<InetAddress> found) throws IOException {
    List<InetAddress> allowed =
        found.stream().filter(address -> isAllowed(address, allowedNetworks)).toList();
    if (allowed.isEmpty()) {
      String host = url.getHost();
      String address = found.getFirst().getHostAddress();
      throw new IOException(
          (host.equals(address) ? address : host + " has the address " + address + ", which")
              + " is not public; if it is right, add its network to allowedNetworks");
    }
    return allowed.subList(0, Math.min(ADDRESSES_MAX, allowed.size()));
  }

  /** Returns whether requests may be sent to an address. */
  static boolean isAllowed(InetAddress address, List<Cidr> allowedNetworks) {
    return !Cidr.anyContains(NOT_PUBLIC, address) || Cidr.anyContains(allowedNetworks, address);
  }

  /** Returns the addresses of a host that needs no lookup; empty for other hosts. */
  private static List<InetAddress> withoutDns(String host) throws IOException {
    if (host.startsWith("[") || CharMatcher.anyOf("0123456789.").matchesAllOf(host)) {
      try {
        // Unlike the JDK, Guava refuses forms like 0177.0.0.1, which the HTTP client cannot use.
        return List.of(InetAddresses.forUriString(host));
      } catch (IllegalArgumentException e) {
        throw new IOException("host " + host + " is not a valid address", e);
      }
    }
    if (AsciiCase.equal(host, LOCALHOST)) {
      // RFC 6761 6.3: localhost is always loopback, so DNS is not queried.
      return List.of(InetAddress.ofLiteral("127.0.0.1"), InetAddress.ofLiteral("::1"));
    }
    return List.of();
  }

  private List<InetAddress> lookup(String host, long timeoutMillis)
      throws IOException, InterruptedException {
    List<CompletableFuture<DnsResolver.Answer>> lookups =
        List.of(dns.lookupWithHostsFile(host, Type.A), dns.lookupWithHostsFile(host, Type.AAAA));
    List<InetAddress> found = new ArrayList<>();
    boolean failed = false;
    for (CompletableFuture<DnsResolver.Answer> lookup : lookups) {
      try {
        DnsResolver.Answer answer = lookup.get(timeoutMillis, TimeUnit.MILLISECONDS);
        found.addAll(DnsAddresses.in(answer));
        failed |= answer instanceof DnsResolver.Answer.Failed;
      } catch (ExecutionException | TimeoutException e) {
        throw new IOException("DNS lookup failed for " + host, e);
      }
    }
    if (found.isEmpty() && failed) {
      throw new IOException("DNS lookup failed for " + host);
    }
    return found;
  }
}
