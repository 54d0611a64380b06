package io.mailraft.admin.document;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.problem.Setting;
import io.mailraft.queue.control.ClusterDocument;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Comparison of the cluster settings in {@code mailraft.yaml} with the cluster document, which
 * takes precedence once it exists. Values are compared as they are written.
 */
public final class IgnoredSettings {
  private static final Logger LOG = LoggerFactory.getLogger(IgnoredSettings.class);
  private static final int LINES_MAX = 20;
  private static final String ZONES = "zones.";

  private IgnoredSettings() {}

  /**
   * Logs a warning if the file has other cluster settings than the document.
   *
   * @param file the keys of the cluster document in the settings of this node, as YAML
   */
  public static void warn(String file, ClusterDocument document) {
    List<String> differences;
    try {
      differences = differences(file, document.yaml());
    } catch (ConfigException e) {
      differences = List.of("the document has keys that this version does not support");
    }
    if (!differences.isEmpty()) {
      LOG.warn(
          "cluster settings in the configuration file are ignored, because the cluster has"
              + " document version={}; change it with: mailraft config apply",
          document.version());
      differences.forEach(line -> LOG.warn("ignored settings: {}", line));
    }
  }

  /**
   * Returns the differences in those top-level sections for which the file has more than defaults,
   * one a line.
   *
   * @throws ConfigException if a text is invalid
   */
  static List<String> differences(String file, String document) throws ConfigException {
    if (file.equals(document)) {
      return List.of();
    }
    Map<String, String> own = values(file);
    Set<String> sections =
        differentKeys(own, values("")).map(IgnoredSettings::section).collect(Collectors.toSet());
    if (sections.isEmpty()) {
      return List.of();
    }
    Map<String, String> others = values(document);
    List<String> lines =
        differentKeys(own, others)
            .filter(key -> sections.contains(section(key)))
            .map(key -> difference(key, own, others))
            .distinct()
            .sorted()
            .toList();
    return lines.size() <= LINES_MAX
        ? lines
        : Stream.concat(
                lines.stream().limit(LINES_MAX),
                Stream.of((lines.size() - LINES_MAX) + " more differences"))
            .toList();
  }

  private static Stream<String> differentKeys(Map<String, String> one, Map<String, String> other) {
    return Stream.concat(one.keySet().stream(), other.keySet().stream())
        .filter(key -> isKnown(key, one) && isKnown(key, other))
        .filter(key -> !Objects.equals(one.get(key), other.get(key)));
  }

  /** The values of a very large document are incomplete, so a missing key can have a value. */
  private static boolean isKnown(String key, Map<String, String> values) {
    return !key.equals(Setting.MORE)
        && (values.containsKey(key) || !values.containsKey(Setting.MORE));
  }

  private static String section(String key) {
    return Splitter.on(CharMatcher.anyOf(".[")).splitToList(key).getFirst();
  }

  private static String difference(
      String key, Map<String, String> own, Map<String, String> others) {
    if (key.startsWith(ZONES)) {
      String zone = ZONES + section(key.substring(ZONES.length()));
      // Each zone has this key, at least with its default.
      String connections = zone + ".connections";
      if (own.containsKey(connections) != others.containsKey(connections)) {
        return zone + ": only in the " + (own.containsKey(connections) ? "file" : "document");
      }
    }
    return "%s: %s in the file, %s in the document"
        .formatted(key, own.getOrDefault(key, "absent"), others.getOrDefault(key, "absent"));
  }

  /** Returns all values by the path of their key. */
  private static Map<String, String> values(String yaml) throws ConfigException {
    return ClusterDocumentYaml.settings(yaml, "settings").stream()
        .collect(Collectors.toMap(Setting::key, Setting::value, (first, second) -> first));
  }
}
