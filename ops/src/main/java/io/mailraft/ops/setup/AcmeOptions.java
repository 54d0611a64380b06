package io.mailraft.ops.setup;

import io.mailraft.config.document.AcmeSettings;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.yaml.YamlEditor;
import io.mailraft.ops.command.Terminal;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Option;

/** Options for the certificate authority, and their effect on the {@link SetupFile}. */
final class AcmeOptions {
  @Option(
      names = "--accept-terms",
      description =
          "Get the certificate by ACME, and accept the terms of service of the certificate authority.")
  private boolean acceptsTerms;

  @Option(
      names = "--acme-directory",
      paramLabel = "URL",
      description =
          "Directory of the certificate authority (default: that of the cluster, or Let's Encrypt).")
  private Optional<URI> directory = Optional.empty();

  boolean acceptsTerms() {
    return acceptsTerms;
  }

  /**
   * Returns the directory that the operator has named.
   *
   * @throws IllegalArgumentException if the URL cannot be one
   */
  Optional<URI> directory() {
    return directory.map(URI::toString).map(AcmeSettings::parseDirectory);
  }

  /**
   * Sets {@code node.acme}, unless the wanted authority is in use already.
   *
   * @param accepted authority whose terms this node or its cluster has accepted
   * @throws IllegalArgumentException if the operator does not accept the terms
   */
  YamlEditor apply(YamlEditor file, Optional<URI> accepted, Terminal terminal)
      throws ConfigException {
    URI wanted = directory().or(() -> accepted).orElse(AcmeSettings.LETS_ENCRYPT);
    if (accepted.equals(Optional.of(wanted))) {
      return file;
    }
    String terms =
        wanted.equals(AcmeSettings.LETS_ENCRYPT)
            ? "the terms of Let's Encrypt (https://letsencrypt.org/repository/)"
            : "the terms of the certificate authority at " + wanted;
    if (!acceptsTerms && !terminal.confirms("Get a certificate, and accept " + terms + "?")) {
      throw new IllegalArgumentException(
          "a certificate is needed: accept %s with --accept-terms, or give --cert and --key"
              .formatted(terms));
    }
    return file.set(List.of("node", "acme", "acceptTerms"), true)
        .set(List.of("node", "acme", "directory"), wanted.toString());
  }
}
