package io.mailraft.admin.call;

import io.grpc.Context;
import io.mailraft.api.admin.Role;
import io.mailraft.security.account.Account;
import java.net.InetAddress;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;

/**
 * Client that calls a method of the admin API.
 *
 * @param name account; for callers on the admin port, the unauthenticated name that the client
 *     sends, or {@value #OPERATOR}
 * @param roles its roles, with those that they include
 * @param address address of the client
 * @param adminPort whether the call came by the admin port, where the token of the node gives all
 *     roles
 */
public record Caller(String name, Set<Role> roles, InetAddress address, boolean adminPort) {
  /** Name of callers on the admin port that send none. */
  static final String OPERATOR = "operator";

  public static final Context.Key<Caller> KEY = Context.key("caller");

  private static final Set<Role> ALL =
      EnumSet.of(Role.SEND, Role.MANAGE, Role.READ, Role.OPERATE, Role.ADMIN);

  public Caller {
    roles = Set.copyOf(roles);
  }

  /**
   * Returns the caller of the method that this thread runs. Other threads that a method starts must
   * get it as a parameter.
   *
   * @throws IllegalStateException if this thread runs no method of the admin API
   */
  public static Caller current() {
    return Optional.ofNullable(KEY.get())
        .orElseThrow(() -> new IllegalStateException("no call of the admin API on this thread"));
  }

  /** Returns a caller that has the token of the node. */
  public static Caller onAdminPort(String name, InetAddress address) {
    return new Caller(name.isBlank() ? OPERATOR : name, ALL, address, true);
  }

  /** Returns the caller for an authenticated account. */
  public static Caller of(Account account, InetAddress address) {
    EnumSet<Role> roles = EnumSet.noneOf(Role.class);
    account.rights().stream()
        .flatMap(right -> right.withIncluded().stream())
        .forEach(right -> roles.add(Role.valueOf(right.name())));
    return new Caller(account.name(), roles, address, false);
  }

  /** Returns whether the caller may see credentials in the settings, such as paths of URLs. */
  public boolean seesCredentials() {
    return mayCall(Role.ADMIN);
  }

  /** Returns whether the caller can use methods for a role. Those for SEND are open to everyone. */
  public boolean mayCall(Role needed) {
    return needed == Role.SEND || roles.contains(needed);
  }
}
