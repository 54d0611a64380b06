package io.mailraft.events.format;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.mailraft.api.log.KeptField;
import io.mailraft.api.stored.EventKind;
import io.mailraft.config.hook.WebhookConfig;
import io.mailraft.queue.model.MessageEvent;
import io.mailraft.runtime.json.Json;
import io.mailraft.runtime.text.TextForm;

/** Bounces and complaints in the format of listmonk's bounce API. */
public final class ListmonkBounces {
  private static final TextForm CAMPAIGN_ID = TextForm.of("a-f0-9-", 36, 36);

  private ListmonkBounces() {}

  /** Returns the body of the request for a bounce or complaint. */
  public static byte[] of(MessageEvent event) {
    String type =
        event.what().getKind() == EventKind.EVENT_COMPLAINED
            ? "complaint"
            : EventJson.isPermanent(event) ? "hard" : "soft";
    ObjectNode bounce = bounce(event.recipient(), type);
    for (KeptField field : event.message().envelope().getKeptFieldsList()) {
      if (field.getName().equals(WebhookConfig.LISTMONK_CAMPAIGN)
          && CAMPAIGN_ID.matches(field.getValue())) {
        bounce.put("campaign_uuid", field.getValue());
      }
    }
    bounce
        .putObject("meta")
        .put("message", event.message().id().toString())
        .put("reply", event.what().getReply());
    return Json.bytes(Json.of(bounce));
  }

  /** Returns an invented bounce, for a test. */
  public static byte[] sample() {
    return Json.bytes(Json.of(bounce("recipient@example.com", "soft")));
  }

  private static ObjectNode bounce(String recipient, String type) {
    return Json.object().put("email", recipient).put("type", type).put("source", "mailraft");
  }
}
