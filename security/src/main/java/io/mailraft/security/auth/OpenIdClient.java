package io.mailraft.security.auth;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.proc.BadJOSEException;
import com.nimbusds.oauth2.sdk.AuthorizationCode;
import com.nimbusds.oauth2.sdk.AuthorizationCodeGrant;
import com.nimbusds.oauth2.sdk.ParseException;
import com.nimbusds.oauth2.sdk.ResponseType;
import com.nimbusds.oauth2.sdk.Scope;
import com.nimbusds.oauth2.sdk.TokenRequest;
import com.nimbusds.oauth2.sdk.TokenResponse;
import com.nimbusds.oauth2.sdk.auth.ClientSecretBasic;
import com.nimbusds.oauth2.sdk.auth.Secret;
import com.nimbusds.oauth2.sdk.http.HTTPRequest;
import com.nimbusds.oauth2.sdk.http.HTTPResponse;
import com.nimbusds.oauth2.sdk.id.ClientID;
import com.nimbusds.oauth2.sdk.id.State;
import com.nimbusds.oauth2.sdk.pkce.CodeChallengeMethod;
import com.nimbusds.oauth2.sdk.pkce.CodeVerifier;
import com.nimbusds.openid.connect.sdk.AuthenticationRequest;
import com.nimbusds.openid.connect.sdk.Nonce;
import com.nimbusds.openid.connect.sdk.OIDCTokenResponse;
import com.nimbusds.openid.connect.sdk.OIDCTokenResponseParser;
import com.nimbusds.openid.connect.sdk.UserInfoRequest;
import com.nimbusds.openid.connect.sdk.UserInfoResponse;
import com.nimbusds.openid.connect.sdk.claims.ClaimsSet;
import com.nimbusds.openid.connect.sdk.claims.IDTokenClaimsSet;
import com.nimbusds.openid.connect.sdk.claims.UserInfo;
import com.nimbusds.openid.connect.sdk.op.OIDCProviderMetadata;
import com.nimbusds.openid.connect.sdk.token.OIDCTokens;
import com.nimbusds.openid.connect.sdk.validators.IDTokenValidator;
import io.mailraft.config.document.ConsoleSettings;
import io.mailraft.config.document.ConsoleSettings.OpenIdConnect;
import io.mailraft.queue.shard.row.StoredTexts;
import io.mailraft.runtime.health.Findings;
import io.mailraft.runtime.health.Problem;
import io.mailraft.runtime.health.Problem.Kind;
import io.mailraft.runtime.health.Problem.Severity;
import io.mailraft.runtime.limit.ClientNetwork;
import io.mailraft.runtime.shell.ShellCommand;
import io.mailraft.runtime.text.TextForm;
import io.mailraft.runtime.tls.HttpClients;
import io.mailraft.security.secrets.SecretStore;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Client of a provider for OpenID Connect Core 1.0: the authorization code flow with PKCE (RFC
 * 7636). The browser keeps the state of a sign-in, so any node can finish it. Thread-safe; calls
 * wait for the provider.
 */
public final class OpenIdClient {
  /** Path to which the provider returns the browser. */
  public static final String CALLBACK = "/console/oidc/callback";

  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final long RESPONSE_BYTES_MAX = 256 << 10;
  private static final Duration METADATA_KEPT = Duration.ofMinutes(5);

  /** Anybody can begin a sign-in, so the requests to the provider are limited (I13). */
  private static final int REQUESTS_MAX = 8;

  /** Part of these requests for clients with a recent failure. */
  private static final int AFTER_FAILURE_MAX = 2;

  private static final Duration FAILURE_KEPT = Duration.ofMinutes(10);
  private static final int FAILED_CLIENTS_MAX = 10_000;

  /** Each part of a sign-in is 32 random bytes in base64url. */
  private static final TextForm RANDOM = TextForm.of("A-Za-z0-9_-", 43, 43);

  private static final TextForm ERROR_CODE = TextForm.of("a-z_", 1, 40);
  private static final int NAME_CHARS_MAX = 128;

  /** Errors after a wrong client secret (RFC 6749 5.2). Keycloak sends the second one. */
  private static final Set<String> CLIENT_ERRORS = Set.of("invalid_client", "unauthorized_client");

  private final HttpClients clients;
  private final SecretStore secrets;
  private final Semaphore requests = new Semaphore(REQUESTS_MAX);
  private final Cache<URI, OIDCProviderMetadata> metadata =
      Caffeine.newBuilder().maximumSize(1).expireAfterWrite(METADATA_KEPT).build();
  private final Semaphore afterFailure = new Semaphore(AFTER_FAILURE_MAX);
  private final Cache<String, Boolean> failedNetworks =
      Caffeine.newBuilder().maximumSize(FAILED_CLIENTS_MAX).expireAfterWrite(FAILURE_KEPT).build();

  /** The credentials of the last token request, if the provider has refused them. */
  private volatile Optional<Credentials> refused = Optional.empty();

  private record Credentials(OpenIdConnect settings, long secretRevision) {}

  /** Failure of a sign-in for which its client is not responsible. */
  private static final class BusyException extends IOException {
    private static final long serialVersionUID = 1;

    BusyException() {
      super("too many sign-ins are in progress");
    }
  }

  public OpenIdClient(HttpClients clients, SecretStore secrets) {
    this.clients = clients;
    this.secrets = secrets;
  }

  /**
   * Sign-in that has begun.
   *
   * @param location page of the provider
   * @param secret text that only the browser of this user may know
   */
  public record Begun(URI location, String secret) {
    @Override
    public String toString() {
      return "a sign-in";
    }
  }

  /**
   * User whom the provider has authenticated.
   *
   * @param subject identifier at the provider, which the user cannot change
   */
  public record User(String subject, String name, List<String> groups) {}

  /**
   * Begins a sign-in.
   *
   * @throws IOException if the provider does not answer as it must
   */
  public Begun begin(OpenIdConnect settings) throws IOException {
    State state = new State();
    Nonce nonce = new Nonce();
    CodeVerifier verifier = new CodeVerifier();
    try {
      OIDCProviderMetadata provider = provider(settings);
      Scope scope = new Scope("openid");
      settings.scopes().orElseGet(() -> usualScopes(provider)).forEach(scope::add);
      URI location =
          new AuthenticationRequest.Builder(
                  ResponseType.CODE, scope, new ClientID(settings.clientId()), callback(settings))
              .endpointURI(secure(provider.getAuthorizationEndpointURI()))
              .state(state)
              .nonce(nonce)
              .codeChallenge(verifier, CodeChallengeMethod.S256)
              .build()
              .toURI();
      return new Begun(
          location, String.join(".", state.getValue(), nonce.getValue(), verifier.getValue()));
    } catch (RuntimeException e) {
      throw unusable(e);
    }
  }

  /**
   * The scope {@code groups} is no standard. Some providers send groups only for this scope, but
   * Keycloak and Entra ID refuse it, and Authentik sends groups for {@code profile}.
   */
  private static List<String> usualScopes(OIDCProviderMetadata provider) {
    Scope supported = provider.getScopes();
    return List.of(
        "email", supported == null || supported.contains("groups") ? "groups" : "profile");
  }

  /** The library throws unchecked exceptions for many invalid answers. */
  private static IOException unusable(RuntimeException cause) {
    return new IOException("cannot use the answer of the provider: " + cause, cause);
  }

  private static URI callback(OpenIdConnect settings) {
    return URI.create(settings.url() + CALLBACK);
  }

  /**
   * Finishes a sign-in.
   *
   * @param secret {@link Begun#secret} from the browser
   * @param state parameter of the callback, like {@code code}
   * @return empty if this browser has not begun this sign-in
   * @throws IOException if the provider refuses the code, or its answer is invalid
   */
  public Optional<User> finish(
      OpenIdConnect settings, String secret, String state, String code, InetAddress client)
      throws IOException {
    List<String> parts = Splitter.on('.').limit(4).splitToList(secret);
    if (parts.size() != 3
        || !parts.stream().allMatch(RANDOM::matches)
        || !MessageDigest.isEqual(parts.get(0).getBytes(UTF_8), state.getBytes(UTF_8))
        || code.isBlank()) {
      return Optional.empty();
    }
    // Only the provider can tell whether a code is invented.
    String network = ClientNetwork.of(client);
    boolean hasFailed = failedNetworks.getIfPresent(network) != null;
    if (hasFailed && !afterFailure.tryAcquire()) {
      throw new BusyException();
    }
    try {
      return Optional.of(
          authenticate(settings, code, new Nonce(parts.get(1)), new CodeVerifier(parts.get(2))));
    } catch (IOException e) {
      if (!(e instanceof BusyException)) {
        failedNetworks.put(network, true);
      }
      throw e;
    } finally {
      if (hasFailed) {
        afterFailure.release();
      }
    }
  }

  private User authenticate(OpenIdConnect settings, String code, Nonce nonce, CodeVerifier verifier)
      throws IOException {
    try {
      OIDCProviderMetadata provider = provider(settings);
      OIDCTokens tokens = tokens(settings, provider, code, verifier);
      // A token must have a signature with a public key of the provider.
      if (!(tokens.getIDToken().getHeader().getAlgorithm() instanceof JWSAlgorithm algorithm)
          || !JWSAlgorithm.Family.SIGNATURE.contains(algorithm)) {
        throw new IOException(
            "the ID token is not signed with a public key; choose a signing key at the provider, and no encryption");
      }
      IDTokenClaimsSet claims =
          new IDTokenValidator(
                  provider.getIssuer(),
                  new ClientID(settings.clientId()),
                  algorithm,
                  JWKSet.parse(get(provider.getJWKSetURI())))
              .validate(tokens.getIDToken(), nonce);
      // The validator ignores this claim (Core 3.1.3.7).
      Object party = claims.getClaim("azp");
      if (party != null && !party.equals(settings.clientId())) {
        throw new IOException("the ID token was issued to another client");
      }
      return user(settings, provider, tokens, claims);
    } catch (ParseException | java.text.ParseException | BadJOSEException | JOSEException e) {
      throw new IOException("invalid answer of the provider: " + e.getMessage(), e);
    } catch (RuntimeException e) {
      throw unusable(e);
    }
  }

  private OIDCTokens tokens(
      OpenIdConnect settings, OIDCProviderMetadata provider, String code, CodeVerifier verifier)
      throws IOException, ParseException {
    Credentials used = credentials(settings);
    byte[] secret =
        secrets
            .get(settings.secret())
            .orElseThrow(() -> new IOException("the secret " + settings.secret() + " is missing"));
    TokenRequest request =
        new TokenRequest.Builder(
                secure(provider.getTokenEndpointURI()),
                new ClientSecretBasic(
                    new ClientID(settings.clientId()), new Secret(new String(secret, UTF_8))),
                new AuthorizationCodeGrant(
                    new AuthorizationCode(code), callback(settings), verifier))
            .build();
    TokenResponse response = OIDCTokenResponseParser.parse(send(request.toHTTPRequest()));
    // Any client can cause other errors, with an invented code.
    boolean isRefused =
        !response.indicatesSuccess()
            && CLIENT_ERRORS.contains(
                String.valueOf(response.toErrorResponse().getErrorObject().getCode()));
    refused = Optional.of(used).filter(_ -> isRefused);
    if (response instanceof OIDCTokenResponse success
        && success.getOIDCTokens().getIDToken() != null) {
      return success.getOIDCTokens();
    }
    String error =
        response.indicatesSuccess()
            ? ""
            : String.valueOf(response.toErrorResponse().getErrorObject().getCode());
    throw new IOException(
        "the provider has sent no ID token" + (ERROR_CODE.matches(error) ? ": " + error : ""));
  }

  private Credentials credentials(OpenIdConnect settings) {
    return new Credentials(settings, secrets.revision(settings.secret()));
  }

  /** Adds a problem if the provider has refused the client secret that is still in use. */
  public void check(OpenIdConnect settings, Findings findings) {
    if (refused.filter(last -> last.equals(credentials(settings))).isPresent()) {
      String text = "Single sign-on fails, because the provider refuses the client secret";
      findings.add(
          Problem.ofNode(Kind.CREDENTIAL, Severity.WARNING, text)
              .withCause(settings.issuer() + " has answered invalid_client or unauthorized_client")
              .withRemedy(
                  "create a new secret at the provider, and run "
                      + ShellCommand.inQuotes("mailraft secret set %s", settings.secret())));
    }
  }

  /** Many providers send the claims of scopes only from their UserInfo endpoint (Core 5.4). */
  private User user(
      OpenIdConnect settings,
      OIDCProviderMetadata provider,
      OIDCTokens tokens,
      IDTokenClaimsSet idToken)
      throws IOException, ParseException {
    ClaimsSet claims = new ClaimsSet();
    boolean isComplete =
        idToken.getClaim(settings.nameClaim()) != null
            && idToken.getClaim(settings.groupsClaim()) != null;
    if (!isComplete && provider.getUserInfoEndpointURI() != null) {
      UserInfoResponse response =
          UserInfoResponse.parse(
              send(
                  new UserInfoRequest(
                          secure(provider.getUserInfoEndpointURI()), tokens.getAccessToken())
                      .toHTTPRequest()));
      UserInfo info =
          response.indicatesSuccess() ? response.toSuccessResponse().getUserInfo() : null;
      if (info == null || !info.getSubject().equals(idToken.getSubject())) {
        throw new IOException("the UserInfo endpoint has sent no claims of this user");
      }
      claims.putAll(info);
    }
    claims.putAll(idToken);
    String subject = idToken.getSubject().getValue();
    // Some providers send this claim as a string.
    boolean isUnverified =
        settings.nameClaim().equals("email")
            && String.valueOf(claims.getClaim("email_verified")).equalsIgnoreCase("false");
    String name =
        claims.getClaim(settings.nameClaim()) instanceof String text
                && !text.isBlank()
                && !isUnverified
            ? text
            : subject;
    Object groups = claims.getClaim(settings.groupsClaim());
    // Core 5.6.2. Entra ID sends only such a reference for a user in more than 200 groups.
    if (groups == null
        && claims.getClaim("_claim_names") instanceof Map<?, ?> elsewhere
        && elsewhere.containsKey(settings.groupsClaim())) {
      throw new IOException(
          "the provider has left out the claim "
              + settings.groupsClaim()
              + ", because the user has too many groups; let it send only the groups that are assigned to the application");
    }
    return new User(
        subject,
        StoredTexts.shortened(
            CharMatcher.javaIsoControl().or(CharMatcher.is(':')).replaceFrom(name, '_'),
            NAME_CHARS_MAX),
        (groups instanceof List<?> list ? list.stream() : Stream.ofNullable(groups))
            .map(String::valueOf)
            .toList());
  }

  /** Returns the discovery document (OpenID Connect Discovery 1.0, section 4). */
  private OIDCProviderMetadata provider(OpenIdConnect settings) throws IOException {
    OIDCProviderMetadata known = metadata.getIfPresent(settings.issuer());
    if (known != null) {
      return known;
    }
    String issuer = settings.issuer().toString();
    try {
      OIDCProviderMetadata found =
          OIDCProviderMetadata.parse(
              get(
                  URI.create(
                      CharMatcher.is('/').trimTrailingFrom(issuer)
                          + "/.well-known/openid-configuration")));
      if (!found.getIssuer().getValue().equals(issuer)) {
        throw new IOException(
            "the provider names itself "
                + found.getIssuer()
                + "; set console.oidc.issuer to exactly this text");
      }
      metadata.put(settings.issuer(), found);
      return found;
    } catch (ParseException e) {
      throw new IOException("invalid discovery document of " + issuer + ": " + e.getMessage(), e);
    }
  }

  private static URI secure(@Nullable URI url) throws IOException {
    if (url == null || !ConsoleSettings.isSecure(url)) {
      throw new IOException("an endpoint of the provider is missing or does not use HTTPS: " + url);
    }
    return url;
  }

  private String get(@Nullable URI url) throws IOException {
    HTTPResponse response = send(new HTTPRequest(HTTPRequest.Method.GET, secure(url)));
    if (!response.indicatesSuccess()) {
      throw new IOException(url + " has answered with status " + response.getStatusCode());
    }
    return response.getBody();
  }

  /**
   * Not the client of the library, which limits neither the size nor the total time of a response.
   */
  private HTTPResponse send(HTTPRequest request) throws IOException {
    HttpRequest.Builder built =
        HttpRequest.newBuilder(request.getURI())
            .method(
                request.getMethod().name(),
                request.getBody() == null
                    ? BodyPublishers.noBody()
                    : BodyPublishers.ofString(request.getBody()));
    request
        .getHeaderMap()
        .forEach((name, values) -> values.forEach(value -> built.header(name, value)));
    if (!requests.tryAcquire()) {
      throw new BusyException();
    }
    try {
      return exchange(built.build());
    } finally {
      requests.release();
    }
  }

  private HTTPResponse exchange(HttpRequest request) throws IOException {
    HttpResponse<byte[]> answer = clients.fetch(request, RESPONSE_BYTES_MAX, TIMEOUT);
    HTTPResponse response = new HTTPResponse(answer.statusCode());
    answer
        .headers()
        .map()
        .forEach((name, values) -> response.setHeader(name, values.toArray(String[]::new)));
    response.setBody(new String(answer.body(), StandardCharsets.UTF_8));
    return response;
  }
}
