package io.mailraft.security.auth;

import com.google.common.base.Splitter;
import io.mailraft.config.hook.HookConfig;
import io.mailraft.security.account.Account;
import io.mailraft.security.account.AccountLimits;
import io.mailraft.security.account.Credentials;
import io.mailraft.security.account.Credentials.Password;
import io.mailraft.security.account.Credentials.Token;
import io.mailraft.security.secrets.StoredSecrets;
import java.net.URI;
import java.net.http.HttpRequest;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Client of the authentication hook ({@code access.auth}). Sends a GET request with the parameter
 * {@code transport} and the credentials in the Authorization header. 2xx accepts the credentials,
 * 401 and 403 reject them. After any other answer, the client gets a temporary error, and no failed
 * login is counted.
 */
public final class AuthHook implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(AuthHook.class);

  private static final int UNAUTHORIZED = 401;
  private static final int FORBIDDEN = 403;

  /** Response header with the account name of a token. */
  private static final String USER_HEADER = "X-Authenticated-User";

  /** Response headers with the limits of the login. */
  private static final String DOMAINS_HEADER = "X-Allowed-Domains";

  private static final String ZONES_HEADER = "X-Allowed-Zones";

  private final String name;
  private final HookClient client;

  /**
   * @param name key of the settings, for log lines
   */
  public AuthHook(String name, HookConfig config, StoredSecrets secrets) {
    this.name = name;
    this.client = new HookClient(name, config, secrets);
  }

  /** Checks credentials. The future never fails. */
  public CompletableFuture<AuthResult> authenticate(Credentials credentials, Transport transport) {
    URI url = client.url();
    char separator = url.getRawQuery() == null ? '?' : '&';
    HttpRequest request =
        HttpRequest.newBuilder(
                URI.create(url + String.valueOf(separator) + "transport=" + transport))
            .header("Authorization", credentials.header())
            .build();
    return client
        .call(request)
        .handle(
            (response, failure) -> {
              if (failure != null) {
                LOG.warn("{} call failed, logins get 454 or 503: {}", name, failure.toString());
                return new AuthResult.Unavailable();
              }
              return result(credentials, response);
            });
  }

  private AuthResult result(Credentials credentials, HookClient.Answer response) {
    int status = response.status();
    if (status == UNAUTHORIZED || status == FORBIDDEN) {
      return new AuthResult.Denied();
    }
    if (!response.isSuccess()) {
      LOG.warn(
          "{} returned an unexpected status, logins get 454 or 503; expected 2xx, 401 or 403"
              + " status={}",
          name,
          status);
      return new AuthResult.Unavailable();
    }
    String account =
        switch (credentials) {
          case Password given -> given.name();
          case Token _ ->
              response.headers().firstValue(USER_HEADER).filter(Credentials::isName).orElse("");
        };
    if (account.isEmpty()) {
      LOG.warn(
          "{} accepted a token without an account name, logins get 454 or 503; expected the response"
              + " header {}",
          name,
          USER_HEADER);
      return new AuthResult.Unavailable();
    }
    try {
      AccountLimits limits =
          AccountLimits.ofHook(list(response, DOMAINS_HEADER), list(response, ZONES_HEADER));
      return new AuthResult.Accepted(Account.ofHook(account, limits));
    } catch (IllegalArgumentException e) {
      LOG.warn("{} returned invalid limits, logins get 454 or 503: {}", name, e.getMessage());
      return new AuthResult.Unavailable();
    }
  }

  /**
   * Returns the items of a header with commas. An empty header has one item, which allows nothing.
   */
  private static List<String> list(HookClient.Answer response, String header) {
    return response.headers().allValues(header).stream()
        .flatMap(Splitter.on(',').trimResults()::splitToStream)
        .toList();
  }

  @Override
  public void close() {
    client.close();
  }
}
