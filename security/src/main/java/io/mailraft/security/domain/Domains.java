package io.mailraft.security.domain;

import com.google.common.net.InternetDomainName;
import io.mailraft.api.credentials.DomainState;
import io.mailraft.api.credentials.StoredDomain;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.document.CurrentSettings;
import io.mailraft.config.problem.UnknownName;
import io.mailraft.config.value.DomainName;
import io.mailraft.delivery.dkim.KeyAlgorithm;
import io.mailraft.queue.model.QueueException;
import io.mailraft.runtime.flow.AccountIds;
import io.mailraft.runtime.shell.ShellCommand;
import io.mailraft.security.account.AccountException;
import io.mailraft.security.account.AccountException.Reason;
import io.mailraft.security.secrets.SecretsUnavailableException;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/**
 * Changes of sender domains. Names have the form of {@link DomainName}. Thread-safe.
 *
 * <p>A method throws {@link AccountException} if the change is refused, {@link QueueException} if
 * its result is unknown after a timeout, and {@link SecretsUnavailableException} if the nodes have
 * different keys for secrets.
 */
public final class Domains {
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

  private AccountException unknown(String name) {
    String advice = "add it with " + ShellCommand.inQuotes("mailraft domain add %s", name);
    return new AccountException(
        Reason.UNKNOWN,
        store.named(name).isPresent()
            ? "the domain " + name + " was removed; " + advice
            : UnknownName.DOMAIN.text(name, store.names().toList(), advice));
  }

  /** Returns a new domain. If it is stored without a key, {@link DomainRepairs} generates one. */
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

  /** Each owner that the operator adds passes here. A domain with such a change needs no proof. */
  private Domain withOwners(Domain domain, OwnerChange change) throws AccountException {
    List<String> next =
        change.applyTo(
            domain, DomainName.parent(domain.name()).map(store::covering).orElse(List.of()));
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
                .setChangedMillis(domain.needsFirstKey() ? 0 : clock.millis()));
  }

  private String defaultReturnPath(String name) {
    return settings()
        .reports()
        .filter(reports -> !DomainName.isWithin(reports.domain(), name))
        .map(_ -> "bounces." + name)
        .orElse("");
  }

  /** A new domain gets the default domain for return paths, unless the caller names one. */
  private Domain withReturnPath(Domain domain, Optional<String> given) throws AccountException {
    return given.isPresent() || domain.revision() == 0
        ? withReturnPath(domain, given.orElse(defaultReturnPath(domain.name())))
        : domain;
  }

  /**
   * Adds a domain for the operator, and generates a key if it has none. Can be repeated.
   *
   * @param owners ids of accounts; by default, those that own the name now
   * @param share whether the owners can join other owners of the domain, or of its parent
   * @param returnPath domain for return paths, or an empty text for none
   */
  public Domain add(
      String name, Optional<List<String>> owners, boolean share, Optional<String> returnPath)
      throws AccountException, QueueException, SecretsUnavailableException {
    keys.checkStorable();
    return change(
        name,
        () -> {
          // The account can have published the records of its claim already.
          Optional<Domain> claim =
              owners
                  .filter(ids -> ids.size() == 1 && existing(name).isEmpty())
                  .flatMap(ids -> store.ofAccount(ids.getFirst(), name))
                  .filter(Domain::isPending);
          Domain before = claim.isPresent() ? claim.get() : existingOrCreated(name);
          Domain domain =
              withReturnPath(withOwners(before, addition(before, owners, share)), returnPath);
          return domain.keys().stream().anyMatch(key -> key.signs() || key.waits())
              ? domain
              : keys.withGenerated(domain, "", KeyAlgorithm.RSA, "");
        });
  }

  /** An addition takes no owner away from a stored domain. */
  private static OwnerChange addition(Domain domain, Optional<List<String>> owners, boolean share)
      throws AccountException {
    List<String> present = domain.effectiveOwners();
    if (present.isEmpty()) {
      return new OwnerChange(owners, List.of(), List.of(), share);
    }
    if (!share && owners.filter(ids -> !ids.containsAll(present)).isPresent()) {
      throw new AccountException(
          Reason.EXISTS,
          "%s belongs to %s; share the domain (--share), or change its owners with \"mailraft domain set\""
              .formatted(domain.name(), OwnerChange.names(present)));
    }
    return OwnerChange.adding(owners.orElse(List.of()), share);
  }

  /**
   * Changes the given values of an existing domain.
   *
   * @param returnPath as for {@link #add}
   * @param version {@linkplain Domain#version version} that the domain must have; empty for any
   */
  public Domain set(String name, OwnerChange owners, Optional<String> returnPath, String version)
      throws AccountException, QueueException {
    return change(
        name,
        () -> {
          Domain domain = get(name);
          if (!version.isEmpty() && !version.equals(domain.version())) {
            throw new AccountException(
                Reason.CHANGED,
                "%s was changed meanwhile, and belongs to %s now; check it, and repeat your change"
                    .formatted(name, OwnerChange.names(domain.owners())));
          }
          return withReturnPath(owners.isEmpty() ? domain : withOwners(domain, owners), returnPath);
        });
  }

  /** Checks that {@link #addOwner} would accept an account that does not exist yet. */
  public void checkNewOwner(String name, boolean share) throws AccountException {
    var _ = withOwner(name, AccountIds.of("", "new"), share);
  }

  private Domain withOwner(String name, String accountId, boolean share) throws AccountException {
    return withOwners(
        existing(name).orElse(created(name)), OwnerChange.adding(List.of(accountId), share));
  }

  /**
   * Makes an account an owner of a domain. A missing domain is added. If secrets cannot be stored
   * now, it gets its key as soon as they can.
   *
   * @param share as for {@link #add}
   */
  public Domain addOwner(String name, String accountId, boolean share)
      throws AccountException, QueueException {
    boolean storable = keys.isStorable();
    return change(
        name,
        () -> {
          Domain domain = withReturnPath(withOwner(name, accountId, share), Optional.empty());
          return storable && domain.needsFirstKey()
              ? keys.withGenerated(domain, "", KeyAlgorithm.RSA, "")
              : domain;
        });
  }

  /** Computation of a domain from the stored ones. It is repeated if another writer interferes. */
  @FunctionalInterface
  private interface Change {
    Domain next() throws AccountException;
  }

  /** Writes a domain, and returns it as it was written. */
  private Domain change(String name, Change change) throws AccountException, QueueException {
    List<Domain> attempts = new ArrayList<>();
    store.<AccountException>edit(
        name,
        write -> {
          attempts.add(change.next());
          write.put(attempts.getLast());
        });
    return attempts.getLast();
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
        keys.withGenerated(withReturnPath(pending, returnPath), "", KeyAlgorithm.RSA, "");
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
            throw new AccountException(
                Reason.UNKNOWN, UnknownName.DOMAIN.text(name, store.names().toList()));
          }
          claims.forEach(write::delete);
          store.rows(name).stream().filter(store::isDuplicate).forEach(write::delete);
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
        && !store.isDuplicate(domain)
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

  /** Removes a domain or claim for the account that has added it. */
  public void removeOwn(Domain of) throws AccountException, QueueException {
    store.<AccountException>edit(
        of.name(),
        write -> {
          Domain domain = current(of);
          if (!domain.stored().getSelfService()) {
            throw new AccountException(
                Reason.FORBIDDEN,
                "the operator has given the account %s, and only the operator can remove it"
                    .formatted(domain.name()));
          }
          delete(write, domain);
        });
  }

  /** Reads a domain again. The rights of the caller can depend on its owners, so they must stay. */
  private Domain current(Domain of) throws AccountException {
    return store
        .withId(of.id())
        .filter(found -> found.owners().equals(of.owners()))
        .orElseThrow(() ->
            new AccountException(
                Reason.CHANGED, of.name() + " was removed meanwhile, or has other owners now"));
  }

  /** Calls {@link #removeOwner} for all domains of a removed account. */
  public void removeAccount(String accountId) throws QueueException {
    for (Domain domain : store.ofAccount(accountId).toList()) {
      removeOwner(domain.name(), accountId);
    }
  }

  /**
   * Generates a key, which signs as soon as its record is visible.
   *
   * @param selector empty for a new one
   * @param mayAdd whether a missing domain is added, unless it was removed
   */
  public DkimKey generateKey(String name, String selector, KeyAlgorithm algorithm, boolean mayAdd)
      throws AccountException, QueueException, SecretsUnavailableException {
    keys.checkStorable();
    return change(
            name,
            () ->
                keys.withGenerated(
                    mayAdd && store.named(name).isEmpty() ? existingOrCreated(name) : get(name),
                    selector,
                    algorithm,
                    ""))
        .keys()
        .getLast();
  }

  /**
   * Imports a key, which signs at once. Does nothing if the domain has the same key.
   *
   * @param pem private key, PKCS#8 or PKCS#1
   * @param mayAdd whether a missing domain is added
   */
  public DkimKey importKey(String name, String selector, String pem, boolean mayAdd)
      throws AccountException, QueueException, SecretsUnavailableException {
    return importKey(name, selector, pem, _ -> mayAdd ? existingOrCreated(name) : get(name));
  }

  /** Like {@link #importKey}, but never brings back a key that was removed. */
  DkimKey importFile(String name, String selector, String pem)
      throws AccountException, QueueException, SecretsUnavailableException {
    return importKey(
        name,
        selector,
        pem,
        write -> {
          Domain domain = existingOrCreated(name);
          if (domain.key(selector).isEmpty()) {
            checkNeverRemoved(name, selector);
            write.requireNeverRemoved(selector); // The replica of this node can lag.
          }
          return domain;
        });
  }

  /** A deployment gives an old file a new time, and the domain can have another owner by now. */
  private void checkNeverRemoved(String name, String selector) throws AccountException {
    if (store.wasRemoved(name, selector)) {
      throw new AccountException(
          Reason.EXISTS, "this key was removed; delete the file, or use \"mailraft dkim import\"");
    }
  }

  /** Choice of the domain that gets an imported key. */
  @FunctionalInterface
  private interface ImportTarget {
    Domain find(DomainStore.Transaction write) throws AccountException;
  }

  private DkimKey importKey(String name, String selector, String pem, ImportTarget target)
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
          Domain domain = target.find(write);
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
          Domain before = current(of);
          if (before.keys().stream().noneMatch(DkimKey::signs)
              && before.keys().stream().anyMatch(DkimKey::waits)) {
            throw new AccountException(
                Reason.UNKNOWN,
                of.name() + " has no signing key to replace; its key still waits for its record");
          }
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
    List<DkimKey> attempts = new ArrayList<>();
    store.<AccountException>edit(
        name,
        write -> {
          Domain domain = get(name);
          attempts.add(key(domain, selector));
          write.put(
              domain.withKeys(
                  domain.keys().stream().filter(key -> !key.selector().equals(selector)).toList()));
        });
    return attempts.getLast();
  }
}
