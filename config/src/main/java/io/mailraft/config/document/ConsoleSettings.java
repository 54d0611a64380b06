package io.mailraft.config.document;

import io.mailraft.config.node.AccessRight;
import io.mailraft.config.problem.ConfigProblems;
import io.mailraft.config.value.EnumNames;
import io.mailraft.config.value.HttpUrls;
import io.mailraft.config.value.SecretNames;
import io.mailraft.config.yaml.YamlSection;
import io.mailraft.runtime.text.TextForm;
import java.net.URI;
import java.util.Collection;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * How users sign in to the web console. Login links always work.
 *
 * @param passwords whether accounts can sign in with their passwords and API keys; if not, the
 *     passwords of operators are refused for all HTTP calls
 * @param oidc single sign-on; empty if there is none
 */
public record ConsoleSettings(boolean passwords, Optional<OpenIdConnect> oidc) {
  /** Settings of a document without the section. */
  public static final ConsoleSettings DEFAULT = new ConsoleSettings(true, Optional.empty());

  private static final int GROUPS_MAX = 100;
  private static final int SCOPES_MAX = 20;
  private static final TextForm NAME = TextForm.of("!-~", 1, 200);

  /**
   * Client of a provider for OpenID Connect Core 1.0.
   *
   * @param issuer identifier of the provider, below which its discovery document is
   * @param secret name of the stored secret of the client
   * @param url address at which users reach the console, without a slash at its end
   * @param scopes scopes in addition to {@code openid}; empty: they depend on the provider
   * @param nameClaim claim with the name for the audit log
   * @param groupsClaim claim with the groups of the user
   * @param roles groups that have each role
   */
  public record OpenIdConnect(
      URI issuer,
      String clientId,
      String secret,
      String url,
      Optional<List<String>> scopes,
      String nameClaim,
      String groupsClaim,
      Map<AccessRight, List<String>> roles) {

    /** Returns the rights of a user in some groups, with those that they include. */
    public Set<AccessRight> rights(Collection<String> groups) {
      Set<AccessRight> rights = EnumSet.noneOf(AccessRight.class);
      roles.forEach((role, named) -> {
        if (named.stream().anyMatch(groups::contains)) {
          rights.addAll(role.withIncluded());
        }
      });
      return rights;
    }
  }

  static ConsoleSettings read(YamlSection section) {
    ConsoleSettings settings =
        new ConsoleSettings(
            section.flag("passwords", true), oidc(section.section("oidc"), section.has("oidc")));
    section.end();
    return settings;
  }

  private static Optional<OpenIdConnect> oidc(YamlSection section, boolean isSet) {
    for (String required : List.of("issuer", "clientId", "secret", "url", "roles")) {
      if (isSet && section.isMappingOrAbsent() && !section.has(required)) {
        section.refuse(
            required, "missing; single sign-on needs issuer, clientId, secret, url and roles");
      }
    }
    Optional<URI> issuer = section.value("issuer", text -> url(text, "https://login.example.com"));
    Optional<String> clientId = section.value("clientId", ConsoleSettings::name);
    Optional<String> secret = section.value("secret", SecretNames::check);
    Optional<String> url = section.value("url", ConsoleSettings::origin);
    Optional<List<String>> scopes =
        Optional.of(section.listWithLines("scopes", SCOPES_MAX, (text, _) -> name(text)))
            .filter(_ -> section.has("scopes"));
    String nameClaim = section.value("nameClaim", "email", ConsoleSettings::name);
    String groupsClaim = section.value("groupsClaim", "groups", ConsoleSettings::name);
    YamlSection groups = section.section("roles");
    Map<AccessRight, List<String>> roles = new EnumMap<>(AccessRight.class);
    for (AccessRight role : List.of(AccessRight.READ, AccessRight.OPERATE, AccessRight.ADMIN)) {
      roles.put(role, groups.list(EnumNames.of(role), List.of(), GROUPS_MAX, text -> text));
    }
    groups.end();
    section.end();
    return issuer.isPresent() && clientId.isPresent() && secret.isPresent() && url.isPresent()
        ? Optional.of(
            new OpenIdConnect(
                issuer.get(),
                clientId.get(),
                secret.get(),
                url.get(),
                scopes,
                nameClaim,
                groupsClaim,
                Map.copyOf(roles)))
        : Optional.empty();
  }

  /** Returns whether credentials can be sent to a URL: it uses HTTPS, or is on this machine. */
  public static boolean isSecure(URI url) {
    return Objects.equals(url.getScheme(), "https")
        || (Objects.equals(url.getScheme(), "http")
            && url.getHost() != null
            && Set.of("localhost", "127.0.0.1", "[::1]").contains(url.getHost()));
  }

  private static URI url(String text, String example) {
    URI url = HttpUrls.parse(text, example);
    if (!isSecure(url) || url.getRawQuery() != null) {
      throw new IllegalArgumentException(
          ConfigProblems.quoted(text) + " is not an HTTPS URL without a query, like " + example);
    }
    return url;
  }

  private static String origin(String text) {
    URI url = url(text, "https://mail.example.com");
    if (url.getRawPath().length() > 1) {
      throw new IllegalArgumentException(
          ConfigProblems.quoted(text) + " has a path; the console is at the root of its host");
    }
    return url.getScheme() + "://" + url.getRawAuthority();
  }

  private static String name(String text) {
    if (!NAME.matches(text)) {
      throw new IllegalArgumentException(
          ConfigProblems.quoted(text)
              + " is not a name of 1 to 200 ASCII characters without blanks");
    }
    return text;
  }
}
