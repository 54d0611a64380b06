package io.mailraft.ops.message;

import io.mailraft.api.admin.ClearRefusedEventsRequest;
import io.mailraft.api.admin.ClearRefusedEventsResponse;
import io.mailraft.api.admin.ListRefusedEventsRequest;
import io.mailraft.api.admin.ListRefusedEventsResponse;
import io.mailraft.api.admin.ListWebhooksRequest;
import io.mailraft.api.admin.ListWebhooksResponse;
import io.mailraft.api.admin.RefusedEvent;
import io.mailraft.api.admin.RemoveWebhookRequest;
import io.mailraft.api.admin.RemoveWebhookResponse;
import io.mailraft.api.admin.ReplayWebhookRequest;
import io.mailraft.api.admin.ReplayWebhookResponse;
import io.mailraft.api.admin.RetryWebhookRequest;
import io.mailraft.api.admin.RetryWebhookResponse;
import io.mailraft.api.admin.TestWebhookRequest;
import io.mailraft.api.admin.TestWebhookResponse;
import io.mailraft.api.admin.WebhookInfo;
import io.mailraft.api.admin.WebhooksGrpc;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.ExitStatus;
import io.mailraft.ops.command.PastTime;
import java.io.PrintWriter;
import java.time.Duration;
import java.time.Instant;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Lists, tests and controls webhooks. */
@Command(
    name = "webhook",
    description = {
      "Lists, tests and controls the webhooks of the cluster document and of accounts, which send events to applications.",
      "Exit status: 0; 1 if the webhook is unknown, or if the endpoint does not accept a test; 2 if"
          + " the input is invalid; 3 if the node cannot be reached."
    },
    synopsisSubcommandLabel = "COMMAND")
public final class WebhookCommand extends AdminCommand {
  /** Longer than the timeout of any endpoint. */
  private static final Duration TEST_TIMEOUT_MIN = Duration.ofSeconds(60);

  private WebhookCommand() {}

  /** The webhook that a command concerns. */
  static final class Name {
    @Parameters(
        index = "0",
        paramLabel = "NAME",
        description = "Name of the endpoint, as mailraft webhook list shows it.")
    private String text = "";
  }

  @Command(name = "list", description = "Shows the state of all webhooks.")
  int list() throws AdminException {
    ListWebhooksResponse response =
        rpc(WebhooksGrpc.getListWebhooksMethod(), ListWebhooksRequest.getDefaultInstance());
    output(response, out -> print(response, out));
    return 0;
  }

  private static void print(ListWebhooksResponse response, PrintWriter out) {
    if (response.getWebhooksCount() == 0) {
      out.println("There are no webhooks.");
      return;
    }
    ConsoleText.Table table =
        new ConsoleText.Table(
            "NAME",
            "STATE",
            "LAG",
            "FAILURES",
            "NEXT ATTEMPT",
            "SET ASIDE",
            "ACCOUNT",
            "ERROR",
            "URL");
    for (WebhookInfo webhook : response.getWebhooksList()) {
      table.row(
          webhook.getName(),
          webhook.getState(),
          Duration.ofMillis(webhook.getLagMillis()).toSeconds() + "s",
          webhook.getFailures(),
          webhook.getNextMillis() == 0 ? "" : ConsoleText.time(webhook.getNextMillis()),
          webhook.getRefused(),
          webhook.getAccount(),
          webhook.getError(),
          webhook.getUrl());
    }
    table.print(out);
  }

  @Command(
      name = "test",
      description = "Sends an event of the type test to an endpoint, and shows the response.")
  int test(@Mixin Name name) throws AdminException {
    Duration timeout = timeout().compareTo(TEST_TIMEOUT_MIN) > 0 ? timeout() : TEST_TIMEOUT_MIN;
    TestWebhookRequest request = TestWebhookRequest.newBuilder().setName(name.text).build();
    TestWebhookResponse response =
        client().call(WebhooksGrpc.getTestWebhookMethod(), request, timeout);
    output(response, out -> print(response, out));
    return response.getAccepted() ? 0 : ExitStatus.FAILED;
  }

  private static void print(TestWebhookResponse response, PrintWriter out) {
    out.println(
        ConsoleText.printable(
            response.getUrl()
                + (response.getAccepted()
                    ? " has accepted the event: status " + response.getStatus()
                    : " has not accepted the event: " + response.getText())
                + " ("
                + response.getTookMillis()
                + " ms)"));
    if (response.getAccepted() && !response.getText().isBlank()) {
      out.println(ConsoleText.printableLines(response.getText()));
    }
  }

  @Command(
      name = "retry",
      description =
          "Repeats a failed request at once instead of at the next attempt, and enables a disabled"
              + " endpoint.")
  int retry(@Mixin Name name) throws AdminException {
    RetryWebhookRequest request = RetryWebhookRequest.newBuilder().setName(name.text).build();
    RetryWebhookResponse response = rpc(WebhooksGrpc.getRetryWebhookMethod(), request);
    output(
        response,
        out -> {
          out.println(
              response.getChanged()
                  ? "The request is being repeated; mailraft webhook list shows the result."
                  : "Nothing to do: the last request succeeded. \"mailraft webhook replay\" sends earlier events again.");
        });
    return 0;
  }

  @Command(
      name = "replay",
      description = {
        "Sends all events from a time on. Events that the endpoint has received already are sent"
            + " again, with the same ids. Events that are waiting are skipped if they are older than"
            + " the time."
      })
  int replay(
      @Mixin Name name,
      @Option(
              names = "--since",
              required = true,
              paramLabel = "TIME",
              converter = PastTime.class,
              description =
                  "Time of the first event: 2030-01-31, 2030-01-31T10:00:00Z, or 2h for 2 hours ago.")
          Instant since)
      throws AdminException {
    ReplayWebhookRequest request =
        ReplayWebhookRequest.newBuilder()
            .setName(name.text)
            .setFromMillis(since.toEpochMilli())
            .build();
    ReplayWebhookResponse response = rpc(WebhooksGrpc.getReplayWebhookMethod(), request);
    output(
        response,
        out -> {
          out.println("The events from " + since + " on are being sent.");
          if (response.getDeletedUntilMillis() > 0) {
            out.println(
                "Some or all events before "
                    + ConsoleText.time(response.getDeletedUntilMillis())
                    + " were deleted.");
          }
        });
    return 0;
  }

  @Command(
      name = "refused",
      description =
          "Shows the events that were set aside, because an endpoint refuses them and accepts others.")
  int refused(
      @Mixin Name name,
      @Option(names = "--clear", description = "Empties the list instead.") boolean clear)
      throws AdminException {
    if (clear) {
      ClearRefusedEventsResponse response =
          rpc(
              WebhooksGrpc.getClearRefusedEventsMethod(),
              ClearRefusedEventsRequest.newBuilder().setName(name.text).build());
      output(
          response, out -> out.println("Events removed from the list: " + response.getRemoved()));
    } else {
      ListRefusedEventsResponse response =
          rpc(
              WebhooksGrpc.getListRefusedEventsMethod(),
              ListRefusedEventsRequest.newBuilder().setName(name.text).build());
      output(response, out -> print(response, out));
    }
    return 0;
  }

  private static void print(ListRefusedEventsResponse response, PrintWriter out) {
    if (response.getEventsCount() == 0) {
      out.println("No event was set aside.");
      return;
    }
    ConsoleText.Table table =
        new ConsoleText.Table("TIME", "TYPE", "MESSAGE", "RECIPIENT", "EVENT", "ERROR");
    for (RefusedEvent event : response.getEventsList()) {
      table.row(
          ConsoleText.time(event.getTimeMillis()),
          event.getType(),
          event.getMessage(),
          event.getRecipient(),
          event.getId(),
          event.getError());
    }
    table.print(out);
  }

  @Command(name = "remove", description = "Removes an endpoint that an account has created.")
  int remove(@Mixin Name name) throws AdminException {
    RemoveWebhookResponse response =
        rpc(
            WebhooksGrpc.getRemoveWebhookMethod(),
            RemoveWebhookRequest.newBuilder().setName(name.text).build());
    output(response, out -> out.println("The webhook was removed."));
    return 0;
  }
}
