package io.mailraft.config.document;

import com.google.re2j.Pattern;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.problem.ConfigProblems;
import io.mailraft.config.problem.DocumentKeys;
import io.mailraft.config.problem.Setting;
import io.mailraft.config.value.ByteSizes;
import io.mailraft.config.yaml.VersionKeyEditor;
import io.mailraft.config.yaml.YamlDocument;
import io.mailraft.config.yaml.YamlSection;
import io.mailraft.config.yaml.YamlText;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Reader of the cluster document as YAML text. Operators write this text, the control group stores
 * it, and every node reads it.
 */
public final class ClusterDocumentYaml {
  /** Maximum size of a document in UTF-8, in bytes. A log record is limited to 8 MiB. */
  public static final int TEXT_BYTES_MAX = YamlText.TEXT_CHARS_MAX;

  private static final Pattern VERSION = Pattern.compile("[1-9][0-9]{0,17}");

  /**
   * A valid document.
   *
   * @param version value of its key {@code version}
   * @param body the text without that key
   * @param settings the parsed settings
   * @param isEmpty whether the text has no other keys with a value
   */
  public record Parsed(
      OptionalLong version, String body, ClusterDocumentSettings settings, boolean isEmpty) {}

  /**
   * A document as far as this version supports it. Unknown keys and values are ignored.
   *
   * @param settings the parsed settings
   * @param problems unsupported parts, one a line; empty if everything is supported
   * @param areas location of the problems: {@code zones.NAME}, or another top-level key of the text
   */
  public record Understood(ClusterDocumentSettings settings, String problems, Set<String> areas) {}

  private ClusterDocumentYaml() {}

  /**
   * Reads a document, whose keys are all optional. The zones always contain {@code default}.
   *
   * @param name name of the text in messages
   * @throws ConfigException as {@code ConfigLoader.load} does
   */
  public static ClusterDocumentSettings parse(String yaml, String name) throws ConfigException {
    return YamlDocument.read(yaml, name, ClusterDocumentYaml::settings);
  }

  /** Returns the sorted paths of all keys and values, as {@link DocumentKeys} describes them. */
  public static Set<String> keys() {
    return YamlDocument.keys(ClusterDocumentYaml::settings);
  }

  /** As {@link #parse}, and separates the version from the rest of the text. */
  public static Parsed read(String yaml, String name) throws ConfigException {
    if (yaml.getBytes(StandardCharsets.UTF_8).length > TEXT_BYTES_MAX) {
      throw new ConfigException(
          name + ":1: the text is larger than " + ByteSizes.format(TEXT_BYTES_MAX));
    }
    return YamlDocument.read(
        yaml,
        name,
        root -> {
          root.endSettings();
          boolean isEmpty = root.isBlankExcept("version");
          OptionalLong version = version(root);
          ClusterDocumentSettings settings = ClusterDocumentReader.read(root);
          String body = version.isPresent() ? VersionKeyEditor.without(yaml) : yaml;
          return new Parsed(version, body, settings, isEmpty);
        });
  }

  /**
   * Reads a text that a newer version may have written.
   *
   * @throws ConfigException if the text is not YAML
   */
  public static Understood understand(String yaml, String name) throws ConfigException {
    ConfigProblems problems = new ConfigProblems(name);
    ClusterDocumentSettings settings =
        YamlDocument.read(yaml, problems, ClusterDocumentYaml::settings);
    return new Understood(settings, problems.text(), Set.copyOf(problems.areas()));
  }

  /**
   * Returns the keys and values of a text that nodes of a format level do not support.
   *
   * @throws ConfigException as {@link #parse} does
   */
  public static List<DocumentKeys.NewKey> newerThan(int level, String yaml, String name)
      throws ConfigException {
    ConfigProblems problems = new ConfigProblems(name);
    var _ = YamlDocument.read(yaml, problems, ClusterDocumentYaml::settings);
    problems.throwIfAny();
    return problems.keys().newerThan(level);
  }

  /**
   * Returns each value of a document with the line that contains it, and the defaults of its zones.
   *
   * @throws ConfigException as {@link #parse} does
   */
  public static List<Setting> settings(String yaml, String name) throws ConfigException {
    return YamlDocument.read(
        yaml,
        name,
        root -> {
          var _ = ClusterDocumentReader.read(root);
          return root.settings().stream().filter(ClusterDocumentYaml::isShown).toList();
        });
  }

  /**
   * Returns whether a value is worth listing. Settings for receivers have other defaults than the
   * built-in ones, and those of quotas have no effect.
   */
  private static boolean isShown(Setting setting) {
    return !setting.origin().equals(Setting.DEFAULT)
        || !(setting.key().startsWith("receivers.")
            || setting.key().startsWith("quotas.")
            || setting.key().contains(".receivers."));
  }

  private static ClusterDocumentSettings settings(YamlSection root) {
    root.endSettings();
    var _ = version(root);
    return ClusterDocumentReader.read(root);
  }

  private static OptionalLong version(YamlSection root) {
    return root.value("version", ClusterDocumentYaml::version)
        .map(OptionalLong::of)
        .orElseGet(OptionalLong::empty);
  }

  private static long version(String text) {
    if (!VERSION.matcher(text).matches()) {
      throw new IllegalArgumentException(
          ConfigProblems.quoted(text)
              + " is not a version; keep the number that \"mailraft config get\" printed");
    }
    return Long.parseLong(text);
  }

  /**
   * Returns the text with {@code version} as its first key.
   *
   * @param body a valid text without that key
   */
  public static String withVersion(String body, long version) {
    return VersionKeyEditor.with(body, version);
  }
}
