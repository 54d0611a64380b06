package io.mailraft.delivery.route;

import com.google.common.hash.Hashing;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.config.zone.ZoneSecurity;
import io.mailraft.delivery.tls.DomainTls;
import io.mailraft.mail.smtp.SmtpReply;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Destination of the mail of one domain. */
public sealed interface Route {

  /**
   * Route to a site.
   *
   * @param key name of the site: its hosts and port; many domains can have the same site
   * @param hosts hosts of the site, the most preferred first
   * @param port port of the hosts
   * @param fixed whether the operator named the host, which may then be on loopback
   * @param tls what the recipient domain publishes about TLS; a part of the key
   * @param security how to connect to a host that the operator named
   */
  record ToSite(
      String key, List<Host> hosts, int port, boolean fixed, DomainTls tls, ZoneSecurity security)
      implements Route {
    private static final int NAME_CHARS_MAX = 120;
    private static final int HASH_BYTES = 10;

    /** Creates a route to the hosts of a domain. */
    static ToSite of(List<Host> hosts, int port, DomainTls tls) {
      String key =
          hosts.stream()
              .map(host -> host.preference() + " " + host.name())
              .collect(Collectors.joining(",", "", ":" + port + tls.suffix()));
      return new ToSite(key, hosts, port, false, tls, ZoneSecurity.DEFAULT);
    }

    /**
     * Returns the name of the site for counters and status texts: its hosts in alphabetical order,
     * and its port. Equal on every node. A long name contains only the first host and a hash of
     * all.
     */
    public String siteName() {
      TreeSet<String> names =
          hosts.stream().map(Host::name).collect(Collectors.toCollection(TreeSet::new));
      String all = String.join(",", names);
      if (all.length() <= NAME_CHARS_MAX) {
        return all + ":" + port;
      }
      return names.first() + ",.." + hash(all) + ":" + port;
    }

    /** Returns a hash for which nobody can choose hosts that share the pauses of another site. */
    private static String hash(String names) {
      byte[] hash = Hashing.sha256().hashString(names, StandardCharsets.UTF_8).asBytes();
      return HexFormat.of().formatHex(hash, 0, HASH_BYTES);
    }

    /** Returns whether the route matches the next hop and port in the zone's current settings. */
    public boolean fits(ZoneConfig zone) {
      return port == zone.port()
          && fixed == zone.host().isPresent()
          && (!fixed || (hostNames().equals(zone.hosts()) && security.equals(zone.security())));
    }

    /** Returns the names of the hosts. */
    public List<String> hostNames() {
      return hosts.stream().map(Host::name).toList();
    }

    /**
     * Returns the hosts to which throttles for MX hosts apply; none if the operator named the host.
     */
    public List<String> mxHosts() {
      return fixed ? List.of() : hosts.stream().map(Host::name).toList();
    }
  }

  /** No route, permanently or temporarily, depending on the reply. */
  record Refused(SmtpReply reply) implements Route {}

  /**
   * A host of a site.
   *
   * @param preference preference of its MX record
   * @param name host name, or the text of the literal
   * @param literal the address if it is known without a lookup
   */
  record Host(int preference, String name, Optional<InetAddress> literal) {}
}
