package io.mailraft.queue.grants;

import io.mailraft.config.quota.Quotas;
import io.mailraft.config.value.DomainName;
import io.mailraft.queue.grants.QuotaTable.Row;
import io.mailraft.runtime.flow.AccountIds;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Use of a quota in its current window, summed over all nodes.
 *
 * @param used granted units, including unused ones that nodes hold for the next second
 * @param untilMillis end of the window, Unix milliseconds
 */
public record QuotaUsage(QuotaCounter counter, long limit, long used, long untilMillis) {
  /** Prefix of a quota entry for all subdomains of a domain. */
  private static final String SUBDOMAINS = "*.";

  /**
   * Returns the quotas of an account or sender domain, including unused ones.
   *
   * @param name the account or domain, not normalised
   * @param user id of the account with this name, or else {@link AccountIds#unverified} of the name
   */
  public static List<QuotaUsage> of(
      QuotaTable table, Quotas quotas, String name, String user, long millis) {
    Optional<String> domain =
        name.startsWith(SUBDOMAINS)
            ? DomainName.of(name.substring(SUBDOMAINS.length())).map(SUBDOMAINS::concat)
            : DomainName.of(name);
    return Stream.concat(
            Stream.concat(
                    QuotaCounter.of(quotas, user, Set.of()).stream(),
                    // The name can also be the id of a removed account, or belong to a user of a
                    // trusted client.
                    Stream.of(
                            QuotaCounter.ofHighPriority(quotas, user),
                            QuotaCounter.ofReturned(quotas, user),
                            QuotaCounter.of(quotas, name, Set.of()),
                            QuotaCounter.of(quotas, AccountIds.unverified(name), Set.of()))
                        .flatMap(Set::stream)
                        .filter(counter -> table.row(counter.name()).isPresent()))
                .distinct(),
            QuotaCounter.of(quotas, "", domain.map(Set::of).orElse(Set.of())).stream())
        .flatMap(counter -> usage(table, quotas, counter, millis).stream())
        .toList();
  }

  /**
   * Returns the quotas of the account with an id, including unused ones, except for returned mail.
   */
  public static List<QuotaUsage> ofAccount(
      QuotaTable table, Quotas quotas, String id, long millis) {
    return Stream.of(
            QuotaCounter.of(quotas, id, Set.of()),
            QuotaCounter.ofHighPriority(quotas, id),
            QuotaCounter.ofReturned(quotas, id))
        .flatMap(Set::stream)
        .filter(counter ->
            counter.scope() != QuotaCounter.Scope.RETURNED || table.row(counter.name()).isPresent())
        .flatMap(counter -> usage(table, quotas, counter, millis).stream())
        .toList();
  }

  /** Returns the quotas that are in use. */
  public static Stream<QuotaUsage> all(QuotaTable table, Quotas quotas, long millis) {
    return table.rows().keySet().stream()
        .sorted()
        .flatMap(name -> QuotaCounter.parse(name).stream())
        .flatMap(counter -> usage(table, quotas, counter, millis).stream())
        .filter(usage -> usage.used() > 0);
  }

  private static Optional<QuotaUsage> usage(
      QuotaTable table, Quotas quotas, QuotaCounter counter, long millis) {
    OptionalInt limit = counter.limit(quotas);
    if (limit.isEmpty()) {
      return Optional.empty();
    }
    long window = counter.windowMillis(millis);
    long used =
        table
            .row(counter.name())
            .filter(row -> row.windowMillis() >= window)
            .map(Row::granted)
            .orElse(0L);
    return Optional.of(
        new QuotaUsage(counter, limit.getAsInt(), used, window + counter.lengthMillis()));
  }
}
