package io.mailraft.ingress.http.submission;

import com.linecorp.armeria.common.HttpStatus;
import io.mailraft.api.admin.GetStatisticsRequest;
import io.mailraft.api.admin.GetStatisticsResponse;
import io.mailraft.api.stored.DeliveryState;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.config.node.AccessRight;
import io.mailraft.config.node.HttpConfig;
import io.mailraft.http.server.ApiException;
import io.mailraft.http.server.HttpCall;
import io.mailraft.mail.InputException;
import io.mailraft.queue.KnownNames;
import io.mailraft.queue.QueueMessages;
import io.mailraft.queue.model.ListedDelivery;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.OpenMessage;
import io.mailraft.queue.model.OwnerFilter;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.operation.MessageOperations;
import io.mailraft.queue.query.MessageHistory;
import io.mailraft.queue.query.QueueBrowser;
import io.mailraft.queue.query.WaitEstimates;
import io.mailraft.queue.replica.ChangeBarrier;
import io.mailraft.queue.replica.ReplicaFreshness;
import io.mailraft.queue.shard.row.DeliveryCounts;
import io.mailraft.security.account.Account;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Access of HTTP clients to the queue. Each client sees only the messages that its rights cover;
 * all others look like unknown messages. Calls must not access the queue in any other way.
 *
 * <p>With the right {@code send}, an account reads the state of the submissions of its API key.
 * With {@code manage}, it can read and change all its messages. The rights {@code read} and {@code
 * operate} extend this to all messages. A client without an account has the rights of {@code
 * http.anonymous}, for messages without an owner.
 */
public final class QueueAccess {
  private static final int FREE_RETRIES = 3;
  private static final Duration RETRY_INTERVAL = Duration.ofMinutes(15);

  private final QueueMessages queue;
  private final HttpConfig listener;
  private final BooleanSupplier accounts;
  private final CursorCipher cursors;
  private final Audit audit;
  private final LongReads longReads = new LongReads();

  /**
   * @param listener settings with the rights of clients without an account
   * @param accounts returns whether a users file is set, or a hook checks logins
   */
  public QueueAccess(
      QueueMessages queue, HttpConfig listener, BooleanSupplier accounts, Audit audit) {
    this.audit = audit;
    this.queue = queue;
    this.listener = listener;
    this.accounts = accounts;
    this.cursors = new CursorCipher(queue.entries());
  }

  Audit audit() {
    return audit;
  }

  /**
   * Checks that a client has a right, at least to its own messages.
   *
   * @throws ApiException if the right is missing; the message names the setting
   */
  void check(HttpCall exchange, AccessRight right) throws ApiException {
    Optional<Account> account = Account.of(exchange.context());
    if (account.isPresent()
        && !has(account.get(), right)
        && !has(account.get(), AccessRight.MANAGE)) {
      throw lacksRole(account.get(), right == AccessRight.SEND ? right : AccessRight.MANAGE);
    }
    if (account.isEmpty()) {
      Optional<String> refusal = AnonymousRights.refusal(listener, exchange, right);
      if (refusal.isPresent()) {
        throw forbidden(refusal.get());
      }
    }
  }

  /**
   * Checks that a client can read the state of single messages, at least of its own submissions.
   */
  void checkStatus(HttpCall exchange) throws ApiException {
    if (Account.of(exchange.context())
        .filter(account -> has(account, AccessRight.SEND))
        .isEmpty()) {
      check(exchange, AccessRight.READ);
    }
  }

  /** Returns the error for a login without a role. */
  public static ApiException lacksRole(Account account, AccessRight right) {
    return forbidden(
        account.keyId().map(id -> "API key " + id + " of ").orElse("")
            + "account "
            + account.name()
            + " does not have the role "
            + right.name().toLowerCase(Locale.ROOT));
  }

  /** Returns the checks of whether the data of this node is current. */
  public ReplicaFreshness freshness() {
    return queue.freshness();
  }

  ChangeBarrier changes() {
    return queue.changes();
  }

  /**
   * Returns the counters of the zones with open deliveries. They cover only the messages that the
   * client may read.
   */
  public Map<String, DeliveryCounts> zones(HttpCall exchange) throws ApiException {
    if (readsAll(exchange)) {
      return queue.zones();
    }
    try (LongReads.Read read = beginRead(exchange)) {
      return browser(exchange, read).zones();
    }
  }

  /** Returns whether the client may know about the mail of all owners. */
  public boolean readsAll(HttpCall exchange) {
    return Account.of(exchange.context())
        .map(account -> has(account, AccessRight.READ))
        .orElseGet(() -> !accounts.getAsBoolean());
  }

  /** Returns the owners whose mail the client may read. */
  public OwnerFilter readable(HttpCall exchange) throws ApiException {
    return filter(exchange, AccessRight.READ);
  }

  /** Returns the checks of names. Their hints are only for clients that {@link #readsAll}. */
  public KnownNames names(LongReads.Read read) {
    return queue.names(read);
  }

  /** Returns estimates of waiting times for the messages that the client may read. */
  public WaitEstimates estimates(HttpCall exchange, LongReads.Read read) throws ApiException {
    return queue.estimates(filter(exchange, AccessRight.READ), read);
  }

  /**
   * Checks that a client may retry deliveries now. Receivers hold frequent attempts against the
   * source address, which other accounts share. So an account without the right {@code operate} can
   * shorten only the first intervals of the retry schedule freely.
   *
   * @param seq number of one delivery; 0 for all
   * @throws ApiException if a deferred delivery was attempted too often and too recently
   */
  public void checkRetry(HttpCall exchange, MessageId id, int seq, Instant now)
      throws ApiException {
    if (Account.of(exchange.context())
        .filter(account -> !has(account, AccessRight.OPERATE))
        .isEmpty()) {
      return;
    }
    long lastMillis = 0;
    try (LongReads.Read read = beginRead(exchange)) {
      QueueBrowser own = operable(exchange, read);
      int limit = seq > 0 ? 1 : QueueBrowser.PAGE_MAX;
      List<ListedDelivery> page = own.deliveries(id, Math.max(1, seq), limit);
      while (!page.isEmpty()) {
        for (ListedDelivery listed : page) {
          StoredDelivery row = listed.delivery();
          if (row.getState() == DeliveryState.DELIVERY_DEFERRED
              && row.getAttempts() > FREE_RETRIES) {
            lastMillis = Math.max(lastMillis, row.getLastMillis());
          }
        }
        page =
            seq > 0 || page.size() < limit
                ? List.of()
                : own.deliveries(id, page.getLast().seq() + 1, limit);
      }
    }
    Duration wait = Duration.between(now, Instant.ofEpochMilli(lastMillis).plus(RETRY_INTERVAL));
    if (wait.isPositive()) {
      throw new ApiException(
          HttpStatus.TOO_MANY_REQUESTS,
          "TooManyRetries",
          "after %d attempts, an account can retry a delivery only %d minutes after the last one; the retry schedule continues"
              .formatted(FREE_RETRIES + 1, RETRY_INTERVAL.toMinutes()),
          Optional.of(wait));
    }
  }

  /**
   * Returns the counters of a recipient domain.
   *
   * @throws ApiException if the client may not read messages of other owners
   */
  public DeliveryCounts domain(HttpCall exchange, String domain) throws ApiException {
    checkReadsAll(exchange);
    return queue.browser().domain(domain);
  }

  /**
   * Returns the counters of the recipient domains of a zone, as {@link QueueBrowser#domains} does.
   *
   * @throws ApiException if the client may not read messages of other owners
   */
  public Map<String, DeliveryCounts> domains(
      HttpCall exchange, String zone, String after, int limit) throws ApiException {
    checkReadsAll(exchange);
    return queue.browser().domains(zone, after, limit);
  }

  private void checkReadsAll(HttpCall exchange) throws ApiException {
    check(exchange, AccessRight.READ);
    Optional<Account> account = Account.of(exchange.context());
    if (account.isPresent() && !has(account.get(), AccessRight.READ)) {
      throw lacks(account.get(), AccessRight.READ);
    }
    if (account.isEmpty() && accounts.getAsBoolean()) {
      throw forbidden(
          "counters of recipient domains include messages of accounts; authenticate as an account"
              + " with the right read");
    }
  }

  /**
   * Returns statistics of the messages that the client may read.
   *
   * @throws IllegalArgumentException if the request is invalid
   */
  public GetStatisticsResponse statistics(
      HttpCall exchange, GetStatisticsRequest request, LongReads.Read read) throws ApiException {
    return queue.statistics(request, filter(exchange, AccessRight.READ), read);
  }

  /**
   * Checks that the client may read the content of a message that it can see. If the message is not
   * its own, the audit log records the read.
   *
   * @throws ApiException if the message is not the account's own, and the account lacks the right
   *     {@code operate}
   */
  public void beginContentRead(HttpCall exchange, OpenMessage message) throws ApiException {
    Optional<Account> nonOwner = nonOwner(exchange, message);
    if (nonOwner.isPresent()) {
      if (!has(nonOwner.get(), AccessRight.OPERATE)) {
        throw lacks(nonOwner.get(), AccessRight.OPERATE);
      }
      audit.add(
          nonOwner.get().name(),
          exchange.client().getHostAddress(),
          "read content",
          message.id().toString());
    } else if (!mayReadContent(exchange, message)) {
      throw lacksRole(Account.of(exchange.context()).orElseThrow(), AccessRight.MANAGE);
    }
  }

  /** Returns whether {@link #beginContentRead} would succeed. */
  public boolean mayReadContent(HttpCall exchange, OpenMessage message) {
    return Account.of(exchange.context())
        .map(account ->
            has(account, AccessRight.OPERATE)
                || (has(account, AccessRight.MANAGE) && nonOwner(exchange, message).isEmpty()))
        .orElse(true);
  }

  private static Optional<Account> nonOwner(HttpCall exchange, OpenMessage message) {
    return Account.of(exchange.context())
        .filter(account -> !OwnerFilter.of(account.id()).includes(message.envelope()));
  }

  /** Returns the encryption for all cursors that clients receive. */
  public CursorCipher cursors() {
    return cursors;
  }

  /** Returns a view of the queue with the messages that the client may read. */
  public QueueBrowser browser(HttpCall exchange) throws ApiException {
    return queue.browser(filter(exchange, AccessRight.READ));
  }

  /** Like {@link #browser(HttpCall)}, for calls that can read many rows. */
  public QueueBrowser browser(HttpCall exchange, LongReads.Read read) throws ApiException {
    return queue.browser(filter(exchange, AccessRight.READ), read);
  }

  /** Begins reads that wait for their turn if they are long. */
  public LongReads.Read beginRead(HttpCall exchange) {
    return longReads.begin(exchange.clientName());
  }

  /** Like {@link #history(HttpCall)}, for calls that can read many rows. */
  public MessageHistory history(HttpCall exchange, LongReads.Read read) throws ApiException {
    return queue.history(filter(exchange, AccessRight.READ), read);
  }

  /** Returns a view of the history with the messages that the client may read. */
  public MessageHistory history(HttpCall exchange) throws ApiException {
    return queue.history(filter(exchange, AccessRight.READ));
  }

  /**
   * Returns a view of the queue with the messages that the client may change. Waits until this node
   * has the current state of one of them. If this message is not the client's own, the audit log
   * records the request.
   *
   * @param id message that the client wants to change
   * @param action name of the change in the audit log
   * @throws ApiException if the client may read that message, but not change it
   * @throws QueueException if the shard of that message has no majority
   */
  public QueueBrowser operable(HttpCall exchange, MessageId id, String action)
      throws ApiException, QueueException {
    freshness().catchUpShardOf(id);
    Optional<Account> account = Account.of(exchange.context());
    if (account.isPresent()
        && has(account.get(), AccessRight.READ)
        && !has(account.get(), AccessRight.OPERATE)
        && !queue.browser(OwnerFilter.of(account.get().id())).exists(id)
        && queue.browser().exists(id)) {
      throw lacks(account.get(), AccessRight.OPERATE);
    }
    // Before the change, because a failed call can change a part.
    if (account.filter(known -> has(known, AccessRight.OPERATE)).isPresent()
        && queue
            .history()
            .message(id)
            .filter(message -> !OwnerFilter.of(account.get().id()).includes(message.envelope()))
            .isPresent()) {
      audit.add(account.get().name(), exchange.client().getHostAddress(), action, "message " + id);
    }
    return queue.browser(filter(exchange, AccessRight.OPERATE));
  }

  /** Returns a view with the messages that the client may change, for reads of many rows. */
  public QueueBrowser operable(HttpCall exchange, LongReads.Read read) throws ApiException {
    return queue.browser(filter(exchange, AccessRight.OPERATE), read);
  }

  /**
   * Returns whether there is a message, open or ended, that the client may change.
   *
   * @throws ApiException if the client may read that message, but not change it
   */
  public boolean canChange(HttpCall exchange, MessageId id, String action)
      throws ApiException, QueueException {
    var _ = operable(exchange, id, action);
    return queue.history(filter(exchange, AccessRight.OPERATE)).message(id).isPresent();
  }

  /**
   * Returns a view of the history with the messages that the client may change.
   *
   * @param id message that the client wants to change, if its id is valid
   * @throws ApiException if the client may read that message, but not change it
   */
  public MessageHistory changeable(HttpCall exchange, Optional<MessageId> id, String action)
      throws ApiException, QueueException {
    if (id.isPresent()) {
      var _ = operable(exchange, id.get(), action);
    }
    return queue.history(filter(exchange, AccessRight.OPERATE));
  }

  /** Returns the actions on deliveries that the client may change. */
  public MessageOperations operations(HttpCall exchange) throws ApiException {
    return queue.operations(filter(exchange, AccessRight.OPERATE));
  }

  private OwnerFilter filter(HttpCall exchange, AccessRight right) throws ApiException {
    if (right == AccessRight.READ) {
      checkStatus(exchange);
    } else {
      check(exchange, right);
    }
    return Account.of(exchange.context())
        .map(account -> has(account, right) ? OwnerFilter.ALL : ownMessages(account))
        .orElse(OwnerFilter.WITHOUT_OWNER);
  }

  private static OwnerFilter ownMessages(Account account) {
    return has(account, AccessRight.MANAGE)
        ? OwnerFilter.of(account.id())
        : OwnerFilter.of(account.id(), account.keyId().orElse(""));
  }

  private static boolean has(Account account, AccessRight right) {
    return account.rights().contains(right);
  }

  /**
   * Returns the error for a message that does not exist, or that the client may not see.
   *
   * @param id the id of the request, which can be invalid
   */
  public static ApiException notFound(String id) {
    return new ApiException(
        HttpStatus.NOT_FOUND,
        "NotFound",
        "message "
            + InputException.quoted(id)
            + " not found: the id is unknown, the timeline has expired, or the message belongs to"
            + " another account");
  }

  private static ApiException lacks(Account account, AccessRight right) {
    return forbidden(
        "account "
            + account.name()
            + " does not have the right "
            + right.name().toLowerCase(Locale.ROOT)
            + ", which messages of other owners require");
  }

  private static ApiException forbidden(String message) {
    return new ApiException(HttpStatus.FORBIDDEN, "Forbidden", message);
  }
}
