package io.mailraft.admin.domain;

import com.google.common.collect.Sets;
import io.mailraft.admin.domain.check.DomainCheck;
import io.mailraft.admin.domain.check.DomainMonitor;
import io.mailraft.admin.domain.check.DomainRecords;
import io.mailraft.admin.domain.check.Finding;
import io.mailraft.api.admin.DkimKeyInfo;
import io.mailraft.api.admin.DnsRecordInfo;
import io.mailraft.api.admin.DomainInfo;
import io.mailraft.api.secrets.StoredDkimKey;
import io.mailraft.config.node.AccessRight;
import io.mailraft.ingress.submission.SenderRights;
import io.mailraft.mail.header.HeaderFields;
import io.mailraft.queue.model.QueueException;
import io.mailraft.runtime.shell.ShellCommand;
import io.mailraft.runtime.text.AsciiCase;
import io.mailraft.security.account.Account;
import io.mailraft.security.auth.Authenticator;
import io.mailraft.security.domain.DkimKey;
import io.mailraft.security.domain.Domain;
import io.mailraft.security.domain.DomainStore;
import io.mailraft.security.domain.DomainVerifier;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Descriptions and checks of domains, for operators and accounts. Thread-safe. */
public final class DomainViews {
  private static final Logger LOG = LoggerFactory.getLogger(DomainViews.class);
  private static final int NAMES_MAX = 20;

  private final DomainStore store;
  private final DomainRecords records;
  private final DomainCheck check;
  private final DomainMonitor monitor;
  private final DomainVerifier verifier;
  private final Authenticator accounts;

  public DomainViews(
      DomainStore store,
      DomainRecords records,
      DomainCheck check,
      DomainMonitor monitor,
      DomainVerifier verifier,
      Authenticator accounts) {
    this.store = store;
    this.records = records;
    this.check = check;
    this.monitor = monitor;
    this.verifier = verifier;
    this.accounts = accounts;
  }

  /** Returns a domain without its records. */
  DomainInfo.Builder summary(Domain domain) {
    return DomainInfo.newBuilder()
        .setName(domain.name())
        .setState(lastWord(domain.stored().getState()))
        .addAllAccounts(domain.owners().stream().map(accounts.directory()::label).toList())
        .setReturnPathDomain(domain.stored().getReturnPathDomain())
        .setReturnPathInUse(domain.stored().getReturnPathInUse())
        .addAllKeys(domain.keys().stream().map(DomainViews::info).toList())
        .setVersion(domain.version())
        .setSelfService(domain.stored().getSelfService())
        .setCreatedMillis(domain.stored().getCreatedMillis());
  }

  /** Returns a domain with its records, which takes up to four seconds. */
  DomainInfo.Builder details(Domain domain) {
    List<DnsRecordInfo> needed = domain.isRemoved() ? List.of() : records.of(domain);
    DomainInfo.Builder info =
        summary(domain).addAllRecords(needed).setZoneFile(DomainRecords.zoneFile(needed));
    if (domain.isPending()) {
      // Only somebody who controls the domain learns that it has an owner.
      boolean proved =
          needed.stream()
              .anyMatch(record ->
                  record.getPurpose().equals("DKIM")
                      && record.getStatus().equals(DomainRecords.PUBLISHED));
      info.addNotices(
          proved && store.named(domain.name()).filter(Domain::isActive).isPresent()
              ? "The domain has another owner. That owner or the operator must remove it first."
              : "The DKIM record proves that the account owns the domain. Without it, the claim ends at "
                  + deadline(domain.stored().getChangedMillis())
                  + ".");
    } else if (domain.stored().getMissingSinceMillis() > 0) {
      info.addNotices(
          (domain.keys().isEmpty() ? "The domain has no DKIM key; a rotation creates one. " : "")
              + "The DKIM record is missing. Without it, the account loses the domain at "
              + deadline(domain.stored().getMissingSinceMillis())
              + ".");
    }
    return info;
  }

  /** See {@link DomainRecords#ofHost}. */
  List<DnsRecordInfo> hostRecords(String domain, String host) {
    return records.ofHost(domain, host);
  }

  private static Instant deadline(long sinceMillis) {
    return Instant.ofEpochMilli(sinceMillis)
        .plus(DomainVerifier.PROOF_TIME)
        .truncatedTo(ChronoUnit.SECONDS);
  }

  static DkimKeyInfo info(DkimKey key) {
    StoredDkimKey stored = key.stored();
    return DkimKeyInfo.newBuilder()
        .setDomain(stored.getDomain())
        .setSelector(key.selector())
        .setAlgorithm(stored.getAlgorithm())
        .setState(lastWord(stored.getState()))
        .setRecordCheck(stored.getCheck())
        .setRecordName(key.recordName())
        .setRecordText(stored.getRecord())
        .setCreatedMillis(stored.getCreatedMillis())
        .build();
  }

  private static String lastWord(Enum<?> state) {
    return AsciiCase.lower(state.name().substring(state.name().lastIndexOf('_') + 1));
  }

  /** See {@link DomainVerifier#verify}. */
  Optional<Domain> verify(Domain domain) throws QueueException {
    return verifier.verify(domain);
  }

  /** Checks the mail of a name, after records that are new have taken effect. */
  List<Finding> check(String name, Optional<HeaderFields> header) {
    List<Finding> findings =
        check.check(
            name,
            header,
            () -> {
              Optional<Domain> waiting =
                  Stream.concat(store.covering(name).stream().limit(1), store.claims(name).stream())
                      .filter(each -> each.awaitsRecords() || each.lacksRecords())
                      .findFirst();
              try {
                if (waiting.isPresent()) {
                  var _ = verify(waiting.get());
                }
              } catch (QueueException e) {
                LOG.debug("checking the stored state of the domain domain={}", name, e);
              }
            });
    monitor.onChecked(name, findings);
    return findings;
  }

  /** Returns the names of the accounts that can send mail from a domain. */
  public Set<String> senders(String name) throws QueueException {
    Set<String> names = new TreeSet<>();
    for (Account account :
        accounts.accounts().filter(known -> known.has(AccessRight.SEND)).toList()) {
      if (SenderRights.of(account, () -> true, accounts::reservations).problem(name).isEmpty()) {
        names.add(account.name());
      }
    }
    return names;
  }

  /** Returns a notice if some of the earlier {@link #senders} have lost a domain. */
  public List<String> lostAccess(String name, Set<String> before) throws QueueException {
    Set<String> lost = Sets.difference(before, senders(name));
    return lost.isEmpty()
        ? List.of()
        : List.of(
            "These accounts can no longer send from %s: %s%s. Mail that they have queued as its owners fails. To share the domain: %s"
                .formatted(
                    name,
                    lost.stream().limit(NAMES_MAX).collect(Collectors.joining(", ")),
                    lost.size() > NAMES_MAX ? " and " + (lost.size() - NAMES_MAX) + " more" : "",
                    ShellCommand.of("mailraft domain set %s --add-account NAME --share", name)));
  }

  /** Returns what the removal of a domain means for mail. */
  static String removalNotice(String name) {
    return "Open mail from "
        + name
        + " leaves without the signature of its keys. It fails if the domain gets another owner first.";
  }
}
