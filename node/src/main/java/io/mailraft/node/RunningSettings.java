package io.mailraft.node;

import io.mailraft.config.ConfigSources;
import io.mailraft.config.LoadedConfig;
import io.mailraft.config.problem.Setting;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The settings with which a running node has started, for {@code config check}. */
final class RunningSettings {
  private static final Logger LOG = LoggerFactory.getLogger(RunningSettings.class);

  private RunningSettings() {}

  /** Stores the settings. A node must also start with a full disk, so a failure is only logged. */
  static void publish(LoadedConfig loaded) {
    Map<String, String> entries = new HashMap<>();
    loaded.settings().forEach(each -> entries.put(each.key(), each.origin() + "\n" + each.value()));
    try {
      SettingsRecord.RUNNING.write(loaded.config().node().dataDir(), entries);
    } catch (IOException e) {
      LOG.warn("cannot store the settings of this start: {}", FailureText.of(e));
    }
  }

  static void withdraw(Path dataDirectory) {
    try {
      SettingsRecord.RUNNING.delete(dataDirectory);
    } catch (IOException e) {
      LOG.warn("cannot delete the settings of this start: {}", FailureText.of(e));
    }
  }

  /** Returns the changed keys that a reload does not apply; none if the node is stopped. */
  static Set<String> needingRestart(LoadedConfig loaded, ConfigSources sources) throws IOException {
    List<Setting> running =
        SettingsRecord.RUNNING.read(loaded.config().node().dataDir()).entrySet().stream()
            .map(entry -> setting(entry.getKey(), entry.getValue()))
            .toList();
    if (running.isEmpty()) {
      return Set.of();
    }
    Set<String> keys =
        new TreeSet<>(SettingsChange.of(running, loaded.settings(), _ -> true).waiting());
    // This process can have other defaults and variables than the node, without any change.
    Set<String> given = new TreeSet<>();
    loaded.given().forEach(setting -> given.add(setting.key()));
    running.stream()
        .filter(setting -> !setting.origin().equals(Setting.DEFAULT))
        .forEach(setting -> {
          if (sources.isUnsetVariable(setting.origin())) {
            given.remove(setting.key());
          } else {
            given.add(setting.key());
          }
        });
    keys.retainAll(given);
    return Collections.unmodifiableSet(keys);
  }

  private static Setting setting(String key, String entry) {
    int end = entry.indexOf('\n');
    return new Setting(key, entry.substring(end + 1), entry.substring(0, Math.max(0, end)));
  }
}
