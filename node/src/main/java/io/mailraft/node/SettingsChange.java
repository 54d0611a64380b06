package io.mailraft.node;

import io.mailraft.config.problem.Setting;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Difference between the settings in force and those of changed files.
 *
 * @param applied keys whose new value is in force now
 * @param waiting keys whose new value needs a restart
 * @param inForce all settings in force after the change
 */
record SettingsChange(Set<String> applied, Set<String> waiting, List<Setting> inForce) {
  private static final Set<String> RELOADED =
      Set.of(
          "node.addresses",
          "smtp.allow",
          "smtp.maxConnectionsPerAddress",
          "log.level",
          "log.messages");

  /**
   * Compares two lists of settings.
   *
   * @param apply applies the new value of a key that a node can reload; returns false if this value
   *     needs a restart
   */
  static SettingsChange of(List<Setting> inForce, List<Setting> next, Predicate<String> apply) {
    Map<String, Setting> before = byKey(inForce);
    Map<String, Setting> after = byKey(next);
    Set<String> applied = new TreeSet<>();
    Set<String> waiting = new TreeSet<>();
    List<Setting> result = new ArrayList<>();
    before.forEach((key, setting) -> {
      Setting changed = after.get(key);
      if (changed == null || !changed.value().equals(setting.value())) {
        (changed != null && isReloaded(key) && apply.test(key) ? applied : waiting).add(key);
      }
      result.add(waiting.contains(key) ? setting : Objects.requireNonNullElse(changed, setting));
    });
    after.keySet().stream().filter(key -> !before.containsKey(key)).forEach(waiting::add);
    return new SettingsChange(applied, waiting, result);
  }

  private static boolean isReloaded(String key) {
    return RELOADED.contains(
        key.startsWith("smtp[") ? "smtp" + key.substring(key.indexOf(']') + 1) : key);
  }

  private static Map<String, Setting> byKey(List<Setting> settings) {
    Map<String, Setting> byKey = new LinkedHashMap<>();
    settings.forEach(setting -> byKey.put(setting.key(), setting));
    return byKey;
  }
}
