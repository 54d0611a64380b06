package io.mailraft.config;

import io.mailraft.config.problem.Setting;
import java.util.List;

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
}
