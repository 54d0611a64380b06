package io.mailraft.delivery.tls;

import io.mailraft.config.value.TlsLevel;
import io.mailraft.config.zone.ZoneSecurity;
import io.mailraft.delivery.dns.DnsResolver;
import io.mailraft.mail.smtp.SmtpReply;
import io.mailraft.runtime.text.AsciiCase;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.xbill.DNS.Record;
import org.xbill.DNS.TLSARecord;
import org.xbill.DNS.Type;

/**
 * Resolver of the TLS policy for one MX host: the operator's level, raised by DANE (RFC 7672) or
 * MTA-STS (RFC 8461). A usable TLSA record makes MTA-STS irrelevant.
 */
public final class TlsPolicyResolver {
  /** Begin of the reason if the lookup of TLSA records has failed. */
  public static final String LOOKUP_FAILED = "Cannot look up the TLSA records (DANE)";

  private static final String OFF = "tls: none, which also switches off DANE and MTA-STS";

  /** Result for one host. */
  public sealed interface Result {

    /** Mail may be sent to the host under this policy. */
    record Usable(TlsPolicy policy) implements Result {}

    /** Mail must not be sent to the host now. */
    record Unusable(SmtpReply reply) implements Result {}
  }

  private final DnsResolver dns;

  public TlsPolicyResolver(DnsResolver dns) {
    this.dns = dns;
  }

  /**
   * Finds the policy for a host. Never completes exceptionally.
   *
   * @param level level that the operator has configured
   * @param domain policy of the recipient domain
   * @param host name of the MX host
   * @param canonical name at the end of the host's aliases
   * @param authenticated whether DNSSEC has authenticated the host's addresses and aliases
   */
  public CompletableFuture<Result> find(
      TlsLevel level,
      DomainTls domain,
      String host,
      int port,
      String canonical,
      boolean authenticated) {
    if (level == TlsLevel.NONE) {
      return usable(new TlsPolicy(TlsPolicy.Use.NEVER, CertificateCheck.NONE, OFF));
    }
    if (!domain.known()) {
      // The level was "none" when the mail was routed. The next attempt looks up the policies.
      return CompletableFuture.completedFuture(
          new Result.Unusable(
              SmtpReply.of(451, "4.3.5", "The TLS settings for host " + host + " have changed")));
    }
    if (!domain.dane()) {
      return CompletableFuture.completedFuture(withoutDane(level, domain, host));
    }
    return tlsa(host, port, canonical, authenticated)
        .thenApply(tlsa ->
            switch (tlsa.answer()) {
              case DnsResolver.Answer.Found found when found.authenticated() ->
                  withDane(level, domain, host, tlsa.name(), found.records());
              case DnsResolver.Answer.Failed(String detail) ->
                  new Result.Unusable(
                      SmtpReply.of(
                          451, "4.7.5", LOOKUP_FAILED + " of host " + host + ": " + detail));
              default -> withoutDane(level, domain, host);
            });
  }

  private static CompletableFuture<Result> usable(TlsPolicy policy) {
    return CompletableFuture.completedFuture(new Result.Usable(policy));
  }

  /**
   * Result of a lookup of TLSA records.
   *
   * @param name name whose records were looked up (TLSA base domain)
   */
  private record Tlsa(String name, DnsResolver.Answer answer) {}

  /**
   * Looks up the TLSA records of a host, first at the end of its aliases, then at its own name (RFC
   * 7672 2.2.3). Without an authenticated address or alias there is no lookup, and no record.
   */
  private CompletableFuture<Tlsa> tlsa(
      String host, int port, String canonical, boolean authenticated) {
    boolean alias = !AsciiCase.equal(canonical, host);
    if (authenticated) {
      return tlsa(canonical, port)
          .thenCompose(tlsa ->
              alias && isAbsent(tlsa.answer())
                  ? tlsa(host, port)
                  : CompletableFuture.completedFuture(tlsa));
    }
    if (!alias) {
      return CompletableFuture.completedFuture(new Tlsa(host, new DnsResolver.Answer.NoData()));
    }
    return dns.lookup(host, Type.CNAME)
        .thenCompose(cname ->
            switch (cname) {
              case DnsResolver.Answer.Found found when found.authenticated() -> tlsa(host, port);
              case DnsResolver.Answer.Failed failed ->
                  CompletableFuture.completedFuture(new Tlsa(host, failed));
              default ->
                  CompletableFuture.completedFuture(
                      new Tlsa(host, new DnsResolver.Answer.NoData()));
            });
  }

  private static boolean isAbsent(DnsResolver.Answer answer) {
    return answer instanceof DnsResolver.Answer.NoData
        || answer instanceof DnsResolver.Answer.NoName;
  }

  private CompletableFuture<Tlsa> tlsa(String name, int port) {
    return dns.lookup("_" + port + "._tcp." + name, Type.TLSA)
        .thenApply(answer -> new Tlsa(name, answer));
  }

  private static Result withDane(
      TlsLevel level, DomainTls domain, String host, String name, List<Record> records) {
    List<TlsaData> usable =
        TlsaData.usable(
            records.stream()
                .filter(TLSARecord.class::isInstance)
                .map(TLSARecord.class::cast)
                .map(record ->
                    new TlsaData(
                        record.getCertificateUsage(),
                        record.getSelector(),
                        record.getMatchingType(),
                        record.getCertificateAssociationData()))
                .toList());
    if (!usable.isEmpty()) {
      return new Result.Usable(
          new TlsPolicy(
              TlsPolicy.Use.ALWAYS,
              new CertificateCheck.ByTlsa(host, name, domain.names(), usable),
              "DANE"));
    }
    Result other = withoutDane(level, domain, host);
    // Without a usable record, TLS is required and the certificate does not matter (RFC 7672 2.2).
    return other instanceof Result.Usable(TlsPolicy policy) && !policy.isRequired()
        ? new Result.Usable(
            new TlsPolicy(
                TlsPolicy.Use.ALWAYS, CertificateCheck.NONE, "DANE without a usable TLSA record"))
        : other;
  }

  private static Result withoutDane(TlsLevel level, DomainTls domain, String host) {
    if (domain.stsHosts().isPresent()) {
      return domain.stsHosts().get().contains(host)
          ? new Result.Usable(
              new TlsPolicy(
                  TlsPolicy.Use.ALWAYS, new CertificateCheck.ByAuthority(host), "MTA-STS"))
          : new Result.Unusable(
              SmtpReply.of(
                  451,
                  "4.7.5",
                  "The MTA-STS policy of the domain does not allow its MX host " + host));
    }
    return new Result.Usable(configured(level, host));
  }

  /**
   * Returns the policy for a next hop that the operator has named. DANE and MTA-STS do not apply,
   * because they protect the way from a domain to its hosts.
   */
  public static TlsPolicy ofRelay(TlsLevel level, ZoneSecurity security, String host) {
    TlsPolicy policy = configured(level, security.certificateName().orElse(host));
    return security
        .certificateSha256()
        .map(fingerprint ->
            new TlsPolicy(
                TlsPolicy.Use.ALWAYS,
                new CertificateCheck.ByTlsa(
                    security.certificateName().orElse(host),
                    List.of(TlsaData.fingerprint(fingerprint))),
                "certificateSha256"))
        .orElse(policy);
  }

  /** Returns the policy for a level without DANE and MTA-STS. */
  static TlsPolicy configured(TlsLevel level, String host) {
    String reason = "tls: " + AsciiCase.lower(level.name());
    return switch (level) {
      case NONE -> new TlsPolicy(TlsPolicy.Use.NEVER, CertificateCheck.NONE, OFF);
      case OPPORTUNISTIC -> new TlsPolicy(TlsPolicy.Use.IF_OFFERED, CertificateCheck.NONE, reason);
      case REQUIRE -> new TlsPolicy(TlsPolicy.Use.ALWAYS, CertificateCheck.NONE, reason);
      case VERIFY ->
          new TlsPolicy(TlsPolicy.Use.ALWAYS, new CertificateCheck.ByAuthority(host), reason);
    };
  }
}
