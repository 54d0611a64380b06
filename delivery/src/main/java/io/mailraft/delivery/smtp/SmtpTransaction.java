package io.mailraft.delivery.smtp;

import io.mailraft.config.receiver.ReceiverKey;
import io.mailraft.config.receiver.ReceiverSettings;
import io.mailraft.config.receiver.ReplyCategory;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.ContentConverter;
import io.mailraft.delivery.DsnParameters;
import io.mailraft.delivery.LeaseCheck;
import io.mailraft.delivery.MessageContentReader;
import io.mailraft.delivery.MessageMetadata;
import io.mailraft.delivery.ReturnPaths;
import io.mailraft.delivery.reply.Classification;
import io.mailraft.delivery.reply.HostLimit;
import io.mailraft.delivery.status.ClaimProgress;
import io.mailraft.mail.smtp.ReplyContext;
import io.mailraft.mail.smtp.SmtpReply;
import io.netty.handler.codec.smtp.DefaultSmtpRequest;
import io.netty.handler.codec.smtp.LastSmtpContent;
import io.netty.handler.codec.smtp.SmtpCommand;
import io.netty.handler.codec.smtp.SmtpRequest;
import io.netty.handler.codec.smtp.SmtpRequests;
import io.netty.util.AsciiString;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Transaction for one message and some of its recipients over one connection, from MAIL to the
 * reply to the final dot.
 *
 * <pre>
 *   ENVELOPE (MAIL, RCPT.., DATA)
 *     -354, some recipient accepted-> CONTENT -dot written-> DOT -reply-> end
 *     -354, none accepted-> EMPTY_DOT -reply-> end
 *     -refused-> RESET -250-> end
 * </pre>
 *
 * <p>With PIPELINING the whole envelope is sent at once (RFC 2920 3.1). So the host can answer DATA
 * with 354 although it has accepted no recipient; a lone dot then ends the transaction. The lease
 * is checked before the final dot is written (I5). The outcome is reported before anything else
 * happens with the reply to the final dot (I6).
 *
 * <p>A probe has no message. Its transaction ends with the reply to RCPT, followed by RSET.
 *
 * <p>If the host limits the recipients of a transaction, the others are sent in the next
 * transactions. If the host has accepted messages over this connection and then refuses MAIL or
 * DATA temporarily, or closes the connection, the recipients are sent over another connection.
 */
public final class SmtpTransaction<R extends Recipient>
    implements ConnectionPhase, ContentWriter.Owner, HostConnection.Transaction<R> {
  private static final SmtpReply LEASE_EXPIRED =
      SmtpReply.of(451, "4.3.0", "The lease expired before the message was sent");
  private static final SmtpReply UNREADABLE =
      SmtpReply.of(451, "4.3.0", "The content of the message cannot be read");

  private static final int BAD_SEQUENCE = 503;
  private static final int INSUFFICIENT_STORAGE = 452;

  /** Idle time after which the host may have closed the connection because it was unused. */
  private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private enum State {
    ENVELOPE,
    CONTENT,
    DOT,
    EMPTY_DOT,
    RESET,
    OVER
  }

  private final SmtpConnection connection;
  private final String site;
  private final ReceiverSettings settings;
  private final Listener<R> listener;
  private final Context context;
  private final List<R> recipients;
  private final List<R> accepted;
  private final MessageMetadata message;
  private final ContentPrefetcher feed;
  private final ContentWriter content;
  private final boolean reused;
  private final boolean probe;

  /** Return path that identifies the only recipient, instead of the sender of the message. */
  private final Optional<String> identifier;

  private final String sender;

  private volatile State state = State.ENVELOPE;
  private Optional<SmtpReply> mailRefusal = Optional.empty();

  /** The reply with which the host closed the connection. */
  private Optional<SmtpReply> lastReply = Optional.empty();

  private int commandsWritten;
  private int repliesRead;

  /** Messages that the host accepted over this connection before this one. */
  private final int messagesBefore;

  private final long skippedTextsBefore;

  /** Whether the connection was idle before, so that the host may have closed it as unused. */
  private final boolean wasIdle;

  /** Recipients beyond the host's limit, until all replies to RCPT are received. */
  private final List<R> beyondLimit = new ArrayList<>(0);

  private Optional<SmtpReply> limitReply = Optional.empty();

  /**
   * Recipients refused after the last accepted one, with replies that may be a limit. If the host
   * accepts a later recipient, there is no limit.
   */
  private final Map<R, SmtpReply> unclear = new LinkedHashMap<>(0);

  /** Recipients to send at once in another transaction. */
  private final List<R> retries = new ArrayList<>(0);

  /**
   * Whether the host may have accepted recipients that this node counts as refused. They would get
   * an empty message if a lone dot were sent.
   */
  private boolean contradicts;

  /** Whether the host refused a recipient for a reason other than a limit. */
  private boolean decided;

  private boolean messageAccepted;

  /** Whether the connection accepts no further message. */
  private boolean exhausted;

  /**
   * Receives what happens in a transaction. Called on the event loop.
   *
   * @param <R> type of the recipients
   */
  public interface Listener<R extends Recipient> {

    /**
     * Called when the host has answered MAIL.
     *
     * @param sender envelope sender of the message
     * @param refusal why the host does not accept the message; empty if it does
     */
    void onMailAnswered(String sender, Optional<SmtpReply> refusal);

    /** Called when the host did not answer in time. */
    void onTimeout();

    /** Called when the host has accepted the message for these recipients. */
    void onDelivered(List<R> recipients, SmtpReply reply);

    /** Called when the host has refused recipients. */
    void onRefused(List<R> recipients, SmtpReply reply);

    /** Called when this node cannot send the content of the message. */
    void onUnsendable(List<R> recipients, SmtpReply reason);

    /** Called when recipients must be deferred without an attempt at another host. */
    void onDeferred(List<R> recipients, SmtpReply reply);

    /** Called when the connection was lost before the final dot. */
    void onLost(List<R> recipients, SmtpReply reason);

    /** Called when this node has ended the attempt. */
    void onReturned(List<R> recipients, SmtpReply reason);

    /** Called when a recipient needs another transaction, which must precede all others. */
    void onRetryNow(R recipient);

    /** Completes once all outcomes that were reported before survive this process (I6). */
    CompletableFuture<Void> outcomesWritten();

    /**
     * Called when the transaction is over.
     *
     * @param accepted whether the host has accepted the message
     * @param exhausted whether the host accepts no further message over this connection
     */
    void onEnd(boolean accepted, boolean exhausted);
  }

  /** Resources that all transactions of an engine share. */
  public record Context(
      MessageContentReader contents,
      ContentConverter converter,
      LeaseCheck lease,
      ReceivedHeader received,
      LearnedLimits limits,
      ReturnPaths returnPaths) {}

  /**
   * Creates a transaction, which begins with {@link #start}.
   *
   * @param site name of the host's site, for which limits are learned
   * @param recipients recipients of one message, at least one
   * @param reused whether the connection has carried a transaction before
   */
  public SmtpTransaction(
      SmtpConnection connection,
      String site,
      Listener<R> listener,
      Context context,
      List<R> recipients,
      boolean reused) {
    this.connection = connection;
    this.site = site;
    this.settings = connection.settings();
    this.listener = listener;
    this.context = context;
    this.recipients = recipients;
    this.accepted = new ArrayList<>(recipients.size());
    this.message = recipients.getFirst().claim().message();
    this.reused = reused;
    this.probe = recipients.getFirst().claim().isProbe();
    this.identifier =
        recipients.size() == 1
            ? context.returnPaths().identifier(recipients.getFirst().claim())
            : Optional.empty();
    this.sender =
        recipients.size() == 1
            ? context.returnPaths().sender(recipients.getFirst().claim())
            : context.returnPaths().sharedSender(recipients.getFirst().claim());
    this.messagesBefore = connection.messages();
    this.skippedTextsBefore = connection.skippedTexts();
    long now = System.nanoTime();
    this.wasIdle = now - connection.readySinceNanos() > IDLE_NANOS;
    recipients.forEach(recipient -> recipient.onTransactionStart(now));
    this.feed =
        new ContentPrefetcher(
            context.contents(),
            context.converter(),
            recipients.getFirst().claim(),
            connection.capabilities().eightBitMime(),
            () -> connection.execute(this::pump));
    this.content = new ContentWriter(connection, feed, this);
  }

  /** Returns whether the transaction contains a claim. */
  @Override
  public boolean isFor(String messageId, int seq) {
    return recipients.stream()
        .anyMatch(recipient ->
            recipient.claim().messageId().equals(messageId) && recipient.claim().seq() == seq);
  }

  /**
   * Returns the progress of a claim; empty if the claim has its outcome. Called on the event loop.
   */
  @Override
  public Optional<ClaimProgress> phase(String messageId, int seq) {
    return withoutOutcome().stream()
        .filter(recipient ->
            recipient.claim().messageId().equals(messageId) && recipient.claim().seq() == seq)
        .findFirst()
        .map(recipient ->
            new ClaimProgress(
                step(),
                awaits() + recipient.refusalText(),
                connection.route().source(),
                connection.route().host(),
                AttemptTimer.instant(connection.awaitsSinceNanos())));
  }

  private ClaimProgress.Step step() {
    return switch (state) {
      case ENVELOPE -> {
        if (repliesRead == 0) {
          yield ClaimProgress.Step.MAIL;
        }
        yield repliesRead <= recipients.size() ? ClaimProgress.Step.RCPT : ClaimProgress.Step.DATA;
      }
      case CONTENT -> ClaimProgress.Step.CONTENT;
      case DOT -> ClaimProgress.Step.FINAL_DOT;
      case EMPTY_DOT, RESET, OVER -> ClaimProgress.Step.BETWEEN;
    };
  }

  @Override
  public void start() {
    EhloCapabilities offered = connection.capabilities();
    connection.enter(this);
    connection.joinTraces("transaction over a connection that was open");
    connection.attemptTimer().onMail();
    if (reused && !connection.drained()) {
      // An unexpected reply would be read as the reply to MAIL, and shift all later replies.
      connection.protocolError("sent an unexpected reply");
      return;
    }
    if (!connection.channel().isWritable()) {
      // The commands of all transactions of the connection would stay in memory (I13).
      connection.protocolError("answered commands that it has not read");
      return;
    }
    if (!probe) {
      feed.start();
    }
    int burst = offered.pipelining() ? recipients.size() + (probe ? 1 : 2) : 1;
    for (int i = 0; i < burst; i++) {
      connection.write(command(commandsWritten++));
    }
    connection.channel().flush();
    connection.deadline(settings.get(ReceiverKey.COMMAND_TIMEOUT));
  }

  private SmtpRequest command(int number) {
    if (number == 0) {
      EhloCapabilities offered = connection.capabilities();
      List<CharSequence> words = new ArrayList<>(4);
      words.add(ascii("FROM:<" + sender + ">"));
      if (offered.size()) {
        words.add("SIZE=" + message.bodyBytes());
      }
      if (offered.eightBitMime() && message.eightBit()) {
        words.add("BODY=8BITMIME");
      }
      if (recipients.stream()
          .anyMatch(recipient -> message.needsSmtpUtf8(recipient.claim().recipient()))) {
        words.add("SMTPUTF8");
      }
      if (offered.dsn()) {
        DsnParameters dsn = recipients.getFirst().claim().dsn();
        addParameter(words, "RET", dsn.returned());
        addParameter(words, "ENVID", dsn.envelopeId());
      }
      return new DefaultSmtpRequest(SmtpCommand.MAIL, words.toArray(new CharSequence[0]));
    }
    if (number <= recipients.size()) {
      Claim claim = recipients.get(number - 1).claim();
      List<CharSequence> words = new ArrayList<>(3);
      words.add(ascii("TO:<" + claim.forwardPath() + ">"));
      if (connection.capabilities().dsn()) {
        addParameter(words, "NOTIFY", claim.dsn().conditions());
        addParameter(words, "ORCPT", claim.dsn().originalRecipient());
      }
      return new DefaultSmtpRequest(SmtpCommand.RCPT, words.toArray(new CharSequence[0]));
    }
    return SmtpRequests.data();
  }

  private static void addParameter(List<CharSequence> words, String keyword, String value) {
    if (!value.isEmpty()) {
      words.add(keyword + "=" + value);
    }
  }

  /**
   * Converts command arguments. The encoder writes strings as ASCII and loses other characters, but
   * writes bytes unchanged.
   */
  private CharSequence ascii(String text) {
    return message.smtpUtf8()
        ? new AsciiString(text.getBytes(StandardCharsets.UTF_8), false)
        : text;
  }

  @Override
  public String awaits() {
    return switch (state) {
      case ENVELOPE -> {
        if (repliesRead == 0) {
          yield "reply to MAIL";
        }
        yield repliesRead <= recipients.size() ? "reply to RCPT" : "reply to DATA";
      }
      case CONTENT -> "acceptance of the content";
      case DOT, EMPTY_DOT -> "reply to the final dot";
      case RESET -> "reply to RSET";
      case OVER -> "nothing";
    };
  }

  @Override
  public void onReply(SmtpReply received) {
    SmtpReply reply = received.code() < 400 ? received : received.in(answered());
    switch (state) {
      case ENVELOPE -> {
        if (reply.closing()) {
          lastReply = Optional.of(reply);
          connection.lose(reply, false);
        } else if (reply.code() >= 500
            && connection.capabilities().pipelining()
            && connection.skippedTexts() > skippedTextsBefore) {
          // If the text was meant as a reply, this one belongs to the next command.
          connection.protocolError("sent a line without a reply code");
        } else {
          onEnvelope(reply);
        }
      }
      case CONTENT -> {
        // The host refuses the message early. It would read the remaining content as commands, so
        // the connection ends.
        if (reply.code() < 400) {
          connection.protocolError("answered " + reply.code() + " before the final dot");
        } else {
          lastReply = Optional.of(reply);
          connection.lose(reply, false);
        }
      }
      case DOT -> onDot(reply);
      case EMPTY_DOT -> end(reply);
      case RESET -> {
        if (reply.positive()) {
          end(reply);
        } else {
          state = State.OVER;
          connection.leave();
        }
      }
      case OVER -> connection.protocolError("sent an unexpected reply");
    }
  }

  /** Returns what the next reply answers. */
  private ReplyContext answered() {
    if (state != State.ENVELOPE) {
      return replyContext(ReplyContext.Stage.CONTENT, accepted);
    }
    if (repliesRead == 0) {
      return replyContext(ReplyContext.Stage.MAIL, List.of());
    }
    return repliesRead <= recipients.size()
        ? replyContext(ReplyContext.Stage.RCPT, List.of(recipients.get(repliesRead - 1)))
        : replyContext(ReplyContext.Stage.DATA, accepted);
  }

  /**
   * Returns the envelope senders, and one with the domain of the From field, which replies also
   * name.
   */
  private List<String> senders() {
    String domain = recipients.getFirst().claim().flow().sender().domain();
    int at = message.sender().lastIndexOf('@');
    return at < 0 || domain.isEmpty() || message.sender().endsWith('@' + domain)
        ? List.of(sender, message.sender())
        : List.of(sender, message.sender(), message.sender().substring(0, at + 1) + domain);
  }

  private ReplyContext replyContext(ReplyContext.Stage stage, List<R> concerned) {
    return new ReplyContext(
        stage,
        concerned.stream().map(recipient -> recipient.claim().recipient()).toList(),
        senders(),
        List.of(recipients.getFirst().claim().dsn().envelopeId()),
        connection.sourceNames());
  }

  private void onEnvelope(SmtpReply reply) {
    int number = repliesRead++;
    if (number == 0) {
      onMail(reply);
    } else if (number <= recipients.size()) {
      contradicts |= reply.code() < 400 && (mailRefusal.isPresent() || !reply.positive());
      if (mailRefusal.isEmpty()) {
        onRecipient(recipients.get(number - 1), reply);
      }
      if (number == recipients.size()) {
        retryUnclear();
        settleBeyondLimit();
      }
    } else {
      onData(reply);
      return;
    }
    if (repliesRead < commandsWritten) {
      connection.deadline(
          repliesRead > recipients.size()
              ? settings.get(ReceiverKey.DATA_START_TIMEOUT)
              : settings.get(ReceiverKey.COMMAND_TIMEOUT));
    } else if (mailRefusal.isPresent()) {
      refuseCommand(recipients, mailRefusal.get());
      reset();
    } else if (repliesRead > recipients.size() && accepted.isEmpty()) {
      reset();
    } else if (repliesRead > recipients.size() && probe) {
      listener.onDelivered(accepted, reply);
      reset();
    } else {
      boolean data = commandsWritten > recipients.size();
      connection.send(
          command(commandsWritten++),
          data
              ? settings.get(ReceiverKey.DATA_START_TIMEOUT)
              : settings.get(ReceiverKey.COMMAND_TIMEOUT));
    }
  }

  private void onMail(SmtpReply reply) {
    if (reply.positive()) {
      connection.messageBegun();
    } else {
      mailRefusal = Optional.of(reply);
      if (mayBeExhausted(reply)) {
        return;
      }
      if (reply.slows()) {
        context.limits().forgetMessages(site);
      }
    }
    listener.onMailAnswered(message.sender(), mailRefusal);
  }

  private void onRecipient(R recipient, SmtpReply reply) {
    if (reply.positive()) {
      refuseUnclear();
      accepted.add(recipient);
    } else if (!accepted.isEmpty() && mayBeLimit(reply)) {
      unclear.put(recipient, reply);
    } else if (limit(reply).isOfTransaction() || isBareStorageCode(reply)) {
      beyondLimit.add(recipient);
      limitReply = Optional.of(reply);
    } else if (messagesBefore > 0 && limit(reply) == HostLimit.MESSAGES) {
      useAnotherConnection(List.of(recipient), reply);
    } else {
      decided = true;
      listener.onRefused(List.of(recipient), reply);
    }
  }

  private void refuseUnclear() {
    unclear.forEach((refused, reply) -> listener.onRefused(List.of(refused), reply));
    unclear.clear();
  }

  /** Tries recipients again in the next transaction if a limit may have been the reason. */
  private void retryUnclear() {
    for (R recipient : List.copyOf(unclear.keySet())) {
      if (recipient.mayWaitForAnotherTransaction()) {
        unclear.remove(recipient);
        retries.add(recipient);
      }
    }
    refuseUnclear();
  }

  /**
   * Decides about recipients beyond the host's limit. They follow in the next transaction if the
   * host has accepted or refused another recipient in this one. If it has not, the reply is about a
   * different limit.
   */
  private void settleBeyondLimit() {
    if (beyondLimit.isEmpty()) {
      return;
    }
    SmtpReply reply = limitReply.orElseThrow();
    List<R> some = List.copyOf(beyondLimit);
    beyondLimit.clear();
    if (!accepted.isEmpty() && limit(reply) != HostLimit.DOMAINS) {
      learnRecipients(reply, accepted.size());
    }
    if (!accepted.isEmpty() || decided) {
      for (R recipient : some) {
        if (recipient.mayWaitForAnotherTransaction()) {
          retries.add(recipient);
        } else {
          defer(List.of(recipient), reply);
        }
      }
    } else if (messagesBefore > 0) {
      useAnotherConnection(some, reply);
    } else if (some.size() == 1 && isRefusalOfOne(reply)) {
      listener.onRefused(some, reply);
    } else {
      defer(some, reply);
    }
  }

  private void onData(SmtpReply reply) {
    reportRetries();
    boolean continues = reply.code() / 100 == 3;
    if (reply.code() < 400 && !continues) {
      connection.protocolError("answered DATA with " + reply.code());
      return;
    }
    mailRefusal.ifPresent(refusal -> refuseCommand(recipients, refusal));
    if (continues) {
      if (accepted.isEmpty() && contradicts) {
        state = State.OVER;
        connection.protocolError("accepted recipients after it had refused MAIL");
      } else if (accepted.isEmpty()) {
        state = State.EMPTY_DOT;
        connection.write(LastSmtpContent.EMPTY_LAST_CONTENT);
        connection.channel().flush();
        connection.deadline(settings.get(ReceiverKey.DATA_END_TIMEOUT));
      } else {
        state = State.CONTENT;
        connection.attemptTimer().onContent();
        pump();
      }
    } else {
      if (!accepted.isEmpty() && !splitsRecipients(reply)) {
        refuseCommand(accepted, reply);
      }
      reset();
    }
  }

  private void onDot(SmtpReply reply) {
    if (reply.positive()) {
      messageAccepted = true;
      listener.onDelivered(accepted, reply);
    } else if (reply.code() < 400) {
      deferInDoubt(accepted, reply.text());
      exhausted = true;
    } else if (messagesBefore > 0 && limit(reply) == HostLimit.MESSAGES) {
      useAnotherConnection(accepted, reply);
    } else if (!splitsRecipients(reply)) {
      refuse(accepted, reply);
    }
    end(reply);
  }

  /**
   * Returns whether the host refuses the message because of the number of recipients. Half as many
   * are then sent in each of the next transactions.
   */
  private boolean splitsRecipients(SmtpReply reply) {
    if (accepted.size() < 2 || !limit(reply).isOfTransaction()) {
      return false;
    }
    learnRecipients(reply, accepted.size() / 2);
    for (R recipient : accepted) {
      if (recipient.mayWaitForAnotherTransaction()) {
        retries.add(recipient);
      } else {
        defer(List.of(recipient), reply);
      }
    }
    return true;
  }

  /** Handles a refusal of MAIL or DATA. */
  private void refuseCommand(List<R> affected, SmtpReply reply) {
    if (mayBeExhausted(reply)) {
      useAnotherConnection(affected, reply);
    } else {
      refuse(affected, reply);
    }
  }

  /** Handles a final refusal of recipients. */
  private void refuse(List<R> affected, SmtpReply reply) {
    if (limit(reply).isOfTransaction() && (affected.size() > 1 || !isRefusalOfOne(reply))) {
      defer(affected, reply);
    } else {
      listener.onRefused(affected, reply);
    }
  }

  /**
   * Returns whether a reply to a single recipient is a permanent refusal, although its text
   * mentions a number of recipients.
   */
  private boolean isRefusalOfOne(SmtpReply reply) {
    return reply.permanent() && !connection.classify(reply).text().contains("5.5.3");
  }

  /** Defers recipients because of a limit of the host. No other host is tried. */
  private void defer(List<R> affected, SmtpReply reply) {
    listener.onDeferred(affected, reply.temporary());
  }

  /** Defers recipients that the host may have accepted. No other host may get the message now. */
  private void deferInDoubt(List<R> affected, String why) {
    SmtpReply reply =
        SmtpReply.of(451, "4.4.2", "In doubt, no valid reply to the final dot: " + why);
    listener.onDeferred(affected, reply);
  }

  /**
   * Returns whether MAIL or DATA may have been refused because of the number of messages over this
   * connection. If a new connection gets the same reply, the cause is a different one.
   */
  private boolean mayBeExhausted(SmtpReply reply) {
    return messagesBefore > 0
        && (reply.code() == BAD_SEQUENCE
            || limit(reply) == HostLimit.MESSAGES
            || limit(reply).isOfTransaction()
            || mayBeLimit(reply)
            || (reply.slows() && isAboutConnection(connection.classify(reply).category())));
  }

  private static boolean isAboutConnection(ReplyCategory category) {
    return category != ReplyCategory.GREYLISTED && category != ReplyCategory.IP_BLOCKLISTED;
  }

  /**
   * Returns false if a stranger may have chosen the words of a refusal, or if it concerns one
   * sender.
   */
  private boolean mayConcernSite(SmtpReply reply) {
    Classification.Scope scope = connection.classify(reply).scope();
    return scope != Classification.Scope.DELIVERY && scope != Classification.Scope.SENDER;
  }

  /** Returns the recipient domain that may have written a reply; empty for a reply before RCPT. */
  private Optional<String> refusingDomain(SmtpReply reply) {
    List<String> refused = reply.context().recipients();
    return switch (reply.context().stage()) {
      case CONNECTION, MAIL -> Optional.empty();
      case RCPT, DATA, CONTENT ->
          Optional.of(
              recipients.stream()
                  .filter(one -> refused.contains(one.claim().recipient()))
                  .findFirst()
                  .orElse(recipients.getFirst())
                  .claim()
                  .domain());
    };
  }

  private void learnRecipients(SmtpReply reply, int most) {
    if (mayConcernSite(reply)) {
      context.limits().learnRecipients(site, refusingDomain(reply), most);
    } else {
      // The limit may be real, and the message would then be refused again and again.
      context.limits().limitMessage(site, recipients.getFirst().claim().messageId(), most);
    }
  }

  /** Learns the limit of a connection, unless a recipient may be the reason for its end. */
  private void learnMessages(SmtpReply reply) {
    boolean afterRecipient = decided || reply.context().stage() == ReplyContext.Stage.RCPT;
    if (mayConcernSite(reply) && (!afterRecipient || limit(reply) != HostLimit.NONE)) {
      context.limits().learnMessages(site, refusingDomain(reply), messagesBefore);
    }
  }

  private HostLimit limit(SmtpReply reply) {
    return reply.code() < 400 ? HostLimit.NONE : connection.classify(reply).limit();
  }

  /**
   * Returns whether a permanent refusal after earlier successes may be a limit in unknown words.
   * Its position suggests that, and its text names no other reason.
   */
  private boolean mayBeLimit(SmtpReply reply) {
    String first = reply.lines().getFirst();
    return reply.permanent()
        && !first.startsWith("5.1.")
        && !first.startsWith("5.2.")
        && connection.classify(reply).basis() == Classification.Basis.CODES
        && !reply.text().contains("@");
  }

  /**
   * Returns whether a reply to RCPT means "too many recipients" only by its code (RFC 5321
   * 4.5.3.1.10).
   */
  private boolean isBareStorageCode(SmtpReply reply) {
    return reply.code() == INSUFFICIENT_STORAGE
        && !reply.lines().getFirst().startsWith("4.")
        && connection.classify(reply).basis() == Classification.Basis.CODES;
  }

  private void useAnotherConnection(List<R> affected, SmtpReply reply) {
    exhausted = true;
    boolean isKnownLimit = !mayBeLimit(reply) || reply.code() == BAD_SEQUENCE;
    if ((!wasIdle && isKnownLimit) || limit(reply) == HostLimit.MESSAGES) {
      learnMessages(reply);
    }
    for (R recipient : affected) {
      if (recipient.mayRetryOnNewConnection()) {
        retries.add(recipient);
      } else {
        refuse(List.of(recipient), reply);
      }
    }
  }

  private void pump() {
    if (state == State.CONTENT && !connection.over()) {
      content.pump();
    }
  }

  @Override
  public byte[] header() {
    return context.received().of(accepted, identifier);
  }

  @Override
  public void onDotWritten() {
    state = State.DOT;
    connection.attemptTimer().onDot(feed.signature());
    connection.deadline(settings.get(ReceiverKey.DATA_END_TIMEOUT));
  }

  @Override
  public void onLeaseExpired() {
    abandon(LEASE_EXPIRED);
  }

  @Override
  public void onUnreadable() {
    abandon(UNREADABLE);
  }

  @Override
  public void onUnsendable(SmtpReply reply) {
    reportRetries();
    List<R> remaining = withoutOutcome();
    state = State.OVER;
    feed.cancel();
    listener.onUnsendable(remaining, reply);
    // The host expects content, so that nothing else can be sent over this connection.
    connection.lose(reply, false);
  }

  @Override
  public boolean leaseIsValid() {
    return accepted.stream()
        .allMatch(recipient -> context.lease().alive(recipient.claim().epoch()));
  }

  @Override
  public void onWritable() {
    pump();
  }

  private void end(SmtpReply last) {
    reportRetries();
    feed.cancel();
    connection.attemptTimer().onEnd();
    state = State.OVER;
    connection.ready();
    boolean leaves = exhausted || last.closing() || connection.isIrregular();
    // The next message begins after the outcome of this one survives a crash (I6). So a crash
    // repeats at most the last message of each connection, however slow the disk is.
    CompletableFuture<Void> written =
        messageAccepted ? listener.outcomesWritten() : CompletableFuture.completedFuture(null);
    if (written.isDone()) {
      listener.onEnd(messageAccepted, leaves);
    } else {
      var _ =
          written.thenRun(() -> connection.execute(() -> listener.onEnd(messageAccepted, leaves)));
    }
  }

  /**
   * Reports the recipients for another transaction. They precede all waiting claims, so the next
   * transaction takes them.
   */
  private void reportRetries() {
    retries.reversed().forEach(recipient -> listener.onRetryNow(recipient));
    retries.clear();
  }

  private void reset() {
    reportRetries();
    feed.cancel();
    if (exhausted) {
      connection.attemptTimer().onEnd();
      state = State.OVER;
      listener.onEnd(messageAccepted, true);
    } else {
      state = State.RESET;
      connection.send(SmtpRequests.rset(), settings.get(ReceiverKey.COMMAND_TIMEOUT));
    }
  }

  /** Returns the recipients without an outcome. */
  private List<R> withoutOutcome() {
    return switch (state) {
      case ENVELOPE -> {
        if (mailRefusal.isPresent() || repliesRead == 0) {
          yield recipients;
        }
        List<R> remaining = new ArrayList<>(accepted);
        remaining.addAll(beyondLimit);
        remaining.addAll(unclear.keySet());
        remaining.addAll(
            recipients.subList(Math.min(repliesRead - 1, recipients.size()), recipients.size()));
        yield remaining;
      }
      case CONTENT, DOT -> accepted;
      case EMPTY_DOT, RESET, OVER -> List.of();
    };
  }

  /**
   * Ends the attempt before the final dot for a reason of this node. The claims return to the
   * queue.
   */
  private void abandon(SmtpReply reason) {
    reportRetries();
    List<R> remaining = withoutOutcome();
    state = State.OVER;
    feed.cancel();
    listener.onReturned(remaining, reason);
    connection.lose(reason, false);
  }

  /**
   * Returns whether the host has answered nothing on a reused connection, which may have been
   * broken before, and whether all recipients match.
   */
  @Override
  public boolean awaitsFirstReplyFor(Predicate<R> condition) {
    return reused
        && state == State.ENVELOPE
        && repliesRead == 0
        && recipients.stream().allMatch(condition);
  }

  /** Returns whether the host has yet to answer the final dot of the message. Thread-safe. */
  @Override
  public boolean awaitsDotReply() {
    return state == State.DOT;
  }

  /** Returns the time since the host last answered or read something. Thread-safe. */
  @Override
  public long silentNanos(long nowNanos) {
    return nowNanos - connection.awaitsSinceNanos();
  }

  /**
   * Ends the attempt like a timeout if the host is silent, because other mail waits for a
   * connection. After the final dot this method does nothing, because the host may have accepted
   * the message (I6).
   *
   * @param silenceMax time without an answer after which the host counts as silent
   */
  @Override
  public void endIfSilent(Duration silenceMax) {
    boolean awaitsHost =
        switch (state) {
          case ENVELOPE, EMPTY_DOT, RESET -> true;
          case CONTENT -> !content.awaitsBody();
          case DOT, OVER -> false;
        };
    if (awaitsHost && silentNanos(System.nanoTime()) >= silenceMax.toNanos()) {
      connection.lose(
          SmtpReply.of(
              451,
              "4.4.2",
              "Host "
                  + connection.route().host()
                  + " did not answer for "
                  + silenceMax.toSeconds()
                  + " s (awaiting "
                  + awaits()
                  + "), and other mail waits for a connection"),
          true);
    }
  }

  /** Ends the attempt before the content is sent. The recipients wait for another connection. */
  @Override
  public void giveWay(SmtpReply reason) {
    reportRetries();
    List<R> remaining = List.copyOf(withoutOutcome());
    state = State.OVER;
    feed.cancel();
    remaining.reversed().forEach(recipient -> listener.onRetryNow(recipient));
    connection.lose(reason, false);
  }

  /** Ends the attempt for a reason of this node. Before the final dot, the claims are returned. */
  @Override
  public void stop(SmtpReply reason) {
    if (state == State.DOT) {
      connection.lose(reason, false);
    } else {
      abandon(reason);
    }
  }

  @Override
  public void onProxyFailed(SmtpReply reason) {
    if (state != State.DOT) {
      abandon(reason);
    } else if (!connection.channel().isActive()) {
      connection.lose(reason, false);
    }
    // Otherwise the reply may still arrive, and the host may have accepted the message (I6).
  }

  @Override
  public void onLost(SmtpReply reason, boolean silent) {
    reportRetries();
    feed.cancel();
    List<R> remaining = withoutOutcome();
    State was = state;
    state = State.OVER;
    if (silent && content.awaitsBody() && was == State.CONTENT) {
      listener.onReturned(remaining, UNREADABLE);
      return;
    }
    if (silent) {
      listener.onTimeout();
    }
    if (was == State.DOT) {
      deferInDoubt(remaining, reason.text());
      return;
    }
    boolean tooMany = !silent && tooManyRecipients();
    boolean retriesNow = tooMany || (!silent && anotherConnectionMayHelp(was, reason));
    if (was == State.ENVELOPE && !retriesNow && repliesRead == 0 && lastReply.isPresent()) {
      listener.onMailAnswered(message.sender(), lastReply);
    }
    List<R> left = new ArrayList<>(remaining.size());
    for (R recipient : remaining) {
      if (retriesNow
          && (tooMany
              ? recipient.mayWaitForAnotherTransaction()
              : recipient.mayRetryOnNewConnection())) {
        listener.onRetryNow(recipient);
      } else {
        left.add(recipient);
      }
    }
    if (left.isEmpty()) {
      return;
    }
    Optional<SmtpReply> refusal = mailRefusal.or(() -> lastReply);
    if (refusal.isPresent()) {
      refuse(left, refusal.get());
    } else {
      listener.onLost(left, reason);
    }
  }

  /**
   * Returns whether the host closed the connection because of too many recipients. Learns the
   * limit.
   */
  private boolean tooManyRecipients() {
    if (accepted.isEmpty()
        || (limitReply.isEmpty()
            && lastReply.filter(reply -> limit(reply).isOfTransaction()).isEmpty())) {
      return false;
    }
    SmtpReply reply = limitReply.or(() -> lastReply).orElseThrow();
    boolean all = repliesRead > recipients.size();
    if (all && limitReply.isEmpty()) {
      if (accepted.size() < 2) {
        return false;
      }
      learnRecipients(reply, accepted.size() / 2);
    } else if (limit(reply) != HostLimit.DOMAINS) {
      learnRecipients(reply, accepted.size());
    }
    return true;
  }

  /**
   * Returns whether a lost connection says nothing about the message, because the host had closed
   * the idle connection or accepts no more messages over it. Learns the limit.
   */
  private boolean anotherConnectionMayHelp(State was, SmtpReply reason) {
    Optional<SmtpReply> refusal = mailRefusal.or(() -> lastReply);
    if (messagesBefore == 0) {
      return reused && was == State.ENVELOPE && repliesRead == 0 && refusal.isEmpty();
    }
    if (refusal.isPresent() && !mayBeExhausted(refusal.get())) {
      return false;
    }
    if (was == State.ENVELOPE && (!wasIdle || limit(reason) == HostLimit.MESSAGES)) {
      learnMessages(refusal.orElse(reason));
    }
    return true;
  }
}
