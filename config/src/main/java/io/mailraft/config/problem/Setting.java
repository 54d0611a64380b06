package io.mailraft.config.problem;

/**
 * A value that is in force.
 *
 * @param key path of the key, like {@code smtp.listen} or {@code zones.bulk.connections}
 * @param value the value in YAML
 * @param origin {@code FILE:LINE}, the name of an environment variable, or {@link #DEFAULT}
 */
public record Setting(String key, String value, String origin) {
  /** Origin of a value that no source sets. */
  public static final String DEFAULT = "default";

  /** Key of the last entry of a list that omits further settings. */
  public static final String MORE = "...";
}
