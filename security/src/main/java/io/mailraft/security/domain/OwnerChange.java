package io.mailraft.security.domain;

import io.mailraft.runtime.flow.AccountIds;
import io.mailraft.security.account.AccountException;
import io.mailraft.security.account.AccountException.Reason;
import io.mailraft.security.account.DomainOwners;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Change of the owners of a domain. Owners are ids of accounts, or {@link
 * DomainOwners#ALL_ACCOUNTS}.
 *
 * @param all replaces the present owners
 * @param share whether a new owner can get the domain, or a subdomain, of another account
 */
public record OwnerChange(
    Optional<List<String>> all, List<String> added, List<String> removed, boolean share) {
  private static final int OWNERS_MAX = 100;

  /** Returns the change that adds some owners. */
  public static OwnerChange adding(List<String> owners, boolean share) {
    return new OwnerChange(Optional.empty(), owners, List.of(), share);
  }

  boolean isEmpty() {
    return all.isEmpty() && added.isEmpty() && removed.isEmpty();
  }

  /** Returns the owners that this change names and that a domain has afterwards. */
  public List<String> named() {
    return Stream.concat(all.orElse(List.of()).stream(), added.stream()).toList();
  }

  /**
   * Returns the next owners of a domain, sorted.
   *
   * @param parents the domains above it, the closest one first
   */
  List<String> applyTo(Domain domain, List<Domain> parents) throws AccountException {
    for (String owner : removed) {
      if (!domain.owners().contains(owner)) {
        throw new AccountException(
            Reason.UNKNOWN,
            "%s is not an owner of %s, which belongs to %s"
                .formatted(AccountIds.name(owner), domain.name(), names(domain.owners())));
      }
    }
    List<String> next =
        Stream.concat(all.orElse(domain.owners()).stream(), added.stream())
            .filter(owner -> !removed.contains(owner))
            .distinct()
            .sorted()
            .toList();
    if (next.size() > OWNERS_MAX) {
      throw new AccountException(
          Reason.LIMIT,
          "a domain has at most " + OWNERS_MAX + " owners; the owner * stands for all accounts");
    }
    if (!share) {
      checkNotShared(domain, next, parents);
    }
    return next;
  }

  /**
   * The domains below need no check, because the owner of a parent has no right to a subdomain that
   * was added itself.
   */
  private static void checkNotShared(Domain domain, List<String> next, List<Domain> parents)
      throws AccountException {
    List<String> present = domain.effectiveOwners();
    List<String> gaining = next.stream().filter(owner -> !includes(present, owner)).toList();
    if (gaining.isEmpty()) {
      return;
    }
    if (present.stream().anyMatch(owner -> includes(next, owner))) {
      throw shared(domain.name() + " belongs to " + names(present));
    }
    // DMARC accepts the signature of a subdomain for its parent.
    Optional<Domain> parent =
        parents.stream()
            .filter(above -> !above.effectiveOwners().isEmpty())
            .findFirst()
            .filter(above -> !gaining.stream().allMatch(owner -> includes(above.owners(), owner)));
    if (parent.isPresent()) {
      throw shared(
          "%s is a part of %s, which belongs to %s"
              .formatted(domain.name(), parent.get().name(), names(parent.get().owners())));
    }
  }

  private static boolean includes(List<String> owners, String owner) {
    return owners.contains(owner) || owners.contains(DomainOwners.ALL_ACCOUNTS);
  }

  private static AccountException shared(String ownership) {
    return new AccountException(
        Reason.EXISTS,
        ownership
            + "; a further owner could send and sign mail in its name. If you want that, share the domain (--share)");
  }

  static String names(List<String> owners) {
    return owners.isEmpty()
        ? "no account"
        : owners.stream().map(AccountIds::name).collect(Collectors.joining(", "));
  }
}
