package io.mailraft.config;

import io.mailraft.config.document.AcmeSettings;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.document.ConsoleSettings.OpenIdConnect;
import io.mailraft.config.feedback.UnsubscribeSettings;
import io.mailraft.config.node.HttpConfig;
import io.mailraft.config.node.ListenerCertificate;
import io.mailraft.config.node.SmtpConfig;
import io.mailraft.config.value.DomainName;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Host name that clients expect in the certificate of a listener.
 *
 * @param listener name of the listener, as in {@link MailraftConfig#tlsListeners}
 * @param name in the form of {@link DomainName#of}
 * @param setting key with which the operator gives the listener another name
 */
public record ListenerHostName(
    String listener, ListenerCertificate certificate, String name, String setting) {
  private static final String HTTP_NAMES = "http.names";

  /**
   * Returns the names of all listeners with TLS. Only names that the settings state count, so the
   * name of the machine does not. The clients of an HTTP listener with proxies see the certificate
   * of the proxy.
   */
  public static List<ListenerHostName> all(
      MailraftConfig config, ClusterDocumentSettings document) {
    List<ListenerHostName> all = new ArrayList<>();
    for (SmtpConfig smtp : config.smtp()) {
      all.addAll(of("smtp " + smtp.name(), smtp.tls(), hostname(smtp), "smtp.hostname"));
    }
    config
        .reportListener()
        .ifPresent(reports ->
            all.addAll(
                of("reportListener", reports.tls(), hostname(reports), "reportListener.hostname")));

    HttpConfig http = config.http();
    List<String> ofNode =
        http.givenNames().isEmpty() ? hostname(config.smtp().getFirst()) : List.of();
    all.addAll(of("http", direct(http), ofNode, HTTP_NAMES));
    all.addAll(of("http", direct(http), http.givenNames(), HTTP_NAMES));

    List<String> ofConsole = host(document.console().oidc().map(OpenIdConnect::url));
    Optional<ListenerCertificate> console = direct(config.consoleListener().orElse(http));
    String consoleListener = config.consoleListener().isPresent() ? "consoleListener" : "http";
    all.addAll(of(consoleListener, console, ofConsole, "console.oidc.url"));
    if (config.consoleListener().isPresent() && ofConsole.isEmpty()) {
      all.addAll(of(consoleListener, console, ofNode, HTTP_NAMES));
    }

    all.addAll(
        of(
            "unsubscribeListener",
            config
                .unsubscribeListener()
                .filter(listener -> listener.proxies().isEmpty())
                .flatMap(listener -> listener.tls()),
            host(document.unsubscribe().map(UnsubscribeSettings::url)),
            "unsubscribe.url"));
    return all;
  }

  private static List<String> hostname(SmtpConfig listener) {
    return listener.isDefaultHostname() ? List.of() : List.of(listener.hostname());
  }

  private static Optional<ListenerCertificate> direct(HttpConfig listener) {
    return listener.tls().filter(_ -> listener.proxies().isEmpty());
  }

  private static List<String> host(Optional<String> url) {
    return url.flatMap(text -> Optional.ofNullable(URI.create(text).getHost())).stream().toList();
  }

  private static List<ListenerHostName> of(
      String listener, Optional<ListenerCertificate> tls, List<String> names, String setting) {
    return tls.stream()
        .flatMap(certificate ->
            publicNames(names)
                .map(name -> new ListenerHostName(listener, certificate, name, setting)))
        .toList();
  }

  private static Stream<String> publicNames(List<String> names) {
    return names.stream()
        .flatMap(name -> AcmeSettings.hostName(name).stream())
        .filter(name -> !name.endsWith(".localhost") && !name.endsWith(".localdomain"));
  }
}
