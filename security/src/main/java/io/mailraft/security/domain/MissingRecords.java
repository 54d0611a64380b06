package io.mailraft.security.domain;

import io.mailraft.runtime.health.Findings;
import io.mailraft.runtime.health.Problem;
import io.mailraft.runtime.health.Problem.Kind;
import io.mailraft.runtime.health.Problem.Severity;
import io.mailraft.runtime.shell.ShellCommand;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** Check for the DNS records of domains that {@link DomainVerifier} has not found. */
public final class MissingRecords {
  /** Time for the publication of a new record. Until then, its absence raises no alert. */
  private static final Duration PUBLICATION_TIME = Duration.ofDays(1);

  private static final int PAGE = 500;

  private final DomainStore store;

  /** Creates the check of the domains in a store. */
  public MissingRecords(DomainStore store) {
    this.store = store;
  }

  /** Adds the missing records of all domains. Claims of accounts are left out. */
  public void check(Findings findings) {
    for (List<Domain> page = store.list("", PAGE);
        !page.isEmpty();
        page = store.list(page.getLast().id(), PAGE)) {
      page.stream().filter(Domain::isActive).forEach(domain -> check(domain, findings));
    }
  }

  static void check(Domain domain, Findings findings) {
    for (DkimKey key : domain.keys()) {
      long created = key.stored().getCreatedMillis();
      if (key.signsWithoutRecord()) {
        add(
            domain,
            created,
            "The DKIM record " + key.recordName() + " is missing or wrong",
            "receivers cannot verify the signatures of " + domain.name(),
            findings);
      } else if (key.waits()) {
        add(
            domain,
            created,
            "The DKIM key of " + domain.name() + " waits for its record " + key.recordName(),
            domain.keys().stream().anyMatch(DkimKey::signs)
                ? "another key signs meanwhile"
                : "mail of the domain leaves without a signature",
            findings);
      }
    }
    String returnPaths = domain.stored().getReturnPathDomain();
    if (!returnPaths.isEmpty() && domain.returnPathDomain().isEmpty()) {
      add(
          domain,
          domain.stored().getChangedMillis(),
          "The MX or SPF record of " + returnPaths + " is missing",
          "mail of " + domain.name() + " does not use this domain for its return paths",
          findings);
    }
  }

  private static void add(
      Domain domain, long sinceMillis, String text, String effect, Findings findings) {
    boolean isNew =
        Instant.ofEpochMilli(sinceMillis).plus(PUBLICATION_TIME).isAfter(findings.now());
    // An operator cannot change the records of a domain that a customer has added.
    Severity severity =
        isNew || domain.stored().getSelfService() ? Severity.INFO : Severity.WARNING;
    findings.add(
        Problem.of(Kind.DNS_RECORD, severity, text)
            .withCause(effect)
            .withRemedy(
                "publish the records that "
                    + ShellCommand.inQuotes("mailraft domain show %s", domain.name())
                    + " prints; then run "
                    + ShellCommand.inQuotes("mailraft domain check %s", domain.name())));
  }
}
