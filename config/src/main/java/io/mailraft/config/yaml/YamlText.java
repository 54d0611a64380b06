package io.mailraft.config.yaml;

import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.problem.ConfigProblems;
import io.mailraft.config.value.ByteSizes;
import io.mailraft.runtime.file.TextFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.api.lowlevel.Compose;
import org.snakeyaml.engine.v2.api.lowlevel.Parse;
import org.snakeyaml.engine.v2.events.AliasEvent;
import org.snakeyaml.engine.v2.events.CollectionEndEvent;
import org.snakeyaml.engine.v2.events.CollectionStartEvent;
import org.snakeyaml.engine.v2.events.DocumentStartEvent;
import org.snakeyaml.engine.v2.events.Event;
import org.snakeyaml.engine.v2.events.NodeEvent;
import org.snakeyaml.engine.v2.events.ScalarEvent;
import org.snakeyaml.engine.v2.exceptions.Mark;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.ReaderException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.snakeyaml.engine.v2.nodes.Node;

/**
 * Parser of the YAML subset that Mailraft's files use: one document of mappings, lists and scalars,
 * with a limit on each.
 *
 * <p>The first pass reads only the parser's events, which needs one list entry of memory per
 * nesting level. Only a text within all limits is composed into nodes, which recurses and resolves
 * scalars.
 */
public final class YamlText {
  /**
   * Maximum file size, in bytes. Enough for the routing of 1,000 zones with 100,000 long domains.
   */
  static final int FILE_BYTES_MAX = 4 << 20;

  /**
   * Maximum length of a text, in characters. {@link YamlWriter} can produce a longer text than the
   * file it was read from, and a log record is limited to 8 MiB.
   */
  public static final int TEXT_CHARS_MAX = 7 << 20;

  /** Maximum nesting depth. The known keys need seven levels. */
  static final int DEPTH_MAX = 10;

  /** Limit of keys and values, each of which needs some hundred bytes. 100,000 receivers fit. */
  public static final int NODES_MAX = 700_000;

  /** Maximum length of a single value, in characters. */
  public static final int SCALAR_CHARS_MAX = 4096;

  private YamlText() {}

  /** Returns the text of a file in UTF-8. */
  public static String read(Path file) throws ConfigException {
    byte[] bytes;
    try (InputStream in = Files.newInputStream(file)) {
      bytes = in.readNBytes(FILE_BYTES_MAX + 1);
    } catch (NoSuchFileException e) {
      throw new ConfigException(file + ": file not found", e);
    } catch (AccessDeniedException e) {
      throw new ConfigException(file + ": permission denied", e);
    } catch (IOException e) {
      throw new ConfigException(file + ": cannot read the file: " + e.getMessage(), e);
    }
    if (bytes.length > FILE_BYTES_MAX) {
      throw new ConfigException(
          file + ": the file is larger than " + ByteSizes.format(FILE_BYTES_MAX));
    }
    try {
      return TextFiles.of(bytes);
    } catch (TextFiles.NotTextException e) {
      throw new ConfigException(file + ": " + e.getMessage(), e);
    }
  }

  /**
   * Returns the root of the document; empty for a document without content.
   *
   * @param source name of the text in messages
   * @throws ConfigException at the first violation of the subset
   */
  public static Optional<Node> compose(String text, String source) throws ConfigException {
    ConfigProblems problems = new ConfigProblems(source);
    Optional<Node> root = compose(text, problems);
    problems.throwIfAny();
    return root;
  }

  /**
   * Returns the root of the document; empty for a document without content.
   *
   * @param problems receives the first violation of the subset; the result is then empty
   */
  static Optional<Node> compose(String text, ConfigProblems problems) {
    if (text.length() > TEXT_CHARS_MAX) {
      problems.add(1, "the text is larger than " + ByteSizes.format(TEXT_CHARS_MAX));
      return Optional.empty();
    }
    String body = TextFiles.withoutMark(text); // All positions count from there.
    LoadSettings settings = settings(problems.source(), body);
    try {
      return isPlain(body, settings, problems)
          ? new Compose(settings).composeString(body)
          : Optional.empty();
    } catch (MarkedYamlEngineException e) {
      String context = e.getContext() == null ? "" : e.getContext() + ": ";
      problems.add(
          e.getProblemMark().or(e::getContextMark).map(YamlText::line).orElse(1),
          "invalid YAML: " + context + e.getProblem());
    } catch (ReaderException e) {
      problems.add(
          lineOf(body, e.getPosition()),
          "invalid YAML: character U+%04X is not allowed here".formatted(e.getCodePoint()));
    } catch (YamlEngineException e) {
      problems.add(1, "invalid YAML: " + e.getMessage());
    }
    return Optional.empty();
  }

  /**
   * @param label name of the text in marks
   */
  private static LoadSettings settings(String label, String text) {
    // The reader copies the current token each time that it fills its buffer.
    return LoadSettings.builder()
        .setLabel(label)
        .setBufferSize(text.length() + 1)
        .setCodePointLimit(TEXT_CHARS_MAX + 1)
        // Our readers reject such keys, and name their line.
        .setAllowNonScalarKeys(true)
        .build();
  }

  /** Returns the parser's events of a text that {@link #compose} accepts. Parses lazily. */
  public static Iterable<Event> events(String text) {
    return new Parse(settings("text", text)).parseString(text);
  }

  private static boolean isPlain(String text, LoadSettings settings, ConfigProblems problems) {
    int depth = 0;
    int documents = 0;
    int nodes = 0;
    for (Event event : new Parse(settings).parseString(text)) {
      int line = event.getStartMark().map(YamlText::line).orElse(1);
      if (event instanceof DocumentStartEvent && ++documents > 1) {
        problems.add(line, "a second document begins here; one file holds one document");
        return false;
      }
      if (event instanceof AliasEvent
          || (event instanceof NodeEvent node && node.getAnchor().isPresent())) {
        problems.add(line, "anchors (&) and aliases (*) are not supported; write the value out");
        return false;
      }
      if (event instanceof NodeEvent && ++nodes > NODES_MAX) {
        problems.add(line, "more than " + NODES_MAX + " keys and values");
        return false;
      }
      if (event instanceof CollectionStartEvent start) {
        depth++;
        if (depth > DEPTH_MAX) {
          problems.add(line, "more than " + DEPTH_MAX + " levels of nesting");
          return false;
        }
        if (start.getTag().isPresent()) {
          problems.add(line, "tags (!) are not supported; leave it out");
          return false;
        }
      } else if (event instanceof CollectionEndEvent) {
        depth--;
      } else if (event instanceof ScalarEvent scalar) {
        if (scalar.getTag().isPresent()) {
          problems.add(line, "tags (!) are not supported; leave it out");
          return false;
        }
        if (scalar.getValue().length() > SCALAR_CHARS_MAX) {
          problems.add(line, "a value of more than " + SCALAR_CHARS_MAX + " characters");
          return false;
        }
      }
    }
    return true;
  }

  private static int line(Mark mark) {
    return mark.getLine() + 1;
  }

  private static int lineOf(String text, int codePointIndex) {
    int end = Math.min(codePointIndex, text.length());
    return 1 + (int) text.substring(0, end).chars().filter(c -> c == '\n').count();
  }
}
