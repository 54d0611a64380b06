package io.mailraft.security.account;

import com.google.protobuf.ByteString;
import io.mailraft.api.admin.AccountInfo;
import io.mailraft.api.admin.KeyInfo;
import io.mailraft.api.admin.Role;
import io.mailraft.api.credentials.StoredAccount;
import io.mailraft.config.node.AccessRight;
import io.mailraft.config.value.Cidr;
import io.mailraft.queue.control.Namespace.Row;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Account of the cluster, as this node uses it for logins.
 *
 * @param account the account after a login with its password
 * @param hash hash of the password; empty if there is none
 * @param keys API keys by their ids
 * @param revision changes with each change of the account
 */
public record ClusterAccount(
    Account account, Optional<PasswordHash> hash, Map<String, Key> keys, long revision) {
  private static final String KEY = "key ";

  /**
   * API key.
   *
   * @param account the account after a login with the key
   * @param hash hash of the complete key; empty for an SES key, so that no text matches it
   */
  record Key(Account account, ByteString hash) {}

  /**
   * Parses a row of the key-value store.
   *
   * @throws IllegalArgumentException if this version does not support a limit of the account. Then
   *     nobody can use the account on this node, because the limit cannot be enforced.
   * @throws UnreadableEntryException if the row is damaged
   */
  static ClusterAccount of(Row<StoredAccount> row) {
    StoredAccount stored = row.value();
    AccountInfo info = stored.getInfo();
    AccountLimits limits =
        new AccountLimits(
            List.of(),
            info.getAnyDomain(),
            List.of(),
            Set.copyOf(new HashSet<>(info.getZonesList())),
            info.getNetworksList().stream().map(Cidr::parse).toList(),
            List.of(),
            info.getUntilMillis(),
            SendingPolicy.of(info));
    Set<AccessRight> rights = rights(info.getRolesList());
    // An account without a password can have sessions, too.
    String credential =
        UserEntry.credential(stored.getPasswordHash()) + " " + info.getCreatedMillis();
    Map<String, Key> keys = new HashMap<>();
    for (KeyInfo key : info.getKeysList()) {
      ByteString hash = stored.getKeyHashesOrDefault(key.getId(), ByteString.EMPTY);
      keys.put(
          key.getId(),
          new Key(
              new Account(
                  info.getId(),
                  row.key(),
                  info.getTrustRouting(),
                  ofKey(rights, key),
                  ofKey(limits, key),
                  credential(key.getId())),
              hash));
    }
    return new ClusterAccount(
        new Account(info.getId(), row.key(), info.getTrustRouting(), rights, limits, credential),
        stored.getPasswordHash().isEmpty()
            ? Optional.empty()
            : Optional.of(PasswordHash.parse(stored.getPasswordHash())),
        Map.copyOf(keys),
        row.revision());
  }

  /** Returns an account that nobody can use, also if the users file has one with its name. */
  static ClusterAccount disabled(Row<StoredAccount> row) {
    return new ClusterAccount(
        new Account(row.key(), false, Set.of(), AccountLimits.NONE, KEY),
        Optional.empty(),
        Map.of(),
        row.revision());
  }

  /** Returns the rights of a key, which never exceed those of its account. */
  static Set<AccessRight> ofKey(Set<AccessRight> account, KeyInfo key) {
    Set<AccessRight> rights = rights(key.getRolesList());
    rights.retainAll(account);
    return rights;
  }

  /** Returns the rights that roles give, with those that they include. */
  static Set<AccessRight> rights(List<Role> roles) {
    Set<AccessRight> rights = EnumSet.noneOf(AccessRight.class);
    for (Role role : roles) {
      switch (role) {
        case SEND, MANAGE, READ, OPERATE, ADMIN ->
            rights.addAll(AccessRight.valueOf(role.name()).withIncluded());
        case ROLE_UNSPECIFIED, UNRECOGNIZED -> {} // A role of a newer version gives no right here.
      }
    }
    return rights;
  }

  private static AccountLimits ofKey(AccountLimits limits, KeyInfo key) {
    long untilMillis =
        Stream.of(limits.untilMillis(), key.getUntilMillis())
            .filter(millis -> millis != 0)
            .min(Long::compare)
            .orElse(0L);
    return new AccountLimits(
        limits.granted(),
        limits.anyDomain(),
        key.getDomainsList(),
        limits.zones(),
        limits.networks(),
        key.getNetworksList().stream().map(Cidr::parse).toList(),
        untilMillis,
        limits.policy().withPriority(key.getPriority()));
  }

  /** Returns the credential of an account after a login with an API key. */
  static String credential(String keyId) {
    return KEY + keyId;
  }

  /** Returns the id of the API key in a credential; empty after another kind of login. */
  static Optional<String> keyId(String credential) {
    return credential.startsWith(KEY)
        ? Optional.of(credential.substring(KEY.length()))
        : Optional.empty();
  }

  /** Returns the account as it is now after a login with a password or key that still exists. */
  public Optional<Account> withCredential(String credential) {
    if (credential.startsWith(KEY)) {
      return Optional.ofNullable(keys.get(credential.substring(KEY.length()))).map(Key::account);
    }
    return Optional.of(account).filter(current -> current.credential().equals(credential));
  }
}
