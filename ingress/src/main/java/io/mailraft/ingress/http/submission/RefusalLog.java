package io.mailraft.ingress.http.submission;

import io.mailraft.http.server.ApiError;
import io.mailraft.http.server.HttpCall;
import io.mailraft.ingress.compose.MailEnvelope;
import io.mailraft.ingress.submission.MessageLog;
import io.mailraft.ingress.submission.RefusedMessage;
import io.mailraft.mail.address.Mailbox;
import io.mailraft.queue.model.QueueException;
import io.mailraft.security.account.Account;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Recorder of the refusal of a request that submits mail, or of one message of a batch. It collects
 * what becomes known about the submission. One thread uses it at a time.
 */
public final class RefusalLog {
  /** Longest delay of an error response for a body that has not arrived yet. */
  private static final Duration BODY_WAIT = Duration.ofMillis(500);

  private final HttpCall exchange;
  private final HttpSubmissionContext context;
  private final List<RefusalLog> parts = new ArrayList<>();
  private Optional<ApiClient> client;
  private Optional<MailEnvelope> envelope = Optional.empty();
  private Optional<PartialEnvelope> partial = Optional.empty();
  private boolean ended;

  /** Handler of a request that submits mail. */
  @FunctionalInterface
  public interface Call {
    /** Serves a request. The log records an exception as a refusal. */
    void serve(HttpCall exchange, RefusalLog log) throws IOException, QueueException;
  }

  private RefusalLog(HttpCall exchange, HttpSubmissionContext context, Optional<ApiClient> client) {
    this.exchange = exchange;
    this.context = context;
    this.client = client;
  }

  /** Returns the log of a request whose body has not been read yet. */
  static RefusalLog of(HttpCall exchange, HttpSubmissionContext context) {
    RefusalLog log = new RefusalLog(exchange, context, Optional.empty());
    exchange.keepBodyStart(PartialEnvelope.START_BYTES);
    exchange.beforeFailure(log::onRequestFailed);
    return log;
  }

  /** Returns the log of a message of a batch. A failure of the request refuses the open ones. */
  public RefusalLog addPart() {
    RefusalLog part = new RefusalLog(exchange, context, client);
    parts.add(part);
    return part;
  }

  /** Like {@link #addPart()}, for a message with the sender from {@link #onAddresses}. */
  public RefusalLog addPart(String recipient) {
    RefusalLog part = addPart();
    part.partial = partial.map(all -> new PartialEnvelope(all.sender(), List.of(recipient)));
    return part;
  }

  void onClient(ApiClient known) {
    client = Optional.of(known);
  }

  /** Called as soon as the envelope is known. */
  public void onEnvelope(MailEnvelope known) {
    envelope = Optional.of(known);
  }

  /** Looks for addresses in a message of a batch, unless its envelope is known. */
  public void findAddresses(InputStream json) throws IOException {
    if (envelope.isEmpty()) {
      partial = Optional.of(PartialEnvelope.ofJson(json.readNBytes(PartialEnvelope.START_BYTES)));
    }
  }

  /** Called with address lists that have not been checked, before the envelope is known. */
  public void onAddresses(List<String> senders, List<String> recipients) {
    partial = Optional.of(PartialEnvelope.of(first(senders), first(recipients)));
  }

  /** Returns the lists that fit into a limit, because they are parsed without a reservation. */
  private static Stream<String> first(List<String> lists) {
    int count = 0;
    for (int chars = 0; count < lists.size(); count++) {
      chars += lists.get(count).length();
      if (chars > PartialEnvelope.START_BYTES) {
        break;
      }
    }
    return lists.stream().limit(count);
  }

  /** Called after the message is accepted. A later failure of the request is no refusal. */
  public void onAccepted() {
    end();
  }

  private void end() {
    ended = true;
    envelope = Optional.empty();
    partial = Optional.empty();
  }

  private void onRequestFailed(ApiError error) {
    if (!parts.isEmpty()) {
      parts.forEach(part -> part.onRefused(error));
      return;
    }
    if (!ended && envelope.isEmpty() && partial.isEmpty()) {
      byte[] start = exchange.bodyStart(BODY_WAIT);
      partial =
          Optional.of(
              exchange.contentType().filter(type -> type.type().equals("message")).isPresent()
                  ? PartialEnvelope.ofRaw(exchange.query("from"), exchange.queries("to"), start)
                  : PartialEnvelope.ofJson(start));
    }
    onRefused(error);
  }

  /** Records the refusal, unless the message was accepted or refused before. */
  public void onRefused(ApiError error) {
    if (ended) {
      return;
    }
    RefusedMessage refusal =
        new RefusedMessage(
            context.context().listener(),
            ApiClient.PROTOCOL,
            client.map(ApiClient::origin).orElseGet(exchange::client),
            client
                .map(ApiClient::user)
                .or(() -> Account.of(exchange.context()).map(Account::id))
                .orElse(""),
            Account.of(exchange.context()).isEmpty()
                && !AnonymousRights.maySend(context.listener(), exchange),
            envelope
                .map(MailEnvelope::sender)
                .or(() -> partial.map(PartialEnvelope::sender))
                .orElse(""),
            envelope
                .map(mail -> mail.recipients().stream().map(Mailbox::address).toList())
                .or(() -> partial.map(PartialEnvelope::recipients))
                .orElse(List.of()),
            error.status().code() + " " + error.code() + ": " + error.message());
    end();
    context.context().onRefused(refusal);
    // Clients without the right to send must not be able to fill the log (I13).
    if (client.isPresent()) {
      MessageLog.refused(refusal);
    }
  }
}
