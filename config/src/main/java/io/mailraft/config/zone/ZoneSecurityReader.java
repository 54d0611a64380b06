package io.mailraft.config.zone;

import io.mailraft.config.problem.ConfigProblems;
import io.mailraft.config.value.EnumNames;
import io.mailraft.config.value.HostNames;
import io.mailraft.config.value.HostPort;
import io.mailraft.config.value.HttpUrls;
import io.mailraft.config.value.SecretNames;
import io.mailraft.config.value.TlsLevel;
import io.mailraft.config.yaml.YamlSection;
import io.mailraft.runtime.text.AsciiCase;
import io.mailraft.runtime.text.TextForm;
import java.net.URI;
import java.util.List;
import java.util.Optional;

/** Reader of the keys of a zone that protect its connections. */
final class ZoneSecurityReader {
  private static final TextForm FINGERPRINT = TextForm.of("0-9a-f", 64, 64);
  private static final int USER_CHARS_MAX = 256;

  private ZoneSecurityReader() {}

  static ZoneSecurity read(YamlSection zone) {
    TlsLevel level = zone.word("tls", TlsLevel.OPPORTUNISTIC, TlsLevel.class);
    ZoneSecurity security =
        new ZoneSecurity(
            zone.has("tls") ? Optional.of(level) : Optional.empty(),
            zone.flag("implicitTls", false),
            zone.value("certificateName", ZoneSecurityReader::name),
            zone.value("certificateSha256", ZoneSecurityReader::fingerprint),
            zone.has("auth") ? Optional.of(hostLogin(zone.section("auth"))) : Optional.empty(),
            zone.value("clientCertificateSecret", SecretNames::check));
    for (String key :
        List.of(
            "implicitTls",
            "certificateName",
            "certificateSha256",
            "clientCertificateSecret",
            "auth")) {
      if (isSet(key, zone, security) && !zone.has("host")) {
        zone.refuse(key, "is only for a zone with a host");
      }
    }
    boolean mayBeClearText = level == TlsLevel.NONE || level == TlsLevel.OPPORTUNISTIC;
    if (zone.has("tls") && mayBeClearText) {
      for (String key :
          List.of(
              "implicitTls", "certificateName", "certificateSha256", "clientCertificateSecret")) {
        if (isSet(key, zone, security)) {
          zone.refuse(key, "needs tls: require or verify, not " + EnumNames.of(level));
        }
      }
      if (security.login().isPresent() && level == TlsLevel.OPPORTUNISTIC) {
        zone.refuse(
            "auth",
            "sends the password in clear text if the host does not offer TLS; use tls: verify, or"
                + " tls: none if the network is safe");
      }
    }
    return security;
  }

  private static boolean isSet(String key, YamlSection zone, ZoneSecurity security) {
    return zone.has(key) && (security.implicitTls() || !key.equals("implicitTls"));
  }

  private static ZoneSecurity.Login hostLogin(YamlSection section) {
    Optional<ZoneSecurity.OAuth2> oauth2 =
        section.has("oauth2") ? oauth2(section.section("oauth2")) : Optional.empty();
    if (oauth2.flatMap(ZoneSecurity.OAuth2::refreshTokenSecret).isPresent()
        && !section.has("secret")) {
      Optional<String> user = section.value("user", ZoneSecurityReader::user);
      require(section, "user");
      return new ZoneSecurity.Login(user.orElse(""), "", oauth2);
    }
    ZoneSecurity.Login login = login(section);
    return new ZoneSecurity.Login(login.user(), login.secret(), oauth2);
  }

  private static Optional<ZoneSecurity.OAuth2> oauth2(YamlSection section) {
    Optional<URI> url = section.value("tokenUrl", ZoneSecurityReader::tokenUrl);
    Optional<String> clientId = section.value("clientId", text -> text);
    Optional<String> scope = section.value("scope", text -> text);
    Optional<String> refreshTokenSecret = section.value("refreshTokenSecret", SecretNames::check);
    require(section, "tokenUrl", "clientId");
    return url.flatMap(
        valid -> clientId.map(id -> new ZoneSecurity.OAuth2(valid, id, scope, refreshTokenSecret)));
  }

  private static URI tokenUrl(String text) {
    URI url = HttpUrls.parse(text, "https://login.example.com/oauth2/token");
    if (!AsciiCase.equal(url.getScheme(), "https")
        && !HostPort.parse(url.getHost() + ":80").isLoopback()) {
      throw new IllegalArgumentException("sends the client secret in clear text; use https");
    }
    return url;
  }

  /** Ends a section after checking that it has some keys. */
  private static void require(YamlSection section, String... keys) {
    if (section.isMappingOrAbsent()) {
      for (String key : keys) {
        if (!section.has(key)) {
          section.refuse(key, "is missing");
        }
      }
    }
    section.end();
  }

  static ZoneSecurity.Login login(YamlSection section) {
    Optional<String> user = section.value("user", ZoneSecurityReader::user);
    Optional<String> secret = section.value("secret", SecretNames::check);
    require(section, "user", "secret");
    return new ZoneSecurity.Login(user.orElse(""), secret.orElse(""));
  }

  private static String name(String text) {
    if (!HostNames.isName(text)) {
      throw new IllegalArgumentException(ConfigProblems.quoted(text) + " is not a host name");
    }
    return AsciiCase.lower(text);
  }

  /** Parses a fingerprint in the format of openssl, with or without colons. */
  private static String fingerprint(String text) {
    String hex = AsciiCase.lower(text.replace(":", ""));
    if (!FINGERPRINT.matches(hex)) {
      throw new IllegalArgumentException(
          ConfigProblems.quoted(text) + " is not a SHA-256 fingerprint of 64 hex digits");
    }
    return hex;
  }

  private static String user(String text) {
    if (text.isEmpty()
        || text.length() > USER_CHARS_MAX
        || text.chars().anyMatch(Character::isISOControl)) {
      throw new IllegalArgumentException(ConfigProblems.quoted(text) + " is not a user name");
    }
    return text;
  }
}
