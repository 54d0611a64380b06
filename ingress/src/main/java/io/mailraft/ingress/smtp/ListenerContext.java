package io.mailraft.ingress.smtp;

import io.mailraft.config.node.SmtpConfig;
import io.mailraft.ingress.smtp.SmtpEvents.Refusal;
import io.mailraft.ingress.smtp.syntax.Reply;
import io.mailraft.ingress.submission.SubmissionContext;
import io.mailraft.security.auth.ListenerSecurity;
import java.net.InetAddress;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Objects that all sessions of a listener share.
 *
 * @param config settings of the listener
 * @param context submits messages to the queue
 * @param domains returns the domain of a recipient
 * @param events receives events for metrics
 * @param security authentication and certificate
 * @param refusalLines limit of the log lines about refusals
 */
record ListenerContext(
    SmtpConfig config,
    SubmissionContext context,
    RecipientDomains domains,
    SmtpEvents events,
    ListenerSecurity security,
    RefusalLines refusalLines) {
  private static final Logger LOG = LoggerFactory.getLogger(ListenerContext.class);

  ListenerContext {
    events = new FailSafeSmtpEvents(events);
  }

  /** Returns whether clients can authenticate: accounts exist, or the listener requires one. */
  boolean offersAuth() {
    return security
        .authenticator()
        .filter(authenticator -> config.auth().required() || authenticator.hasAccounts())
        .isPresent();
  }

  /** Returns whether clients must authenticate now. */
  boolean requiresAccount() {
    return security
        .authenticator()
        .map(authenticator -> authenticator.isRequiredBy(config.auth()))
        .orElse(config.auth().required());
  }

  /**
   * Returns the reply to a client without the required account. Logs the reason if it is a hook,
   * which the settings of the node do not show.
   */
  Reply refuseWithoutAccount(InetAddress client) {
    if (config.auth().requiredWithHook() && refusalLines.admit()) {
      LOG.warn(
          "client without an account refused, because a hook checks logins; set auth.required of"
              + " the listener to true or false listener={} client={}",
          config.name(),
          client.getHostAddress());
    }
    return Reply.NEEDS_AUTH;
  }

  /** Logs and counts the refusal of a client. Returns the reply to it. */
  Reply refuse(InetAddress client, Refusal reason) {
    events.sessionRefused(reason);
    if (refusalLines.admit()) {
      LOG.info(
          "connection refused listener={} client={} reason={}",
          config.name(),
          client.getHostAddress(),
          reason);
    }
    return switch (reason) {
      case NOT_ALLOWED -> Reply.NOT_ALLOWED;
      case TOO_MANY_CONNECTIONS -> Reply.TOO_MANY_CONNECTIONS;
      case TOO_MANY_OF_ADDRESS -> Reply.TOO_MANY_OF_ADDRESS;
      case STOPPING -> Reply.STOPPING;
      case PROXY_HEADER_MISSING -> Reply.PROXY_HEADER_MISSING;
      case PROXY_HEADER_UNEXPECTED -> Reply.PROXY_HEADER_UNEXPECTED;
    };
  }
}
