package io.mailraft.admin.domain.check;

import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.feedback.ReportSettings;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.delivery.route.SystemSource;
import io.mailraft.queue.ClusterControl;
import io.mailraft.router.Router;
import io.mailraft.runtime.flow.AccountIds;
import io.mailraft.security.account.Account;
import io.mailraft.security.domain.Domain;
import io.mailraft.security.domain.Domains;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Derives from the present state of the cluster how the mail of a domain leaves.
 *
 * @param router current routing rules
 * @param heloNames names in EHLO of the nodes
 */
public record SendingPlans(
    ClusterControl queue,
    Supplier<Router> router,
    HeloNames heloNames,
    Domains domains,
    Supplier<Stream<Account>> accounts) {
  ClusterDocumentSettings settings() {
    return queue.settings().orElse(ClusterDocumentSettings.NONE);
  }

  SenderSources sources() {
    return new SenderSources(
        settings().zones(),
        router.get(),
        queue.cluster(),
        SystemSource.defaults(),
        heloNames.node(),
        heloNames::of,
        accounts.get().filter(account -> account.limits().policy().ownZone().isPresent()).toList(),
        domains.store());
  }

  SendingPlan of(String name) {
    List<Domain> covering = domains.store().covering(name);
    // The remedy for a domain without keys would take it from the account that is proving it.
    List<Domain> claims =
        covering.stream().allMatch(Domain::isRemoved) ? domains.store().claims(name) : List.of();
    return of(name, claims.isEmpty() ? covering : claims.subList(0, 1));
  }

  /**
   * @param covering the domains that cover the name, the closest one first
   */
  SendingPlan of(String name, List<Domain> covering) {
    Optional<Domain> closest = covering.stream().findFirst();
    SenderSources sources = sources();
    Optional<ReportSettings> reports = settings().reports();
    // A rule for harmful senders can move the mail of an account.
    Stream<ZoneConfig> ofRules =
        settings().senderRules().stream()
            .filter(rule ->
                closest.stream()
                    .flatMap(domain -> domain.owners().stream())
                    .anyMatch(owner -> !rule.except().contains(AccountIds.name(owner))))
            .flatMap(rule -> rule.zone().map(sources.zones()::get).stream());
    List<ZoneConfig> zones =
        Stream.concat(sources.zonesOf(name).stream(), ofRules).distinct().toList();
    Map<String, List<SenderSource>> envelopes = new TreeMap<>();
    zones.stream()
        .collect(
            Collectors.groupingBy(zone ->
                reports
                    .filter(all -> all.includes(zone))
                    .map(all -> closest.flatMap(Domain::returnPathDomain).orElse(all.domain()))
                    .orElse(name)))
        .forEach((envelope, used) -> envelopes.put(envelope, sources.of(used)));
    List<ExpectedDkimRecord> keys = new ArrayList<>();
    for (Domain domain : covering) {
      if (keys.stream().anyMatch(ExpectedDkimRecord::signs)
          || !domain.owners().containsAll(covering.getFirst().owners())) {
        break;
      }
      keys.addAll(ExpectedDkimRecord.of(domains.keys(), domain));
    }
    Optional<String> reportsDomain =
        reports.filter(all -> zones.stream().anyMatch(all::includes)).map(ReportSettings::domain);
    return new SendingPlan(
        envelopes,
        zones.stream().anyMatch(zone -> zone.identity().signs()) ? keys : List.of(),
        closest
            .filter(domain -> reportsDomain.isPresent() && domain.returnPathDomain().isEmpty())
            .map(domain -> domain.stored().getReturnPathDomain())
            .filter(own -> !own.isEmpty()),
        reportsDomain);
  }
}
