package io.mailraft.security.account;

import com.linecorp.armeria.server.ServiceRequestContext;
import io.mailraft.config.node.AccessRight;
import io.mailraft.runtime.flow.AccountIds;
import io.netty.util.AttributeKey;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * Authenticated account of a client.
 *
 * @param id {@linkplain AccountIds id} under which its mail and its data are stored
 * @param name name as the client sent it
 * @param trustRouting whether the X-Sending-Zone header of its messages is used to choose their
 *     zone
 * @param rights its rights; without {@code READ} and {@code OPERATE}, only to its own messages
 * @param limits limits on its use
 * @param credential identifies the password or API key of the login, and changes with the password;
 *     for a login by a hook, it identifies the state of the account with this name, and is empty if
 *     there is none
 */
public record Account(
    String id,
    String name,
    boolean trustRouting,
    Set<AccessRight> rights,
    AccountLimits limits,
    String credential) {
  private static final AttributeKey<Account> KEY = AttributeKey.valueOf(Account.class, "ACCOUNT");

  private static final AttributeKey<BooleanSupplier> CURRENT =
      AttributeKey.valueOf(Account.class, "CURRENT");

  public Account {
    rights = Set.copyOf(rights);
  }

  /** Creates an account that is managed outside of the cluster, so that its id is its name. */
  public Account(
      String name,
      boolean trustRouting,
      Set<AccessRight> rights,
      AccountLimits limits,
      String credential) {
    this(name, name, trustRouting, rights, limits, credential);
  }

  /** Creates an account that can send, and read and change only its own messages. */
  public Account(String name, boolean trustRouting) {
    this(name, trustRouting, AccessRight.MANAGE.withIncluded(), AccountLimits.NONE, "");
  }

  /** Returns the account of a login that a hook has accepted, with the limits that it returned. */
  public static Account ofHook(String name, AccountLimits limits) {
    return new Account(name, false, AccessRight.MANAGE.withIncluded(), limits, "");
  }

  /** Returns whether the account has a right. */
  public boolean has(AccessRight right) {
    return rights.contains(right);
  }

  /** Returns whether the account has a right to the mail of other accounts. */
  public boolean isOperator() {
    return has(AccessRight.READ) || has(AccessRight.OPERATE);
  }

  /** Returns the id of the API key of the login; empty after another kind of login. */
  public Optional<String> keyId() {
    return ClusterAccount.keyId(credential);
  }

  /** Returns the account of an HTTP request; empty if the listener requires no authentication. */
  public static Optional<Account> of(ServiceRequestContext context) {
    return Optional.ofNullable(context.attr(KEY));
  }

  /**
   * Attaches the account to its HTTP request.
   *
   * @param current returns whether the login is still valid, for requests that take long
   */
  public void attachTo(ServiceRequestContext context, BooleanSupplier current) {
    context.setAttr(KEY, this);
    context.setAttr(CURRENT, current);
  }

  /** Returns whether the login of an HTTP request is still valid; true without an account. */
  public static boolean isCurrent(ServiceRequestContext context) {
    BooleanSupplier current = context.attr(CURRENT);
    return current == null || current.getAsBoolean();
  }
}
