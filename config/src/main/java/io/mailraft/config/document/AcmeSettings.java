package io.mailraft.config.document;

import io.mailraft.config.address.MailAddress;
import io.mailraft.config.problem.ConfigProblems;
import io.mailraft.config.value.DomainName;
import io.mailraft.config.value.HttpUrls;
import io.mailraft.config.yaml.YamlSection;
import java.net.URI;
import java.util.List;
import java.util.Optional;

/**
 * The certificate that the cluster orders by ACME (RFC 8555).
 *
 * @param names distinct host names in the form of {@link DomainName#of}
 * @param email address at which the certificate authority can reach the operator
 * @param directory URL of the directory of the certificate authority
 */
public record AcmeSettings(List<String> names, Optional<String> email, URI directory) {
  /** Default of {@code directory}. */
  public static final URI LETS_ENCRYPT =
      URI.create("https://acme-v02.api.letsencrypt.org/directory");

  /** Format level from which nodes add the names of their listeners. */
  public static final int NODE_NAMES_LEVEL = 2;

  /** The limit of Let's Encrypt for one certificate. */
  private static final int NAMES_MAX = 100;

  public AcmeSettings {
    names = names.stream().distinct().toList();
  }

  /** Reads the section {@code acme} of the cluster document; empty if there is none. */
  static Optional<AcmeSettings> read(YamlSection root) {
    YamlSection section = root.section("acme");
    List<String> names = section.list("names", List.of(), NAMES_MAX, AcmeSettings::name);
    // Older nodes require names.
    List<String> form = List.of("without names");
    root.addWords("acme", form, root.has("acme") && names.isEmpty() ? form : List.of());
    return read(section, root.has("acme"), names);
  }

  /** Reads {@code node.acme}, which has no names; empty if there is no such section. */
  public static Optional<AcmeSettings> readOfNode(YamlSection node) {
    return read(node.section("acme"), node.has("acme"), List.of());
  }

  private static Optional<AcmeSettings> read(
      YamlSection section, boolean isSet, List<String> names) {
    AcmeSettings settings =
        new AcmeSettings(
            names,
            section.value("email", MailAddress::parseSetting),
            section.value("directory", LETS_ENCRYPT, AcmeSettings::parseDirectory));
    boolean accepted = section.flag("acceptTerms", false);
    if (isSet && section.isMappingOrAbsent() && !accepted && section.isValid("acceptTerms")) {
      section.refuse(
          "acceptTerms",
          "the certificate authority requires that you accept its terms of service; read them,"
              + " and set acceptTerms: true");
    }
    section.end();
    return Optional.of(settings).filter(_ -> accepted);
  }

  /** Returns the normal form of a name that a certificate can have; empty for other texts. */
  public static Optional<String> hostName(String text) {
    return DomainName.of(text).filter(name -> name.indexOf('.') > 0 && name.indexOf('_') < 0);
  }

  private static String name(String text) {
    return hostName(text)
        .orElseThrow(() ->
            new IllegalArgumentException(
                ConfigProblems.quoted(text)
                    + " is not a host name, like mail.example.com"
                    + (text.startsWith("*.") ? "; a wildcard needs certificate files" : "")));
  }

  /**
   * Parses the URL of a directory.
   *
   * @throws IllegalArgumentException if it is not an HTTPS URL
   */
  public static URI parseDirectory(String text) {
    URI url = HttpUrls.parse(text, LETS_ENCRYPT.toString());
    if (!ConsoleSettings.isSecure(url)) {
      throw new IllegalArgumentException(
          ConfigProblems.quoted(text) + " is not an HTTPS URL, like " + LETS_ENCRYPT);
    }
    return url;
  }
}
