package io.mailraft.security.domain;

import io.mailraft.delivery.dkim.KeyAlgorithm;
import io.mailraft.queue.model.QueueException;
import io.mailraft.security.account.AccountException;
import io.mailraft.security.account.DomainOwners;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Completes stored domains. A domain that has never had a DKIM key gets one. Of several rows for
 * one name, which a restore by an earlier release can leave, only one stays. Thread-safe.
 */
record DomainRepairs(DomainStore store, DkimKeys keys) {
  private static final Logger LOG = LoggerFactory.getLogger(DomainRepairs.class);

  /** Keys of one round, so that the lookups of records are not delayed. */
  private static final int KEYS_MAX = 10;

  /** Repairs those of some domains that need it. What is left needs another call. */
  void repair(List<Domain> domains) throws QueueException {
    for (String name :
        domains.stream().filter(store::isDuplicate).map(Domain::name).distinct().toList()) {
      merge(name);
    }
    List<Domain> keyless = domains.stream().filter(Domain::needsFirstKey).limit(KEYS_MAX).toList();
    if (!keyless.isEmpty() && keys.isStorable()) {
      for (Domain domain : keyless) {
        addFirstKey(domain);
      }
    }
  }

  private void addFirstKey(Domain domain) throws QueueException {
    try {
      store.<AccountException>edit(
          domain.name(),
          write -> {
            Optional<Domain> current = store.withId(domain.id()).filter(Domain::needsFirstKey);
            if (current.isPresent()) {
              write.put(keys.withGenerated(current.get(), "", KeyAlgorithm.RSA, ""));
            }
          });
    } catch (AccountException e) {
      throw new IllegalStateException("the first key of " + domain.name() + " was refused", e);
    }
  }

  private void merge(String name) throws QueueException {
    boolean storable = keys.isStorable();
    store.edit(name, write -> merge(name, storable, write));
    List<Domain> left = store.rows(name);
    if (left.size() == 1) {
      LOG.info(
          "second entry of a domain removed domain={} owners=\"{}\"",
          name,
          OwnerChange.names(left.getFirst().owners()));
    }
  }

  private void merge(String name, boolean storable, DomainStore.Transaction write) {
    List<Domain> rows = store.rows(name);
    Optional<Domain> holder = store.named(name).filter(found -> !found.isRemoved());
    if (holder.isEmpty()) {
      rows.forEach(write::delete); // The domain was removed.
      return;
    }
    Domain kept = original(rows, holder.get());
    boolean changed = !kept.id().equals(holder.get().id());
    write.giveNameTo(kept);
    for (Domain other : rows) {
      // The name moves at once, but a row stays until its keys can be encrypted again.
      if (!other.id().equals(kept.id()) && (storable || missingKeys(kept, other).isEmpty())) {
        kept = withKeysOf(kept, other);
        write.delete(other);
        changed = true;
      }
    }
    if (changed) {
      write.put(kept);
    }
  }

  /**
   * Returns the row that stays. The one that a new node has created before its restore is the
   * younger one, and has no account as owner, unless the operator has changed it since.
   */
  private static Domain original(List<Domain> rows, Domain holder) {
    if (!holder.owners().isEmpty() && !holder.owners().contains(DomainOwners.ALL_ACCOUNTS)) {
      return holder;
    }
    return rows.stream()
        .min(
            Comparator.comparing((Domain row) -> row.owners().isEmpty())
                .thenComparingLong(row -> row.stored().getCreatedMillis()))
        .orElse(holder);
  }

  private List<DkimKey> missingKeys(Domain kept, Domain other) {
    return other.keys().stream()
        .filter(key ->
            key.signs()
                && kept.key(key.selector()).isEmpty()
                && !store.wasRemoved(kept.name(), key.selector()))
        .toList();
  }

  private Domain withKeysOf(Domain kept, Domain other) {
    Domain merged = kept;
    for (DkimKey key : missingKeys(kept, other)) {
      try {
        merged = keys.withCopy(merged, other, key);
      } catch (IOException | AccountException e) {
        LOG.warn(
            "DKIM key of the second entry of a domain dropped key={}: {}", key, e.getMessage());
      }
    }
    return merged;
  }
}
