package io.mailraft.config.hook;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Plugin that each node needs.
 *
 * @param name name of its jar, without {@code .jar}
 * @param settings settings for the plugin: maps, lists, strings, numbers and booleans
 */
public record PluginConfig(String name, Map<String, Object> settings, HookLimits limits) {
  public PluginConfig {
    settings = Collections.unmodifiableMap(new LinkedHashMap<>(settings));
  }
}
