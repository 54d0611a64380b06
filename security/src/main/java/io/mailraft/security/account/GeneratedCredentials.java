package io.mailraft.security.account;

import io.mailraft.api.admin.AccountInfo;
import io.mailraft.api.admin.AddKeyResponse;
import io.mailraft.config.MailraftConfig;
import io.mailraft.config.node.AccessRight;
import io.mailraft.config.node.HttpConfig;
import io.mailraft.config.node.SmtpConfig;
import io.mailraft.config.value.HostPort;
import io.mailraft.runtime.shell.ShellCommand;
import java.net.InetAddress;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Credentials of a new account, as each kind of client must send them, with commands to try them.
 *
 * @param name account
 * @param key API key, which clients send as a password or as a Bearer token
 * @param sender address that the account can use as sender; empty if it cannot send mail
 * @param config settings of the node, for the addresses in the commands
 */
public record GeneratedCredentials(
    String name, String key, Optional<String> sender, MailraftConfig config) {

  /** Returns the credentials of an account with a new API key. */
  public static GeneratedCredentials ofKey(
      AccountInfo account, AddKeyResponse added, MailraftConfig config) {
    String domain =
        Stream.concat(added.getKey().getDomainsList().stream(), account.getDomainsList().stream())
            .findFirst()
            .orElse("example.com");
    boolean canSend =
        ClusterAccount.ofKey(ClusterAccount.rights(account.getRolesList()), added.getKey())
            .contains(AccessRight.SEND);
    return new GeneratedCredentials(
        account.getName(),
        added.getSecret(),
        canSend ? Optional.of("a@" + domain) : Optional.empty(),
        config);
  }

  /** Returns the text for the terminal with the settings of an AWS SDK for a new SES key. */
  public static String textOfSesKey(AddKeyResponse added, MailraftConfig config) {
    return """
    AWS_ACCESS_KEY_ID=%s
    AWS_SECRET_ACCESS_KEY=%s
    AWS_REGION=us-east-1
    AWS_ENDPOINT_URL_SES=%3$s
    AWS_ENDPOINT_URL_SESV2=%3$s
    """
        .formatted(added.getKey().getId(), added.getSecret(), url(config, config.http()));
  }

  /** Returns the URL of the web console and the admin API of a node, without a path. */
  public static String url(MailraftConfig config) {
    return url(config, config.consoleListener().orElse(config.http()));
  }

  private static String url(MailraftConfig config, HttpConfig http) {
    boolean tls = http.tls().isPresent();
    return (tls ? "https://" : "http://") + address(http.listen(), tls, smtp(config).hostname());
  }

  /** Returns the listener that is used in the commands. Applications should use one with TLS. */
  private static SmtpConfig smtp(MailraftConfig config) {
    // A load balancer must name the client on other listeners, which swaks does not do by itself.
    return config.smtp().stream()
        .filter(listener -> listener.proxies().isEmpty())
        .min(Comparator.comparing(listener -> listener.tls().isEmpty()))
        .orElse(config.smtp().getFirst());
  }

  /** Returns the text for the terminal. */
  public String text() {
    return sender.map(this::textForSending).orElseGet(this::textForReading);
  }

  private String textForReading() {
    return """
    HTTP Basic   %s:%s
    HTTP Bearer  %s

    %s
    """
        .formatted(
            name,
            key,
            key,
            ShellCommand.of(
                "curl -H %s %s", "Authorization: Bearer " + key, url(config) + "/v1/admin/status"));
  }

  private String textForSending(String from) {
    SmtpConfig smtp = smtp(config);
    String url = url(config, config.http()) + "/v1/messages";
    String tls = smtp.tls().isEmpty() ? "" : smtp.implicitTls() ? " --tls-on-connect" : " --tls";
    String message = "{\"from\": \"" + from + "\", \"to\": \"b@example.com\", \"text\": \"test\"}";
    return """
    SMTP AUTH    name      %1$s
                 password  %2$s
    HTTP Basic   %1$s:%2$s
    HTTP Bearer  %2$s

    %3$s
    %4$s
    %5$s
    """
        .formatted(
            name,
            key,
            ShellCommand.of(
                "swaks --server %s"
                    + tls
                    + " --auth PLAIN --auth-user %s --auth-password %s --from %s --to b@example.com",
                address(smtp.listen(), smtp.tls().isPresent(), smtp.hostname()),
                name,
                key,
                from),
            ShellCommand.of("curl -u %s --json %s %s", name + ":" + key, message, url),
            ShellCommand.of(
                "curl -H %s --json %s %s", "Authorization: Bearer " + key, message, url));
  }

  /**
   * Returns the address for clients. They need the host name for a listener on all addresses, and
   * to verify a certificate.
   */
  private static String address(HostPort listen, boolean tls, String hostname) {
    boolean all = listen.isLiteral() && InetAddress.ofLiteral(listen.host()).isAnyLocalAddress();
    return (all || (tls && !listen.isLoopback()) ? new HostPort(hostname, listen.port()) : listen)
        .toString();
  }
}
