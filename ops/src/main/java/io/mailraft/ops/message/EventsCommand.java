package io.mailraft.ops.message;

import io.mailraft.api.StandardWebhooks;
import io.mailraft.api.admin.Event;
import io.mailraft.api.admin.ReadEventsRequest;
import io.mailraft.api.admin.WebhooksGrpc;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.PastTime;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Prints events, or forwards them to an application under development. */
@Command(
    name = "events",
    description = {
      "Prints the events of messages and of the cluster.",
      "Filters can be repeated. An event must match each filter by one of its values.",
      "Exit status: 0; 2 if a filter is invalid; 3 if the node cannot be reached."
    })
public final class EventsCommand extends AdminCommand implements Callable<Integer> {
  private static final Duration DEFAULT_AGE = Duration.ofHours(1);
  private static final Duration FORWARD_TIMEOUT = Duration.ofSeconds(20);

  @Option(names = "--type", paramLabel = "TYPE", description = "Only this type, like bounced.")
  private List<String> types = List.of();

  @Option(names = "--zone", paramLabel = "ZONE", description = "Only this zone.")
  private List<String> zones = List.of();

  @Option(
      names = "--account",
      paramLabel = "ACCOUNT",
      description = "Only messages that this account has submitted.")
  private List<String> accounts = List.of();

  @Option(names = "--tag", paramLabel = "TAG", description = "Only messages with this tag.")
  private List<String> tags = List.of();

  @Option(
      names = "--message",
      paramLabel = "ID",
      defaultValue = "",
      description = "Only this message, from its acceptance on.")
  private String message = "";

  @Option(
      names = "--since",
      paramLabel = "TIME",
      converter = PastTime.class,
      description =
          "Time of the first event: 2030-01-31, 2030-01-31T10:00:00Z, or 2h for 2 hours ago (default: 1h, or now"
              + " with --follow).")
  private Optional<Instant> since = Optional.empty();

  @Option(
      names = {"-f", "--follow"},
      description = "Also prints new events, until the command is interrupted.")
  private boolean follow;

  @Option(
      names = "--forward-to",
      paramLabel = "URL",
      description =
          "Also sends each event to your application, as a webhook would. Implies --follow. A failed"
              + " request is not repeated.")
  private Optional<URI> target = Optional.empty();

  @Option(
      names = "--secret",
      paramLabel = "SECRET",
      description =
          "Secret that signs forwarded events, for tests only: whsec_ and 24 bytes or more in base64"
              + " (default: a new one, which is shown).")
  private Optional<String> secret = Optional.empty();

  @Override
  public Integer call() throws AdminException, IOException {
    boolean endless = follow || target.isPresent();
    // Wall clock, because events have times of the calendar.
    Instant recent = Instant.now().minus(DEFAULT_AGE);
    Optional<Instant> start = since.or(() -> Optional.of(recent).filter(time -> !endless));
    ReadEventsRequest request =
        ReadEventsRequest.newBuilder()
            .addAllTypes(types)
            .addAllZones(zones)
            .addAllAccounts(accounts)
            .addAllTags(tags)
            .setMessage(message)
            .setFromMillis(start.map(Instant::toEpochMilli).orElse(0L))
            .setFollow(endless)
            .build();
    PrintWriter out = out();
    try (
    // HTTP/1.1 without an upgrade, because some small servers fail on an attempt to use HTTP/2.
    HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      Optional<Forwarder> forwarder = target.map(url -> forwarder(url, http));
      client().stream(
          WebhooksGrpc.getReadEventsMethod(),
          request,
          event -> {
            out.println(json() ? event.getJson() : line(event));
            if (forwarder.isPresent()) {
              forwarder.get().forward(event);
            }
          });
      return 0;
    }
  }

  /** Returns an event as one line for people. */
  static String line(Event event) {
    StringBuilder line = new StringBuilder();
    line.append(Instant.ofEpochMilli(event.getTimeMillis())).append(' ').append(event.getType());
    if (!event.getMessage().isEmpty()) {
      line.append(' ').append(event.getMessage());
    }
    if (event.getSeq() > 0) {
      line.append('.').append(event.getSeq()).append(" <").append(event.getRecipient()).append('>');
    }
    return ConsoleText.printable(line.append(' ').append(event.getText()).toString().strip());
  }

  private Forwarder forwarder(URI url, HttpClient http) {
    boolean web =
        "http".equalsIgnoreCase(url.getScheme()) || "https".equalsIgnoreCase(url.getScheme());
    if (!web || url.getHost() == null) {
      throw invalid(url + " is not an HTTP URL, like http://localhost:3000/mail-events");
    }
    String text = secret.orElseGet(StandardWebhooks::newSecret);
    try {
      Forwarder forwarder = new Forwarder(url, StandardWebhooks.key(text), http);
      if (secret.isEmpty()) {
        err().println("Signing secret of this run: " + text);
      }
      return forwarder;
    } catch (IllegalArgumentException e) {
      throw invalid("--secret: " + e.getMessage(), e);
    }
  }

  /** Sender of events to the application, one by one. */
  private final class Forwarder {
    private final URI url;
    private final byte[] key;
    private final HttpClient http;

    Forwarder(URI url, byte[] key, HttpClient http) {
      this.url = url;
      this.key = key;
      this.http = http;
    }

    void forward(Event event) throws IOException {
      String id = "msg_" + event.getId();
      // Wall clock, because the receiver compares the timestamp with its own one.
      long seconds = Instant.now().getEpochSecond();
      byte[] body =
          StandardWebhooks.body(
              Instant.ofEpochMilli(event.getTimeMillis()),
              List.of(event.getJson().getBytes(StandardCharsets.UTF_8)));
      HttpRequest request =
          HttpRequest.newBuilder(url)
              .timeout(FORWARD_TIMEOUT)
              .header("Content-Type", "application/json")
              .header(StandardWebhooks.ID, id)
              .header(StandardWebhooks.TIMESTAMP, String.valueOf(seconds))
              .header(
                  StandardWebhooks.SIGNATURE,
                  StandardWebhooks.sign(List.of(key), id, seconds, body))
              .POST(HttpRequest.BodyPublishers.ofByteArray(body))
              .build();
      PrintWriter err = err();
      try {
        int status = http.send(request, HttpResponse.BodyHandlers.discarding()).statusCode();
        err.println("  " + url + " has answered " + status);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IOException("interrupted", e);
      } catch (IOException e) {
        // The HTTP client reports a refused connection without a text.
        String reason =
            e instanceof ConnectException
                ? "cannot connect"
                : Objects.requireNonNullElseGet(e.getMessage(), e::toString);
        err.println("  " + url + " has not answered: " + ConsoleText.printable(reason));
      }
    }
  }
}
