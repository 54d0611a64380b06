package io.mailraft.ops.migration;

import static io.mailraft.ops.migration.SettingsTree.below;
import static io.mailraft.ops.migration.SettingsTree.duration;

import io.mailraft.ops.migration.PostfixSettings.Service;
import io.mailraft.ops.migration.PostfixSettings.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Import of timeouts, retries and limits. */
record PostfixDelivery(PostfixSettings postfix, ImportedSettings result) {
  private static final long HOUR = 3_600;
  private static final long DAY = 86_400;
  private static final long MONTH = 30 * DAY;

  void run() {
    String helo = postfix.get("smtp_helo_name").text();
    if (!helo.contains(PostfixDefaults.MACHINE) && !helo.isEmpty()) {
      result.node().set(helo, "delivery", "helo");
    }
    result.allowPrivateNetworks();
    retries();
    timeout("smtp_helo_timeout", "greetingTimeout");
    timeout("smtp_data_init_timeout", "dataStartTimeout");
    timeout("smtp_data_done_timeout", "dataEndTimeout");
    Value warning = postfix.get("delay_warning_time");
    if (warning.isZero()) {
      result.cluster().set(List.of("failure"), "notifications", "default");
    } else {
      warning
          .seconds("h", MONTH)
          .ifPresent(time -> result.cluster().set(duration(time), "notifications", "delayAfter"));
    }
  }

  private void timeout(String parameter, String key) {
    Value value = postfix.get(parameter);
    if (value.isSet()) {
      value
          .seconds("s", HOUR)
          .ifPresent(time -> result.node().set(duration(time), "delivery", key));
    }
  }

  private void retries() {
    Optional<Long> min = postfix.get("minimal_backoff_time").seconds("s", DAY);
    Optional<Long> max = postfix.get("maximal_backoff_time").seconds("s", DAY);
    if (min.isPresent() && max.isPresent()) {
      List<String> waits = new ArrayList<>();
      // The wait of Postfix is the age of the message, within these limits.
      for (long wait = min.get(); wait < max.get(); wait *= 2) {
        waits.add(duration(wait));
      }
      waits.add(duration(Math.max(min.get(), max.get())));
      result.node().set(waits, "delivery", "retry");
    }
    postfix
        .get("maximal_queue_lifetime")
        .seconds("d", MONTH)
        .ifPresent(time -> result.node().set(duration(time), "delivery", "expireAfter"));
  }

  /**
   * Converts the limits of a transport. They belong to the zone, because the general entry {@code
   * receivers.default} does not limit a fixed host.
   */
  void limits(Service transport, String zone) {
    SettingsTree tree = result.cluster();
    String[] receiver = {"zones", zone, "receivers", "default"};
    Value connections = postfix.limit(transport, "_destination_concurrency_limit");
    Value recipients = postfix.limit(transport, "_destination_recipient_limit");
    Value delay = postfix.limit(transport, "_destination_rate_delay");
    if (transport.processes().matches("[1-9][0-9]{0,4}") && postfix.converts("service maxproc")) {
      tree.set(Integer.valueOf(transport.processes()), "zones", zone, "connections");
    }
    if (connections.isSet()) {
      connections.number(100_000).ifPresent(max -> tree.set(max, below(receiver, "connections")));
    }
    if (recipients.isSet()) {
      recipients
          .number(10_000)
          .ifPresent(max -> tree.set(max, below(receiver, "maxRecipientsPerTransaction")));
    }
    if (!delay.isZero()) {
      delay
          .seconds("s", DAY)
          .ifPresent(seconds -> {
            tree.set(rate(seconds), below(receiver, "rate"));
            tree.set(1, below(receiver, "burst"));
            tree.set(1, below(receiver, "connections"));
          });
    }
    if (recipients.text().equals("1") && (connections.isSet() || !delay.isZero())) {
      recipients.differs(
          "with 1, Postfix applies its other limits to each address; here they apply to each receiver");
    }
  }

  private static String rate(long secondsBetween) {
    if (60 % secondsBetween == 0) {
      return 60 / secondsBetween + "/minute";
    }
    return HOUR % secondsBetween == 0
        ? HOUR / secondsBetween + "/hour"
        : DAY / secondsBetween + "/day";
  }
}
