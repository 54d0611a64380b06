package io.mailraft.security.account;

import com.google.common.base.CharMatcher;
import com.google.common.hash.Hashing;
import com.google.protobuf.Descriptors.FieldDescriptor;
import io.mailraft.api.admin.AccountInfo;
import io.mailraft.api.admin.AddKeyRequest;
import io.mailraft.api.admin.KeyInfo;
import io.mailraft.api.admin.Role;
import io.mailraft.api.credentials.StoredAccount;
import io.mailraft.config.quota.QuotaReader;
import io.mailraft.config.value.Cidr;
import io.mailraft.config.value.DomainName;
import io.mailraft.runtime.flow.FairQueue;
import io.mailraft.runtime.flow.Priority;
import io.mailraft.runtime.text.AsciiCase;
import io.mailraft.security.account.AccountException.Reason;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The values of accounts and API keys that a request can set: their checks and canonical forms. */
record AccountSettings(InstantSource clock) {
  /** Fields of an account that a request can set. */
  static final List<FieldDescriptor> FIELDS =
      Stream.of(
              AccountInfo.ROLES_FIELD_NUMBER,
              AccountInfo.TRUST_ROUTING_FIELD_NUMBER,
              AccountInfo.ZONES_FIELD_NUMBER,
              AccountInfo.NETWORKS_FIELD_NUMBER,
              AccountInfo.UNTIL_MILLIS_FIELD_NUMBER,
              AccountInfo.ANY_DOMAIN_FIELD_NUMBER,
              AccountInfo.WEIGHT_FIELD_NUMBER,
              AccountInfo.PRIORITY_FIELD_NUMBER,
              AccountInfo.OWN_ZONE_FIELD_NUMBER,
              AccountInfo.FOREIGN_FROM_FIELD_NUMBER,
              AccountInfo.KEEP_COMPLAINTS_FIELD_NUMBER,
              AccountInfo.QUOTA_FIELD_NUMBER)
          .map(AccountInfo.getDescriptor()::findFieldByNumber)
          .toList();

  private static final int PASSWORD_CHARS_MIN = 8;
  private static final Set<String> COMMON_PASSWORDS =
      Set.of(
          "password",
          "passw0rd",
          "p@ssw0rd",
          "admin",
          "changeme",
          "letmein",
          "mailraft",
          "qwerty",
          "qwertyuiop",
          "welcome");
  private static final int KEY_LIST_MAX = 50;
  private static final int LIST_MAX = AccountLimits.LIST_MAX;
  private static final int NAME_CHARS_MAX = 100;
  private static final int VERSION_CHARS = 16;

  private static AccountException invalid(String problem) {
    return new AccountException(Reason.INVALID, problem);
  }

  /** Returns the settings with these names, as in JSON or in the protobuf files. */
  static Set<FieldDescriptor> fields(List<String> names) throws AccountException {
    Set<FieldDescriptor> fields = new LinkedHashSet<>();
    for (String name : names) {
      fields.add(
          FIELDS.stream()
              .filter(field -> field.getJsonName().equals(name) || field.getName().equals(name))
              .findFirst()
              .orElseThrow(() ->
                  invalid(
                      "fields: '%s' is no setting of an account; expected %s"
                          .formatted(
                              name,
                              FIELDS.stream()
                                  .map(FieldDescriptor::getJsonName)
                                  .collect(Collectors.joining(", "))))));
    }
    return fields;
  }

  /** Returns an account with some fields of another one. */
  static AccountInfo merged(
      AccountInfo account, AccountInfo values, Collection<FieldDescriptor> fields) {
    AccountInfo.Builder merged = account.toBuilder();
    fields.forEach(field -> merged.setField(field, values.getField(field)));
    return merged.build();
  }

  /**
   * Returns a hash of the settings and the password. Unlike the revision of the entry, it survives
   * a restore, and stays the same while the account manages its keys.
   */
  static String version(StoredAccount account) {
    return Hashing.sha256()
        .newHasher()
        .putBytes(merged(AccountInfo.getDefaultInstance(), account.getInfo(), FIELDS).toByteArray())
        .putString(account.getPasswordHash(), StandardCharsets.UTF_8)
        .hash()
        .toString()
        .substring(0, VERSION_CHARS);
  }

  static void checkName(String name) throws AccountException {
    if (!Credentials.isName(name)
        || name.startsWith("#")
        || name.equals(DomainOwners.ALL_ACCOUNTS)) {
      throw invalid(
          "invalid name; expected 1 to "
              + Credentials.NAME_CHARS_MAX
              + " characters without a colon, without spaces at the ends, not starting with #, and not *");
    }
  }

  static void checkPassword(String name, String password) throws AccountException {
    if (password.length() < PASSWORD_CHARS_MIN
        || !new Credentials.Password(name, password).isSound()) {
      throw invalid(
          "invalid password; expected %d to %d characters"
              .formatted(PASSWORD_CHARS_MIN, Credentials.SECRET_CHARS_MAX));
    }
    if (COMMON_PASSWORDS.contains(
            CharMatcher.anyOf("0123456789!").trimTrailingFrom(AsciiCase.lower(password)))
        || "01234567890".contains(password)
        || AsciiCase.equal(password, name)) {
      throw invalid("the password is among the first that an attacker tries; choose another one");
    }
  }

  /**
   * Returns an account after a change of some settings, which are in their canonical form.
   *
   * @param before the default instance for a new account
   */
  AccountInfo changed(AccountInfo before, AccountInfo values, Collection<FieldDescriptor> fields)
      throws AccountException {
    AccountInfo requested = merged(before, values, fields);
    if (requested.getZonesCount() > LIST_MAX || requested.getNetworksCount() > LIST_MAX) {
      throw invalid("an account has at most " + LIST_MAX + " zones and networks each");
    }
    // An account that has expired can be changed without a new expiry.
    if (requested.getUntilMillis() != before.getUntilMillis()) {
      checkUntil(requested.getUntilMillis());
    }
    AccountInfo.Builder checked =
        requested.toBuilder().clearRoles().addAllRoles(roles(requested.getRolesList()));
    if (checked.getRolesCount() == 0) {
      throw invalid("the account has no role; expected send, manage, read, operate or admin");
    }
    try {
      checked.clearNetworks().addAllNetworks(networks(requested.getNetworksList()));
      var _ = QuotaReader.ofAccount(requested.getQuotaList());
    } catch (IllegalArgumentException e) {
      throw invalid(String.valueOf(e.getMessage()));
    }
    checked.clearZones();
    for (String zone : new LinkedHashSet<>(requested.getZonesList())) {
      if (zone.isBlank() || zone.length() > NAME_CHARS_MAX) {
        throw invalid("invalid name of a zone");
      }
      checked.addZones(zone);
    }
    if (requested.getWeight() < 0 || requested.getWeight() > FairQueue.WEIGHT_MAX) {
      throw invalid("invalid weight; expected 1 to " + FairQueue.WEIGHT_MAX);
    }
    checked
        .setPriority(priority(requested.getPriority()))
        .setWeight(Math.max(1, requested.getWeight()));
    return merged(before, checked.build(), fields);
  }

  /** Returns a key with the values of a request, in their canonical form. */
  KeyInfo.Builder key(AddKeyRequest request) throws AccountException {
    if (request.getName().length() > NAME_CHARS_MAX
        || request.getName().chars().anyMatch(Character::isISOControl)) {
      throw invalid("invalid name of the key; expected at most " + NAME_CHARS_MAX + " characters");
    }
    if (request.getDomainsCount() > KEY_LIST_MAX || request.getNetworksCount() > KEY_LIST_MAX) {
      throw invalid("a key has at most " + KEY_LIST_MAX + " domains and networks each");
    }
    KeyInfo.Builder key = KeyInfo.newBuilder();
    try {
      key.addAllDomains(
          request.getDomainsList().stream().map(DomainName::ofSenders).distinct().toList());
      key.addAllNetworks(networks(request.getNetworksList()));
    } catch (IllegalArgumentException e) {
      throw invalid(String.valueOf(e.getMessage()));
    }
    checkUntil(request.getUntilMillis());
    return key.setName(request.getName())
        .addAllRoles(
            request.getRolesCount() == 0 ? Set.of(Role.SEND) : roles(request.getRolesList()))
        .setPriority(priority(request.getPriority()))
        .setUntilMillis(request.getUntilMillis());
  }

  private static List<String> networks(List<String> texts) {
    return texts.stream().map(text -> Cidr.parse(text).toString()).distinct().toList();
  }

  private static String priority(String requested) throws AccountException {
    return requested.isEmpty()
        ? ""
        : Priority.find(requested)
            .orElseThrow(() -> invalid("unknown priority; expected high, normal or low"))
            .text();
  }

  private static Set<Role> roles(List<Role> requested) throws AccountException {
    for (Role role : requested) {
      if (role == Role.ROLE_UNSPECIFIED || role == Role.UNRECOGNIZED) {
        throw invalid("unknown role; expected send, manage, read, operate or admin");
      }
    }
    return new LinkedHashSet<>(requested);
  }

  private void checkUntil(long untilMillis) throws AccountException {
    if (untilMillis != 0 && untilMillis <= clock.millis()) {
      throw invalid("the expiry " + Instant.ofEpochMilli(untilMillis) + " is in the past");
    }
  }
}
