package io.mailraft.ops.setup;

import io.mailraft.config.MailraftConfig;
import io.mailraft.config.node.SmtpConfig;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.runtime.json.Json;
import io.mailraft.runtime.shell.ShellCommand;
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
                .orElse(
                    "its API key; for another one: "
                        + ShellCommand.of("mailraft account key add %s", account)));
    lines.addAll(List.of("", "Send a signed message:", ""));
    String json =
        "{\"from\": %s, \"to\": %s, \"subject\": \"Test\", \"text\": \"It works.\"}"
            .formatted(
                Json.text(value -> value.writeString(sender())),
                Json.text(value -> value.writeString(recipient)));
    // Without a new key, the shell fills in the variable.
    String header =
        key.map(text -> ShellCommand.of("-H %s", "Authorization: Bearer " + text))
            .orElse("-H \"Authorization: Bearer $KEY\"");
    String password =
        key.map(text -> ShellCommand.of("--auth-password %s", text))
            .orElse("--auth-password \"$KEY\"");
    url.ifPresent(present ->
        lines.add("  " + ShellCommand.of("curl %s " + header + " --json %s", present, json)));
    smtp.stream()
        .findFirst()
        .ifPresent(each ->
            lines.add(
                "  "
                    + ShellCommand.of(
                        "swaks --server %s "
                            + (each.implicitTls() ? "--tls-on-connect" : "--tls")
                            + " --auth-user %s "
                            + password
                            + " --from %s --to %s",
                        hostname + ":" + each.listen().port(),
                        account,
                        sender(),
                        recipient)));
    lines.stream().map(ConsoleText::printable).forEach(out::println);
  }
}
