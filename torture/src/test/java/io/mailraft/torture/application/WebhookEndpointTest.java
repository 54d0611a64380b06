package io.mailraft.torture.application;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.testkit.WebhookReceiver;
import io.mailraft.torture.check.MailKind;
import io.mailraft.torture.check.MailRecord;
import io.mailraft.torture.check.Violations;
import java.util.Map;
import org.junit.jupiter.api.Test;

class WebhookEndpointTest {
  private final Violations violations = new Violations();
  private final MailRecords records = new MailRecords(violations);
  private final WebhookEndpoint endpoint = new WebhookEndpoint(records, violations);
  private final MailRecord message = records.create(MailKind.CANCELLED);

  private void post(String requestId, String eventId, String type) {
    String body =
        """
        {"type":"events","data":[{"id":"%s","type":"%s","time":"2026-01-31T08:00:00Z",\
        "message":"0199c5d0a1b0010000","from":"%s@example.com"}]}
        """
            .formatted(eventId, type, message.id());
    endpoint.onRequest(new WebhookReceiver.Received("/", Map.of("webhook-id", requestId), body));
  }

  @Test
  void an_id_may_return_only_with_the_same_events() {
    post("msg_1", "e1", "accepted");
    post("msg_1", "e1", "accepted");
    post("msg_2", "e2", "cancelled");
    assertThat(message.isSettled()).isTrue();
    assertThat(violations.findings()).isEmpty();
    post("msg_1", "e3", "held");
    assertThat(violations.findings())
        .singleElement()
        .hasToString("webhooks: request msg_1 had the events [e1], and later [e3]");
  }
}
