package io.mailraft.config.node;

import io.mailraft.config.value.Cidr;
import io.mailraft.config.value.HostPort;
import io.mailraft.config.yaml.YamlSection;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Reader of the section {@code access}, and the keys {@code auth}, {@code tls} and {@code allow} of
 * a listener.
 */
public final class AccessReader {
  private AccessReader() {}

  public static AccessConfig access(YamlSection section) {
    AccessConfig access =
        new AccessConfig(
            section.value("usersFile", ClusterReader::path),
            section.duration(
                "loginCacheTime",
                Duration.ofSeconds(30),
                Duration.ofSeconds(1),
                Duration.ofHours(1)),
            section.integer("failuresPerAddress", 20, 1, 1_000_000),
            section.integer("failuresPerAccount", 100, 1, 1_000_000),
            section.duration(
                "failuresWithin",
                Duration.ofMinutes(10),
                Duration.ofSeconds(1),
                Duration.ofDays(1)),
            section.integer("maxPasswordChecks", 2, 1, 64));
    section.end();
    return access;
  }

  /**
   * Returns the source of the certificate in a listener's {@code tls} section.
   *
   * @param section the section {@code tls}; the caller calls {@link YamlSection#end}
   */
  static Optional<ListenerCertificate> tls(YamlSection listener, YamlSection section) {
    if (!listener.has("tls")) {
      return Optional.empty();
    }
    boolean acme = section.flag("acme", false);
    for (String key : List.of("certificate", "key")) {
      if (acme && section.has(key)) {
        section.refuse(key, "a listener has either acme: true or files; remove one of them");
      } else if (!acme && !section.has(key)) {
        section.refuse(key, "missing; tls needs certificate and key, or acme: true");
      }
    }
    var certificate = section.value("certificate", ClusterReader::readableFile);
    var key = section.value("key", ClusterReader::readableFile);
    if (acme) {
      return Optional.of(new ListenerCertificate.Acme());
    }
    return certificate.isPresent() && key.isPresent()
        ? Optional.of(new ListenerCertificate.Files(certificate.get(), key.get()))
        : Optional.empty();
  }

  /**
   * Returns the authentication settings of a listener. Refuses settings that accept passwords
   * without TLS, or serve every client beyond loopback.
   *
   * @param local whether all clients are on this machine
   * @param plaintext whether passwords are accepted without TLS by default
   * @param accounts whether a users file is set, so that beyond loopback accounts are required by
   *     default
   */
  static ListenerAuth auth(
      YamlSection listener,
      HostPort listen,
      boolean local,
      boolean plaintext,
      List<Cidr> allow,
      boolean tls,
      boolean accounts) {
    YamlSection section = listener.section("auth");
    boolean required = section.flag("required", accounts && !local);
    ListenerAuth auth =
        new ListenerAuth(
            required,
            !required && !local && !section.has("required"),
            section.flag("allowPlaintext", plaintext),
            Optional.of(section.flag("anyDomain", true)).filter(_ -> section.has("anyDomain")));
    section.end();
    if (auth.required()
        && !auth.allowPlaintext()
        && !tls
        && !listener.has("tls")
        && listener.isValid("listen")) {
      listener.refuse(
          "listen",
          listen
              + " requires passwords, which need TLS "
              + (listen.isLoopback() ? "behind a proxy" : "beyond loopback")
              + "; set tls with certificate and"
              + " key, or auth: { allowPlaintext: true }");
    }
    if (!local && allow.isEmpty() && !auth.required() && listener.isValid("allow")) {
      listener.refuse(
          "listen",
          listen
              + (listen.isLoopback() ? " is behind a proxy" : " is beyond loopback")
              + " and would serve everyone; set allow to the client networks,"
              + " like allow: [192.0.2.0/24], or require accounts: auth: { required: true }");
    }
    return auth;
  }
}
