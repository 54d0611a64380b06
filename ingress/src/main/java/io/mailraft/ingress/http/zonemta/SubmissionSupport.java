package io.mailraft.ingress.http.zonemta;

import com.linecorp.armeria.common.HttpStatus;
import io.mailraft.http.server.HttpCall;
import io.mailraft.ingress.compose.MailEnvelope;
import io.mailraft.mail.address.Mailbox;
import io.mailraft.queue.model.MessageId;
import io.mailraft.runtime.json.Json;
import java.io.IOException;
import java.util.List;

/** Response of the calls that submit mail. */
final class SubmissionSupport {
  private SubmissionSupport() {}

  /** Sends ZoneMTA's response to an accepted message. */
  static void respond(HttpCall exchange, MailEnvelope mail, MessageId id) throws IOException {
    exchange.json(
        HttpStatus.OK,
        Json.of(
            new Queued(
                id.toString(),
                mail.sender(),
                mail.recipients().stream().map(Mailbox::address).toList(),
                "Message queued as " + id)));
  }

  private record Queued(String id, String from, List<String> to, String response) {}
}
