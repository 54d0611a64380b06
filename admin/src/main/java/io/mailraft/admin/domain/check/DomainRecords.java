package io.mailraft.admin.domain.check;

import com.google.common.net.InetAddresses;
import io.mailraft.admin.domain.dns.Addresses;
import io.mailraft.admin.domain.dns.DnsFailureException;
import io.mailraft.admin.domain.dns.DnsLookups;
import io.mailraft.admin.domain.dns.DnsLookups.RecordType;
import io.mailraft.admin.domain.dns.ResolverLookups;
import io.mailraft.admin.domain.dns.TxtRecord;
import io.mailraft.admin.domain.spf.SpfRecord;
import io.mailraft.api.admin.DnsRecordInfo;
import io.mailraft.config.feedback.ReportSettings;
import io.mailraft.config.value.DomainName;
import io.mailraft.delivery.dns.AuthoritativeLookups;
import io.mailraft.delivery.route.SystemSource;
import io.mailraft.security.domain.DkimKey;
import io.mailraft.security.domain.Domain;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The DNS records that a domain needs, with their present states. A proposal keeps what is
 * published, and forbids no other mail of the domain. Thread-safe. Calls block for DNS lookups.
 *
 * @param reportHost name of this node's listener for reports, for the case that {@code
 *     reports.domain} has no MX record yet
 */
public record DomainRecords(
    Supplier<AuthoritativeLookups> lookups, SendingPlans plans, String reportHost) {
  /** Status of a record that needs no change. */
  public static final String PUBLISHED = "published";

  private static final String MISSING = "missing";
  private static final String DIFFERS = "differs";
  private static final String UNKNOWN = "unknown";
  private static final String TXT = "TXT";
  private static final Duration TIMEOUT = Duration.ofSeconds(4);
  private static final int MX_PRIORITY = 10;

  /**
   * Comparison of a proposed record with DNS. It can change the proposal, and returns the status.
   */
  @FunctionalInterface
  private interface Comparison {
    String status(DnsRecordInfo.Builder record) throws DnsFailureException;
  }

  /** Returns the records of a domain or claim. */
  public List<DnsRecordInfo> of(Domain domain) {
    DnsLookups dns = new ResolverLookups(lookups.get()::lookup, TIMEOUT);
    String name = domain.name();
    SendingPlan plan = plans.of(name, List.of(domain));
    List<DnsRecordInfo> records = new ArrayList<>();
    for (DkimKey key : domain.keys()) {
      if (key.signs() || key.waits()) {
        records.add(
            record(
                "DKIM",
                TXT,
                key.recordName(),
                key.stored().getRecord(),
                _ -> {
                  List<String> texts = dns.lookup(key.recordName(), RecordType.TXT);
                  return status(texts, texts.size() == 1 && key.isAmong(texts));
                }));
      }
    }
    List<SenderSource> direct = known(plan.envelopes().getOrDefault(name, List.of()));
    Optional<String> reports = plans.settings().reports().map(ReportSettings::domain);
    if (!direct.isEmpty() && !reports.equals(Optional.of(name))) {
      records.add(spf(dns, name, SpfCheck.extended(SpfCheck.NEUTRAL, direct), direct));
    }
    if (reports.isPresent() && DomainName.isWithin(reports.get(), name)) {
      List<SenderSource> all = known(plans.sources().of(plans.settings().zones().values()));
      records.addAll(mx(dns, reports.get(), reports.get()));
      records.add(spf(dns, reports.get(), SpfCheck.extended(SpfCheck.NEUTRAL, all), all));
    }
    String own = domain.stored().getReturnPathDomain();
    if (reports.isPresent() && !own.isEmpty() && !own.equals(reports.get())) {
      records.addAll(mx(dns, own, reports.get()));
      records.add(
          spf(dns, own, "v=spf1 include:" + reports.get() + " ~all", known(plan.sources())));
    }
    records.add(
        record(
            "DMARC",
            TXT,
            "_dmarc." + name,
            DmarcCheck.PROPOSAL,
            record -> {
              Optional<DmarcCheck.Published> found = new DmarcCheck(dns).published(name);
              found.ifPresent(one -> record.setName(one.name()).setValue(one.strictest()));
              List<String> texts = found.map(DmarcCheck.Published::texts).orElse(List.of());
              return status(texts, texts.size() == 1);
            }));
    return records;
  }

  /**
   * Returns the address records of this node's name, and the PTR records of the sources that use
   * the name for mail of a domain. Behind NAT, the A record has no value.
   */
  public List<DnsRecordInfo> ofHost(String domain, String host) {
    DnsLookups dns = new ResolverLookups(lookups.get()::lookup, TIMEOUT);
    List<InetAddress> sending =
        plans.of(domain).sources().stream()
            .filter(source -> source.helo().equalsIgnoreCase(host))
            .map(SenderSource::publicAddress)
            .toList();
    // Clients also need the name if a smarthost or other nodes deliver the mail.
    List<InetAddress> own = sending.isEmpty() ? SystemSource.defaults() : sending;
    List<InetAddress> known = own.stream().filter(SenderSource::isPublicAddress).toList();
    List<DnsRecordInfo> records = new ArrayList<>();
    if (known.stream().noneMatch(Inet4Address.class::isInstance)
        && (known.isEmpty() || own.stream().anyMatch(Inet4Address.class::isInstance))) {
      records.add(
          record("address", "A", host, "", _ -> status(dns.lookup(host, RecordType.A), true)));
    }
    for (InetAddress address : known) {
      RecordType type = address instanceof Inet4Address ? RecordType.A : RecordType.AAAA;
      records.add(
          record(
              "address",
              type.name(),
              host,
              InetAddresses.toAddrString(address),
              _ -> {
                List<String> found = dns.lookup(host, type);
                return status(
                    found,
                    found.stream().map(Addresses::literal).anyMatch(Optional.of(address)::equals));
              }));
      if (!sending.isEmpty()) {
        String reverse = Addresses.reverseName(address);
        records.add(
            record(
                "reverse DNS",
                "PTR",
                reverse,
                host,
                _ -> {
                  List<String> found = dns.lookup(reverse, RecordType.PTR);
                  return status(found, found.contains(host));
                }));
      }
    }
    return records;
  }

  private static List<SenderSource> known(List<SenderSource> sources) {
    return sources.stream().filter(SenderSource::isPublic).toList();
  }

  private static String status(List<String> published, boolean fits) {
    if (published.isEmpty()) {
      return MISSING;
    }
    return fits ? PUBLISHED : DIFFERS;
  }

  private static DnsRecordInfo record(
      String purpose, String type, String name, String value, Comparison comparison) {
    DnsRecordInfo.Builder record =
        DnsRecordInfo.newBuilder()
            .setPurpose(purpose)
            .setType(type)
            .setName(name)
            .setValue(value)
            .setPriority(type.equals("MX") ? MX_PRIORITY : 0);
    try {
      return record.setStatus(comparison.status(record)).build();
    } catch (DnsFailureException e) {
      return record.setStatus(UNKNOWN).build();
    }
  }

  private static DnsRecordInfo spf(
      DnsLookups dns, String name, String proposal, List<SenderSource> sources) {
    return record(
        "SPF",
        TXT,
        name,
        proposal,
        record -> {
          List<String> published =
              dns.lookup(name, RecordType.TXT).stream().filter(SpfRecord::isRecord).toList();
          if (published.size() > 1) {
            record.setValue(SpfCheck.merged(proposal, published));
            return DIFFERS;
          }
          if (published.isEmpty() || published.contains(proposal)) {
            return status(published, true);
          }
          record.setValue(published.getFirst());
          List<SenderSource> missing = new SpfCheck(dns).notAllowed(name, sources);
          record.setValue(SpfCheck.extended(published.getFirst(), missing));
          return status(published, missing.isEmpty());
        });
  }

  /** Returns records that lead a name to the hosts of the cluster's domain for return paths. */
  private List<DnsRecordInfo> mx(DnsLookups dns, String name, String reports) {
    List<String> found;
    try {
      found = dns.lookup(reports, RecordType.MX).stream().filter(host -> !host.isEmpty()).toList();
    } catch (DnsFailureException e) {
      found = List.of();
    }
    List<String> hosts = found.isEmpty() ? List.of(reportHost) : found;
    return hosts.stream()
        .map(host ->
            record(
                "bounces",
                "MX",
                name,
                host,
                _ -> {
                  List<String> published = dns.lookup(name, RecordType.MX);
                  if (published.contains(host)) {
                    return PUBLISHED;
                  }
                  return hosts.containsAll(published) ? MISSING : DIFFERS;
                }))
        .toList();
  }

  /**
   * Returns records as a zone file. Those that could conflict with a published one are comments.
   */
  public static String zoneFile(List<DnsRecordInfo> records) {
    StringBuilder text = new StringBuilder();
    for (DnsRecordInfo record : records) {
      boolean isText = record.getType().equals(TXT);
      text.append("; ")
          .append(record.getPurpose())
          .append(": ")
          .append(
              switch (record.getStatus()) {
                case DIFFERS ->
                    isText
                        ? "replace the present records of this kind with this one\n; "
                        : "this name has other MX hosts; if it gets other mail, choose another domain for return paths\n; ";
                case UNKNOWN ->
                    record.getPurpose().equals("DKIM")
                        ? "the lookup failed\n"
                        : "the lookup failed; add this record only if the name has no such record\n; ";
                default -> record.getStatus() + "\n";
              });
      text.append(
              isText
                  ? TxtRecord.of(record.getName(), record.getValue())
                  : record.getName()
                      + ". MX "
                      + record.getPriority()
                      + " "
                      + record.getValue()
                      + ".")
          .append('\n');
    }
    return text.toString();
  }
}
