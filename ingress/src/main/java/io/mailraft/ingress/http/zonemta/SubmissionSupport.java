package io.mailraft.ingress.http.zonemta;

import com.linecorp.armeria.common.HttpStatus;
import io.mailraft.ingress.compose.MailEnvelope;
import io.mailraft.ingress.http.server.HttpCall;
import io.mailraft.ingress.submission.AcceptedMessage;
import io.mailraft.mail.address.Mailbox;
import java.io.IOException;

/** Response of the calls that submit mail. */
final class SubmissionSupport {
  private SubmissionSupport() {}

  /** Sends ZoneMTA's response to an accepted message. */
  static void respond(HttpCall exchange, MailEnvelope mail, AcceptedMessage accepted)
      throws IOException {
    exchange.json(
        HttpStatus.OK,
        json -> {
          json.writeStartObject();
          json.writeStringField("id", accepted.id().toString());
          json.writeStringField("from", mail.sender());
          json.writeArrayFieldStart("to");
          for (Mailbox mailbox : mail.recipients()) {
            json.writeString(mailbox.address());
          }
          json.writeEndArray();
          json.writeStringField("response", "Message queued as " + accepted.id());
          json.writeEndObject();
        });
  }
}
