package io.mailraft.config;

import com.google.common.collect.Maps;
import io.mailraft.config.node.ClusterReader;
import io.mailraft.config.node.MembershipFile;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.problem.ConfigProblems;
import io.mailraft.config.problem.SourceLines;
import io.mailraft.config.yaml.YamlDocument;
import io.mailraft.config.yaml.YamlMerger;
import io.mailraft.config.yaml.YamlSection;
import io.mailraft.config.yaml.YamlText;
import io.mailraft.runtime.text.AsciiCase;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.snakeyaml.engine.v2.nodes.Node;

/**
 * Sources of the settings of a node. Later ones have precedence: the defaults, the {@link
 * MembershipFile}, the file {@code mailraft.yaml}, the files {@code conf.d/*.yaml} beside it in the
 * order of their names, and the environment variables {@code MAILRAFT_CONFIG_*}.
 *
 * @param file {@code mailraft.yaml}; without it, no files are read
 * @param environment environment variables of the process; only those that can be meant for
 *     Mailraft are kept
 */
public record ConfigSources(Optional<Path> file, Map<String, String> environment) {
  static final String DIRECTORY = "conf.d";

  public ConfigSources {
    environment =
        Map.copyOf(Maps.filterKeys(environment, name -> AsciiCase.lower(name).startsWith("mail")));
  }

  /** Returns the sources of this process. */
  public static ConfigSources of(Optional<Path> file) {
    return new ConfigSources(file, System.getenv());
  }

  /**
   * Returns the files in the order in which they are merged.
   *
   * @throws ConfigException if the directory {@code conf.d} cannot be read, or has a file that
   *     looks like settings but is not read
   */
  public List<Path> files() throws ConfigException {
    if (file.isEmpty()) {
      return List.of();
    }
    List<Path> files = new ArrayList<>(List.of(file.get()));
    Path directory = file.get().resolveSibling(DIRECTORY);
    if (Files.isDirectory(directory)) {
      try (Stream<Path> entries = Files.list(directory)) {
        for (Path entry : entries.sorted().toList()) {
          String name = entry.getFileName().toString();
          if (name.startsWith(".")) {
            continue; // Temporary files of editors.
          }
          if (name.endsWith(".yml")) {
            throw new ConfigException(entry + ": only *.yaml files are read; rename this file");
          }
          if (name.endsWith(".yaml")) {
            files.add(entry);
          }
        }
      } catch (IOException e) {
        throw new ConfigException(directory + ": cannot read the directory: " + e.getMessage(), e);
      }
    }
    return List.copyOf(files);
  }

  /** Returns whether the environment has settings. */
  public boolean hasVariables() {
    return !EnvironmentSettings.select(environment).isEmpty();
  }

  /** Returns whether the origin of a setting is a variable that this environment lacks. */
  public boolean isUnsetVariable(String origin) {
    return origin.startsWith(EnvironmentSettings.PREFIX) && !environment.containsKey(origin);
  }

  /** Returns the files and the directory whose changes can change the settings. */
  public List<Path> watched() {
    List<Path> watched = new ArrayList<>();
    file.ifPresent(present -> {
      watched.add(present);
      watched.add(present.resolveSibling(DIRECTORY));
    });
    try {
      watched.addAll(files());
    } catch (ConfigException e) {
      // The next load reports it. A change of the directory triggers that load.
      return watched;
    }
    return watched;
  }

  /**
   * Returns the root of the merged document; empty if no source has any content.
   *
   * @param lines receives the sources
   * @param problems receives what cannot be merged
   * @throws ConfigException if a source cannot be read or is not YAML
   */
  Optional<Node> merge(SourceLines lines, ConfigProblems problems) throws ConfigException {
    YamlMerger merger = new YamlMerger(problems);
    return mergeSources(merger, lines, problems).map(root -> merger.append(root, "smtp+", "smtp"));
  }

  private Optional<Node> mergeSources(YamlMerger merger, SourceLines lines, ConfigProblems problems)
      throws ConfigException {
    Optional<Node> merged = Optional.empty();
    for (Path each : files()) {
      String text = YamlText.read(each);
      lines.add(each.toString(), text, true);
      merged = merge(merger, merged, YamlText.compose(text, each.toString()));
    }
    merged = mergeEnvironment(merger, merged, lines, problems);
    Path membership = MembershipFile.in(dataDirectory(merged, lines));
    // Commands of other users cannot read the data directory, and do not need the file.
    if (!Files.isReadable(membership)) {
      return merged;
    }
    String text = YamlText.read(membership);
    lines.add(membership.toString(), text, true);
    Optional<Node> received = YamlText.compose(text, membership.toString());
    if (received.isEmpty()) {
      // With the defaults, the node would take itself for a cluster of its own.
      throw new ConfigException(
          membership
              + ": the file is empty, but must have the settings that this node got from its cluster;"
              + " restore it, or move the data directory away, and join again with \"mailraft node join --replace NAME\"");
    }
    return merge(merger, received, merged);
  }

  private static Path dataDirectory(Optional<Node> merged, SourceLines lines) {
    // Problems are reported when all settings are read.
    YamlSection root = YamlDocument.root(merged, new ConfigProblems(lines));
    return ClusterReader.dataDirectory(root.section("node"));
  }

  private Optional<Node> mergeEnvironment(
      YamlMerger merger, Optional<Node> files, SourceLines lines, ConfigProblems problems)
      throws ConfigException {
    Optional<Node> merged = files;
    if (!hasVariables()) {
      return merged;
    }
    EnvironmentSettings variables = new EnvironmentSettings(problems);
    for (Map.Entry<String, String> variable : EnvironmentSettings.select(environment).entrySet()) {
      String name = variable.getKey();
      lines.add(name, variable.getValue(), false);
      Node value =
          YamlText.compose(variable.getValue(), name)
              .orElseThrow(
                  () -> new ConfigException(name + ": has no value; set one, or unset it"));
      merged = merge(merger, merged, variables.document(name, value));
    }
    return merged;
  }

  private static Optional<Node> merge(
      YamlMerger merger, Optional<Node> base, Optional<Node> changes) {
    return base.isPresent() && changes.isPresent()
        ? Optional.of(merger.merge(base.get(), changes.get()))
        : base.or(() -> changes);
  }
}
