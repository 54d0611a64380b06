package io.mailraft.ingress.http.submission;

import io.mailraft.config.MailraftConfig;
import io.mailraft.config.node.HttpConfig;
import io.mailraft.config.node.MessageLimits;
import io.mailraft.http.server.CallSettings;
import io.mailraft.http.server.HttpCall;
import io.mailraft.ingress.submission.SenderRights;
import io.mailraft.ingress.submission.SubmissionContext;
import io.mailraft.ingress.submission.SubmissionPath;
import io.mailraft.queue.grants.QuotaReservation;
import io.mailraft.queue.submit.MessageSubmission;
import io.mailraft.runtime.memory.HeapBudget;
import io.mailraft.security.account.Account;
import io.mailraft.security.account.Reservations;
import io.mailraft.security.auth.AccessControl;
import java.time.InstantSource;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Dependencies and limits that all HTTP submissions share.
 *
 * @param context queue, router and limits
 * @param listener settings of the listener
 * @param hostname domain of a generated Message-ID if the From field has none
 * @param reserved returns the domains that accounts have; empty before the node has read them
 */
public record HttpSubmissionContext(
    SubmissionContext context,
    HttpConfig listener,
    String hostname,
    Supplier<Optional<Reservations>> reserved) {

  /** Name of the listener in ZoneMTA for messages over HTTP. */
  private static final String LISTENER = "api";

  /** Creates the context of a node. */
  public static HttpSubmissionContext of(
      MailraftConfig config, SubmissionPath path, AccessControl access) {
    return new HttpSubmissionContext(
        new SubmissionContext(
            LISTENER,
            config.http().limits(),
            config.http().hideClientAddress(),
            config.http().scheduleByDate(),
            path),
        config.http(),
        config.smtp().getFirst().hostname(),
        access.authenticator()::reservations);
  }

  /** Returns whether all clients may choose zones, users and origins. */
  public boolean trusted() {
    return listener.trustRouting();
  }

  /** Returns the rights of the client of a request. */
  public SenderRights rights(HttpCall exchange) {
    return Account.of(exchange.context())
        .map(account ->
            SenderRights.of(account, () -> Account.isCurrent(exchange.context()), reserved))
        .orElseGet(() ->
            SenderRights.withoutAccount(
                AnonymousRights.maySend(listener, exchange), listener.auth(), reserved));
  }

  MessageLimits limits() {
    return context.limits();
  }

  /** Returns the limit of the message size, in bytes. */
  public long maxMessageBytes() {
    return limits().maxMessageBytes();
  }

  /** Returns the limit of recipients for each message. */
  public int maxRecipients() {
    return limits().maxRecipients();
  }

  /** Returns the settings of the HTTP server for the calls of this listener. */
  public CallSettings callSettings() {
    return new CallSettings(
        listener.readTimeout(),
        listener.dataTimeout(),
        heap(),
        request -> Account.of(request).map(Account::id),
        ErrorMapper::of);
  }

  /** Returns the heap budget of requests. */
  public HeapBudget heap() {
    return context.heap();
  }

  /** Returns the clock for the time of acceptance. */
  public InstantSource clock() {
    return context.clock();
  }

  /** Returns the context for a message that is committed later. It does not count the message. */
  public HttpSubmissionContext staging(
      MessageSubmission uploads, Consumer<QuotaReservation> onCharge) {
    return new HttpSubmissionContext(
        new SubmissionContext(context, uploads, onCharge), listener, hostname, reserved);
  }
}
