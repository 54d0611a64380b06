package io.mailraft.plugin;

import java.util.List;

/** Result of an {@link AuthenticationHook}. */
public sealed interface LoginResult {

  /** The plugin does not know the user. The next plugin is called. */
  LoginResult UNKNOWN = new Unknown();

  /** The password is wrong, or the user may not send. */
  LoginResult REFUSED = new Refused();

  /**
   * Accepts the login under the name of an account, which owns the messages. If the cluster has an
   * account with this name, its limits apply.
   */
  static Accepted accept(String account) {
    return new Accepted(account, List.of(), List.of());
  }

  /** See {@link #UNKNOWN}. */
  record Unknown() implements LoginResult {}

  /** See {@link #REFUSED}. */
  record Refused() implements LoginResult {}

  /**
   * See {@link #accept}.
   *
   * @param account name of the account
   * @param domains sender domains; empty for those of the account with this name
   * @param zones zones; empty for those of the account with this name
   */
  record Accepted(String account, List<String> domains, List<String> zones) implements LoginResult {
    public Accepted {
      domains = List.copyOf(domains);
      zones = List.copyOf(zones);
    }

    /**
     * Returns a login that can use only these sender domains, as if it owned them.
     *
     * @param allowed patterns like {@code example.com} and {@code *.example.com}; at least one
     */
    public Accepted withDomains(List<String> allowed) {
      return new Accepted(account, nonEmpty(allowed, "domains"), zones);
    }

    /**
     * Returns a login whose messages can use only these zones.
     *
     * @param allowed at least one
     */
    public Accepted withZones(List<String> allowed) {
      return new Accepted(account, domains, nonEmpty(allowed, "zones"));
    }

    /** An empty list would remove the limit, which is the opposite of what its author expects. */
    private static List<String> nonEmpty(List<String> allowed, String name) {
      if (allowed.isEmpty()) {
        throw new IllegalArgumentException(
            "the list of " + name + " is empty; refuse the login instead");
      }
      return allowed;
    }
  }
}
