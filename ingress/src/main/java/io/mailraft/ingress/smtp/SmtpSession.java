package io.mailraft.ingress.smtp;

import io.mailraft.config.value.Cidr;
import io.mailraft.ingress.smtp.SmtpEvents.Refusal;
import io.mailraft.ingress.smtp.socket.ProxyHeader;
import io.mailraft.ingress.smtp.socket.SmtpChannel;
import io.mailraft.ingress.smtp.syntax.CommandLine;
import io.mailraft.ingress.smtp.syntax.CommandReader;
import io.mailraft.ingress.smtp.syntax.Reply;
import io.mailraft.ingress.smtp.syntax.Verb;
import io.mailraft.ingress.submission.ClientInfo;
import io.mailraft.ingress.submission.MessageLog;
import io.mailraft.ingress.submission.RefusedMessage;
import io.mailraft.ingress.submission.SenderRights;
import io.mailraft.policy.hook.HookChain;
import io.mailraft.policy.hook.HookDecision;
import io.mailraft.policy.hook.HookException;
import io.mailraft.runtime.limit.ClientNetwork;
import io.mailraft.runtime.memory.HeapReservation;
import io.mailraft.runtime.tls.TlsParameters;
import io.mailraft.security.account.Account;
import io.mailraft.security.auth.ListenerSecurity;
import io.mailraft.security.auth.TlsIdentity;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * State of one SMTP session: the current command, the client's name and account, the transaction.
 * Used only by the session's thread.
 */
final class SmtpSession {
  /** Limit of malformed or out-of-sequence commands between two messages. */
  static final int BAD_COMMANDS_MAX = 20;

  /**
   * Limit of the time without a message, as a multiple of the command timeout. The session ends at
   * its next command after that. Without this limit, a client could keep a session open with NOOP,
   * because RFC 5321 4.5.3.2.7 has only a timeout per command. The default is an hour, so that
   * clients can reuse connections.
   */
  static final int COMMAND_TIMEOUTS_WITHOUT_MAIL_MAX = 12;

  /** Limit of failed logins in one session. */
  static final int FAILED_LOGINS_MAX = 5;

  /** Limit of recipients with a wrong signature in one session. */
  static final int FORGED_ADDRESSES_MAX = 5;

  /** Timeout of the PROXY header. The protocol requires at least three seconds. */
  private static final long PROXY_HEADER_NANOS = 5_000_000_000L;

  private static final byte[] END_OF_INPUT = new byte[0];

  /** For each verb, the line that makes SubEthaSMTP call our command. */
  private static final Map<Verb, byte[]> ENGINE_LINES = new EnumMap<>(Verb.class);

  static {
    for (Verb verb : Verb.values()) {
      ENGINE_LINES.put(verb, (verb.name() + "\r\n").getBytes(StandardCharsets.US_ASCII));
    }
  }

  private final ListenerContext listenerContext;
  private final SmtpChannel channel;
  private final CommandReader commands;
  private final ConnectionLimiter.Connection connection;
  private String clientName = "";
  private CommandLine line = CommandLine.malformed(Reply.UNKNOWN);
  private Optional<String> helo = Optional.empty();
  private boolean extended;
  private Optional<Account> account = Optional.empty();
  private HookDecision connectDecision = HookDecision.NONE;
  private Optional<HeapReservation> tlsHeap = Optional.empty();
  private int failedLogins;
  private int forgedAddresses;
  private boolean begun;
  private Optional<MailTransaction> transaction = Optional.empty();
  private Optional<RefusedMail> refusedMail = Optional.empty();
  private int badCommands;
  private int excused;
  private boolean finished;
  private final long withoutMailNanosMax;
  private long lastMailNanos = System.nanoTime();

  SmtpSession(
      ListenerContext listenerContext,
      SmtpChannel channel,
      ConnectionLimiter.Connection connection) {
    this.listenerContext = listenerContext;
    this.channel = channel;
    this.connection = connection;
    long commandNanos = listenerContext.config().commandTimeout().toNanos();
    this.commands =
        new CommandReader(channel, commandNanos, listenerContext.config().bareNewline());
    this.withoutMailNanosMax = COMMAND_TIMEOUTS_WITHOUT_MAIL_MAX * commandNanos;
  }

  /**
   * Reads the PROXY header if the connection comes from a load balancer. Called once, before the
   * banner.
   *
   * <p>The header is never optional, because a proxy passes on what clients send. A client could
   * then choose its own address.
   *
   * @return whether the client may begin a session; otherwise, the session has ended
   */
  boolean identifyClient() {
    if (!Cidr.anyContains(listenerContext.config().proxies(), client())) {
      return true;
    }
    channel.deadline(PROXY_HEADER_NANOS);
    Optional<ProxyHeader> header = ProxyHeader.read(channel);
    channel.noDeadline();
    if (header.isEmpty() && channel.isDisconnected()) {
      finish(false); // Load balancers test ports with connections that they close at once.
      return false;
    }
    Optional<Refusal> refusal =
        header.isEmpty()
            ? Optional.of(Refusal.PROXY_HEADER_MISSING)
            : header.get().client().flatMap(connection::replaceClient);
    refusal.ifPresent(this::refuseClient);
    return refusal.isEmpty();
  }

  /** Returns whether the session must end, because a restore is incomplete. */
  boolean isRestoring() {
    return listenerContext.context().isRestoring();
  }

  /**
   * Calls the hooks for the connection. Called once, before the banner.
   *
   * @return whether the client may begin a session; otherwise, the session has ended
   */
  boolean passesHooks() {
    if (isRestoring()) {
      refuseConnection(Reply.RESTORING);
      return false;
    }
    try (HookChain hooks = listenerContext.context().hooks()) {
      if (hooks.hasConnectHooks()) {
        connectDecision =
            hooks.connect(clientInfo(false).forHooks(listenerContext.context().listener()));
      }
      return true;
    } catch (HookException e) {
      refuseConnection(Reply.of(e.code(), e.enhanced(), e.text()));
      return false;
    }
  }

  /** Returns the decision of hooks about the connection, which applies to all of its messages. */
  HookDecision connectDecision() {
    return connectDecision;
  }

  private void refuseClient(Refusal reason) {
    refuseConnection(listenerContext.refuse(client(), reason));
  }

  private void refuseConnection(Reply reply) {
    if (listenerContext.config().implicitTls() && channel.tls().isEmpty()) {
      finish(); // The client expects a TLS handshake, not a line of text.
    } else {
      refuseAndFinish(reply);
    }
  }

  /** Returns whether the client may send XCLIENT. */
  boolean mayNameClient() {
    return Cidr.anyContains(listenerContext.config().xclient(), client());
  }

  /**
   * Restarts the session for the client that a proxy has named with XCLIENT. Further XCLIENT
   * commands need the permission of the new client, because a proxy may pass on what it receives.
   */
  void restart(XclientAttributes named) {
    endTransaction();
    failedLogins = 0;
    badCommands = 0;
    helo = named.helo();
    extended = named.extended();
    account = named.login().map(this::authenticatedByProxy);
    clientName = named.name().orElse(named.address().isPresent() ? "" : clientName);
    Optional<Refusal> refusal = named.address().flatMap(connection::replaceClient);
    if (refusal.isPresent()) {
      refuseClient(refusal.get());
    } else {
      channel.write(
          ("220 " + listenerContext.config().hostname() + " ESMTP Mailraft\r\n")
              .getBytes(StandardCharsets.US_ASCII));
    }
  }

  private Account authenticatedByProxy(String name) {
    return listenerContext
        .security()
        .authenticator()
        .map(authenticator -> authenticator.account(name))
        .orElseGet(() -> new Account(name, false));
  }

  /**
   * Waits for the next command. Returns the line for SubEthaSMTP, which is empty if the session has
   * ended.
   */
  byte[] awaitCommand() {
    if (!begun) {
      begun = true;
      if (listenerContext.config().implicitTls()) {
        // The banner is still in the output buffer, and is sent through TLS.
        listenerContext.security().identity().ifPresentOrElse(this::startTls, this::finish);
      }
    }
    if (finished) {
      return END_OF_INPUT;
    }
    if (channel.start() == channel.end()) {
      refusedMail.ifPresent(RefusedMail::flush); // No further recipient is pipelined.
    }
    Optional<CommandLine> next =
        commands.next(
            transaction.isEmpty(), transaction.flatMap(MailTransaction::contentDeadlineNanoTime));
    if (next.isEmpty()) {
      endOfInput();
      return END_OF_INPUT;
    }
    line = next.get();
    if (line.verb() != Verb.RCPT) {
      endRefusedMail();
    }
    return ENGINE_LINES.getOrDefault(line.verb(), END_OF_INPUT);
  }

  private void endRefusedMail() {
    refusedMail.ifPresent(RefusedMail::flush);
    refusedMail = Optional.empty();
  }

  /** Sends an AUTH challenge and waits for the response; empty if the input has ended. */
  Optional<CommandLine> challenge(byte[] challenge) {
    channel.write(challenge);
    Optional<CommandLine> response = commands.response();
    if (response.isEmpty()) {
      endOfInput();
    }
    return response;
  }

  /** Starts TLS and resets the session, because earlier input was not protected (RFC 3207 4.2). */
  void startTls(TlsIdentity identity) {
    endTransaction();
    helo = Optional.empty();
    extended = false;
    account = Optional.empty();
    HeapReservation heap =
        listenerContext
            .context()
            .heap()
            .spareShare(ClientNetwork.name(account.map(Account::id), client()));
    tlsHeap = Optional.of(heap);
    if (!channel.startTls(
        identity,
        listenerContext.config().legacyTls(),
        listenerContext.config().commandTimeout().toNanos(),
        heap)) {
      finish();
    }
  }

  /** Releases the memory that the session has reserved, after its end. */
  void release() {
    endRefusedMail();
    endTransaction();
    tlsHeap.ifPresent(HeapReservation::close);
    channel.release();
  }

  /** Sets the account after a successful login. */
  void authenticated(Account authenticated) {
    account = Optional.of(authenticated);
  }

  /** Replies to a failed login. Ends the session after too many of them. */
  void refuseLogin(Reply answer) {
    failedLogins++;
    reply(failedLogins < FAILED_LOGINS_MAX ? answer : Reply.TOO_MANY_ATTEMPTS);
  }

  /** Returns whether the account of the client was neither removed nor changed after the login. */
  boolean isAccountCurrent() {
    return account.isEmpty()
        || listenerContext
            .security()
            .authenticator()
            .map(authenticator -> authenticator.isCurrent(account.get()))
            .orElse(true); // Without own accounts, a proxy has authenticated the client.
  }

  /** Returns the account of the client; empty before authentication. */
  Optional<Account> account() {
    return account;
  }

  /** Returns whether AUTH is allowed: with TLS, or if the settings allow plaintext. */
  boolean mayAuthenticate() {
    return channel.tls().isPresent() || listenerContext.config().auth().allowPlaintext();
  }

  /** Returns the protocol name for the Received field (RFC 3848, RFC 6531 4.3). */
  private String protocol(boolean smtpUtf8) {
    if (!extended && account.isEmpty()) {
      return "SMTP";
    }
    return (smtpUtf8 ? "UTF8SMTP" : "ESMTP")
        + (channel.tls().isPresent() ? "S" : "")
        + (account.isPresent() ? "A" : "");
  }

  /** Ends the session after the end of the input, with the reply for its reason. */
  void endOfInput() {
    switch (channel.inputEnd()) {
      case DISCONNECTED -> finish();
      case EXPIRED -> abort(Reply.TIMEOUT);
      case STOPPED -> abort(Reply.STOPPING);
    }
  }

  private void abort(Reply reply) {
    transaction.ifPresent(open ->
        listenerContext.context().onRefused(refusal(open.sender(), open.addresses(), reply)));
    reply(reply);
  }

  /** Replies to the current command. A 421 or 221 ends the session. */
  void reply(Reply reply) {
    channel.write(reply.bytes());
    if (reply.closes()) {
      finish(reply.code() != Reply.BYE.code());
    }
  }

  /** Replies to a malformed or out-of-sequence command. Ends the session after too many of them. */
  void refuse(Reply reply) {
    badCommands++;
    reply(badCommands < BAD_COMMANDS_MAX ? reply : Reply.TOO_MANY_ERRORS);
  }

  /**
   * Replies to a command that needs a transaction if there is none. If the client has pipelined the
   * command after a refused MAIL, the command does not count as an error (RFC 2920 3.1).
   */
  void refuseWithoutMail(Reply reply) {
    if (excused > 0) {
      excused--;
      reply(reply);
    } else {
      refuse(reply);
    }
  }

  /** Counts a recipient with a wrong signature. Returns false if the session must end. */
  boolean countForgedAddress() {
    return ++forgedAddresses < FORGED_ADDRESSES_MAX;
  }

  /** Called for a MAIL command. If it is refused, the commands after it do not count as errors. */
  void excusePipelinedAfterMail() {
    excused = listenerContext.config().limits().maxRecipients() + 1;
  }

  /** Ends the transaction after RSET, EHLO or HELO, and before a new one begins. */
  void reset() {
    excused = 0;
    endTransaction();
  }

  /**
   * Replies to a command and ends the session, because the start of the next command is unknown.
   */
  void refuseAndFinish(Reply reply) {
    channel.write(reply.bytes());
    finish();
  }

  /** Called after the whole content of a message was received, whether accepted or refused. */
  void onContentReceived() {
    badCommands = 0;
    lastMailNanos = System.nanoTime();
  }

  /** Returns whether the last message, or the start of the session, was too long ago. */
  boolean isWithoutMailTooLong() {
    return System.nanoTime() - lastMailNanos > withoutMailNanosMax;
  }

  private void finish() {
    finish(true);
  }

  private void finish(boolean linger) {
    endRefusedMail();
    endTransaction();
    if (!finished) {
      finished = true;
      channel.finish(linger);
    }
  }

  /** Sets the client's name after EHLO or HELO, and ends the transaction. */
  void greet(String name, boolean byEhlo) {
    reset();
    helo = Optional.of(name);
    extended = byEhlo;
  }

  void begin(MailTransaction begun) {
    reset();
    transaction = Optional.of(begun);
  }

  /** Ends the transaction, if there is one. Aborts its upload, unless it was committed. */
  void endTransaction() {
    if (transaction.isPresent()) {
      transaction.get().close();
      transaction = Optional.empty();
    }
  }

  Optional<MailTransaction> transaction() {
    return transaction;
  }

  CommandLine line() {
    return line;
  }

  /**
   * Returns the information about the client that is known so far.
   *
   * @param smtpUtf8 whether the client declared SMTPUTF8 for the message
   */
  ClientInfo clientInfo(boolean smtpUtf8) {
    return new ClientInfo(
        client(),
        clientName,
        helo.orElse(""),
        protocol(smtpUtf8),
        account.map(Account::id).orElse(""),
        channel.tls().map(TlsParameters::words).orElse(""),
        listenerContext.config().trustRouting()
            || account.filter(Account::trustRouting).isPresent(),
        rights());
  }

  private SenderRights rights() {
    ListenerSecurity security = listenerContext.security();
    return account
        .map(known -> SenderRights.of(known, this::isAccountCurrent, security::reservations))
        .orElseGet(() ->
            SenderRights.withoutAccount(
                true, listenerContext.config().auth(), security::reservations));
  }

  private RefusedMessage refusal(String sender, List<String> recipients, Reply reply) {
    return new RefusedMessage(
        listenerContext.context().listener(),
        protocol(transaction.filter(MailTransaction::smtpUtf8).isPresent()),
        client(),
        account.map(Account::id).orElse(""),
        account.isEmpty() && (!isClientAllowed() || listenerContext.requiresAccount()),
        sender,
        recipients,
        reply.toString());
  }

  /** Records the refusal of a MAIL command, together with the recipients that follow it. */
  void onMailRefused(String sender, Reply reply) {
    RefusedMessage refusal = refusal(sender, List.of(), reply);
    refusedMail = Optional.of(new RefusedMail(listenerContext.context(), refusal));
    if (!refusal.stranger()) {
      log(refusal);
    }
  }

  /** Records the refusal of a RCPT command. Without a transaction, its cause is that of MAIL. */
  void onRecipientRefused(String address, Reply reply) {
    transaction.ifPresentOrElse(
        open ->
            listenerContext.context().onRefused(refusal(open.sender(), List.of(address), reply)),
        () -> refusedMail.ifPresent(refused -> refused.addRecipient(address)));
  }

  /** Records the refusal of the content of a transaction. */
  void onContentRefused(MailTransaction refused, Reply reply) {
    RefusedMessage refusal = refusal(refused.sender(), refused.addresses(), reply);
    listenerContext.context().onRefused(refusal);
    log(refusal);
  }

  private void log(RefusedMessage refusal) {
    if (account.isPresent() || listenerContext.refusalLines().admit()) {
      MessageLog.refused(refusal);
    }
  }

  /** Returns the address of the client, which a proxy may have named. */
  InetAddress client() {
    return connection.client();
  }

  /** Returns whether the client may send mail; false for a proxy that has named no client. */
  boolean isClientAllowed() {
    return connection.allowed();
  }

  /** Returns a new memory reservation for the next transaction. */
  HeapReservation heap() {
    return listenerContext
        .context()
        .heap()
        .share(ClientNetwork.name(account.map(Account::id), client()));
  }

  ListenerContext listenerContext() {
    return listenerContext;
  }

  SmtpChannel channel() {
    return channel;
  }
}
