package io.mailraft.config.problem;

/**
 * Thrown for invalid settings. The message names the file, the line, the problem and the expected
 * value.
 */
public final class ConfigException extends Exception {
  private static final long serialVersionUID = 1L;

  public ConfigException(String message) {
    super(message);
  }

  public ConfigException(String message, Throwable cause) {
    super(message, cause);
  }
}
