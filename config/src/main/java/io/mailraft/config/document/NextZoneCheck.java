package io.mailraft.config.document;

import io.mailraft.config.problem.ConfigProblems;
import io.mailraft.config.problem.UnknownName;
import io.mailraft.config.receiver.AutomationRule;
import io.mailraft.config.receiver.Outage;
import io.mailraft.config.receiver.ReceiverKey;
import io.mailraft.config.receiver.ReceiverTable;
import io.mailraft.config.receiver.Throttle;
import io.mailraft.config.yaml.YamlSection;
import io.mailraft.config.zone.ZoneConfig;
import java.util.Optional;
import java.util.Set;

/** Check of the zones in which mail continues: {@code automation} and {@code warmup.overflow}. */
final class NextZoneCheck {
  private NextZoneCheck() {}

  /** Refuses the names of unknown zones. */
  static void check(ClusterDocumentSettings settings, YamlSection root) {
    checkAutomation("receivers", settings.receivers(), settings, root);
    for (ZoneConfig zone : settings.zones().values()) {
      checkAutomation("zones." + zone.name() + ".receivers", zone.receivers(), settings, root);
      Optional<String> overflow = zone.pool().overflow();
      if (overflow.isPresent() && overflow.get().equals(zone.name())) {
        root.refuse("zones", zone.name() + ": warmup.overflow is the same zone; name another one");
      } else {
        checkZone("zones", zone.name() + ": warmup.overflow", overflow, settings, root);
      }
    }
  }

  private static void checkAutomation(
      String section, ReceiverTable receivers, ClusterDocumentSettings settings, YamlSection root) {
    String key = section.equals("receivers") ? section : "zones";
    receivers
        .entries()
        .forEach((pattern, receiver) ->
            receiver
                .settings()
                .given(ReceiverKey.AUTOMATION)
                .ifPresent(automation -> {
                  for (AutomationRule rule : automation.rules()) {
                    String name = section + "." + pattern + ".automation";
                    checkZone(key, name, rule.zone(), settings, root);
                    if (rule.when() == Outage.UNSERVED && !pattern.equals(Throttle.DEFAULT)) {
                      root.refuse(
                          key,
                          name
                              + ": unserved concerns a whole zone; move the rule to "
                              + section
                              + ".default");
                    }
                  }
                }));
  }

  private static void checkZone(
      String key,
      String name,
      Optional<String> zone,
      ClusterDocumentSettings settings,
      YamlSection root) {
    Set<String> zones = settings.zones().keySet();
    if (zone.isPresent() && !zones.contains(zone.get())) {
      root.refuse(
          key,
          "%s names the unknown zone %s%s"
              .formatted(
                  name,
                  ConfigProblems.quoted(zone.get()),
                  UnknownName.hint(zone.get(), zones)
                      .orElseGet(
                          () -> "; add the zone, or name one of " + String.join(", ", zones))));
    }
  }
}
