package io.mailraft.events.webhook;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mailraft.api.credentials.StoredAccountWebhook;
import io.mailraft.api.log.EntryChange;
import io.mailraft.config.hook.EventFilter;
import io.mailraft.config.hook.SecretHeaders;
import io.mailraft.config.hook.SelfServiceLimits;
import io.mailraft.config.hook.WebhookConfig;
import io.mailraft.config.hook.WebhookConfig.Format;
import io.mailraft.config.hook.WebhookReader;
import io.mailraft.queue.control.KeyValueTable;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.control.Namespace.Row;
import io.mailraft.queue.control.UnreadableEntryException;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.runtime.flow.AccountIds;
import io.mailraft.runtime.text.AsciiCase;
import io.mailraft.security.account.AccountException;
import io.mailraft.security.account.AccountException.Reason;
import io.mailraft.security.account.AccountStore;
import io.mailraft.security.account.ApiKey;
import io.mailraft.security.account.KeyCreations;
import io.mailraft.security.secrets.SealedEntries;
import io.mailraft.security.secrets.SecretStore;
import io.mailraft.security.secrets.SecretsUnavailableException;
import io.mailraft.security.secrets.StoredSecrets;
import java.io.IOException;
import java.net.URI;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replicated endpoints that accounts have created, and a copy of them in memory. Thread-safe.
 *
 * <p>The key of an entry is a hash of the account's id and the number of a slot. So two nodes that
 * add endpoints at the same time cannot exceed the limit of the account.
 */
public final class AccountWebhooks implements KeyValueTable.Listener, KeyCreations {
  /** Beginning of each id. No name in the cluster document has a dot. */
  static final String ID_PREFIX = "wh.";

  private static final Logger LOG = LoggerFactory.getLogger(AccountWebhooks.class);
  private static final SealedEntries<StoredAccountWebhook> KIND = SealedEntries.ACCOUNT_WEBHOOK;
  private static final Namespace<StoredAccountWebhook> NAMESPACE = KIND.namespace();
  private static final int ID_BYTES = 10;
  private static final int SLOTS_MAX = 100;

  /** Names of the two secrets of an endpoint. They never refer to secrets of the operator. */
  private static final String SIGNATURE = "signature";

  private static final String AUTHORIZATION = "Authorization";

  private final KeyValueStore entries;
  private final SecretStore secrets;
  private final AccountStore accounts;
  private final Supplier<SelfServiceLimits> limits;
  private final InstantSource clock;
  private final SecureRandom random = new SecureRandom();
  private final Set<String> changed = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean replaced = new AtomicBoolean(true);
  private volatile Copy copy = Copy.of(Map.of());

  /** Stored endpoint. */
  private record Endpoint(
      String key, StoredAccountWebhook stored, URI url, Format format, long revision) {
    static Endpoint of(Row<StoredAccountWebhook> row) {
      StoredAccountWebhook stored = row.value();
      return new Endpoint(
          row.key(),
          stored,
          URI.create(stored.getUrl()),
          AccountWebhooks.format(stored.getFormat()),
          row.revision());
    }

    List<String> headerFields() {
      return format.headerFields(stored.getHeaderFieldsList());
    }
  }

  /**
   * All endpoints.
   *
   * @param fields header fields by the id of the account
   */
  private record Copy(
      Map<String, Endpoint> byKey, Map<String, Endpoint> byId, Map<String, Set<String>> fields) {
    static Copy of(Map<String, Endpoint> byKey) {
      Map<String, Endpoint> byId = new HashMap<>();
      Map<String, Set<String>> fields = new HashMap<>();
      for (Endpoint endpoint : byKey.values()) {
        byId.put(endpoint.stored().getId(), endpoint);
        fields
            .computeIfAbsent(endpoint.stored().getAccountId(), _ -> new HashSet<>())
            .addAll(endpoint.headerFields());
      }
      return new Copy(byKey, byId, fields);
    }
  }

  /** Creates an empty copy. It must be started. */
  public AccountWebhooks(
      KeyValueStore entries,
      SecretStore secrets,
      AccountStore accounts,
      Supplier<SelfServiceLimits> limits,
      InstantSource clock) {
    this.entries = entries;
    this.secrets = secrets;
    this.accounts = accounts;
    this.limits = limits;
    this.clock = clock;
  }

  /**
   * Reads the endpoints. The node must have joined. Later changes need a call of {@link #refresh}.
   */
  public void start() {
    entries.onChange(NAMESPACE, this);
    refresh();
  }

  @Override
  public void onChange(List<String> keys) {
    changed.addAll(keys);
  }

  @Override
  public void onReplaced() {
    replaced.set(true);
  }

  /** Reads the changes that this node has applied into the copy. */
  synchronized void refresh() {
    boolean all = replaced.getAndSet(false);
    Set<String> keys = new HashSet<>(changed);
    changed.removeAll(keys);
    if (!all && keys.isEmpty()) {
      return;
    }
    try {
      Map<String, Endpoint> byKey = new HashMap<>(all ? Map.of() : copy.byKey());
      byKey.keySet().removeAll(keys);
      (all
              ? entries.all(NAMESPACE, "")
              : keys.stream().flatMap(key -> entries.get(NAMESPACE, key).stream()))
          .forEach(row -> read(row).ifPresent(endpoint -> byKey.put(row.key(), endpoint)));
      copy = Copy.of(byKey);
    } catch (RuntimeException e) {
      replaced.set(true);
      throw e;
    }
  }

  private static Optional<Endpoint> read(Row<StoredAccountWebhook> row) {
    try {
      return Optional.of(Endpoint.of(row));
    } catch (IllegalArgumentException | UnreadableEntryException e) {
      LOG.error("webhook of an account is unreadable on this node key={}", row.key(), e);
      return Optional.empty();
    }
  }

  /**
   * Returns the format with a name.
   *
   * @throws IllegalArgumentException if there is none
   */
  public static Format format(String name) {
    return Arrays.stream(Format.values())
        .filter(format -> AsciiCase.equal(format.name(), name))
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException(
                "unknown format; expected standard, resend, mailgun, ses, listmonk or zonemta"));
  }

  /** Returns the header fields that the endpoints of an account ask for. Does not block. */
  public Set<String> headerFields(String accountId) {
    return copy.fields().getOrDefault(accountId, Set.of());
  }

  /** Returns the ids of all stored endpoints. */
  Set<String> ids() {
    return copy.byId().keySet();
  }

  /** Returns the endpoints of all accounts that exist, in no order. */
  Stream<WebhookConfig> all() {
    return copy.byKey().values().stream()
        .filter(endpoint -> accounts.isKnown(endpoint.stored().getAccountId()))
        .map(this::config);
  }

  /** Returns the endpoint with an id, of any account. */
  Optional<WebhookConfig> find(String id) {
    return Optional.ofNullable(copy.byId().get(id)).map(this::config);
  }

  /** Returns the endpoints of an account, oldest first. */
  public List<WebhookConfig> of(String accountId) {
    return stored(accountId).stream()
        .sorted(Comparator.comparingLong(endpoint -> endpoint.stored().getCreatedMillis()))
        .map(this::config)
        .toList();
  }

  /** Returns an endpoint of an account. */
  public WebhookConfig get(String accountId, String id) throws AccountException {
    return config(stored(accountId, id));
  }

  private List<Endpoint> stored(String accountId) {
    return entries.list(NAMESPACE, prefix(accountId), "", SLOTS_MAX).stream()
        .flatMap(row -> read(row).stream())
        .toList();
  }

  private Endpoint stored(String accountId, String id) throws AccountException {
    return stored(accountId).stream()
        .filter(endpoint -> endpoint.stored().getId().equals(id))
        .findFirst()
        .orElseThrow(() ->
            new AccountException(
                Reason.UNKNOWN,
                "the account has no webhook with this id; GET /v1/webhooks lists its webhooks"));
  }

  private static String prefix(String accountId) {
    return HexFormat.of().formatHex(ApiKey.sha256(accountId).toByteArray()) + "/";
  }

  private WebhookConfig config(Endpoint endpoint) {
    StoredAccountWebhook stored = endpoint.stored();
    SelfServiceLimits current = limits.get();
    return new WebhookConfig(
        stored.getId(),
        endpoint.url(),
        List.of(SIGNATURE),
        endpoint.format(),
        new EventFilter(
            stored.getEventsList(),
            List.of(),
            List.of(AccountIds.name(stored.getAccountId())),
            stored.getTagsList()),
        WebhookReader.EVENTS_PER_REQUEST,
        WebhookReader.REQUEST_BYTES,
        WebhookReader.TIMEOUT,
        current.allowedNetworks(),
        stored.getAuthorization()
            ? new SecretHeaders(Map.of(AUTHORIZATION, AUTHORIZATION))
            : SecretHeaders.NONE,
        endpoint.headerFields(),
        Optional.of(
            new WebhookConfig.Owner(
                stored.getAccountId(),
                current.eventAgeMax(),
                stored.getCreatedMillis(),
                endpoint.revision())));
  }

  /**
   * Returns the secrets that an endpoint can use: its own ones, or those of the operator for an
   * endpoint of the cluster document.
   */
  public StoredSecrets secretsOf(WebhookConfig config) {
    if (config.owner().isEmpty()) {
      return secrets::get;
    }
    return name -> {
      Endpoint endpoint = copy.byId().get(config.name());
      if (endpoint == null) {
        throw new IOException("the webhook was removed");
      }
      Secrets own = open(endpoint);
      return Optional.of(
          (name.equals(SIGNATURE) ? own.signature() : own.authorization()).getBytes(UTF_8));
    };
  }

  /** Secrets of an endpoint. The value of the Authorization field is empty if there is none. */
  private record Secrets(String signature, String authorization) {}

  private Secrets open(Endpoint endpoint) throws IOException {
    try {
      String text =
          new String(secrets.open(KIND, endpoint.key(), endpoint.stored().getSecrets()), UTF_8);
      int end = text.indexOf('\n');
      return new Secrets(text.substring(0, end), text.substring(end + 1));
    } catch (IOException e) {
      // The account sees this message, and the cause names keys of the cluster.
      throw new IOException("the secret of the webhook cannot be read; ask the operator", e);
    }
  }

  private void seal(StoredAccountWebhook.Builder webhook, String key, Secrets own)
      throws SecretsUnavailableException {
    webhook
        .setAuthorization(!own.authorization().isEmpty())
        .setSecrets(
            secrets.seal(
                KIND, key, (own.signature() + '\n' + own.authorization()).getBytes(UTF_8)));
  }

  /**
   * Adds an endpoint to an account. Returns its id.
   *
   * @param settings sets the URL, and can set format and filters
   * @param secret secret that signs the requests
   * @param authorization value of the Authorization field; empty for none
   */
  public String add(
      String accountId,
      Consumer<StoredAccountWebhook.Builder> settings,
      String secret,
      String authorization)
      throws AccountException, QueueException, SecretsUnavailableException {
    byte[] bytes = new byte[ID_BYTES];
    random.nextBytes(bytes);
    StoredAccountWebhook.Builder webhook =
        StoredAccountWebhook.newBuilder()
            .setId(ID_PREFIX + HexFormat.of().formatHex(bytes))
            .setAccountId(accountId)
            .setFormat("standard")
            .setCreatedMillis(clock.millis());
    settings.accept(webhook);
    commit(() -> {
      String key = freeSlot(accountId);
      seal(webhook, key, new Secrets(secret, authorization));
      return checked(key, webhook.build(), 0);
    });
    return webhook.getId();
  }

  private String freeSlot(String accountId) throws AccountException {
    SelfServiceLimits current = limits.get();
    Set<String> used =
        entries.list(NAMESPACE, prefix(accountId), "", SLOTS_MAX).stream()
            .map(Row::key)
            .collect(Collectors.toSet());
    if (used.size() >= current.webhooksMax()) {
      throw new AccountException(
          Reason.LIMIT,
          "the operator allows an account "
              + current.webhooksMax()
              + " webhooks; remove an unused one");
    }
    refresh();
    if (copy.byKey().size() >= current.webhooksTotalMax()) {
      throw new AccountException(
          Reason.LIMIT, "no webhook can be added at present; ask the operator");
    }
    return IntStream.range(0, current.webhooksMax())
        .mapToObj(slot -> prefix(accountId) + slot)
        .filter(key -> !used.contains(key))
        .findFirst()
        .orElseThrow();
  }

  /**
   * Changes an endpoint of an account.
   *
   * @param authorization new value of the Authorization field, which can be empty; nothing to keep
   *     it
   */
  public void change(
      String accountId,
      String id,
      Consumer<StoredAccountWebhook.Builder> settings,
      Optional<String> authorization)
      throws AccountException, QueueException, SecretsUnavailableException {
    commit(() -> changed(stored(accountId, id), settings, authorization));
  }

  private EntryChange changed(
      Endpoint before,
      Consumer<StoredAccountWebhook.Builder> settings,
      Optional<String> authorization)
      throws AccountException, SecretsUnavailableException {
    StoredAccountWebhook.Builder webhook = before.stored().toBuilder();
    settings.accept(webhook);
    // Otherwise another key of the account could send the stored login to a server of its choice.
    boolean moved = !URI.create(webhook.getUrl()).resolve("/").equals(before.url().resolve("/"));
    if (moved && webhook.getAuthorization() && authorization.isEmpty()) {
      throw new AccountException(
          Reason.INVALID,
          "the URL has another server; give the field authorization again, or an empty one");
    }
    if (authorization.isPresent()) {
      try {
        seal(webhook, before.key(), new Secrets(open(before).signature(), authorization.get()));
      } catch (IOException e) {
        throw new SecretsUnavailableException(String.valueOf(e.getMessage()), e);
      }
    }
    return checked(before.key(), webhook.build(), before.revision());
  }

  private EntryChange checked(String key, StoredAccountWebhook webhook, long revision)
      throws AccountException {
    Format format = format(webhook.getFormat());
    if (format != Format.STANDARD && webhook.getHeaderFieldsCount() > 0) {
      throw new AccountException(
          Reason.INVALID, "headerFields can only be used with the format standard");
    }
    Set<String> fields = new HashSet<>(format.headerFields(webhook.getHeaderFieldsList()));
    stored(webhook.getAccountId()).stream()
        .filter(other -> !other.key().equals(key))
        .forEach(other -> fields.addAll(other.headerFields()));
    if (fields.size() > WebhookReader.HEADER_FIELDS_MAX) {
      throw new AccountException(
          Reason.LIMIT,
          "the webhooks of an account together can ask for "
              + WebhookReader.HEADER_FIELDS_MAX
              + " different header fields");
    }
    return NAMESPACE.put(key, webhook, revision).toBuilder()
        .setMailgunOrSesWebhook(format == Format.MAILGUN || format == Format.SES)
        .build();
  }

  /** Computation of a write from the stored endpoints. */
  @FunctionalInterface
  private interface Write {
    EntryChange compute() throws AccountException, SecretsUnavailableException;
  }

  /** Like {@link KeyValueStore#commit}, which can pass only one kind of refusal. */
  private void commit(Write write)
      throws AccountException, QueueException, SecretsUnavailableException {
    try {
      entries.<Exception>commit(() -> List.of(write.compute()));
    } catch (AccountException | QueueException | SecretsUnavailableException | RuntimeException e) {
      throw e;
    } catch (Exception e) {
      throw new AssertionError("undeclared exception", e);
    }
    refresh();
  }

  /** Removes an endpoint of an account. */
  public void remove(String accountId, String id) throws AccountException, QueueException {
    entries.<AccountException>commit(() -> {
      Endpoint endpoint = stored(accountId, id);
      return List.of(NAMESPACE.delete(endpoint.key(), endpoint.revision()));
    });
    refresh();
  }

  @Override
  public Map<String, List<String>> creators(String accountId) {
    return stored(accountId).stream()
        .map(Endpoint::stored)
        .collect(
            Collectors.toMap(
                webhook -> "webhook " + webhook.getId(), StoredAccountWebhook::getCreatedByList));
  }

  @Override
  public void removeCreatedBy(String accountId, String keyId) throws QueueException {
    entries.commit(() ->
        stored(accountId).stream()
            .filter(endpoint -> endpoint.stored().getCreatedByList().contains(keyId))
            .map(endpoint -> NAMESPACE.delete(endpoint.key(), endpoint.revision()))
            .toList());
    refresh();
  }

  /** Deletes the endpoints of removed accounts. */
  void deleteOrphans() throws QueueException {
    entries.deleteUnchanged(
        copy.byKey().values().stream()
            .filter(endpoint ->
                !accounts.isKnown(endpoint.stored().getAccountId())
                    && accounts.isRemoved(endpoint.stored().getAccountId()))
            .map(endpoint -> NAMESPACE.delete(endpoint.key(), endpoint.revision())));
  }
}
