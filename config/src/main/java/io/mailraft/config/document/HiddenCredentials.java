package io.mailraft.config.document;

import io.mailraft.config.value.HttpUrls;
import io.mailraft.config.yaml.YamlText;
import io.mailraft.runtime.file.TextFiles;
import io.mailraft.runtime.text.AsciiCase;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import org.snakeyaml.engine.v2.api.DumpSettings;
import org.snakeyaml.engine.v2.api.StreamDataWriter;
import org.snakeyaml.engine.v2.common.ScalarStyle;
import org.snakeyaml.engine.v2.emitter.Emitter;
import org.snakeyaml.engine.v2.events.CollectionEndEvent;
import org.snakeyaml.engine.v2.events.CollectionStartEvent;
import org.snakeyaml.engine.v2.events.Event;
import org.snakeyaml.engine.v2.events.ImplicitTuple;
import org.snakeyaml.engine.v2.events.MappingStartEvent;
import org.snakeyaml.engine.v2.events.NodeEvent;
import org.snakeyaml.engine.v2.events.ScalarEvent;

/**
 * URLs and cluster documents for readers who must not see credentials. No key of the document
 * accepts a hidden value, so such a text cannot replace the original by mistake.
 */
public final class HiddenCredentials {

  private static final String NOTE =
      "# Only admins see comments, and the values that are marked as " + HttpUrls.HIDDEN + ".\n";

  /** Keys that are hidden with all that they contain; * stands for any name. */
  private static final List<List<String>> HIDDEN_KEYS =
      List.of(
          List.of("hooks", "plugins", "*", "settings"), List.of("hooks", "checks", "*", "headers"));

  /** Mapping or list that has begun. */
  private static final class Level {
    private final boolean isMapping;
    private String key = "";
    private boolean expectsKey;

    Level(boolean isMapping) {
      this.isMapping = isMapping;
      this.expectsKey = isMapping;
    }
  }

  private final Deque<Level> levels = new ArrayDeque<>();
  private final StringBuilder text = new StringBuilder(NOTE);
  private final Emitter emitter =
      new Emitter(
          DumpSettings.builder().setSplitLines(false).build(),
          new StreamDataWriter() {
            @Override
            public void write(String part) {
              text.append(part);
            }

            @Override
            public void write(String part, int offset, int length) {
              text.append(part, offset, offset + length);
            }
          });

  /** Collections that are open within a hidden value. */
  private int hiddenDepth;

  private boolean hasHidden;

  private HiddenCredentials() {}

  /**
   * Returns a stored document without paths and queries of URLs, settings of plugins, header fields
   * of content checks, and comments, which can contain former values.
   */
  public static String document(String yaml) {
    HiddenCredentials copy = of(yaml);
    return copy.hasHidden || yaml.indexOf('#') >= 0 ? copy.text.toString() : yaml;
  }

  /** Returns whether a document or a part of it has a value that {@link #document} hides. */
  static boolean areIn(String yaml) {
    return of(yaml).hasHidden;
  }

  private static HiddenCredentials of(String yaml) {
    HiddenCredentials copy = new HiddenCredentials();
    YamlText.events(TextFiles.withoutMark(yaml)).forEach(copy::add);
    return copy;
  }

  private void add(Event event) {
    if (hiddenDepth > 0) {
      hiddenDepth += event instanceof CollectionStartEvent ? 1 : 0;
      hiddenDepth -= event instanceof CollectionEndEvent ? 1 : 0;
    } else if (event instanceof NodeEvent) {
      addNode(event);
    } else {
      if (event instanceof CollectionEndEvent) {
        levels.removeLast();
      }
      emitter.emit(event);
    }
  }

  private void addNode(Event event) {
    boolean isKey = false;
    if (!levels.isEmpty() && levels.getLast().isMapping) {
      Level mapping = levels.getLast();
      isKey = mapping.expectsKey;
      mapping.expectsKey = !isKey;
      if (isKey) {
        mapping.key = event instanceof ScalarEvent scalar ? scalar.getValue() : "";
      }
    }
    if (!isKey && HIDDEN_KEYS.stream().anyMatch(this::isAt)) {
      hiddenDepth = event instanceof CollectionStartEvent ? 1 : 0;
      replace(HttpUrls.HIDDEN);
    } else if (event instanceof ScalarEvent scalar && hasCredentials(scalar.getValue())) {
      replace(HttpUrls.withoutCredentials(scalar.getValue()));
    } else {
      if (event instanceof CollectionStartEvent) {
        levels.addLast(new Level(event instanceof MappingStartEvent));
      }
      emitter.emit(event);
    }
  }

  private boolean isAt(List<String> path) {
    int i = 0;
    for (Level level : levels) {
      if (i == path.size() || !(path.get(i).equals("*") || path.get(i).equals(level.key))) {
        return false;
      }
      i++;
    }
    return i == path.size();
  }

  /** Returns whether a value is a URL with more than its origin. This also covers future keys. */
  private static boolean hasCredentials(String value) {
    return (AsciiCase.startsWith(value, "http://") || AsciiCase.startsWith(value, "https://"))
        && !HttpUrls.withoutCredentials(value).equals(value);
  }

  private void replace(String value) {
    hasHidden = true;
    emitter.emit(
        new ScalarEvent(
            Optional.empty(),
            Optional.empty(),
            new ImplicitTuple(true, true),
            value,
            ScalarStyle.DOUBLE_QUOTED));
  }
}
