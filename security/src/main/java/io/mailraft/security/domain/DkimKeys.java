package io.mailraft.security.domain;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.mailraft.api.secrets.DkimKeyState;
import io.mailraft.api.secrets.SealedSecret;
import io.mailraft.api.secrets.StoredDkimKey;
import io.mailraft.delivery.dkim.KeyAlgorithm;
import io.mailraft.delivery.dkim.SigningKey;
import io.mailraft.runtime.task.ComputePool;
import io.mailraft.security.account.AccountException;
import io.mailraft.security.account.AccountException.Reason;
import io.mailraft.security.secrets.SealedEntries;
import io.mailraft.security.secrets.SecretsKey;
import io.mailraft.security.secrets.SecretsKeyAgreement;
import io.mailraft.security.secrets.SecretsUnavailableException;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Creates and decrypts the DKIM keys of domains. {@link Domains} stores the results. Thread-safe.
 */
public final class DkimKeys {
  /** Maximum number of keys of one domain. Each signing key adds a field to each message. */
  private static final int KEYS_PER_DOMAIN = 16;

  private static final DateTimeFormatter DATE = DateTimeFormatter.ofPattern("'m'yyyyMMdd");

  private final SecretsKey secretsKey;
  private final SecretsKeyAgreement agreement;
  private final DomainStore store;
  private final InstantSource clock;
  private final Cache<SealedSecret, SigningKey> decrypted =
      Caffeine.newBuilder().maximumSize(5_000).expireAfterAccess(Duration.ofHours(1)).build();

  /**
   * @param clock wall clock for the dates of keys
   */
  public DkimKeys(
      SecretsKey secretsKey,
      SecretsKeyAgreement agreement,
      DomainStore store,
      InstantSource clock) {
    this.secretsKey = secretsKey;
    this.agreement = agreement;
    this.store = store;
    this.clock = clock;
  }

  /** Returns whether all nodes could decrypt a new key. */
  boolean isStorable() {
    return agreement.problem().isEmpty();
  }

  /** Checks that all nodes could decrypt a new key. */
  void checkStorable() throws SecretsUnavailableException {
    Optional<String> problem = agreement.problem();
    if (problem.isPresent()) {
      throw new SecretsUnavailableException(problem.get());
    }
  }

  /**
   * Returns a domain with a generated key as its last one. The key waits for its record.
   *
   * @param selector empty for a new one
   * @param successorOf selector of the key that retires when the new one signs; empty for none
   */
  Domain withGenerated(Domain domain, String selector, KeyAlgorithm algorithm, String successorOf)
      throws AccountException {
    return with(
        domain,
        ComputePool.SHARED.run("DKIM key", () -> DkimKeyPair.generate(algorithm)),
        StoredDkimKey.newBuilder()
            .setSelector(selector.isEmpty() ? freeSelector(domain, algorithm) : selector)
            .setState(DkimKeyState.DKIM_KEY_WAITING)
            .setSuccessorOf(successorOf));
  }

  /** Returns a domain with an imported key, which signs at once. */
  Domain withImported(Domain domain, String selector, DkimKeyPair pair) throws AccountException {
    return with(
        domain,
        pair,
        StoredDkimKey.newBuilder().setSelector(selector).setState(DkimKeyState.DKIM_KEY_SIGNING));
  }

  /**
   * Returns a domain with a signing key of another row.
   *
   * @throws IOException if this node cannot decrypt the key
   */
  Domain withCopy(Domain domain, Domain from, DkimKey key) throws AccountException, IOException {
    byte[] privateKey = secretsKey.open(bound(from, key.selector()), key.stored().getPrivateKey());
    return withImported(
        domain,
        key.selector(),
        new DkimKeyPair(key.algorithm(), privateKey, key.stored().getRecord()));
  }

  private Domain with(Domain domain, DkimKeyPair pair, StoredDkimKey.Builder key)
      throws AccountException {
    if (domain.key(key.getSelector()).isPresent()) {
      throw new AccountException(
          Reason.EXISTS,
          "%s has another key with the selector %s; choose a new selector, because receivers cache the old record"
              .formatted(domain.name(), key.getSelector()));
    }
    if (domain.keys().size() >= KEYS_PER_DOMAIN) {
      throw new AccountException(
          Reason.LIMIT,
          "%s has %d keys; the operator must remove some first"
              .formatted(domain.name(), KEYS_PER_DOMAIN));
    }
    key.setDomain(domain.name())
        .setAlgorithm(pair.algorithm().keyType())
        .setRecord(pair.record())
        .setCreatedMillis(clock.millis())
        .setPrivateKey(secretsKey.seal(bound(domain, key.getSelector()), pair.privateKey()));
    return domain
        .with(stored -> stored.setChangedMillis(clock.millis()))
        .withKeys(
            Stream.concat(domain.keys().stream(), Stream.of(new DkimKey(key.build()))).toList());
  }

  /** The selectors of a claim have a random part, because several accounts can claim a domain. */
  private String freeSelector(Domain domain, KeyAlgorithm algorithm) {
    String base =
        LocalDate.ofInstant(clock.instant(), ZoneOffset.UTC).format(DATE)
            + (algorithm == KeyAlgorithm.RSA ? "" : "e")
            + (domain.stored().getSelfService()
                ? "-" + domain.id().substring(domain.id().length() - 6)
                : "");
    String selector = base;
    for (int number = 2;
        domain.key(selector).isPresent() || store.wasRemoved(domain.name(), selector);
        number++) {
      selector = base + "-" + number;
    }
    return selector;
  }

  /**
   * Decrypts a key of a domain for signing.
   *
   * @throws IOException if this node cannot decrypt it
   */
  public SigningKey signingKey(Domain domain, DkimKey key) throws IOException {
    SealedSecret sealed = key.stored().getPrivateKey();
    SigningKey found = decrypted.getIfPresent(sealed);
    if (found == null) {
      found = key.withPrivateKey(secretsKey.open(bound(domain, key.selector()), sealed));
      decrypted.put(sealed, found);
    }
    return found;
  }

  private static String bound(Domain domain, String selector) {
    return SealedEntries.DKIM_KEY.bound(DomainStore.keyName(domain, selector));
  }
}
