package io.mailraft.config.problem;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.snakeyaml.engine.v2.exceptions.Mark;
import org.snakeyaml.engine.v2.nodes.Node;

/** Problems of the settings, collected so that a single message reports all of them. */
public final class ConfigProblems {
  /** Maximum number of problems in a message; the message counts the others. */
  static final int NAMED_MAX = 20;

  /** Maximum length of a quoted value in a message, in characters. */
  static final int QUOTED_CHARS_MAX = 60;

  private static final int MESSAGE_CHARS_MAX = 600;

  /** Maximum number of noted values. A cluster document can have a million. */
  private static final int SETTINGS_MAX = 20_000;

  private record Problem(int line, String text) {}

  private final SourceLines sources;
  private final List<Problem> problems = new ArrayList<>();
  private final DocumentKeys keys = new DocumentKeys();
  private final List<Setting> settings = new ArrayList<>();
  private final Map<String, Integer> settingLines = new HashMap<>();
  private final Set<String> areas = new TreeSet<>();
  private boolean notesSettings = true;
  private boolean listsKeys;
  private int unnamed;

  /**
   * @param source name of the file in messages
   */
  public ConfigProblems(String source) {
    this(SourceLines.of(source));
  }

  /**
   * @param sources the sources that are read; not empty when a problem is noted
   */
  public ConfigProblems(SourceLines sources) {
    this.sources = sources;
  }

  /** Returns the problems of a reading that only {@linkplain #listsKeys lists the keys}. */
  public static ConfigProblems listingKeys() {
    ConfigProblems problems = new ConfigProblems("keys");
    problems.listsKeys = true;
    return problems;
  }

  /**
   * Returns whether the reading only finds out which keys the readers support. Each section then
   * appears to be present, with one entry.
   */
  public boolean listsKeys() {
    return listsKeys;
  }

  /** Returns the name of the first source. */
  public String source() {
    return sources.name();
  }

  /** Returns the line at which a node starts, as a number over all sources. */
  public int line(Node node) {
    return node.getStartMark().map(this::line).orElse(1);
  }

  /** Returns the line of a mark, as a number over all sources. */
  public int line(Mark mark) {
    return sources.number(mark);
  }

  /** Returns {@code FILE:LINE} of a line, or the name of an environment variable. */
  public String position(int line) {
    return sources.position(line);
  }

  /** Returns a line for the text of a message. */
  public String reference(int line) {
    return sources.reference(line);
  }

  /**
   * Notes a problem.
   *
   * @param line line number over all sources, starting at 1
   */
  public void add(int line, String text) {
    if (problems.size() < NAMED_MAX) {
      problems.add(new Problem(line, text));
    } else {
      unnamed++;
    }
  }

  /** Notes a problem at a location. */
  public void add(int line, KeyLocation location, String text) {
    areas.add(location.area());
    add(line, text);
  }

  /** Returns the areas of the file that have problems, as {@link KeyLocation} names them. */
  public Set<String> areas() {
    return areas;
  }

  /** Returns the keys that the readers of the file support. */
  public DocumentKeys keys() {
    return keys;
  }

  /** Returns whether values that are in force are noted. */
  public boolean notesSettings() {
    return notesSettings;
  }

  /** Notes no more values, because nobody needs them. */
  public void endSettings() {
    notesSettings = false;
  }

  /** Notes a value that is in force. After {@link #SETTINGS_MAX} values, notes no more. */
  public void add(Setting setting, int line) {
    settingLines.put(setting.key(), line);
    if (settings.size() < SETTINGS_MAX) {
      settings.add(setting);
    } else {
      settings.add(new Setting(Setting.MORE, "more settings; see mailraft config get", source()));
      endSettings();
    }
  }

  /** Returns the values that have been read so far, in the order of the readers. */
  public List<Setting> settings() {
    return List.copyOf(settings);
  }

  /** Notes a problem at one of the {@link #settings}. */
  public void addAtSetting(String key, String text) {
    add(settingLines.getOrDefault(key, 1), key + ": " + text);
  }

  /** Throws if there are problems. */
  public void throwIfAny() throws ConfigException {
    if (!problems.isEmpty()) {
      throw new ConfigException(text());
    }
  }

  /** Returns all problems, one a line; empty if there are none. */
  public String text() {
    problems.sort(Comparator.comparingInt(Problem::line));
    StringBuilder message = new StringBuilder();
    for (Problem problem : problems) {
      if (!message.isEmpty()) {
        message.append('\n');
      }
      message.append(sources.position(problem.line())).append(": ");
      message.append(printable(problem.text(), MESSAGE_CHARS_MAX));
    }
    if (unnamed > 0) {
      message
          .append('\n')
          .append(source())
          .append(": and ")
          .append(unnamed)
          .append(" more problems");
    }
    return message.toString();
  }

  /** Returns a text of the file in quotes, shortened and without control characters. */
  public static String quoted(String text) {
    return "'" + shortened(text) + "'";
  }

  /** Returns a text of the file, shortened and without control characters. */
  static String shortened(String text) {
    return printable(text, QUOTED_CHARS_MAX);
  }

  /** Returns the text shortened, and without characters that could control a terminal. */
  public static String printable(String text, int charsMax) {
    StringBuilder safe = new StringBuilder();
    for (int i = 0; i < text.length(); i++) {
      if (i == charsMax) {
        return safe.append("...").toString();
      }
      char c = text.charAt(i);
      safe.append(Character.isISOControl(c) || Character.isSurrogate(c) ? '?' : c);
    }
    return safe.toString();
  }
}
