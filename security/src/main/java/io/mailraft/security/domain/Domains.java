package io.mailraft.security.domain;

import com.google.common.net.InternetDomainName;
import io.mailraft.api.credentials.DomainState;
import io.mailraft.api.credentials.StoredDomain;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.document.CurrentSettings;
import io.mailraft.config.value.DomainName;
import io.mailraft.delivery.dkim.KeyAlgorithm;
import io.mailraft.queue.model.QueueException;
import io.mailraft.runtime.flow.AccountIds;
import io.mailraft.runtime.shell.ShellCommand;
import io.mailraft.security.account.AccountException;
import io.mailraft.security.account.AccountException.Reason;
import io.mailraft.security.account.KeyCreations;
import io.mailraft.security.secrets.SecretsUnavailableException;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Changes of sender domains. Names have the form of {@link DomainName}. Thread-safe.
 *
 * <p>A method throws {@link AccountException} if the change is refused, {@link QueueException} if
 * its result is unknown after a timeout, and {@link SecretsUnavailableException} if the nodes have
 * different keys for secrets.
 */
public final class Domains implements KeyCreations {
  private static final int OWNERS_MAX = 100;

  /** Leaves room for the labels of the DKIM records in a name of 253 characters. */
  private static final int NAME_CHARS_MAX = 220;

  private final DomainStore store;
  private final DkimKeys keys;
  private final CurrentSettings document;
  private final InstantSource clock;
  private final SecureRandom random = new SecureRandom();

  public Domains(DomainStore store, DkimKeys keys, CurrentSettings document, InstantSource clock) {
    this.store = store;
    this.keys = keys;
    this.document = document;
    this.clock = clock;
  }

  /** Returns the store, for reads. */
  public DomainStore store() {
    return store;
  }

  /** Returns the decryption of keys. */
  public DkimKeys keys() {
    return keys;
  }

  private ClusterDocumentSettings settings() {
    return document.get().orElse(ClusterDocumentSettings.NONE);
  }

  /** Returns the active or closed domain with a name. */
  public Domain get(String name) throws AccountException {
    return existing(name).orElseThrow(() -> unknown(name));
  }

  private Optional<Domain> existing(String name) {
    return store.named(name).filter(domain -> !domain.isRemoved());
  }

  private static AccountException unknown(String name) {
    return new AccountException(
        Reason.UNKNOWN,
        "the cluster has no domain %s; add it with %s"
            .formatted(name, ShellCommand.inQuotes("mailraft domain add %s", name)));
  }

  private Domain created(String name) throws AccountException {
    if (name.length() > NAME_CHARS_MAX) {
      throw new AccountException(
          Reason.INVALID, "a domain has at most " + NAME_CHARS_MAX + " characters");
    }
    return new Domain(
        StoredDomain.newBuilder()
            .setId(name + " " + HexFormat.of().toHexDigits(random.nextLong()))
            .setName(name)
            .setState(DomainState.DOMAIN_ACTIVE)
            .setCreatedMillis(clock.millis())
            .build(),
        List.of(),
        0);
  }

  /**
   * A new subdomain has the owners of its parent, so that a key for it takes nobody's rights. If
   * the parent needs a proof, it does, too.
   */
  private Domain existingOrCreated(String name) throws AccountException {
    Optional<Domain> found = existing(name);
    if (found.isPresent()) {
      return found.get();
    }
    StoredDomain parent =
        store.covering(name).stream()
            .findFirst()
            .map(Domain::stored)
            .orElse(StoredDomain.getDefaultInstance());
    return created(name)
        .with(stored ->
            stored
                .addAllOwners(parent.getOwnersList())
                .setSelfService(parent.getSelfService())
                .addAllCreatedBy(parent.getCreatedByList()));
  }

  /** A domain whose owners the operator has changed needs no proof. */
  private static Domain withOwners(Domain domain, List<String> owners) throws AccountException {
    List<String> next = owners.stream().distinct().sorted().toList();
    if (next.size() > OWNERS_MAX) {
      throw new AccountException(
          Reason.LIMIT,
          "a domain has at most " + OWNERS_MAX + " owners; the owner * stands for all accounts");
    }
    return domain.isActive() && next.equals(domain.owners())
        ? domain
        : domain.with(stored ->
            stored
                .clearOwners()
                .addAllOwners(next)
                .setState(DomainState.DOMAIN_ACTIVE)
                .clearSelfService()
                .clearCreatedBy()
                .clearMissingSinceMillis());
  }

  private Domain withReturnPath(Domain domain, String text) throws AccountException {
    String name = DomainName.of(text).orElse("");
    if (!text.isEmpty() && !name.endsWith("." + domain.name())) {
      throw new AccountException(
          Reason.INVALID,
          "the domain for return paths must be a subdomain, like bounces." + domain.name());
    }
    if (!text.isEmpty() && settings().reports().isEmpty()) {
      throw new AccountException(
          Reason.INVALID,
          "a domain for return paths needs the section reports in the cluster document");
    }
    return name.equals(domain.stored().getReturnPathDomain())
        ? domain
        : domain.with(stored ->
            stored
                .setReturnPathDomain(name)
                .clearReturnPathInUse()
                .setChangedMillis(clock.millis()));
  }

  private String defaultReturnPath(String name) {
    return settings()
        .reports()
        .filter(reports -> !DomainName.isWithin(reports.domain(), name))
        .map(_ -> "bounces." + name)
        .orElse("");
  }

  /**
   * Adds a domain for the operator, and generates a key if it has none. Can be repeated.
   *
   * @param owners ids of accounts; by default, those that own the name now
   * @param returnPath domain for return paths, or an empty text for none
   */
  public Domain add(String name, Optional<List<String>> owners, Optional<String> returnPath)
      throws AccountException, QueueException, SecretsUnavailableException {
    keys.checkStorable();
    store.<AccountException>edit(
        name,
        write -> {
          // The account can have published the records of its claim already.
          Optional<Domain> claim =
              owners
                  .filter(ids -> ids.size() == 1 && existing(name).isEmpty())
                  .flatMap(ids -> store.ofAccount(ids.getFirst(), name));
          Domain before = claim.isPresent() ? claim.get() : existingOrCreated(name);
          Domain domain = withOwners(before, owners.orElse(before.owners()));
          if (before.revision() > 0
              && !before.owners().isEmpty()
              && !before.owners().equals(domain.owners())) {
            throw new AccountException(
                Reason.EXISTS,
                "%s belongs to %s; change its owners with \"mailraft domain set\""
                    .formatted(
                        name,
                        before.owners().stream()
                            .map(AccountIds::name)
                            .collect(Collectors.joining(", "))));
          }
          if (returnPath.isPresent()
              || (domain.keys().isEmpty() && domain.stored().getReturnPathDomain().isEmpty())) {
            domain = withReturnPath(domain, returnPath.orElse(defaultReturnPath(name)));
          }
          write.put(
              domain.keys().stream().anyMatch(key -> key.signs() || key.waits())
                  ? domain
                  : keys.withGenerated(domain, "", KeyAlgorithm.RSA, ""));
        });
    return get(name);
  }

  /** Changes the given values of a domain, which are as for {@link #add}. */
  public Domain set(String name, Optional<List<String>> owners, Optional<String> returnPath)
      throws AccountException, QueueException {
    store.<AccountException>edit(
        name,
        write -> {
          Domain domain = owners.isPresent() ? withOwners(get(name), owners.get()) : get(name);
          write.put(returnPath.isPresent() ? withReturnPath(domain, returnPath.get()) : domain);
        });
    return get(name);
  }

  /** Makes an account an owner of a domain. A missing domain is added, without a key. */
  public Domain addOwner(String name, String accountId) throws AccountException, QueueException {
    store.<AccountException>edit(
        name,
        write -> {
          Domain domain = existing(name).orElse(created(name));
          write.put(
              withOwners(
                  domain, Stream.concat(domain.owners().stream(), Stream.of(accountId)).toList()));
        });
    return get(name);
  }

  /**
   * Adds the claim of an account. The claim has no effect until the record of its key is visible.
   *
   * @param createdBy {@linkplain io.mailraft.security.account.OwnKeys#lineage lineage} of the
   *     caller's API key
   */
  public Domain claim(
      String name, String accountId, Optional<String> returnPath, List<String> createdBy)
      throws AccountException, QueueException, SecretsUnavailableException {
    if (!InternetDomainName.isValid(name) || InternetDomainName.from(name).isPublicSuffix()) {
      throw new AccountException(
          Reason.INVALID,
          name
              + " is a public suffix, or is not a host name; give a domain that you have registered");
    }
    if (settings().ownDomains().stream()
        .anyMatch(own -> DomainName.isWithin(name, own) || DomainName.isWithin(own, name))) {
      throw new AccountException(Reason.FORBIDDEN, name + " is a domain of the operator");
    }
    checkClaimable(name, accountId);
    keys.checkStorable();
    Domain pending =
        created(name)
            .with(stored ->
                stored
                    .setState(DomainState.DOMAIN_PENDING)
                    .setSelfService(true)
                    .addOwners(accountId)
                    .addAllCreatedBy(createdBy));
    Domain claim =
        keys.withGenerated(
            withReturnPath(pending, returnPath.orElse(defaultReturnPath(name))),
            "",
            KeyAlgorithm.RSA,
            "");
    store.<AccountException>edit(
        name,
        write -> {
          write.serializeClaimsOf(accountId);
          checkClaimable(name, accountId);
          write.put(claim);
        });
    return claim;
  }

  private void checkClaimable(String name, String accountId) throws AccountException {
    int domainsMax = settings().selfService().domainsMax();
    if (domainsMax == 0) {
      throw new AccountException(
          Reason.FORBIDDEN,
          "only the operator can add domains, because selfService.maxDomains is 0");
    }
    if (store.ofAccount(accountId, name).isPresent()) {
      throw new AccountException(Reason.EXISTS, "the account has added " + name + " already");
    }
    if (store.ofAccount(accountId).limit(domainsMax).count() == domainsMax) {
      throw new AccountException(
          Reason.LIMIT,
          "the operator allows an account " + domainsMax + " domains; remove an unused one");
    }
  }

  /**
   * Removes a domain with its keys, and all claims to it.
   *
   * @param release whether the name becomes free, which can give it to the owners of its parent
   */
  public void remove(String name, boolean release) throws AccountException, QueueException {
    store.<AccountException>edit(
        name,
        write -> {
          List<Domain> claims = store.claims(name);
          if (claims.isEmpty() && store.named(name).isEmpty()) {
            throw new AccountException(Reason.UNKNOWN, "the cluster has no domain " + name);
          }
          claims.forEach(write::delete);
          existing(name).ifPresent(domain -> delete(write, domain));
          if (release && store.named(name).isPresent()) {
            write.release();
          }
        });
  }

  private void delete(DomainStore.Transaction write, Domain domain) {
    write.delete(domain);
    returnToParent(write, domain);
  }

  /** Frees the name of a domain that ends, if that gives nobody a new right. */
  void returnToParent(DomainStore.Transaction write, Domain domain) {
    if (domain.isActive()
        && DomainName.parent(domain.name())
            .flatMap(store::find)
            .filter(parent -> parent.active() && parent.accounts().equals(domain.owners()))
            .isPresent()) {
      write.release();
    }
  }

  /**
   * Ends the ownership or claim of an account. A domain that the account has added is removed.
   * Another one is closed if it has no other owner, and keeps its keys for trusted clients.
   */
  public void removeOwner(String name, String accountId) throws QueueException {
    store.edit(
        name,
        write ->
            store
                .ofAccount(accountId, name)
                .ifPresent(domain -> {
                  List<String> others =
                      domain.owners().stream().filter(owner -> !owner.equals(accountId)).toList();
                  if (domain.stored().getSelfService()) {
                    delete(write, domain);
                  } else {
                    write.put(
                        domain.with(stored ->
                            stored
                                .clearOwners()
                                .addAllOwners(others)
                                .setState(
                                    others.isEmpty()
                                        ? DomainState.DOMAIN_CLOSED
                                        : DomainState.DOMAIN_ACTIVE)));
                  }
                }));
  }

  /**
   * Calls {@link #removeOwner} for all domains of a removed account, and returns them as they were.
   */
  public List<Domain> removeAccount(String accountId) throws QueueException {
    List<Domain> owned = store.ofAccount(accountId).toList();
    for (Domain domain : owned) {
      removeOwner(domain.name(), accountId);
    }
    return owned;
  }

  @Override
  public Map<String, List<String>> creators(String accountId) {
    return store
        .ofAccount(accountId)
        .collect(
            Collectors.toMap(
                domain -> "domain " + domain.name(), domain -> domain.stored().getCreatedByList()));
  }

  @Override
  public void removeCreatedBy(String accountId, String keyId) throws QueueException {
    for (Domain domain : store.ofAccount(accountId).toList()) {
      if (domain.stored().getCreatedByList().contains(keyId)) {
        removeOwner(domain.name(), accountId);
      }
    }
  }

  /**
   * Generates a key, which signs as soon as its record is visible. A missing domain is added.
   *
   * @param selector empty for a new one
   */
  public DkimKey generateKey(String name, String selector, KeyAlgorithm algorithm)
      throws AccountException, QueueException, SecretsUnavailableException {
    keys.checkStorable();
    List<Domain> attempts = new ArrayList<>();
    store.<AccountException>edit(
        name,
        write -> {
          attempts.add(keys.withGenerated(existingOrCreated(name), selector, algorithm, ""));
          write.put(attempts.getLast());
        });
    return attempts.getLast().keys().getLast();
  }

  /**
   * Imports a key, which signs at once. A missing domain is added. Does nothing if the domain has
   * the same key.
   *
   * @param pem private key, PKCS#8 or PKCS#1
   */
  public DkimKey importKey(String name, String selector, String pem)
      throws AccountException, QueueException, SecretsUnavailableException {
    DkimKeyPair pair;
    try {
      pair = DkimKeyPair.parse(pem);
    } catch (IllegalArgumentException e) {
      throw new AccountException(Reason.INVALID, String.valueOf(e.getMessage()));
    }
    keys.checkStorable();
    store.<AccountException>edit(
        name,
        write -> {
          Domain domain = existingOrCreated(name);
          if (domain
              .key(selector)
              .filter(key -> key.stored().getRecord().equals(pair.record()))
              .isEmpty()) {
            write.put(keys.withImported(domain, selector, pair));
          }
        });
    return key(get(name), selector);
  }

  private static DkimKey key(Domain domain, String selector) throws AccountException {
    return domain
        .key(selector)
        .orElseThrow(() ->
            new AccountException(
                Reason.UNKNOWN, domain.name() + " has no key with the selector " + selector));
  }

  /**
   * Generates a successor for each signing key that has none, or a first key, and returns the keys
   * that wait. The old keys sign until the records of the new ones are visible. Keys that an
   * earlier rotation has retired are deleted.
   */
  public List<DkimKey> rotateKeys(Domain of)
      throws AccountException, QueueException, SecretsUnavailableException {
    keys.checkStorable();
    store.<AccountException>edit(
        of.name(),
        write -> {
          Domain before =
              store
                  .withId(of.id())
                  .filter(found ->
                      found.keys().stream().anyMatch(DkimKey::signs)
                          || found.keys().stream().noneMatch(DkimKey::waits))
                  .orElseThrow(() ->
                      new AccountException(
                          Reason.UNKNOWN,
                          of.name()
                              + " has no signing key to replace; its key still waits for its record"));
          Domain domain =
              before.keys().stream().anyMatch(DkimKey::signs)
                  ? before
                  : keys.withGenerated(before, "", KeyAlgorithm.RSA, "");
          for (DkimKey key : before.keys()) {
            if (key.signs()
                && before.keys().stream()
                    .noneMatch(other -> other.stored().getSuccessorOf().equals(key.selector()))) {
              domain = keys.withGenerated(domain, "", key.algorithm(), key.selector());
            }
          }
          write.put(
              domain.withKeys(
                  domain.keys().stream().filter(key -> key.signs() || key.waits()).toList()));
        });
    return store.withId(of.id()).stream()
        .flatMap(domain -> domain.keys().stream())
        .filter(DkimKey::waits)
        .toList();
  }

  /** Removes a key, and returns it. */
  public DkimKey removeKey(String name, String selector) throws AccountException, QueueException {
    DkimKey removed = key(get(name), selector);
    store.<AccountException>edit(
        name,
        write -> {
          Domain domain = get(name);
          write.put(
              domain.withKeys(
                  domain.keys().stream().filter(key -> !key.selector().equals(selector)).toList()));
        });
    return removed;
  }
}
