package io.mailraft.delivery.dns;

import io.mailraft.delivery.dns.DnsResolver.Answer;
import io.mailraft.runtime.task.Failures;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.xbill.DNS.CNAMERecord;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.NSRecord;
import org.xbill.DNS.Name;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;
import org.xbill.DNS.SimpleResolver;
import org.xbill.DNS.TextParseException;
import org.xbill.DNS.Type;

/**
 * Lookups of one check at the authoritative name servers. A resolver would remember a missing
 * record for up to hours (RFC 2308), so it is asked only for the name servers, and if they cannot
 * be reached. Queries use TCP, because their answers prove who owns a domain, and are easier to
 * forge over UDP. Thread-safe.
 */
public final class AuthoritativeLookups {
  private static final Logger LOG = LoggerFactory.getLogger(AuthoritativeLookups.class);

  /** Time for one lookup, after which the resolver is asked. */
  private static final Duration TIMEOUT = Duration.ofMillis(1500);

  /** Limit of the referrals and aliases of one lookup. */
  private static final int STEPS_MAX = 8;

  /** Name servers of a zone that are asked together. */
  private static final int SERVERS_MAX = 3;

  private final DnsResolver resolver;
  private final AddressCheck addresses;

  /** Set by the first timeout, so that a check behind a firewall waits only once. */
  private volatile boolean silent;

  /**
   * @param addresses refuses name servers; the owner of a domain chooses their addresses
   */
  public AuthoritativeLookups(DnsResolver resolver, AddressCheck addresses) {
    this.resolver = resolver;
    this.addresses = addresses;
  }

  /** Looks up records of one type, and follows aliases. Never completes exceptionally. */
  public CompletableFuture<Answer> lookup(String text, int type) {
    Name name;
    try {
      name = Name.fromString(text, Name.root);
    } catch (TextParseException e) {
      return CompletableFuture.completedFuture(new Answer.NoName());
    }
    if (silent) {
      return resolver.lookupAgain(text, type);
    }
    return begin(name, type, STEPS_MAX)
        .orTimeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        .exceptionallyCompose(failure -> {
          LOG.debug("no authoritative answer, asking the resolver name={}", name, failure);
          if (Failures.unwrap(failure) instanceof TimeoutException) {
            silent = true;
          }
          return resolver.lookupAgain(text, type);
        });
  }

  /** Returns the last labels of a name, without counting the root. */
  private static Name suffix(Name name, int labels) {
    return new Name(name, Math.max(0, name.labels() - 1 - labels));
  }

  private CompletableFuture<Answer> begin(Name name, int type, int steps) {
    return servers(name, 2).thenCompose(servers -> ask(servers, name, type, steps));
  }

  /**
   * Returns the NS records of the highest zone below the top level. Asking for the name itself
   * would cache its absence.
   */
  private CompletableFuture<List<Record>> servers(Name name, int labels) {
    Name zone = suffix(name, labels);
    return resolver
        .lookup(zone.toString(), Type.NS)
        .thenCompose(answer ->
            switch (answer) {
              case Answer.Found found -> CompletableFuture.completedFuture(found.records());
              case Answer.NoData _ when !zone.equals(name) && labels < STEPS_MAX ->
                  servers(name, labels + 1);
              default ->
                  CompletableFuture.failedFuture(new IOException("no name servers for " + zone));
            });
  }

  private CompletableFuture<Answer> ask(List<Record> servers, Name name, int type, int steps) {
    if (steps == 0) {
      return CompletableFuture.failedFuture(new IOException("too many referrals and aliases"));
    }
    CompletableFuture<Message> first = new CompletableFuture<>();
    var _ =
        CompletableFuture.allOf(
                servers.stream()
                    .limit(SERVERS_MAX)
                    .map(server ->
                        query(((NSRecord) server).getTarget(), name, type)
                            .thenAccept(first::complete))
                    .toArray(CompletableFuture<?>[]::new))
            .exceptionally(failure -> {
              first.completeExceptionally(failure);
              return null;
            });
    return first.thenCompose(response -> {
      if (!response.getHeader().getFlag(Flags.AA)) {
        return ask(referral(response, name), name, type, steps - 1);
      }
      List<Record> records =
          response.getSection(Section.ANSWER).stream()
              .filter(record -> record.getName().equals(name))
              .toList();
      if (!records.isEmpty() && records.getFirst() instanceof CNAMERecord alias) {
        return begin(alias.getTarget(), type, steps - 1);
      }
      List<Record> found = records.stream().filter(record -> record.getType() == type).toList();
      Answer none =
          response.getRcode() == Rcode.NXDOMAIN ? new Answer.NoName() : new Answer.NoData();
      return CompletableFuture.completedFuture(
          found.isEmpty() ? none : new Answer.Found(found, false));
    });
  }

  private static List<Record> referral(Message response, Name name) {
    return response.getSection(Section.AUTHORITY).stream()
        .filter(record ->
            record instanceof NSRecord
                && record.getName().labels() > 2
                && name.subdomain(record.getName()))
        .toList();
  }

  /** Returns an authoritative answer or a referral of one name server. */
  private CompletableFuture<Message> query(Name server, Name name, int type) {
    Message query = Message.newQuery(Record.newRecord(name, type, DClass.IN));
    query.getHeader().unsetFlag(Flags.RD);
    return send(server, Type.A, query)
        .exceptionallyCompose(_ -> send(server, Type.AAAA, query))
        .thenCompose(response ->
            (response.getRcode() == Rcode.NOERROR || response.getRcode() == Rcode.NXDOMAIN)
                    && (response.getHeader().getFlag(Flags.AA)
                        || !referral(response, name).isEmpty())
                ? CompletableFuture.completedFuture(response)
                : CompletableFuture.failedFuture(
                    new IOException(server + " is not authoritative")));
  }

  private CompletableFuture<Message> send(Name server, int addressType, Message query) {
    return resolver
        .lookup(server.toString(), addressType)
        .thenCompose(answer -> {
          if (answer instanceof Answer.Found found) {
            InetAddress address =
                DnsAddresses.of(found.records().getFirst().rdataToWireCanonical());
            if (addresses.allowsNameServer(address)) {
              SimpleResolver client = new SimpleResolver(address);
              client.setTCP(true);
              client.setTimeout(TIMEOUT.multipliedBy(2));
              client.setIoClientFactory(new AnswerScreen());
              return client.sendAsync(query, Runnable::run);
            }
          }
          return CompletableFuture.failedFuture(new IOException(server + " has no usable address"));
        });
  }
}
