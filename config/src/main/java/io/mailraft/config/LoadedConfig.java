package io.mailraft.config;

import io.mailraft.config.node.MembershipFile;
import io.mailraft.config.problem.Setting;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Settings of a node with their origins.
 *
 * @param config the validated settings
 * @param settings each setting of this node that has a value, in the order of the readers; without
 *     the keys of the cluster document
 */
public record LoadedConfig(MailraftConfig config, List<Setting> settings) {

  public LoadedConfig {
    settings = List.copyOf(settings);
  }

  /** Returns a setting, unless it has its default or comes from the {@link MembershipFile}. */
  public Optional<Setting> given(String key) {
    return given().filter(setting -> setting.key().equals(key)).findFirst();
  }

  /** Returns the settings that the operator has given. */
  public Stream<Setting> given() {
    String received = MembershipFile.in(config.node().dataDir()).toString();
    return settings.stream()
        .filter(setting ->
            !setting.origin().equals(Setting.DEFAULT) && !setting.origin().startsWith(received));
  }
}
