package io.mailraft.config;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Sets;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.problem.ConfigProblems;
import io.mailraft.config.receiver.ReceiverKey;
import io.mailraft.config.receiver.ReceiverSettings;
import io.mailraft.config.yaml.YamlDocument;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/**
 * The reference pages list every key once, with the default and the range that the readers have.
 */
final class ConfigurationPageTest {
  private static final Pattern ROW =
      Pattern.compile("\\| `([^`]+)` \\| ([^|]+) \\| ([^|]+) \\| [^|]+ \\|");
  private static final Pattern CHECKED_DEFAULT = Pattern.compile("`([^`]+)`");
  private static final Pattern RANGE = Pattern.compile("[0-9]+[A-Za-z]* to [0-9]+[A-Za-z]*");

  private record Row(String defaultValue, String range) {}

  private static Map<String, Row> rows() throws IOException {
    Path pages = Path.of(System.getProperty("mailraft.root", "..")).resolve("docs/reference");
    List<String> lines = new ArrayList<>(Files.readAllLines(pages.resolve("configuration.md")));
    lines.addAll(Files.readAllLines(pages.resolve("cluster-document.md")));
    Map<String, Row> rows = new TreeMap<>();
    for (String line : lines) {
      Matcher row = ROW.matcher(line);
      if (row.matches()) {
        assertThat(rows.put(row.group(1), new Row(row.group(2), row.group(3))))
            .as(row.group(1))
            .isNull();
      }
    }
    return rows;
  }

  /** Returns a document that sets one key. */
  private static String document(String key, String value) {
    StringBuilder text = new StringBuilder();
    StringBuilder end = new StringBuilder();
    for (String part : List.of(key.replace("*", "x").split("\\.", -1))) {
      boolean list = part.endsWith("[]");
      text.append(list ? part.substring(0, part.length() - 2) + ": [ { " : part + ": { ");
      end.insert(0, list ? " } ]" : " }");
    }
    // The last part is a key with a value, not a section.
    text.setLength(text.length() - 2);
    return text + value + end.substring(2);
  }

  private static MailraftConfig settings(String text, ConfigProblems problems)
      throws ConfigException {
    return YamlDocument.read(text, problems, ConfigLoader::read).config();
  }

  @Test
  void the_pages_have_exactly_the_keys_of_the_readers() throws Exception {
    Set<String> known = SettingKeys.withWords();
    Set<String> rows = rows().keySet();
    Set<String> keys =
        known.stream()
            .filter(key -> !key.contains("="))
            .filter(key -> known.stream().noneMatch(other -> isBelow(other, key)))
            // One row can stand for a list or section whose keys another page describes.
            .map(key -> rows.stream().filter(row -> isBelow(key, row)).findAny().orElse(key))
            .collect(Collectors.toCollection(TreeSet::new));
    assertThat(Sets.difference(keys, rows))
        .as(
            "keys without a row; add it to configuration.md or cluster-document.md in docs/reference")
        .isEmpty();
    assertThat(Sets.difference(rows, keys)).as("rows without a key").isEmpty();
  }

  private static boolean isBelow(String key, String section) {
    return key.startsWith(section + ".") || key.startsWith(section + "[]");
  }

  @Test
  void defaults_are_those_of_the_readers() throws Exception {
    for (Map.Entry<String, Row> row : rows().entrySet()) {
      Matcher value = CHECKED_DEFAULT.matcher(row.getValue().defaultValue());
      if (value.matches() && !value.group(1).contains("NAME")) {
        String key = row.getKey();
        ConfigProblems problems = new ConfigProblems(key);
        // An unknown key beside the key, so that the section exists in both documents.
        String without = document(key, "1").replaceFirst("[A-Za-z0-9]+: 1", "other: 1");
        String quoted = value.group(1).startsWith("[") ? value.group(1) : yaml(value.group(1));
        assertThat(settings(document(key, quoted), problems))
            .as(key)
            .usingRecursiveComparison()
            .ignoringFields("documentYaml")
            // A value that equals the default was given in only one of them.
            .withEqualsForType(ConfigurationPageTest::haveSameEffect, ReceiverSettings.class)
            .isEqualTo(settings(without, new ConfigProblems(key)));
        assertThat(problems.text()).as(key).doesNotContain("." + lastPart(key) + ": ");
      }
    }
  }

  private static boolean haveSameEffect(ReceiverSettings one, ReceiverSettings other) {
    return ReceiverKey.ALL.stream().allMatch(key -> one.get(key).equals(other.get(key)));
  }

  private static String yaml(String value) {
    return value.equals("true") || value.equals("false") ? value : '"' + value + '"';
  }

  private static String lastPart(String key) {
    return key.substring(key.lastIndexOf('.') + 1);
  }

  @Test
  void ranges_are_those_of_the_readers() throws Exception {
    Set<String> known = SettingKeys.withWords();
    for (Map.Entry<String, Row> row : rows().entrySet()) {
      String key = row.getKey();
      String range = row.getValue().range();
      if (RANGE.matcher(range).matches()) {
        boolean duration = range.matches(".*[0-9](ms|s|m|h|d)");
        ConfigProblems problems = new ConfigProblems(key);
        String outside =
            duration
                ? "0ms"
                : range.startsWith("0 to ") ? "9" + range.substring("0 to ".length()) : "0";
        settings(document(key, outside), problems);
        assertThat(problems.text()).as(key).contains(outside + " is not in " + range);
      }
      List<String> words = new ArrayList<>();
      for (String path : known) {
        if (path.startsWith(key + "=")) {
          words.add(path.substring(key.length() + 1));
        }
      }
      // docs/send/timelines.md lists the event types.
      if (!words.isEmpty() && !range.equals("event types")) {
        assertThat(range.split(", ")).as(key).containsExactlyInAnyOrderElementsOf(words);
      }
    }
  }
}
