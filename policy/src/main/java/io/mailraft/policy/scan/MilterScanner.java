package io.mailraft.policy.scan;

import com.google.common.base.Splitter;
import io.mailraft.config.address.SmtpPath;
import io.mailraft.config.hook.CheckResult;
import io.mailraft.config.hook.CheckResult.Kind;
import io.mailraft.config.hook.MilterAddress;
import io.mailraft.plugin.Client;
import io.mailraft.plugin.Content;
import io.mailraft.plugin.Decision;
import io.mailraft.plugin.Message;
import io.mailraft.policy.milter.MilterChanges;
import io.mailraft.policy.milter.MilterMessage;
import io.mailraft.policy.milter.MilterReply;
import io.mailraft.policy.milter.MilterReply.Action;
import io.mailraft.policy.milter.MilterSession;
import java.io.IOException;
import java.io.InputStream;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** Scanner that speaks the milter protocol. Each message has its own connection. */
final class MilterScanner implements Scanner {
  private final MilterAddress address;
  private final String hostname;

  /** Whether the milter decided about recipients when it was last connected. */
  private volatile boolean decidesAboutRecipients = true;

  /**
   * @param hostname name of this host for milters
   */
  MilterScanner(MilterAddress address, String hostname) {
    this.address = address;
    this.hostname = hostname;
  }

  @Override
  public ScanResult scan(Message message, Content content, MessageEdits edits) throws IOException {
    Changes changes = new Changes(edits, hostname);
    Map<String, String> macros = macros(message.client(), message.sender());
    macros.put("i", message.id());
    try (MilterSession session = connect();
        InputStream input = content.openMessage()) {
      MilterReply reply =
          session.check(
              envelope(message.client(), message.sender(), message.recipients(), macros),
              input,
              changes);
      return result(reply, changes.quarantineReason);
    }
  }

  /**
   * Asks the milter about a recipient before the message, in a session of its own. Returns empty if
   * it does not decide about recipients.
   *
   * @throws IOException if the milter fails or violates the protocol
   */
  Optional<ScanResult> scan(Client client, String sender, String recipient) throws IOException {
    if (!decidesAboutRecipients) {
      return Optional.empty();
    }
    try (MilterSession session = connect()) {
      if (!session.decidesAboutRecipients()) {
        return Optional.empty();
      }
      MilterReply reply =
          session.checkEnvelope(
              envelope(client, sender, List.of(recipient), macros(client, sender)));
      return Optional.of(result(reply, Optional.empty()));
    }
  }

  private MilterSession connect() throws IOException {
    MilterSession session = new MilterSession(address.toSocketAddress());
    decidesAboutRecipients = session.decidesAboutRecipients();
    return session;
  }

  private static MilterMessage envelope(
      Client client, String sender, List<String> recipients, Map<String, String> macros) {
    return new MilterMessage(
        "[" + client.address().getHostAddress() + "]",
        client.address(),
        client.helo(),
        sender,
        recipients,
        macros);
  }

  private static ScanResult result(MilterReply reply, Optional<String> quarantineReason) {
    if (reply.refusal().isPresent()) {
      Decision.Refuse refusal = reply.refusal().get();
      return refusal.code() < 500
          ? new ScanResult("tempfail", CheckResult.of(Kind.DEFER), reply.refusal(), refusal.text())
          : new ScanResult("reject", CheckResult.of(Kind.REFUSE), reply.refusal(), refusal.text());
    }
    if (quarantineReason.isPresent() && !isRefusal(reply.action())) {
      return result("quarantine", Kind.HOLD, quarantineReason.get());
    }
    return switch (reply.action()) {
      case CONTINUE, SKIP, ACCEPT -> result("accept", Kind.ACCEPT, "");
      case REJECT -> result("reject", Kind.REFUSE, "");
      case TEMPFAIL -> result("tempfail", Kind.DEFER, "");
      case DISCARD -> result("discard", Kind.DISCARD, "");
    };
  }

  private static boolean isRefusal(Action action) {
    return action == Action.REJECT || action == Action.TEMPFAIL || action == Action.DISCARD;
  }

  private static ScanResult result(String action, Kind usual, String reason) {
    return new ScanResult(action, CheckResult.of(usual), Optional.empty(), reason);
  }

  /** Returns the macros that Sendmail and Postfix define, as far as they are known. */
  private Map<String, String> macros(Client client, String sender) {
    String address = client.address().getHostAddress();
    Map<String, String> macros = new LinkedHashMap<>();
    macros.put("j", hostname);
    macros.put("v", "Mailraft");
    macros.put("_", client.helo() + " [" + address + "]");
    macros.put("{daemon_name}", client.listener());
    macros.put("{client_addr}", address);
    macros.put("{client_name}", "[" + address + "]");
    macros.put("{mail_addr}", sender);
    macros.put("{mail_host}", sender.substring(sender.lastIndexOf('@') + 1));
    macros.put("{mail_mailer}", "smtp");
    if (!client.account().isEmpty()) {
      // SMTP clients authenticate with PLAIN or LOGIN, which have the same content.
      macros.put("{auth_type}", "PLAIN");
      macros.put("{auth_authen}", client.account());
    }
    if (client.tls().isPresent()) {
      macros.put("{tls_version}", client.tls().get().version());
      macros.put("{cipher}", client.tls().get().cipher());
    }
    return macros;
  }

  /** Changes that the milter requests. */
  private static final class Changes implements MilterChanges {
    private final MessageEdits edits;
    private Optional<String> quarantineReason = Optional.empty();

    private final String hostname;

    Changes(MessageEdits edits, String hostname) {
      this.edits = edits;
      this.hostname = hostname;
    }

    /** Returns a value in which each further line is a continuation, and not another field. */
    private static String folded(String value) {
      return Splitter.on('\n')
          .omitEmptyStrings()
          .splitToStream(value.replace("\r", ""))
          .filter(line -> !line.isBlank())
          .map(line -> line.startsWith(" ") || line.startsWith("\t") ? line : "\t" + line)
          .collect(Collectors.joining("\n"));
    }

    /** Returns the address in a path, which can have a display name or lack a domain. */
    private String address(String path) {
      String bracketed = "<" + path + ">";
      return SmtpPath.parseOfClient(bracketed, 0)
          .filter(parsed -> parsed.end() == bracketed.length())
          .map(parsed -> parsed.hasDomain() ? parsed.address() : parsed.address() + '@' + hostname)
          .orElse(path);
    }

    @Override
    public void addHeader(String name, String value) {
      edits.addHeader(name, folded(value));
    }

    @Override
    public void insertHeader(int index, String name, String value) {
      // The Received field of this host is added when the message is sent.
      edits.insertHeader(index - 1, name, folded(value));
    }

    @Override
    public void changeHeader(int index, String name, String value) {
      if (value.isEmpty()) {
        edits.removeHeader(Math.max(1, index), name);
      } else {
        edits.replaceHeader(Math.max(1, index), name, folded(value));
      }
    }

    @Override
    public void replaceBody(byte[] part) throws IOException {
      edits.replaceBody(part);
    }

    @Override
    public void changeSender(String path) throws IOException {
      edits.changeSender(address(path));
    }

    @Override
    public void addRecipient(String path) throws IOException {
      edits.addRecipient(address(path));
    }

    @Override
    public void removeRecipient(String path) throws IOException {
      edits.removeRecipient(address(path));
    }

    @Override
    public void quarantine(String reason) {
      quarantineReason = Optional.of(reason);
    }
  }
}
