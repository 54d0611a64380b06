package io.mailraft.ops.setup;

import io.mailraft.config.MailraftConfig;
import io.mailraft.config.node.SmtpConfig;
import io.mailraft.ops.command.ConsoleText;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The settings for an application, and the commands that send a first message over TLS.
 *
 * @param hostname name in the certificate
 */
record FirstMessage(
    MailraftConfig config, String hostname, String account, String domain, String recipient) {
  private static final int HTTPS_PORT = 443;

  String sender() {
    return "hello@" + domain;
  }

  /**
   * Prints settings and commands.
   *
   * @param key empty if the account has credentials already
   */
  void print(Optional<String> key, PrintWriter out) {
    String secret = key.orElse("$KEY");
    List<SmtpConfig> smtp =
        config.smtp().stream()
            .filter(each -> each.tls().isPresent() && each.proxies().isEmpty())
            .toList();
    int port = config.http().listen().port();
    Optional<String> url =
        config
            .http()
            .tls()
            .map(_ ->
                "https://" + hostname + (port == HTTPS_PORT ? "" : ":" + port) + "/v1/messages");
    List<String> lines = new ArrayList<>(List.of("Settings for your application:", ""));
    for (SmtpConfig each : smtp) {
      lines.add(
          "  SMTP      %s, port %d, %s"
              .formatted(hostname, each.listen().port(), each.implicitTls() ? "TLS" : "STARTTLS"));
    }
    url.ifPresent(present -> lines.add("  HTTP      " + present));
    lines.add("  user      " + account);
    lines.add(
        "  password  "
            + key.map(text -> text + "   (the API key; it is not shown again)")
                .orElse("its API key; for another one: mailraft account key add " + account));
    lines.addAll(List.of("", "Send a signed message:", ""));
    url.ifPresent(present ->
        lines.add(
            "  curl %s -H \"Authorization: Bearer %s\" --json %s"
                .formatted(
                    present,
                    secret,
                    quoted(
                        "{\"from\": \"%s\", \"to\": \"%s\", \"subject\": \"Test\", \"text\": \"It works.\"}"
                            .formatted(sender(), recipient)))));
    smtp.stream()
        .findFirst()
        .ifPresent(each ->
            lines.add(
                "  swaks --server %s:%d %s --auth-user %s --auth-password \"%s\" --from %s --to %s"
                    .formatted(
                        hostname,
                        each.listen().port(),
                        each.implicitTls() ? "--tls-on-connect" : "--tls",
                        quoted(account),
                        secret,
                        sender(),
                        quoted(recipient))));
    lines.stream().map(ConsoleText::printable).forEach(out::println);
  }

  /** Returns a word for a shell. */
  private static String quoted(String text) {
    return "'" + text.replace("'", "'\\''") + "'";
  }
}
