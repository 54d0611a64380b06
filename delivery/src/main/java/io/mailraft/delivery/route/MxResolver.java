package io.mailraft.delivery.route;

import com.google.common.base.CharMatcher;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.delivery.dns.DnsAddresses;
import io.mailraft.delivery.dns.DnsResolver;
import io.mailraft.delivery.tls.DomainCertificates;
import io.mailraft.delivery.tls.DomainTls;
import io.mailraft.delivery.tls.StsPolicy;
import io.mailraft.mail.smtp.NoMailReply;
import io.mailraft.mail.smtp.SmtpReply;
import io.mailraft.runtime.text.AsciiCase;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.xbill.DNS.MXRecord;
import org.xbill.DNS.Name;
import org.xbill.DNS.Record;
import org.xbill.DNS.Type;

/**
 * Resolver of the {@link Route} of a domain, by RFC 5321 5.1 and RFC 7505.
 *
 * <p>A domain that takes no mail gets a {@link NoMailReply}. After a failed lookup, the reply is
 * 451 4.4.3, so the mail is deferred.
 */
public final class MxResolver {
  /** DNS allows any byte in a name, but filters and settings can name only these. */
  private static final CharMatcher NAME_CHARACTERS =
      CharMatcher.inRange('a', 'z').or(CharMatcher.inRange('0', '9')).or(CharMatcher.anyOf("-_."));

  private static final Logger LOG = LoggerFactory.getLogger(MxResolver.class);
  private static final int HOSTS_MAX = 20;
  private static final int HOSTS_MILLIS_MAX = 1000;

  private static final String IPV6_TAG = "IPv6:";

  private final DnsResolver dns;

  private final Function<String, CompletableFuture<Optional<StsPolicy>>> stsPolicies;
  private final DomainCertificates domainCertificates;

  /**
   * @param stsPolicies returns the MTA-STS policy of a domain
   * @param domainCertificates hosts that can have certificates for recipient domains
   */
  public MxResolver(
      DnsResolver dns,
      Function<String, CompletableFuture<Optional<StsPolicy>>> stsPolicies,
      DomainCertificates domainCertificates) {
    this.domainCertificates = domainCertificates;
    this.dns = dns;

    this.stsPolicies = stsPolicies;
  }

  /** Returns the route of a zone with fixed next hops. */
  private static Route.ToSite fixed(ZoneConfig zone) {
    List<String> names = zone.hosts();
    return new Route.ToSite(
        String.join(",", names) + ":" + zone.port(),
        IntStream.range(0, names.size())
            .mapToObj(i -> new Route.Host(i, names.get(i), literal(names.get(i))))
            .toList(),
        zone.port(),
        true,
        DomainTls.NONE,
        zone.security());
  }

  /** Returns the route to one MX host, or to the next hop if the zone has one. */
  public static Route.ToSite ofHost(ZoneConfig zone, String host) {
    return zone.host()
        .map(_ -> fixed(zone))
        .orElseGet(() ->
            Route.ToSite.of(
                List.of(new Route.Host(0, host, literal(host))), zone.port(), DomainTls.NONE));
  }

  /**
   * Finds the route of a domain in a zone. Never throws or completes exceptionally.
   *
   * @param policies whether to find out if DANE or MTA-STS apply
   */
  public CompletableFuture<Route> find(ZoneConfig zone, String domain, boolean policies) {
    try {
      return findRoute(zone, domain, policies).exceptionally(e -> lookupFailed(domain, e));
    } catch (RuntimeException e) {
      return CompletableFuture.completedFuture(lookupFailed(domain, e));
    }
  }

  private static Route lookupFailed(String domain, Throwable thrown) {
    LOG.error("route lookup failed domain={}", domain, thrown);
    return new Route.Refused(
        SmtpReply.of(451, "4.4.3", "Internal error in the route lookup for " + domain));
  }

  private CompletableFuture<Route> findRoute(ZoneConfig zone, String domain, boolean policies) {
    if (zone.host().isPresent()) {
      return CompletableFuture.completedFuture(fixed(zone));
    }
    if (domain.startsWith("[")) {
      return CompletableFuture.completedFuture(ofLiteral(domain, zone.port()));
    }
    if (!policies) {
      return findByMx(zone, domain)
          .thenApply(route ->
              route instanceof Route.ToSite site ? withTls(site, DomainTls.UNKNOWN) : route);
    }
    // Both lookups begin now, so that the second one costs no time.
    CompletableFuture<Optional<StsPolicy>> policy = stsPolicies.apply(domain);
    return findByMx(zone, domain)
        .thenCompose(route ->
            route instanceof Route.ToSite site
                ? policy.thenCombine(
                    hasDane(site),
                    (sts, dane) ->
                        withTls(
                            site,
                            new DomainTls(
                                dane,
                                allowed(site, sts),
                                true,
                                dane ? site.tls().names() : Set.of())))
                // Without the wait, no window would limit the lookups of policies.
                : policy.thenApply(_ -> route));
  }

  private static Route withTls(Route.ToSite site, DomainTls tls) {
    return tls.equals(site.tls()) ? site : Route.ToSite.of(site.hosts(), site.port(), tls);
  }

  /** Returns the hosts that an enforced policy allows; empty without such a policy. */
  private static Optional<Set<String>> allowed(Route.ToSite site, Optional<StsPolicy> policy) {
    return policy
        .filter(sts -> sts.mode() == StsPolicy.Mode.ENFORCE)
        .map(sts ->
            site.hosts().stream()
                .map(Route.Host::name)
                .filter(sts::allows)
                .collect(Collectors.toSet()));
  }

  /**
   * Returns whether a host can have TLSA records: the MX records and the addresses of a host must
   * be authenticated. Domains that differ only in the signature of their MX records thus share a
   * site if no host is signed. A lookup that fails or takes long counts as yes, which is never less
   * strict.
   */
  private CompletableFuture<Boolean> hasDane(Route.ToSite site) {
    if (!site.tls().dane()) {
      return CompletableFuture.completedFuture(false);
    }
    List<CompletableFuture<Boolean>> lookups =
        site.hosts().stream()
            .flatMap(host ->
                Stream.of(Type.A, Type.AAAA)
                    .map(type ->
                        dns.lookupOptional(host.name(), type)
                            .thenApply(answer -> mayBeSigned(host, answer))))
            .toList();
    return CompletableFuture.allOf(lookups.toArray(CompletableFuture<?>[]::new))
        .thenApply(none -> lookups.stream().anyMatch(CompletableFuture::join))
        .completeOnTimeout(true, HOSTS_MILLIS_MAX, TimeUnit.MILLISECONDS);
  }

  private static boolean mayBeSigned(Route.Host host, DnsResolver.Answer answer) {
    return switch (answer) {
      // An alias can be signed although its target is not (RFC 7672 2.2.2).
      case DnsResolver.Answer.Found found ->
          found.authenticated()
              || !AsciiCase.equal(found.records().getFirst().getName().toString(true), host.name());
      case DnsResolver.Answer.Failed _ -> true;
      case DnsResolver.Answer.NoData _, DnsResolver.Answer.NoName _ -> false;
    };
  }

  private CompletableFuture<Route> findByMx(ZoneConfig zone, String domain) {
    return dns.lookup(domain, Type.MX)
        .thenCompose(answer ->
            switch (answer) {
              case DnsResolver.Answer.Found found ->
                  CompletableFuture.completedFuture(ofExchanges(domain, found, zone.port()));
              case DnsResolver.Answer.NoData none -> ofAddress(domain, zone.port());
              case DnsResolver.Answer.NoName none ->
                  CompletableFuture.completedFuture(
                      new Route.Refused(NoMailReply.NO_DOMAIN.of(domain)));
              case DnsResolver.Answer.Failed failed ->
                  CompletableFuture.completedFuture(temporaryFailure(domain, failed));
            });
  }

  private Route ofExchanges(String domain, DnsResolver.Answer.Found answer, int port) {
    List<Record> records = answer.records();
    List<Route.Host> hosts = new ArrayList<>();
    boolean hasMalformed = false;

    for (Record record : records) {
      if (record instanceof MXRecord mx && !mx.getTarget().equals(Name.root)) {
        String name = AsciiCase.lower(mx.getTarget().toString(true));

        if (NAME_CHARACTERS.matchesAllOf(name)) {
          hosts.add(new Route.Host(mx.getPriority(), name, Optional.empty()));
        } else {
          hasMalformed = true;
        }
      }
    }

    List<Route.Host> usable =
        hosts.stream()
            .sorted(Comparator.comparingInt(Route.Host::preference).thenComparing(Route.Host::name))
            .limit(HOSTS_MAX)
            .toList();
    if (usable.isEmpty() && hasMalformed) {
      return new Route.Refused(
          SmtpReply.of(451, "4.4.4", "No MX record of " + domain + " has a valid host name"));
    }
    if (usable.isEmpty()) {
      return new Route.Refused(NoMailReply.NULL_MX.of(domain));
    }
    boolean isNamed = usable.stream().map(Route.Host::name).anyMatch(domainCertificates::contains);
    return Route.ToSite.of(
        usable,
        port,
        new DomainTls(
            answer.authenticated(),
            Optional.empty(),
            true,
            isNamed ? names(domain, records.getFirst()) : Set.of()));
  }

  /** Returns the name of a domain, and that at the end of its aliases. */
  private static Set<String> names(String domain, Record mx) {
    return Stream.of(domain, AsciiCase.lower(mx.getName().toString(true)))
        .collect(Collectors.toSet());
  }

  /** Returns the route of a domain without MX records: the domain itself, if it has an address. */
  private CompletableFuture<Route> ofAddress(String domain, int port) {
    CompletableFuture<DnsResolver.Answer> four = dns.lookup(domain, Type.A);
    CompletableFuture<DnsResolver.Answer> six = dns.lookup(domain, Type.AAAA);
    return four.thenCombine(
        six,
        (a, aaaa) -> {
          if (a instanceof DnsResolver.Answer.Found || aaaa instanceof DnsResolver.Answer.Found) {
            // The address itself must be authenticated, which is checked for each host.
            return Route.ToSite.of(
                List.of(new Route.Host(0, domain, Optional.empty())),
                port,
                new DomainTls(true, Optional.empty()));
          }
          if (a instanceof DnsResolver.Answer.Failed failed) {
            return temporaryFailure(domain, failed);
          }
          if (aaaa instanceof DnsResolver.Answer.Failed failed) {
            return temporaryFailure(domain, failed);
          }
          return new Route.Refused(NoMailReply.NO_HOST.of(domain));
        });
  }

  private static Route ofLiteral(String domain, int port) {
    String inner = domain.substring(1, Math.max(1, domain.length() - 1));
    if (AsciiCase.startsWith(inner, IPV6_TAG)) {
      inner = inner.substring(IPV6_TAG.length());
    }
    Optional<InetAddress> address = literal(inner);
    if (address.isEmpty()) {
      return new Route.Refused(SmtpReply.of(550, "5.1.2", "Not an address literal: " + domain));
    }
    return Route.ToSite.of(List.of(new Route.Host(0, inner, address)), port, DomainTls.NONE);
  }

  private static Optional<InetAddress> literal(String text) {
    byte[] bytes = NetUtil.createByteArrayFromIpAddressString(text);
    return bytes == null ? Optional.empty() : Optional.of(DnsAddresses.of(bytes));
  }

  private static Route temporaryFailure(String domain, DnsResolver.Answer.Failed failed) {
    return new Route.Refused(
        SmtpReply.of(
            451, "4.4.3", "DNS lookup failed for " + domain + " (" + failed.detail() + ")"));
  }
}
