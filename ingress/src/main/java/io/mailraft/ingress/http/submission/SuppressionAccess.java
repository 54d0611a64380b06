package io.mailraft.ingress.http.submission;

import com.linecorp.armeria.common.HttpStatus;
import io.mailraft.api.admin.Suppression;
import io.mailraft.api.suppression.SuppressionCsvWriter;
import io.mailraft.config.node.AccessRight;
import io.mailraft.http.server.ApiException;
import io.mailraft.http.server.HttpCall;
import io.mailraft.mail.InputException;
import io.mailraft.policy.suppression.SuppressionAccounts;
import io.mailraft.policy.suppression.SuppressionList;
import io.mailraft.policy.suppression.UnknownAccounts;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.SuppressionEntry;
import io.mailraft.runtime.flow.AccountIds;
import io.mailraft.security.account.Account;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Access of HTTP clients to the suppression list. An account can read and change its own entries,
 * and with the right {@code operate} all entries. A client without an account can access the
 * entries for all mail, unless a users file or a hook provides accounts. So the first account of
 * the cluster does not lock it out.
 */
public final class SuppressionAccess {
  private final SuppressionList list;
  private final SuppressionAccounts names;
  private final CursorCipher cursors;
  private final BooleanSupplier external;
  private final BooleanSupplier accounts;

  /**
   * @param external returns whether a users file is set, or a hook checks logins
   * @param accounts returns whether there are accounts, also in the cluster
   */
  public SuppressionAccess(
      SuppressionList list,
      SuppressionAccounts names,
      CursorCipher cursors,
      BooleanSupplier external,
      BooleanSupplier accounts) {
    this.external = external;
    this.list = list;
    this.names = names;
    this.cursors = cursors;
    this.accounts = accounts;
  }

  /** Returns the list. Callers must restrict accounts with the other methods. */
  public SuppressionList list() {
    return list;
  }

  /** Returns an entry with the name of its account. */
  public Suppression shown(SuppressionEntry entry) {
    return names.shown(entry);
  }

  /** Returns the id of an account that an entry of a file names. */
  public String id(HttpCall exchange, String name) {
    // The own name stands for the account of the login, also if that was replaced during the call.
    return Account.of(exchange.context())
        .filter(own -> own.name().equals(name))
        .map(Account::id)
        .orElseGet(() -> names.id(name));
  }

  private SuppressionList.Author author(HttpCall exchange) {
    return Account.of(exchange.context())
        .map(own -> names.author(own.id()))
        .orElse(SuppressionList.Author.CLIENT);
  }

  /** Rejects a request whose entry the client must keep. */
  public static void refuseProtected(SuppressionList.Changed changed, String address)
      throws ApiException {
    if (changed.problems().containsValue(SuppressionList.PROTECTED)) {
      throw new ApiException(
          HttpStatus.FORBIDDEN,
          "Forbidden",
          InputException.quoted(address) + " " + SuppressionList.PROTECTED);
    }
  }

  /** Adds entries that the client may write. Their accounts are ids. */
  public SuppressionList.Changed add(HttpCall exchange, List<Suppression> entries)
      throws QueueException {
    audit("add suppressions", entries);
    return list.add(entries, author(exchange));
  }

  /** See {@link SuppressionList#importLines}. */
  public SuppressionList.Changed importLines(HttpCall exchange, List<Suppression> entries)
      throws QueueException {
    audit("add suppressions", entries);
    return list.importLines(entries, author(exchange));
  }

  /** See {@link SuppressionList#undoImport}. */
  public SuppressionList.Changed undoImport(HttpCall exchange, List<Suppression> entries)
      throws QueueException {
    audit("remove suppressions", entries);
    return list.undoImport(entries, author(exchange));
  }

  /** Returns a check of accounts, for a client that may access their entries. */
  public UnknownAccounts unknownAccounts(boolean adds) {
    return names.unknown(list, adds);
  }

  /** Removes entries that the client may write. */
  public SuppressionList.Changed remove(HttpCall exchange, List<Suppression> entries)
      throws QueueException {
    audit("remove suppressions", entries);
    return list.remove(entries, author(exchange));
  }

  /** Like {@link #remove}, but keeps an entry that has got another reason meanwhile. */
  public SuppressionList.Changed removeWithReason(HttpCall exchange, List<Suppression> entries)
      throws QueueException {
    audit("remove suppressions", entries);
    return list.removeWithReason(entries, author(exchange));
  }

  private static void audit(String action, List<Suppression> entries) {
    if (!entries.isEmpty()) {
      CallAudit.name(action, entries.getFirst().getAddress(), entries.size());
    }
  }

  /** Returns the encryption of cursors. */
  public CursorCipher cursors() {
    return cursors;
  }

  /**
   * Returns the id of the account whose entries a client reads; empty for all entries.
   *
   * @param requested account of the request; {@code *} for entries that apply to all mail
   * @throws ApiException if the client may not read these entries
   */
  public Optional<String> readable(HttpCall exchange, Optional<String> requested)
      throws ApiException {
    return requested.isEmpty() && isOperator(exchange)
        ? Optional.empty()
        : Optional.of(writable(exchange, requested));
  }

  /**
   * Returns the id of the account of an entry that a client changes; by default its own, and {@link
   * SuppressionList#ALL_ACCOUNTS} without an account.
   *
   * @param requested account of the request; {@code *} for an entry that applies to all mail
   * @throws ApiException if the client may not change this entry
   */
  public String writable(HttpCall exchange, Optional<String> requested) throws ApiException {
    String own =
        Account.of(exchange.context()).map(Account::id).orElse(SuppressionList.ALL_ACCOUNTS);
    String account =
        requested
            .map(name ->
                name.equals(SuppressionCsvWriter.ALL_ACCOUNTS)
                    ? SuppressionList.ALL_ACCOUNTS
                    : id(exchange, name))
            .orElse(own);
    if (!isWritable(exchange, account)) {
      throw new ApiException(
          HttpStatus.FORBIDDEN,
          "Forbidden",
          Account.of(exchange.context()).isEmpty()
              ? "the suppression list concerns the mail of accounts; authenticate as one"
              : "account "
                  + AccountIds.name(own)
                  + " does not have the right operate, which entries for other accounts or for all"
                  + " mail require");
    }
    return account;
  }

  /**
   * Returns the client for the source of an entry.
   *
   * @param trusted whether the listener trusts all of its clients
   */
  public static String source(HttpCall exchange, boolean trusted) throws InputException {
    String source = "API client " + ApiClient.of(exchange, trusted).describe();
    return source.substring(0, Math.min(source.length(), SuppressionList.TEXT_CHARS_MAX));
  }

  /** Returns whether a client may change the entries of the account with an id. */
  public boolean isWritable(HttpCall exchange, String account) {
    return isOperator(exchange)
        || Account.of(exchange.context())
            .map(own -> own.id().equals(account))
            .orElse(!external.getAsBoolean() && account.equals(SuppressionList.ALL_ACCOUNTS));
  }

  private boolean isOperator(HttpCall exchange) {
    return Account.of(exchange.context())
        .map(account -> account.rights().contains(AccessRight.OPERATE))
        .orElse(!accounts.getAsBoolean());
  }
}
