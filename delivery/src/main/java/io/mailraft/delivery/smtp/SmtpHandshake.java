package io.mailraft.delivery.smtp;

import com.google.common.collect.Comparators;
import io.mailraft.config.receiver.ReceiverKey;
import io.mailraft.config.receiver.ReceiverSettings;
import io.mailraft.config.receiver.ReplyAction;
import io.mailraft.delivery.tls.ClientCertificate;
import io.mailraft.delivery.tls.TlsContexts;
import io.mailraft.delivery.tls.TlsPolicy;
import io.mailraft.mail.smtp.SmtpReply;
import io.netty.handler.codec.smtp.DefaultSmtpRequest;
import io.netty.handler.codec.smtp.SmtpRequests;
import io.netty.handler.ssl.SslHandler;
import java.time.Duration;
import java.util.Optional;

/**
 * Start of a connection: greeting, EHLO, STARTTLS as the TLS policy says, and a login if the host
 * needs one.
 *
 * <pre>
 *   GREETING -220-> EHLO -250-> LOGIN, or STARTTLS -220-> HANDSHAKE -> EHLO -250-> LOGIN
 *                   EHLO -other-> HELO -250-> LOGIN       STARTTLS -other-> TLS has failed
 *   LOGIN -235-> ready, or ready at once
 *   With implicit TLS: HANDSHAKE -> GREETING
 * </pre>
 *
 * <p>No reply in this phase is about a message. So after a refusal, including 5yz, the next host is
 * tried, and if there is none the mail is deferred. The exception is 521 instead of the greeting
 * (RFC 7504).
 */
final class SmtpHandshake implements ConnectionPhase {
  private static final Duration HANDSHAKE_TIMEOUT_MAX = Duration.ofSeconds(60);
  private static final int NEVER_ACCEPTS_MAIL = 521;

  /** Receives the result. Exactly one method is called, once. */
  interface Listener {

    /** Called when the host accepts mail. */
    void ready();

    /** Called when the host refuses mail. The connection is closed. */
    void refused(SmtpReply reply);

    /** Called when the host never accepts mail (521, RFC 7504). The connection is closed. */
    void refusesAllMail(SmtpReply reply);

    /**
     * Called when the greeting or EHLO failed without a rejection, for example because of a timeout
     * or an invalid reply. The connection is closed.
     */
    void unusable(SmtpReply reply);

    /** Called when the proxy of the source has failed. The connection is closed. */
    void proxyFailed(SmtpReply reply);

    /** Called when the host rejects the login. The connection is closed. */
    void loginFailed(SmtpReply reply);

    /**
     * Called when TLS has failed with a host that supports or must support it. The connection is
     * closed.
     */
    void tlsFailed(String reason);

    /**
     * Called when the host ends the TLS handshake, so that it may need other algorithms. The
     * connection is closed.
     */
    void handshakeRefused(String reason);
  }

  /**
   * How a connection begins.
   *
   * @param tlsExpected whether a host that does not offer STARTTLS counts as failed TLS
   * @param implicitTls whether TLS begins before the greeting
   * @param login empty if the host needs no login
   */
  record Options(
      String helo,
      TlsPolicy policy,
      boolean tlsExpected,
      boolean implicitTls,
      TlsContexts.Implementation implementation,
      Optional<SmtpLogin> login,
      Optional<ClientCertificate> certificate) {}

  private enum Step {
    GREETING,
    EHLO,
    HELO,
    STARTTLS,
    HANDSHAKE,
    LOGIN
  }

  private final SmtpConnection connection;
  private final ReceiverSettings settings;
  private final Options options;
  private final TlsContexts contexts;
  private final Listener listener;
  private Step step = Step.GREETING;
  private boolean secure;
  private boolean reported;
  private Optional<String> handshakeProblem = Optional.empty();

  SmtpHandshake(
      SmtpConnection connection, Options options, TlsContexts contexts, Listener listener) {
    this.connection = connection;
    this.settings = connection.settings();
    this.options = options;
    this.contexts = contexts;
    this.listener = listener;
  }

  /** Starts TLS, or waits for the greeting. */
  void start() {
    connection.enter(this);
    if (options.implicitTls() && usesTls()) {
      startTls();
    } else {
      connection.deadline(settings.get(ReceiverKey.GREETING_TIMEOUT));
    }
  }

  private boolean usesTls() {
    return options.policy().use() != TlsPolicy.Use.NEVER;
  }

  @Override
  public String awaits() {
    return switch (step) {
      case GREETING -> "greeting";
      case EHLO -> "reply to EHLO";
      case HELO -> "reply to HELO";
      case STARTTLS -> "reply to STARTTLS";
      case HANDSHAKE -> "TLS handshake";
      case LOGIN -> "reply to AUTH";
    };
  }

  @Override
  public void onReply(SmtpReply reply) {
    switch (step) {
      case GREETING -> {
        if (reply.positive()) {
          ehlo();
        } else if (reply.code() == NEVER_ACCEPTS_MAIL
            && connection.classify(reply).action() != ReplyAction.PAUSE_SOURCE) {
          reported = true;
          connection.leave();
          listener.refusesAllMail(reply);
        } else {
          refuse(reply);
        }
      }
      case EHLO -> onEhlo(reply);
      case HELO -> {
        if (reply.positive()) {
          onGreeted();
        } else {
          refuse(reply);
        }
      }
      case STARTTLS -> onStartTls(reply);
      case HANDSHAKE -> connection.protocolError("sent clear text after STARTTLS");
      case LOGIN -> onLoginReply(reply);
    }
  }

  private void ehlo() {
    step = Step.EHLO;
    connection.send(SmtpRequests.ehlo(options.helo()), settings.get(ReceiverKey.COMMAND_TIMEOUT));
  }

  private void onEhlo(SmtpReply reply) {
    if (reply.positive()) {
      EhloCapabilities offered = EhloCapabilities.of(reply);
      connection.capabilities(offered);
      if (offered.startTls() && usesTls() && !secure) {
        step = Step.STARTTLS;
        connection.send(
            new DefaultSmtpRequest("STARTTLS"), settings.get(ReceiverKey.COMMAND_TIMEOUT));
      } else {
        onGreeted();
      }
    } else if (!reply.closing()
        && connection.classify(reply).action() != ReplyAction.PAUSE_SOURCE) {
      step = Step.HELO;
      connection.capabilities(EhloCapabilities.NONE);
      connection.send(SmtpRequests.helo(options.helo()), settings.get(ReceiverKey.COMMAND_TIMEOUT));
    } else {
      refuse(reply);
    }
  }

  private void onStartTls(SmtpReply reply) {
    if (!reply.positive()) {
      reported = true;
      connection.leave();
      listener.tlsFailed(reply.text());
    } else if (!connection.drained()) {
      // Clear text after the reply to STARTTLS may have been injected by an attacker.
      connection.protocolError("sent clear text after STARTTLS");
    } else {
      startTls();
    }
  }

  private void startTls() {
    step = Step.HANDSHAKE;
    SslHandler handler =
        contexts.newHandler(
            options.policy().check(),
            options.implementation(),
            connection.channel().alloc(),
            connection.hostName(),
            connection.remote().getPort(),
            options.certificate());
    // The connection's own deadline also covers the handshake.
    handler.setHandshakeTimeoutMillis(0);
    connection.deadline(
        Comparators.min(settings.get(ReceiverKey.COMMAND_TIMEOUT), HANDSHAKE_TIMEOUT_MAX));
    connection.secure(handler);
  }

  @Override
  public void onTls(boolean successful, String detail) {
    if (step != Step.HANDSHAKE) {
      return;
    }
    if (!successful) {
      handshakeProblem = Optional.of(detail);
      connection.protocolError("TLS handshake failed");
    } else {
      secure = true;
      if (options.implicitTls()) {
        step = Step.GREETING;
        connection.deadline(settings.get(ReceiverKey.GREETING_TIMEOUT));
      } else {
        ehlo();
      }
    }
  }

  /** Called when the host has accepted EHLO or HELO, after STARTTLS if the policy uses TLS. */
  private void onGreeted() {
    if (options.tlsExpected() && usesTls() && !secure) {
      reported = true;
      connection.leave();
      listener.tlsFailed("the host does not offer STARTTLS");
    } else if (options.login().isPresent()) {
      step = Step.LOGIN;
      SmtpLogin login = options.login().get();
      Optional<String> command = login.start(connection.capabilities().authentication());
      if (command.isPresent()) {
        connection.sendLine(command.get(), settings.get(ReceiverKey.COMMAND_TIMEOUT));
      } else {
        failLogin(login.missingMechanism());
      }
    } else {
      reported = true;
      listener.ready();
    }
  }

  private void onLoginReply(SmtpReply reply) {
    if (reply.positive()) {
      reported = true;
      listener.ready();
      return;
    }
    SmtpLogin login = options.login().orElseThrow();
    Optional<String> line = login.next(reply);
    if (line.isPresent()) {
      connection.sendLine(line.get(), settings.get(ReceiverKey.COMMAND_TIMEOUT));
    } else {
      login.onRefused();
      failLogin(login.withoutPassword(reply));
    }
  }

  private void failLogin(String reason) {
    reported = true;
    connection.leave();
    listener.loginFailed(
        SmtpReply.of(451, "4.7.8", "Login at " + connection.route().host() + " failed: " + reason));
  }

  private void refuse(SmtpReply reply) {
    reported = true;
    connection.leave();
    listener.refused(reply);
  }

  @Override
  public void onProxyFailed(SmtpReply reason) {
    reported = true;
    connection.lose(reason, false);
    listener.proxyFailed(reason);
  }

  @Override
  public void onLost(SmtpReply reason, boolean silent) {
    if (reported) {
      return;
    }
    reported = true;
    if (step == Step.HANDSHAKE && !silent && !connection.certificateRefused()) {
      listener.handshakeRefused(handshakeProblem.orElseGet(reason::text));
      return;
    }
    // With TLS 1.3 the server's alert can arrive after the client has completed the handshake.
    if (step == Step.STARTTLS || step == Step.HANDSHAKE || (secure && step != Step.LOGIN)) {
      listener.tlsFailed(handshakeProblem.orElseGet(reason::text));
    } else {
      listener.unusable(reason);
    }
  }
}
