package io.mailraft.ingress.http.submission;

import io.mailraft.config.value.Cidr;
import io.mailraft.config.value.HostNames;
import io.mailraft.http.server.HttpCall;
import io.mailraft.ingress.submission.ClientInfo;
import io.mailraft.ingress.submission.SenderRights;
import io.mailraft.mail.InputException;
import io.mailraft.mail.InputException.Fault;
import io.mailraft.queue.model.MessageOwner;
import io.mailraft.runtime.flow.AccountIds;
import io.mailraft.security.account.Account;
import java.net.InetAddress;
import java.util.Optional;

/**
 * Client of an HTTP request.
 *
 * @param user id of the account, or else the user that a trusted client names, encoded as in {@link
 *     MessageOwner}; empty if none
 * @param origin address of the client, or the address that a trusted client names as the origin
 * @param trusted whether the client may set X-Sending-Zone
 * @param tls TLS version and cipher; empty without TLS
 * @param rights rights and limits of the account, or of clients without one
 */
public record ApiClient(
    String user, InetAddress origin, boolean trusted, String tls, SenderRights rights) {
  static final String PROTOCOL = "HTTP";
  private static final String USER = "X-Authenticated-User";
  private static final String ORIGIN = "X-Originating-IP";
  private static final int USER_CHARS_MAX = 256;

  /**
   * Reads the client of a request. X-Authenticated-User and X-Originating-IP count only if the
   * listener or the account is trusted. An authenticated account takes precedence over a user that
   * is only named. The result has no right to send; see {@link RequestPreconditions#sender}.
   *
   * @param trusted whether the listener trusts all of its clients
   * @throws InputException if the user name or address is invalid
   */
  public static ApiClient of(HttpCall exchange, boolean trusted) throws InputException {
    Optional<Account> account = Account.of(exchange.context());
    boolean trust = trusted || account.filter(Account::trustRouting).isPresent();
    Optional<String> user = exchange.header(USER).filter(given -> trust && account.isEmpty());
    Optional<String> origin = exchange.header(ORIGIN).filter(given -> trust);
    if (user.isPresent()) {
      check(user.get());
    }
    return new ApiClient(
        account.map(Account::id).orElseGet(() -> AccountIds.unverified(user.orElse(""))),
        origin.isPresent() ? address(origin.get()) : exchange.client(),
        trust,
        exchange.tls(),
        SenderRights.NONE);
  }

  ApiClient withRights(SenderRights given) {
    return new ApiClient(user, origin, trusted, tls, given);
  }

  private static void check(String user) throws InputException {
    boolean plain = user.chars().allMatch(c -> c >= ' ' && c <= '~');
    if (!plain || user.length() > USER_CHARS_MAX) {
      throw new InputException(
          Fault.INVALID_PARAMETER,
          USER + ": at most " + USER_CHARS_MAX + " visible ASCII characters");
    }
  }

  private static InetAddress address(String text) throws InputException {
    InputException invalid =
        new InputException(
            Fault.INVALID_PARAMETER,
            ORIGIN
                + ": "
                + InputException.quoted(text)
                + " is not an IP address such as 192.0.2.1");
    if (text.indexOf('/') >= 0) {
      throw invalid;
    }
    try {
      return Cidr.parse(text.strip()).network();
    } catch (IllegalArgumentException e) {
      invalid.initCause(e);
      throw invalid;
    }
  }

  /** Returns the client in the form that the submission uses. */
  public ClientInfo clientInfo() {
    return new ClientInfo(origin, "", addressLiteral(), PROTOCOL, user, tls, trusted, rights);
  }

  /** Returns the address literal for the Received field. HTTP has no HELO name. */
  private String addressLiteral() {
    String address = HostNames.addressText(origin);
    return "[" + (address.indexOf(':') >= 0 ? "IPv6:" : "") + address + "]";
  }

  /** Returns the user and the address, for the reason of an operator's action. */
  public String describe() {
    return (user.isEmpty() ? "" : AccountIds.userName(user) + " at ")
        + HostNames.addressText(origin);
  }
}
