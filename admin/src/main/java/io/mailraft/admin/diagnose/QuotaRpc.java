package io.mailraft.admin.diagnose;

import io.mailraft.api.admin.QuotaRequest;
import io.mailraft.api.admin.QuotaResponse;
import io.mailraft.config.quota.Quotas;
import io.mailraft.queue.QueueAdministration;
import io.mailraft.queue.grants.QuotaCounter;
import io.mailraft.queue.grants.QuotaTable;
import io.mailraft.queue.grants.QuotaUsage;
import io.mailraft.runtime.flow.AccountIds;
import io.mailraft.security.account.Account;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Handler of {@code mailraft quota}: the use of quotas, from the replica of this node. */
public final class QuotaRpc {
  private static final int USAGES_MAX = 1000;
  private static final int NAME_CHARS_MAX = 256;

  private final QueueAdministration queue;
  private final InstantSource clock;
  private final Supplier<Stream<Account>> accounts;

  public QuotaRpc(
      QueueAdministration queue, Supplier<Stream<Account>> accounts, InstantSource clock) {
    this.accounts = accounts;
    this.queue = queue;
    this.clock = clock;
  }

  /**
   * Returns the use of quotas.
   *
   * @throws IllegalArgumentException if the name is neither an account nor a domain
   * @throws NoSuchElementException if the cluster does not know the name
   */
  public QuotaResponse handle(QuotaRequest request) {
    String name = request.getName();
    if (name.length() > NAME_CHARS_MAX || name.chars().anyMatch(Character::isISOControl)) {
      throw new IllegalArgumentException(
          "invalid name: an account or sender domain has at most "
              + NAME_CHARS_MAX
              + " visible characters");
    }
    Quotas quotas = queue.quotas();
    QuotaTable table = queue.control().quotas();
    long now = clock.millis();
    Map<String, String> ids =
        accounts.get().collect(Collectors.toMap(Account::name, Account::id, (first, _) -> first));
    List<QuotaUsage> usages =
        name.isEmpty()
            ? QuotaUsage.all(table, quotas, now)
                .filter(usage -> !isOfRemovedAccount(usage.counter(), ids))
                .limit(USAGES_MAX + 1)
                .toList()
            : QuotaUsage.of(
                table, quotas, name, ids.getOrDefault(name, AccountIds.unverified(name)), now);
    // The document can give a quota to a name that has not sent mail yet, or to all subdomains.
    if (usages.stream().allMatch(usage -> usage.used() == 0)
        && !quotas.accountNames().contains(name)
        && !name.startsWith("*.")
        && !quotas.senderDomains().containsKey(name)) {
      queue.names().checkAccountOrSenderDomain(name);
    }
    QuotaResponse.Builder response =
        QuotaResponse.newBuilder().setNowMillis(now).setMore(usages.size() > USAGES_MAX);
    usages.stream()
        .limit(USAGES_MAX)
        .forEach(usage ->
            response.addUses(
                io.mailraft.api.admin.QuotaUse.newBuilder()
                    .setScope(QuotaCounter.word(usage.counter().scope()))
                    .setName(shownName(usage.counter(), ids))
                    .setUnit(QuotaCounter.word(usage.counter().unit()))
                    .setPeriod(QuotaCounter.word(usage.counter().period()))
                    .setLimit(usage.limit())
                    .setUsed(usage.used())
                    .setUntilMillis(usage.untilMillis())));
    return response.build();
  }

  private static boolean isOfRemovedAccount(QuotaCounter counter, Map<String, String> ids) {
    return counter.scope() != QuotaCounter.Scope.DOMAIN
        && counter.key().indexOf(':') > 0
        && !counter.key().equals(ids.get(counter.owner()));
  }

  /**
   * The counter of a removed account keeps its id, so that it is not taken for that of a later one.
   */
  private static String shownName(QuotaCounter counter, Map<String, String> ids) {
    String id = ids.get(counter.owner());
    if (counter.scope() == QuotaCounter.Scope.DOMAIN || counter.key().equals(id)) {
      return counter.owner();
    }
    if (counter.key().indexOf(':') > 0) {
      return counter.key();
    }
    return id == null ? counter.owner() : counter.owner() + " (other user)";
  }
}
