package io.mailraft.admin.traffic;

import io.mailraft.api.admin.SendTestMessageRequest;
import io.mailraft.config.MailraftConfig;
import io.mailraft.config.address.MailAddress;
import io.mailraft.config.node.SmtpConfig;
import io.mailraft.config.problem.UnknownName;
import io.mailraft.ingress.submission.ClientEnvelope;
import io.mailraft.ingress.submission.ClientInfo;
import io.mailraft.ingress.submission.IncomingMessage;
import io.mailraft.ingress.submission.InvalidContentException;
import io.mailraft.ingress.submission.SenderRights;
import io.mailraft.ingress.submission.SubmissionContext;
import io.mailraft.ingress.submission.SubmissionOptions;
import io.mailraft.ingress.submission.SubmissionPath;
import io.mailraft.ingress.submission.SubmissionRules;
import io.mailraft.policy.hook.HookChain;
import io.mailraft.policy.hook.HookDecision;
import io.mailraft.policy.hook.HookException;
import io.mailraft.policy.hook.RecipientAddress;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.submit.MessageSubmission;
import io.mailraft.router.Router;
import io.mailraft.runtime.memory.HeapBudget;
import io.mailraft.runtime.memory.HeapReservation;
import io.mailraft.security.account.Account;
import io.mailraft.security.auth.AccessControl;
import jakarta.mail.internet.MimeUtility;
import java.io.UnsupportedEncodingException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Writes test messages and submits them like those of clients, with all hooks except those for
 * connections and logins.
 */
public final class TestMessages {
  /** Name in place of a listener, for the Received header and the timeline. */
  private static final String LISTENER = "test";

  private static final String PROTOCOL = "LOCAL";
  private static final int SUBJECT_CHARS_MAX = 500;
  private static final int TEXT_CHARS_MAX = 100_000;

  private final SmtpConfig listener;
  private final String node;
  private final MessageSubmission uploads;
  private final SubmissionRules submissionRules;
  private final Supplier<Router> router;
  private final Supplier<HookChain> hooks;
  private final AccessControl access;
  private final InstantSource clock;
  private final HeapBudget heap = new HeapBudget(Long.MAX_VALUE);

  /**
   * @param hooks returns the current hooks, which the caller closes
   * @param access accounts, and the hook that is called for each message
   * @param clock wall clock, for the Date field and the default subject
   */
  public TestMessages(
      MailraftConfig config,
      MessageSubmission uploads,
      SubmissionRules submissionRules,
      Supplier<Router> router,
      Supplier<HookChain> hooks,
      AccessControl access,
      InstantSource clock) {
    this.listener = config.smtp().getFirst();
    this.node = config.node().id();
    this.uploads = uploads;
    this.submissionRules = submissionRules;
    this.router = router;
    this.hooks = hooks;
    this.access = access;
    this.clock = clock;
  }

  /**
   * Sends a message. Returns after a majority has it on disk.
   *
   * @param user account that owns the message; empty if none
   * @param account rights and limits of the caller; empty on the admin port
   * @throws IllegalArgumentException if an address, the zone or a length is invalid
   * @throws QueueException if the message was not committed, or if the result is unknown
   * @throws HookException if a hook refuses the message
   */
  MessageId send(SendTestMessageRequest request, String user, Optional<Account> account)
      throws QueueException, HookException {
    MailAddress to = address("to", request.getTo());
    MailAddress from =
        address("from", request.getFrom().isEmpty() ? listener.postmaster() : request.getFrom());
    Router rules = router.get();
    Optional<String> zone = Optional.of(request.getZone()).filter(name -> !name.isEmpty());
    if (zone.isPresent() && !rules.zones().contains(zone.get())) {
      throw new IllegalArgumentException(UnknownName.ZONE.text(zone.get(), rules.zones()));
    }
    byte[] content = content(from.text(), to.text(), request);
    boolean smtpUtf8 = from.needsUtf8() || to.needsUtf8();
    SubmissionContext context =
        new SubmissionContext(
            LISTENER,
            listener.limits(),
            true,
            false,
            new SubmissionPath(node, uploads, rules::route, clock, heap, hooks, submissionRules));
    SubmissionOptions options = new SubmissionOptions(List.of(), "", 0, 0, zone, Optional.empty());
    SenderRights rights =
        account
            .map(
                caller -> SenderRights.of(caller, () -> true, access.authenticator()::reservations))
            .orElse(SenderRights.trusted(access.authenticator()::reservations));
    ClientInfo client =
        new ClientInfo(
            InetAddress.getLoopbackAddress(),
            "",
            "",
            PROTOCOL,
            account.filter(caller -> caller.name().equals(user)).map(Account::id).orElse(user),
            "",
            true,
            rights);
    try (HeapReservation share = heap.share(LISTENER);
        IncomingMessage message =
            new IncomingMessage(context, listener.hostname(), options, share)) {
      HookChain chain = message.hooks();
      HookDecision decision =
          client.checkSender(chain, LISTENER, from.text(), smtpUtf8, HookDecision.NONE);
      RecipientAddress recipient =
          new RecipientAddress(to.text(), to.domain())
              .with(chain.recipient(client.forHooks(LISTENER), from.text(), to.text()));
      message.write(content, 0, content.length);
      message.end();
      return message.submit(
          client,
          new ClientEnvelope(from.text(), List.of(recipient), smtpUtf8, smtpUtf8),
          decision);
    } catch (InvalidContentException e) {
      throw new IllegalArgumentException("the message is not valid", e);
    }
  }

  private static MailAddress address(String field, String text) {
    return MailAddress.of(text)
        .orElseThrow(() ->
            new IllegalArgumentException(field + ": '" + text + "' " + MailAddress.problem(text)));
  }

  private byte[] content(String from, String to, SendTestMessageRequest request) {
    String time = clock.instant().truncatedTo(ChronoUnit.SECONDS).toString();
    String subject =
        request.getSubject().isEmpty() ? "Mailraft test message of " + time : request.getSubject();
    String text =
        request.getText().isEmpty()
            ? "This message tests the delivery from node " + node + ".\n"
            : request.getText();
    if (subject.length() > SUBJECT_CHARS_MAX || text.length() > TEXT_CHARS_MAX) {
      throw new IllegalArgumentException(
          "the subject can have %d characters, and the text %d"
              .formatted(SUBJECT_CHARS_MAX, TEXT_CHARS_MAX));
    }
    if (subject.chars().anyMatch(Character::isISOControl)) {
      throw new IllegalArgumentException("subject: contains a control character");
    }
    String header =
        "From: <%s>\r\nTo: <%s>\r\nSubject: %s\r\nMIME-Version: 1.0\r\n"
            .formatted(from, to, encoded(subject));
    // Base64 keeps any text intact, whatever its characters and the length of its lines are.
    String body =
        "Content-Type: text/plain; charset=utf-8\r\nContent-Transfer-Encoding: base64\r\n\r\n"
            + Base64.getMimeEncoder()
                .encodeToString(text.replace("\n", "\r\n").getBytes(StandardCharsets.UTF_8))
            + "\r\n";
    return (header + body).getBytes(StandardCharsets.UTF_8);
  }

  private static String encoded(String subject) {
    try {
      return MimeUtility.fold(
          "Subject: ".length(),
          MimeUtility.encodeText(subject, StandardCharsets.UTF_8.name(), "B"));
    } catch (UnsupportedEncodingException e) {
      throw new IllegalStateException("UTF-8 is not available in this JDK", e);
    }
  }
}
