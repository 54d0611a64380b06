package io.mailraft.torture.application;

import io.mailraft.testkit.WebhookReceiver;
import io.mailraft.torture.check.Check;
import io.mailraft.torture.check.Violations;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** Webhook of the application. It fails some requests, so that the cluster must repeat them. */
final class WebhookEndpoint {
  private static final int REQUESTS_PER_FAILURE = 50;
  private static final Pattern EVENT =
      Pattern.compile(
          "\\{\"id\":\"([^\"]+)\",\"type\":\"([^\"]+)\",\"time\":\"[^\"]+\","
              + "\"message\":\"([^\"]+)\",\"from\":\"([^\"]*)\"");

  private final MailRecords records;
  private final Violations violations;

  /** Ids of the events of each request, by the id of the request. */
  private final Map<String, List<String>> eventIds = new HashMap<>();

  WebhookEndpoint(MailRecords records, Violations violations) {
    this.records = records;
    this.violations = violations;
  }

  synchronized WebhookReceiver.Answer onRequest(WebhookReceiver.Received request) {
    List<MatchResult> events = EVENT.matcher(request.body()).results().toList();
    List<String> ids = events.stream().map(event -> event.group(1)).toList();
    List<String> earlier = eventIds.putIfAbsent(request.id(), ids);
    if (earlier == null && eventIds.size() % REQUESTS_PER_FAILURE == 0) {
      return WebhookReceiver.Answer.of(503);
    }
    if (earlier != null && !earlier.equals(ids)) {
      violations.add(
          Check.WEBHOOKS,
          "request %s had the events %s, and later %s".formatted(request.id(), earlier, ids));
    }
    if (request.body().contains("\"type\":\"gap\"")) {
      violations.add(Check.WEBHOOKS, "request " + request.id() + " reports a gap");
    }
    for (MatchResult event : events) {
      records
          .byAddress(event.group(4))
          .ifPresent(message -> message.onEvent(event.group(1), event.group(2), event.group(3)));
    }
    return WebhookReceiver.Answer.OK;
  }
}
