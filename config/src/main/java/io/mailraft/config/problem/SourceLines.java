package io.mailraft.config.problem;

import java.util.LinkedHashMap;
import java.util.Map;
import org.snakeyaml.engine.v2.exceptions.Mark;

/**
 * Line numbers over all sources of the settings. The lines of a source follow those of the source
 * before it, so that one number identifies a source and a line in it.
 */
public final class SourceLines {
  /**
   * A file, a variable or another text.
   *
   * @param linesBefore number of lines in all sources before this one
   * @param hasLines whether messages name the line; false for a variable
   */
  private record Source(String name, int linesBefore, boolean hasLines) {}

  private final Map<String, Source> sources = new LinkedHashMap<>();
  private int lines;

  /** Returns the lines of a single text. */
  static SourceLines of(String name) {
    SourceLines lines = new SourceLines();
    lines.add(name, "", true);
    return lines;
  }

  /**
   * Adds a source.
   *
   * @param name name in messages; also the name in the marks of its nodes
   */
  public void add(String name, String text, boolean hasLines) {
    sources.put(name, new Source(name, lines, hasLines));
    lines += 1 + (int) text.lines().count();
  }

  /** Returns the number of the line of a mark. */
  int number(Mark mark) {
    Source source = sources.get(mark.getName());
    return 1 + mark.getLine() + (source == null ? 0 : source.linesBefore());
  }

  /** Returns {@code FILE:LINE}, or only the name of a source without lines. */
  String position(int number) {
    Source found = sources.values().iterator().next();
    for (Source source : sources.values()) {
      if (source.linesBefore() < number) {
        found = source;
      }
    }
    return found.hasLines() ? found.name() + ":" + (number - found.linesBefore()) : found.name();
  }

  /** Returns {@code line LINE}, or the position if there are several sources. */
  String reference(int number) {
    return sources.size() == 1 ? "line " + number : position(number);
  }

  /** Returns the name of the first source. */
  String name() {
    return sources.keySet().iterator().next();
  }
}
