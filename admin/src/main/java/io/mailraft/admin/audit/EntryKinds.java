package io.mailraft.admin.audit;

import com.google.common.base.Splitter;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.mailraft.api.actions.StoredAction;
import io.mailraft.api.actions.StoredSenderAction;
import io.mailraft.api.admin.KeyInfo;
import io.mailraft.api.admin.StoredSuppression;
import io.mailraft.api.credentials.StoredAccount;
import io.mailraft.api.credentials.StoredAccountWebhook;
import io.mailraft.api.credentials.StoredDomain;
import io.mailraft.api.secrets.StoredDkimKey;
import io.mailraft.api.stored.StoredDrains;
import io.mailraft.api.stored.StoredMembers;
import io.mailraft.api.stored.StoredSuspension;
import io.mailraft.api.stored.StoredWarmUp;
import io.mailraft.config.node.ClusterConfig;
import io.mailraft.config.zone.WarmUpKey;
import io.mailraft.runtime.flow.AccountIds;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Namespaces of the key-value store whose changes the audit log describes, and the fields that it
 * may show. Other namespaces have indexes, counts, sessions and the progress of tasks.
 */
final class EntryKinds {
  /** In the order of an audit entry: first what a call is about, last what can be numerous. */
  static final List<Kind> ALL =
      List.of(
          new Kind("accounts", EntryKinds::account),
          new Kind("secrets", EntryKinds::secret),
          new Kind("account-webhooks", EntryKinds::webhook),
          new Kind("domains", EntryKinds::domain),
          new Kind("dkim-keys", EntryKinds::dkimKey),
          new Kind("domain-names", EntryKinds::closedName),
          new Kind("members", EntryKinds::members),
          new Kind("drains", EntryKinds::drains),
          new Kind("suspensions", EntryKinds::suspension),
          new Kind("sender-actions", EntryKinds::senderAction),
          new Kind("actions", EntryKinds::action),
          new Kind("warm-ups", EntryKinds::warmUp),
          new Kind("suppression", EntryKinds::suppression));

  /** Namespace, with the reader of its entries. */
  record Kind(String namespace, Reader reader) {}

  /** Reader of the objects in one entry. */
  @FunctionalInterface
  interface Reader {
    List<ShownObject> read(String key, ByteString value) throws InvalidProtocolBufferException;
  }

  private EntryKinds() {}

  private static List<ShownObject> account(String name, ByteString value)
      throws InvalidProtocolBufferException {
    StoredAccount stored = StoredAccount.parseFrom(value);
    List<ShownObject> objects = new ArrayList<>();
    objects.add(
        new ShownObject("account", name)
            .with(
                stored.getInfo(),
                "roles trust_routing domains zones networks until_millis any_domain weight priority own_zone foreign_from keep_complaints quota own_domains_only",
                "name id version password keys created_millis last_used_millis notices")
            .with(stored, "", "info password_hash key_hashes")
            .with(
                "password",
                FieldValue.hidden(stored.getPasswordHash()),
                !stored.getPasswordHash().isEmpty())
            .withDefault("weight", "1")
            .withDefault("priority", "normal"));
    for (KeyInfo key : stored.getInfo().getKeysList()) {
      String purpose = key.getName().isEmpty() ? "" : " (" + key.getName() + ")";
      objects.add(
          new ShownObject("key", key.getId(), key.getId() + purpose + " of " + name)
              .with(
                  key,
                  "name roles until_millis priority domains networks created_by ses",
                  "id created_millis last_used_millis has_created"));
    }
    return objects;
  }

  private static List<ShownObject> secret(String name, ByteString value) {
    return List.of(new ShownObject("secret", name).with("value", FieldValue.hidden(value)));
  }

  private static List<ShownObject> webhook(String unusedKey, ByteString value)
      throws InvalidProtocolBufferException {
    StoredAccountWebhook stored = StoredAccountWebhook.parseFrom(value);
    return List.of(
        new ShownObject("webhook", stored.getId() + " of " + AccountIds.name(stored.getAccountId()))
            .with(
                stored,
                "url format events tags header_fields authorization created_by",
                "id account_id created_millis"));
  }

  private static List<ShownObject> domain(String id, ByteString value)
      throws InvalidProtocolBufferException {
    StoredDomain stored = StoredDomain.parseFrom(value);
    return List.of(
        new ShownObject("domain", id, stored.getName())
            .with(
                "owners",
                FieldValue.shown(stored.getOwnersList().stream().map(AccountIds::name).toList()),
                stored.getOwnersCount() > 0)
            .with(
                stored,
                "state return_path_domain return_path_in_use self_service created_by",
                "id name owners created_millis changed_millis checked_millis missing_since_millis"));
  }

  private static List<ShownObject> dkimKey(String unusedKey, ByteString value)
      throws InvalidProtocolBufferException {
    StoredDkimKey stored = StoredDkimKey.parseFrom(value);
    return List.of(
        new ShownObject("DKIM key", stored.getSelector() + " of " + stored.getDomain())
            .with(
                stored,
                "algorithm state successor_of",
                "domain selector record check created_millis"));
  }

  /** The name of a removed domain stays in the index without an id, until it is released. */
  private static List<ShownObject> closedName(String name, ByteString id) {
    return id.isEmpty() ? List.of(new ShownObject("closed domain name", name)) : List.of();
  }

  private static List<ShownObject> members(String unusedKey, ByteString value)
      throws InvalidProtocolBufferException {
    StoredMembers stored = StoredMembers.parseFrom(value);
    ShownObject cluster =
        new ShownObject("cluster", "")
            .with(
                "shards",
                FieldValue.shown(String.valueOf(stored.getShards())),
                stored.getShards() > 0)
            // The first addition of shards sets both numbers.
            .withDefault("shards", String.valueOf(stored.getFormerShards()))
            .with(
                "replicas",
                FieldValue.shown(String.valueOf(stored.getReplicas())),
                stored.getReplicas() > 0)
            .withDefault("replicas", String.valueOf(ClusterConfig.REPLICAS));
    return Stream.concat(
            Stream.of(cluster),
            stored.getMembersList().stream()
                .map(member ->
                    new ShownObject("node", member.getName())
                        .with(member, "address state replaces rack", "name generation keys moves")))
        .toList();
  }

  private static List<ShownObject> drains(String unusedKey, ByteString value)
      throws InvalidProtocolBufferException {
    return StoredDrains.parseFrom(value).getNodesMap().entrySet().stream()
        .map(drain ->
            new ShownObject("drain", "of node " + drain.getKey())
                .with(drain.getValue(), "author reason", "stamp_millis incarnation")
                .with(
                    "untilRestart",
                    FieldValue.shown("true"),
                    drain.getValue().getIncarnation() != 0))
        .toList();
  }

  /** An ended suspension stays stored for some time. */
  private static List<ShownObject> suspension(String key, ByteString value)
      throws InvalidProtocolBufferException {
    StoredSuspension stored = StoredSuspension.parseFrom(value);
    List<String> target = Splitter.on('/').limit(2).splitToList(key);
    String name =
        target.getFirst().equals("account") ? AccountIds.name(target.getLast()) : target.getLast();
    return stored.getEndedMillis() != 0
        ? List.of()
        : List.of(
            new ShownObject("suspension", "of " + target.getFirst() + " " + name)
                .with(stored, "author reason until_millis site", "stamp_millis"));
  }

  private static List<ShownObject> senderAction(String unusedKey, ByteString value)
      throws InvalidProtocolBufferException {
    StoredSenderAction stored = StoredSenderAction.parseFrom(value);
    return !stored.getEndedBy().isEmpty()
        ? List.of()
        : List.of(
            new ShownObject("automatic action", "for " + AccountIds.name(stored.getAccount()))
                .with(
                    stored,
                    "trigger action zone reason until_millis",
                    "account since_millis applied closed_millis closed_counts"));
  }

  private static List<ShownObject> action(String unusedKey, ByteString value)
      throws InvalidProtocolBufferException {
    StoredAction stored = StoredAction.parseFrom(value);
    String name =
        Stream.of(stored.getZone(), stored.getSite(), stored.getSource(), stored.getDomain())
            .filter(part -> !part.isEmpty())
            .collect(Collectors.joining(", "));
    return !stored.getEndedBy().isEmpty()
        ? List.of()
        : List.of(
            new ShownObject("automatic action", "for " + name)
                .with(
                    stored,
                    "sender rate_per_minute until_millis",
                    "rule zone site source domain reply since_millis changed_millis full_per_minute reported"));
  }

  private static List<ShownObject> warmUp(String key, ByteString value)
      throws InvalidProtocolBufferException {
    StoredWarmUp stored = StoredWarmUp.parseFrom(value);
    String name =
        WarmUpKey.ofCounter(key)
            .map(found -> found.source() + " to " + found.receiver())
            .orElse(key);
    return List.of(
        new ShownObject("warm-up", "of " + name)
            .with("step", FieldValue.shown(String.valueOf(stored.getStep() + 1)))
            .with(
                stored,
                "held held_reason",
                "step automatic start first_day day decision reason unused"));
  }

  private static List<ShownObject> suppression(String key, ByteString value)
      throws InvalidProtocolBufferException {
    // Account, address, and optionally a list.
    List<String> parts = Splitter.on('\t').splitToList(key);
    String name =
        parts.get(1)
            + (parts.size() > 2 ? " in list " + parts.get(2) : "")
            + (parts.getFirst().isEmpty()
                ? " for all mail"
                : " of " + AccountIds.name(parts.getFirst()));
    return List.of(
        new ShownObject("suppression", name)
            .with(
                StoredSuppression.parseFrom(value),
                "reason source since_millis until_millis reported imported",
                "event_pending"));
  }
}
