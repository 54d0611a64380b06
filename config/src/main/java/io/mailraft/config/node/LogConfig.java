package io.mailraft.config.node;

import io.mailraft.config.yaml.YamlSection;

/**
 * Log settings of this node.
 *
 * @param format format of a log line
 * @param level minimum level that is logged
 * @param messages whether the message log records each acceptance, each attempt and each
 *     administrative change
 * @param subjects whether the message log contains the subjects of accepted messages
 */
public record LogConfig(Format format, Level level, boolean messages, boolean subjects) {
  /** Name of the logger of message events. */
  public static final String MESSAGES = "mailraft.messages";

  /** Name of the logger whose level determines whether the message log contains subjects. */
  public static final String SUBJECTS = MESSAGES + ".subjects";

  /** Formats of a log line. */
  public enum Format {
    /** Plain text: time, level, logger, text, key=value. */
    TEXT,
    /** One JSON object per line. */
    JSON
  }

  /** Levels, the most severe first. */
  public enum Level {
    ERROR,
    WARN,
    INFO,
    DEBUG
  }

  public static LogConfig read(YamlSection section) {
    LogConfig log =
        new LogConfig(
            section.word("format", Format.TEXT, Format.class),
            section.word("level", Level.INFO, Level.class),
            section.flag("messages", true),
            section.flag("subjects", false));
    section.end();
    return log;
  }
}
