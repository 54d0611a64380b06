package io.mailraft.ops.message;

import io.mailraft.api.admin.AutomaticAction;
import io.mailraft.api.admin.OrderZoneRequest;
import io.mailraft.api.admin.OrderZoneResponse;
import io.mailraft.api.admin.Suspension;
import io.mailraft.api.admin.ZoneOrder;
import io.mailraft.api.client.AdminClient;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.ExitStatus;
import java.io.PrintWriter;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** Options of the commands that suspend and resume delivery, and their execution. */
public final class SuspensionOptions {
  @ArgGroup(heading = "Exactly one of these is required:%n")
  private Target target = new Target();

  /** What the command suspends or resumes. */
  static final class Target {
    @Option(names = "--zone", paramLabel = "ZONE", description = "Mail of a zone.")
    private Optional<String> zone = Optional.empty();

    @Option(
        names = "--domain",
        paramLabel = "DOMAIN",
        description = "Mail to the recipients of a domain.")
    private Optional<String> domain = Optional.empty();

    @Option(
        names = "--site",
        paramLabel = "HOST",
        description = "Mail to all domains with this MX host; *.example.com stands for all below.")
    private Optional<String> site = Optional.empty();

    @Option(
        names = "--source",
        paramLabel = "ADDRESS",
        description =
            "Mail from an address or node; the others of its pool, or other nodes, take over.")
    private Optional<String> source = Optional.empty();

    @Option(
        names = "--account",
        paramLabel = "NAME",
        description = "Mail of an account; new mail gets 450.")
    private Optional<String> account = Optional.empty();

    private Map<String, String> given() {
      Map<String, String> given = new LinkedHashMap<>();
      zone.ifPresent(name -> given.put("zone", name));
      domain.ifPresent(name -> given.put("domain", name));
      site.ifPresent(name -> given.put("site", name));
      source.ifPresent(name -> given.put("source", name));
      account.ifPresent(name -> given.put("account", name));
      return given;
    }
  }

  @Mixin private AuthorOptions options = new AuthorOptions();

  /**
   * Sends an order and prints the result. Returns the exit status.
   *
   * @param duration time after which a suspension ends by itself; empty: never
   */
  int order(ZoneOrder order, String duration, CommandSpec spec) throws AdminException {
    Map.Entry<String, String> given =
        target.given().entrySet().stream()
            .findFirst()
            .orElseThrow(
                () ->
                    new ParameterException(
                        spec.commandLine(),
                        "one of --zone, --domain, --site, --source and --account is required"));
    OrderZoneResponse response;
    try (AdminClient client = options.server().client()) {
      response =
          client.orderZone(
              OrderZoneRequest.newBuilder()
                  .setOrder(order)
                  .setKind(given.getKey())
                  .setZone(given.getValue())
                  .setDuration(duration)
                  .setAuthor(options.author())
                  .setReason(options.reason())
                  .build(),
              options.server().timeout());
    }
    PrintWriter out = spec.commandLine().getOut();
    if (options.server().json()) {
      out.println(ConsoleText.json(response));
    } else {
      out.println(
          ConsoleText.printable(text(order, given.getKey() + " " + given.getValue(), response)));
    }
    response
        .getWarningsList()
        .forEach(
            warning ->
                spec.commandLine().getErr().println(ConsoleText.printable("warning: " + warning)));
    if (!duration.isEmpty() && !response.getChanged()) {
      spec.commandLine().getErr().println("--for has no effect: resume it first, then suspend it");
      return ExitStatus.FAILED;
    }
    return 0;
  }

  private static String text(ZoneOrder order, String target, OrderZoneResponse response) {
    String subject = target.substring(0, 1).toUpperCase(Locale.ROOT) + target.substring(1);
    String suspension = response.hasSuspension() ? " " + text(response.getSuspension()) : "";
    if (order == ZoneOrder.ZONE_SUSPEND) {
      return subject
          + (response.getChanged() ? " suspended" : " was already suspended")
          + suspension;
    }
    if (!response.getChanged()) {
      return subject + " was not suspended";
    }
    String ended =
        response.getEndedList().stream()
            .map(action -> effect(action) + " (" + action.getSite() + ")")
            .collect(Collectors.joining(", "));
    if (!response.hasSuspension()) {
      return subject + ": ended automatic actions: " + ended;
    }
    return subject
        + " resumed; it was suspended"
        + suspension
        + (ended.isEmpty() ? "" : "; also ended automatic actions: " + ended);
  }

  /** Describes what an automatic action does. */
  public static String effect(AutomaticAction action) {
    String zone = action.getZone().isEmpty() ? "" : " for zone " + action.getZone();
    if (!action.getRate().isEmpty()) {
      return "reduced to " + action.getRate() + zone;
    }
    if (!action.getNextZone().isEmpty()) {
      return "mail of zone " + action.getZone() + " goes to zone " + action.getNextZone();
    }
    return action.getSource().isEmpty()
        ? action.getAction() + zone
        : "source " + action.getSource() + " paused";
  }

  /** Describes a suspension: author, time, end and reason. */
  static String text(Suspension suspension) {
    return "by %s since %s%s: %s"
        .formatted(
            suspension.getAuthor(),
            ConsoleText.time(suspension.getSinceMillis()),
            suspension.getUntilMillis() == 0
                ? ""
                : " until " + ConsoleText.time(suspension.getUntilMillis()),
            suspension.getReason());
  }
}
