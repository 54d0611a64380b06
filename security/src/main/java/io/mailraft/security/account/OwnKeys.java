package io.mailraft.security.account;

import com.google.common.collect.Sets;
import io.mailraft.api.admin.AccountInfo;
import io.mailraft.api.admin.AddKeyRequest;
import io.mailraft.api.admin.AddKeyResponse;
import io.mailraft.api.admin.KeyInfo;
import io.mailraft.api.admin.Role;
import io.mailraft.api.credentials.StoredAccount;
import io.mailraft.config.node.AccessRight;
import io.mailraft.config.value.Cidr;
import io.mailraft.config.value.DomainName;
import io.mailraft.queue.model.QueueException;
import io.mailraft.runtime.flow.Priority;
import io.mailraft.security.account.AccountException.Reason;
import io.mailraft.security.secrets.SecretsUnavailableException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;

/**
 * API keys of an account, as the account itself manages them. No call gives the caller more rights
 * or a later expiry than its login has. Thread-safe.
 */
public final class OwnKeys {
  /** Generations of keys that can create each other. */
  private static final int LINEAGE_MAX = 100;

  private final AccountStore store;

  public OwnKeys(AccountStore store) {
    this.store = store;
  }

  /**
   * Requested values of a key. A missing value stays unchanged, or is derived from the login for a
   * new key.
   */
  public record Values(
      Optional<String> name,
      Optional<List<Role>> roles,
      Optional<Long> untilMillis,
      Optional<Priority> priority,
      Optional<List<String>> domains,
      Optional<List<String>> networks) {}

  /** The store's own refusal of a removed account would name another account as a hint. */
  private Login login(Account caller) throws AccountException {
    return new Login(caller, store.get(caller.name(), _ -> ended()));
  }

  /** Returns the keys of the caller's account. */
  public List<KeyInfo> list(Account caller) throws AccountException {
    return login(caller).account.getKeysList();
  }

  /**
   * Creates a key. By default, it can only send, and has the expiry, priority and bindings of the
   * caller's key.
   *
   * @param ses whether it is an SES key
   * @param keysMax number of keys that the account can have afterwards
   */
  public AddKeyResponse add(Account caller, Values values, boolean ses, int keysMax)
      throws AccountException, QueueException {
    KeyInfo own = login(caller).key;
    AddKeyRequest request =
        AddKeyRequest.newBuilder()
            .setAccount(caller.name())
            .setSes(ses)
            .setName(values.name().orElse(""))
            .addAllRoles(values.roles().orElse(List.of(Role.SEND)))
            .setUntilMillis(values.untilMillis().orElse(own.getUntilMillis()))
            .setPriority(values.priority().map(Priority::text).orElse(own.getPriority()))
            .addAllDomains(values.domains().orElse(own.getDomainsList()))
            .addAllNetworks(values.networks().orElse(own.getNetworksList()))
            .build();
    try {
      return add(caller, request, values.domains().isPresent(), keysMax);
    } catch (SecretsUnavailableException e) {
      // The cause names nodes and keys of the cluster, which accounts must not see.
      throw new QueueException(QueueException.Reason.BUSY, "SES keys cannot be stored now", e);
    }
  }

  private AddKeyResponse add(
      Account caller, AddKeyRequest request, boolean namesDomains, int keysMax)
      throws AccountException, QueueException, SecretsUnavailableException {
    return store.addKey(
        request,
        lineage(caller),
        (current, key) -> {
          Login login = new Login(caller, current);
          login.checkCovers(key, "the new key would have");
          if (namesDomains) {
            store.checkDomains(current, key);
          }
          if (key.getCreatedByCount() > LINEAGE_MAX) {
            throw new AccountException(
                Reason.LIMIT,
                "the key of this request ends a chain of "
                    + LINEAGE_MAX
                    + " keys; use an earlier one, or get a new one from the operator");
          }
          if (login.account.getKeysCount() >= keysMax) {
            throw new AccountException(
                Reason.LIMIT,
                "the operator allows an account " + keysMax + " keys; remove an unused one");
          }
        },
        _ -> ended());
  }

  /** Changes a key, and returns it. Its secret stays. */
  public KeyInfo change(Account caller, String id, Values values)
      throws AccountException, QueueException {
    KeyInfo given =
        store
            .settings()
            .key(
                AddKeyRequest.newBuilder()
                    .setName(values.name().orElse(""))
                    .addAllRoles(values.roles().orElse(List.of()))
                    .setUntilMillis(values.untilMillis().orElse(0L))
                    .addAllDomains(values.domains().orElse(List.of()))
                    .addAllNetworks(values.networks().orElse(List.of()))
                    .build())
            .build();
    store.edit(
        caller.name(),
        current -> {
          StoredAccount.Builder next = current.orElseThrow(OwnKeys::ended).toBuilder();
          Login login = new Login(caller, next.getInfo());
          int index = login.changeable(id);
          KeyInfo.Builder key = next.getInfoBuilder().getKeysBuilder(index);
          List<String> newDomains = new ArrayList<>(given.getDomainsList());
          newDomains.removeAll(key.getDomainsList());
          values.name().ifPresent(key::setName);
          values.roles().ifPresent(_ -> key.clearRoles().addAllRoles(given.getRolesList()));
          values.domains().ifPresent(_ -> key.clearDomains().addAllDomains(given.getDomainsList()));
          values
              .networks()
              .ifPresent(_ -> key.clearNetworks().addAllNetworks(given.getNetworksList()));
          values.untilMillis().ifPresent(key::setUntilMillis);
          values.priority().map(Priority::text).ifPresent(key::setPriority);
          login.checkCovers(key.build(), "the changed key would have");
          store.checkDomains(login.account, KeyInfo.newBuilder().addAllDomains(newDomains).build());
          return next.build();
        });
    return list(caller).stream()
        .filter(key -> key.getId().equals(id))
        .findFirst()
        .orElseThrow(OwnKeys::unknown);
  }

  /** Removes a key, which can be that of the caller, as {@link AccountStore#removeKey} does. */
  public KeyRemoval.Result remove(Account caller, String id, KeyRemoval removal)
      throws AccountException, QueueException {
    KeyInfo own = login(caller).key;
    if (removal != KeyRemoval.KEY_ONLY && own.getCreatedByList().contains(id)) {
      throw new AccountException(
          Reason.FORBIDDEN,
          "key "
              + id
              + " has created the key of this request, which would be removed with it; add keepCreated=true, or use another key");
    }
    if (!own.getDomainsList().isEmpty()
        && list(caller).stream().noneMatch(key -> key.getId().equals(id))) {
      throw unknown(); // A removed key may have created domains that this one cannot see.
    }
    return store.removeKey(
        caller.name(),
        id,
        removal,
        (current, key) -> new Login(caller, current).changeable(key.getId()),
        _ -> ended());
  }

  /**
   * Returns the creators of the caller's key, and then this key; empty after another kind of login.
   * Objects store this list, so that a leaked key cannot hide them behind other keys.
   */
  public List<String> lineage(Account caller) throws AccountException {
    Login login = login(caller);
    List<String> lineage = new ArrayList<>(login.key.getCreatedByList());
    caller.keyId().ifPresent(lineage::add);
    return lineage;
  }

  /** Returns whether a binding allows all that another one does. An empty one allows everything. */
  private static boolean covers(
      List<String> own, List<String> other, BiPredicate<String, String> isWithin) {
    return own.isEmpty()
        || (!other.isEmpty()
            && other.stream()
                .allMatch(part -> own.stream().anyMatch(whole -> isWithin.test(part, whole))));
  }

  private static boolean isSubnet(String part, String whole) {
    Cidr inner = Cidr.parse(part);
    Cidr outer = Cidr.parse(whole);
    return outer.prefix() <= inner.prefix() && outer.contains(inner.network());
  }

  private static AccountException ended() {
    return new AccountException(Reason.FORBIDDEN, "the account or key of this request was removed");
  }

  private static AccountException unknown() {
    return new AccountException(
        Reason.UNKNOWN, "the account has no key with this id; GET /v1/keys lists its keys");
  }

  /** Login of the caller in the stored state of its account. */
  private static final class Login {
    private final AccountInfo account;

    /** Key of the login; one with the roles of the account after a login with the password. */
    private final KeyInfo key;

    private final Set<AccessRight> rights;

    Login(Account caller, AccountInfo account) throws AccountException {
      if (!account.getId().equals(caller.id())) {
        throw ended();
      }
      Optional<String> id = caller.keyId();
      this.account = account;
      this.key =
          id.isEmpty()
              ? KeyInfo.newBuilder().addAllRoles(account.getRolesList()).build()
              : account.getKeysList().stream()
                  .filter(one -> one.getId().equals(id.get()))
                  .findFirst()
                  .orElseThrow(OwnKeys::ended);
      this.rights =
          Sets.intersection(
              ClusterAccount.ofKey(ClusterAccount.rights(account.getRolesList()), key),
              caller.rights());
    }

    /** Returns the index of a key that this login may change or remove. */
    int changeable(String id) throws AccountException {
      for (int index = 0; index < account.getKeysCount(); index++) {
        if (account.getKeys(index).getId().equals(id)) {
          if (!key.getId().isEmpty()) {
            checkCovers(account.getKeys(index), "key " + id + " has");
          }
          return index;
        }
      }
      throw unknown();
    }

    void checkCovers(KeyInfo other, String subject) throws AccountException {
      boolean domainsCovered =
          covers(key.getDomainsList(), other.getDomainsList(), DomainName::isWithin);
      if (!domainsCovered
          || !covers(key.getNetworksList(), other.getNetworksList(), OwnKeys::isSubnet)) {
        throw new AccountException(
            Reason.FORBIDDEN,
            subject
                + " more "
                + (domainsCovered ? "networks" : "domains")
                + " than the key of this request");
      }
      if (!rights.containsAll(ClusterAccount.rights(other.getRolesList()))) {
        throw new AccountException(
            Reason.FORBIDDEN, subject + " a role that the login of this request lacks");
      }
      if (key.getUntilMillis() != 0
          && (other.getUntilMillis() == 0 || other.getUntilMillis() > key.getUntilMillis())) {
        throw new AccountException(
            Reason.FORBIDDEN,
            subject
                + " a later expiry than the key of this request, "
                + Instant.ofEpochMilli(key.getUntilMillis()));
      }
    }
  }
}
