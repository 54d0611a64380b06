package io.mailraft.config.receiver;

import io.mailraft.config.yaml.YamlSection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Settings for a receiver: retry schedule, expiry, timeouts and limits of connections. Keys without
 * a value have their built-in default. Immutable.
 */
public final class ReceiverSettings {
  /** The built-in defaults. */
  public static final ReceiverSettings BUILT_IN = new ReceiverSettings(Map.of());

  private final Map<ReceiverKey<?>, Object> values;

  /** Cached, because the settings are a part of keys of hash tables. */
  private final int hash;

  private ReceiverSettings(Map<ReceiverKey<?>, Object> values) {
    this.values = Collections.unmodifiableMap(values);
    this.hash = values.hashCode();
  }

  /** Reads keys of a section. */
  public static ReceiverSettings read(YamlSection section, List<ReceiverKey<?>> keys) {
    Map<ReceiverKey<?>, Object> values = new LinkedHashMap<>();
    for (ReceiverKey<?> key : keys) {
      key.read(section).ifPresent(value -> values.put(key, value));
    }
    return values.isEmpty() ? BUILT_IN : new ReceiverSettings(values);
  }

  /** Returns the value of a key, or its built-in default. */
  public <T> T get(ReceiverKey<T> key) {
    Object value = values.get(key);
    return value == null ? key.builtIn() : key.cast(value);
  }

  /** Returns the value that was given for a key; empty if the built-in default applies. */
  public <T> Optional<T> given(ReceiverKey<T> key) {
    return Optional.ofNullable(values.get(key)).map(key::cast);
  }

  /** Returns these settings with another value of one key. */
  public <T> ReceiverSettings with(ReceiverKey<T> key, T value) {
    Map<ReceiverKey<?>, Object> changed = new LinkedHashMap<>(values);
    changed.put(key, value);
    return new ReceiverSettings(changed);
  }

  /** Returns these settings, with the values of others for keys that have none here. */
  public ReceiverSettings orElse(ReceiverSettings others) {
    if (values.isEmpty()) {
      return others;
    }
    if (values.keySet().containsAll(others.values.keySet())) {
      return this;
    }
    Map<ReceiverKey<?>, Object> merged = new LinkedHashMap<>(others.values);
    merged.putAll(values);
    return new ReceiverSettings(merged);
  }

  /** Returns whether all keys have their built-in defaults. */
  public boolean isEmpty() {
    return values.isEmpty();
  }

  @Override
  public boolean equals(Object other) {
    return this == other
        || (other instanceof ReceiverSettings settings
            && settings.hash == hash
            && settings.values.equals(values));
  }

  @Override
  public int hashCode() {
    return hash;
  }

  @Override
  public String toString() {
    return values.toString();
  }
}
