package io.mailraft.policy.hook;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import io.mailraft.plugin.LoginResult;
import io.mailraft.policy.http.HookClient;
import io.mailraft.security.account.Credentials;
import io.mailraft.security.account.Credentials.Password;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.util.List;

/**
 * Application with the interface of ZoneMTA's plugin http-auth. It gets a GET request with the
 * parameter {@code transport}, and a password or token in the Authorization header. 2xx accepts the
 * credentials, 401 and 403 reject them. Any other answer is a failure of the hook, which does not
 * count as a failed login.
 */
final class ZoneMtaLogin implements AutoCloseable {
  private static final int UNAUTHORIZED = 401;
  private static final int FORBIDDEN = 403;

  /** Response header with the account name of a token. */
  private static final String USER_HEADER = "X-Authenticated-User";

  /** Response headers with the limits of the login. */
  private static final String DOMAINS_HEADER = "X-Allowed-Domains";

  private static final String ZONES_HEADER = "X-Allowed-Zones";

  private static final CharMatcher PRINTABLE = CharMatcher.inRange(' ', '~');

  private final HookClient client;

  ZoneMtaLogin(HookClient client) {
    this.client = client;
  }

  /**
   * Checks credentials.
   *
   * @param transport {@code SMTP} or {@code HTTP}
   * @throws IOException if the application is unavailable, or its answer is invalid
   */
  LoginResult authenticate(Credentials credentials, String transport) throws IOException {
    String authorization = credentials.header();
    if (!PRINTABLE.matchesAllOf(authorization)) {
      // No token has such characters (RFC 6750). The error of the HTTP client would quote it.
      return LoginResult.REFUSED;
    }
    String separator = client.url().getRawQuery() == null ? "?" : "&";
    HookClient.Answer answer =
        client.call(
            HttpRequest.newBuilder(URI.create(client.url() + separator + "transport=" + transport))
                .header("Authorization", authorization));
    if (answer.status() == UNAUTHORIZED || answer.status() == FORBIDDEN) {
      return LoginResult.REFUSED;
    }
    if (!answer.isSuccess()) {
      throw new IOException("status " + answer.status() + "; expected 2xx, 401 or 403");
    }
    return new LoginResult.Accepted(
        account(credentials, answer), list(answer, DOMAINS_HEADER), list(answer, ZONES_HEADER));
  }

  private static String account(Credentials credentials, HookClient.Answer answer)
      throws IOException {
    if (credentials instanceof Password given) {
      return given.name();
    }
    return answer
        .headers()
        .firstValue(USER_HEADER)
        .filter(Credentials::isName)
        .orElseThrow(() ->
            new IOException(
                "token accepted without an account name; expected the header " + USER_HEADER));
  }

  /**
   * Returns the items of a header with commas. An empty header has one item, which allows nothing.
   */
  private static List<String> list(HookClient.Answer answer, String header) {
    return answer.headers().allValues(header).stream()
        .flatMap(Splitter.on(',').trimResults()::splitToStream)
        .toList();
  }

  @Override
  public void close() {
    client.close();
  }
}
