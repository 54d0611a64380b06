package io.mailraft.config.hook;

import java.util.List;

/**
 * Section {@code hooks} of the cluster document.
 *
 * @param plugins plugins, in the order in which they are called
 * @param scripts policies in JavaScript, in the order in which they are called
 * @param http applications that decide by HTTP, in the order in which they are called
 * @param checks content checks, in the order in which they run
 */
public record HookSettings(
    List<PluginConfig> plugins,
    List<ScriptConfig> scripts,
    List<HttpHookConfig> http,
    List<ContentCheck> checks) {
  /** No hooks. */
  public static final HookSettings NONE =
      new HookSettings(List.of(), List.of(), List.of(), List.of());

  public HookSettings {
    plugins = List.copyOf(plugins);
    scripts = List.copyOf(scripts);
    http = List.copyOf(http);
    checks = List.copyOf(checks);
  }
}
