package io.mailraft.ops.migration;

import io.mailraft.config.ConfigLoader;
import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.runtime.tls.Pem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Result of an import: settings of a node, a cluster document, and all that they lack. */
public final class ImportedSettings {
  private final SettingsTree node = new SettingsTree();
  private final SettingsTree cluster = new SettingsTree();
  private final Set<String> tasks = new LinkedHashSet<>();
  private final Set<Omission> omissions = new LinkedHashSet<>();
  private final List<String> errors = new ArrayList<>();

  /**
   * Setting, or a part of it, that is not converted.
   *
   * @param setting name by which the operator accepts the omission
   * @param place file and line, followed by the name or the key there; never with a password
   * @param restricts whether the setting restricts recipients, clients or TLS, or its meaning is
   *     unknown. The result must then not be used without the consent of the operator.
   */
  public record Omission(String setting, String place, String reason, boolean restricts) {
    @Override
    public String toString() {
      return place + ": " + reason;
    }
  }

  /** Returns the settings for {@code mailraft.yaml}. */
  SettingsTree node() {
    return node;
  }

  /** Returns the cluster document. */
  SettingsTree cluster() {
    return cluster;
  }

  /** Lets MX records lead into all private networks, as other servers do. */
  void allowPrivateNetworks() {
    node.set(List.of("0.0.0.0/0", "::/0"), "delivery", "allowedNetworks");
  }

  /** Adds a source to the pool of a zone. */
  void addSource(String zone, Map<String, Object> source) {
    cluster.add(source, "zones", zone, "pool");
    node.add(String.valueOf(source.get("address")), "node", "addresses");
  }

  /** Notes something that the operator has to do or to check. */
  void task(String text) {
    tasks.add(text);
  }

  void omit(Omission omission) {
    omissions.add(omission);
  }

  /**
   * Returns the value for a PEM file that the node reads at its start. The file can still be on the
   * old server.
   *
   * @param label end of the label of a block that the file must have, like {@code CERTIFICATE}
   */
  Path pemFile(String name, String label) throws IOException {
    Path file = Path.of(name);
    if (!isReadable(file)) {
      task("Copy " + name + " to the node. The node does not start unless it can read this file.");
      return file;
    }
    task("Let the user of the node read " + name + ". Otherwise the node does not start.");
    if (!hasBlock(file, label)) {
      errors.add(name + " has no " + label + " in PEM form without a password");
    }
    return file;
  }

  /** Returns whether a file is readable, and has an unencrypted PEM block with a label. */
  static boolean hasBlock(Path file, String label) throws IOException {
    return isReadable(file)
        && Pem.read(file)
            .lines()
            .anyMatch(line -> line.matches("-----BEGIN (RSA |EC )?" + label + "-----"));
  }

  private static boolean isReadable(Path file) {
    return Files.isRegularFile(file) && Files.isReadable(file);
  }

  /** Returns {@code mailraft.yaml}. */
  public String nodeYaml() {
    return node.yaml(file -> file);
  }

  /** Returns the cluster document. */
  public String clusterYaml() {
    return cluster.yaml(file -> file);
  }

  /** Returns what the operator has to do or to check. */
  public List<String> tasks() {
    return List.copyOf(tasks);
  }

  /** Returns all that is not converted. */
  public List<Omission> omissions() {
    return List.copyOf(omissions);
  }

  /** Returns why a node would refuse the result. The result is usable only if there is no error. */
  public List<String> errors() {
    return List.copyOf(errors);
  }

  /**
   * Checks the result with the readers of a node.
   *
   * @param standIn any readable file; it replaces the files that the operator still has to copy
   */
  ImportedSettings checked(Path standIn) {
    try {
      var _ =
          ConfigLoader.parse(node.yaml(file -> isReadable(file) ? file : standIn), "mailraft.yaml");
    } catch (ConfigException e) {
      errors.addAll(String.valueOf(e.getMessage()).lines().toList());
    }
    try {
      Collection<ZoneConfig> zones =
          ClusterDocumentYaml.parse(clusterYaml(), "cluster.yaml").zones().values();
      long withPool = zones.stream().filter(zone -> !zone.pool().sources().isEmpty()).count();
      if (withPool > 0 && withPool < zones.size()) {
        task(
            "Add the main address of the machine to node.addresses. Until then, zones without a pool cannot send.");
      }
    } catch (ConfigException e) {
      errors.addAll(String.valueOf(e.getMessage()).lines().toList());
    }
    return this;
  }
}
