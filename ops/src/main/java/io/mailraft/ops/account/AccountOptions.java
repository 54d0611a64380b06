package io.mailraft.ops.account;

import com.google.common.primitives.Ints;
import io.mailraft.api.admin.AccountInfo;
import io.mailraft.api.admin.Role;
import io.mailraft.ops.command.Times;
import io.mailraft.runtime.flow.FairQueue;
import io.mailraft.runtime.flow.Priority;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** Options with the rights and limits of an account. Those that are not given change nothing. */
final class AccountOptions {
  private static final String NEVER = "never";

  /** Role in lower case, as in the API of accounts. */
  enum AccountRole {
    SEND,
    MANAGE,
    READ,
    OPERATE,
    ADMIN;

    Role toProto() {
      return Role.valueOf(name());
    }
  }

  /**
   * Expiry of an account or key.
   *
   * @param untilMillis Unix milliseconds; 0: never
   */
  record Expiry(long untilMillis) {}

  @Option(
      names = "--role",
      paramLabel = "ROLE",
      split = ",",
      description =
          "send: only submits mail; manage: also reads and changes the mail, keys, domains and webhooks of the account (default); read: the messages of all accounts, and the state of the cluster; operate: also changes them; admin: everything. Repeatable.")
  private @Nullable List<AccountRole> roles;

  @Option(
      names = "--trust-routing",
      negatable = true,
      description = "X-Sending-Zone in the messages of the account selects their zone.")
  private Optional<Boolean> trustRouting = Optional.empty();

  @Option(
      names = "--quota",
      paramLabel = "LIMIT",
      split = ",",
      description =
          "Limit like recipients=1000/hour, messages=100/minute or bytes=2GiB/day, or unlimited. Other units keep the limits of the cluster document. Repeatable; '' for none (default).")
  private @Nullable List<String> quota;

  @Option(
      names = "--any-domain",
      negatable = true,
      description =
          "The account can use all sender domains, also those of other accounts. It gets their signatures.")
  private Optional<Boolean> anyDomain = Optional.empty();

  @Option(
      names = "--zone",
      paramLabel = "ZONE",
      split = ",",
      description = "Zone that its messages can use. Repeatable; '' for all (default).")
  private @Nullable List<String> zones;

  @Option(
      names = "--own-zone",
      paramLabel = "ZONE",
      description =
          "Zone of all its mail and its notifications, which no rule changes. The zone is then reserved for the accounts that have it. '' lets the routing rules decide (default).")
  private Optional<String> ownZone = Optional.empty();

  @Option(
      names = "--foreign-from",
      negatable = true,
      description =
          "For mailing lists and forwarders: From can have any address if the envelope sender has an own domain. Only that domain signs the mail.")
  private Optional<Boolean> foreignFrom = Optional.empty();

  @Option(
      names = "--weight",
      converter = WeightConverter.class,
      paramLabel = "N",
      description =
          "Its part of the sends if accounts compete, 1 (default) to 1000. Weight 3 gets three times the sends of weight 1.")
  private Optional<Integer> weight = Optional.empty();

  @Option(
      names = "--priority",
      paramLabel = "PRIORITY",
      description = "Priority of its messages that name none: high, normal (default) or low.")
  private Optional<Priority> priority = Optional.empty();

  @Option(
      names = "--keep-complaints",
      negatable = true,
      description =
          "The account cannot delete its suppressions for complaints and unsubscriptions.")
  private Optional<Boolean> keepComplaints = Optional.empty();

  @Option(
      names = "--network",
      paramLabel = "NETWORK",
      split = ",",
      description = "Network of its clients, like 192.0.2.0/24. Repeatable; '' for all (default).")
  private @Nullable List<String> networks;

  @Option(
      names = "--expire",
      paramLabel = "TIME",
      converter = ExpiryConverter.class,
      description = "Expiry of the account, like 90d or 2030-01-31, or never (default).")
  private Optional<Expiry> expiry = Optional.empty();

  /** Returns the roles that the command line names. */
  List<Role> givenRoles() {
    return roles == null ? List.of() : roles.stream().map(AccountRole::toProto).toList();
  }

  /** Returns the names of the settings that the command line gives, as in the admin API. */
  List<String> givenFields() {
    Map<String, Boolean> given = new LinkedHashMap<>();
    given.put("roles", roles != null);
    given.put("trustRouting", trustRouting.isPresent());
    given.put("quota", quota != null);
    given.put("anyDomain", anyDomain.isPresent());
    given.put("zones", zones != null);
    given.put("networks", networks != null);
    given.put("ownZone", ownZone.isPresent());
    given.put("foreignFrom", foreignFrom.isPresent());
    given.put("weight", weight.isPresent());
    given.put("priority", priority.isPresent());
    given.put("keepComplaints", keepComplaints.isPresent());
    given.put("untilMillis", expiry.isPresent());
    return given.keySet().stream().filter(given::get).toList();
  }

  /** Returns an account with the given options, and without a role if none is given. */
  AccountInfo.Builder values() {
    return AccountInfo.newBuilder()
        .addAllRoles(givenRoles())
        .setTrustRouting(trustRouting.orElse(false))
        .addAllQuota(withoutEmpty(quota))
        .setAnyDomain(anyDomain.orElse(false))
        .addAllZones(withoutEmpty(zones))
        .addAllNetworks(withoutEmpty(networks))
        .setOwnZone(ownZone.orElse(""))
        .setForeignFrom(foreignFrom.orElse(false))
        .setWeight(weight.orElse(0))
        .setPriority(priority.map(Priority::text).orElse(""))
        .setKeepComplaints(keepComplaints.orElse(false))
        .setUntilMillis(expiry.map(Expiry::untilMillis).orElse(0L));
  }

  static List<String> withoutEmpty(@Nullable List<String> given) {
    return Objects.requireNonNullElse(given, List.<String>of()).stream()
        .filter(text -> !text.isEmpty())
        .toList();
  }

  /** Parser of a weight. It refuses 0, which the admin API treats as not set. */
  static final class WeightConverter implements ITypeConverter<Integer> {
    @Override
    public Integer convert(String text) {
      Integer weight = Ints.tryParse(text);
      if (weight == null || weight < 1 || weight > FairQueue.WEIGHT_MAX) {
        throw new TypeConversionException("expected 1 to " + FairQueue.WEIGHT_MAX);
      }
      return weight;
    }
  }

  /** Parser of a time like {@code 90d}. */
  static final class ExpiryConverter implements ITypeConverter<Expiry> {
    @Override
    public Expiry convert(String text) {
      if (text.equals(NEVER)) {
        return new Expiry(0);
      }
      try {
        return new Expiry(Times.future(text).toEpochMilli());
      } catch (IllegalArgumentException e) {
        throw new TypeConversionException(String.valueOf(e.getMessage()));
      }
    }
  }
}
