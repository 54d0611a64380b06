package io.mailraft.admin.document;

import com.google.common.base.Splitter;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.problem.Setting;
import io.mailraft.config.receiver.ReceiverTable;
import io.mailraft.config.receiver.Throttles;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Comparison of the cluster settings in {@code mailraft.yaml} with the cluster document, which
 * takes precedence once it exists.
 */
public final class IgnoredSettings {
  private static final int LINES_MAX = 20;
  private static final String ZONES = "zones.";

  private IgnoredSettings() {}

  /**
   * Returns the differences, one a line; empty if the file has no such settings, or the same ones.
   *
   * @param file settings of the file
   * @param defaults settings of an empty file
   */
  public static List<String> differences(
      ClusterDocumentSettings file,
      ClusterDocumentSettings defaults,
      ClusterDocumentSettings document) {
    // Only sections that the file has.
    ClusterDocumentSettings present =
        new ClusterDocumentSettings(
            file.zones().equals(defaults.zones()) ? defaults.zones() : document.zones(),
            new ReceiverTable(
                file.receivers().entries().isEmpty() ? Map.of() : document.receivers().entries(),
                file.throttles().entries().isEmpty() ? Throttles.NONE : document.throttles()),
            file.quotas().isEmpty() ? file.quotas() : document.quotas(),
            file.blocklistPause().equals(defaults.blocklistPause())
                ? defaults.blocklistPause()
                : document.blocklistPause(),
            file.dkimProvider().isEmpty() ? file.dkimProvider() : document.dkimProvider(),
            file.webhooks().equals(defaults.webhooks()) ? file.webhooks() : document.webhooks(),
            file.replies().isEmpty() ? file.replies() : document.replies(),
            file.notifications().equals(defaults.notifications())
                ? defaults.notifications()
                : document.notifications(),
            file.suppression().equals(defaults.suppression())
                ? file.suppression()
                : document.suppression(),
            file.reports().isEmpty() ? file.reports() : document.reports(),
            file.hooks().equals(defaults.hooks()) ? file.hooks() : document.hooks(),
            file.rewriting().equals(defaults.rewriting())
                ? file.rewriting()
                : document.rewriting());
    if (present.equals(file)) {
      return List.of();
    }
    Map<String, String> own = values(file);
    Map<String, String> others = values(present);
    Set<String> lines = new TreeSet<>();
    Stream.concat(own.keySet().stream(), others.keySet().stream())
        .filter(key -> !Objects.equals(own.get(key), others.get(key)))
        .forEach(key -> lines.add(difference(key, file, present, own, others)));
    return lines.size() <= LINES_MAX
        ? List.copyOf(lines)
        : Stream.concat(
                lines.stream().limit(LINES_MAX),
                Stream.of((lines.size() - LINES_MAX) + " more differences"))
            .toList();
  }

  private static String difference(
      String key,
      ClusterDocumentSettings file,
      ClusterDocumentSettings document,
      Map<String, String> own,
      Map<String, String> others) {
    Optional<String> zone =
        key.startsWith(ZONES)
            ? Optional.of(
                Splitter.on('.').limit(2).splitToList(key.substring(ZONES.length())).getFirst())
            : Optional.empty();
    if (zone.isPresent() && !document.zones().containsKey(zone.get())) {
      return ZONES + zone.get() + ": only in the file";
    }
    if (zone.isPresent() && !file.zones().containsKey(zone.get())) {
      return ZONES + zone.get() + ": only in the document";
    }
    return "%s: %s in the file, %s in the document"
        .formatted(key, own.getOrDefault(key, "absent"), others.getOrDefault(key, "absent"));
  }

  /** Returns all values by the path of their key. */
  private static Map<String, String> values(ClusterDocumentSettings settings) {
    try {
      return ClusterDocumentYaml.settings(ClusterDocumentYaml.format(settings), "settings").stream()
          .collect(Collectors.toMap(Setting::key, Setting::value, (first, second) -> first));
    } catch (ConfigException e) {
      throw new IllegalStateException("formatted settings are not valid", e);
    }
  }
}
