package io.mailraft.policy.hook.plugin;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;

/**
 * Jars of the plugins of a node. A plugin is one jar, or a directory with its jar and the libraries
 * that it needs.
 *
 * @param directory directory of all plugins; may be missing
 */
public record PluginFiles(Path directory) {

  /**
   * Returns the jars of a plugin.
   *
   * @throws IOException if there are none; the message names the place
   */
  public List<Path> jars(String name) throws IOException {
    Path jar = directory.resolve(name + ".jar");
    if (Files.isRegularFile(jar)) {
      return List.of(jar);
    }
    List<Path> jars = new ArrayList<>();
    Path libraries = directory.resolve(name);
    if (Files.isDirectory(libraries)) {
      try (DirectoryStream<Path> files = Files.newDirectoryStream(libraries, "*.jar")) {
        files.forEach(jars::add);
      }
    }
    if (jars.isEmpty()) {
      throw new IOException("not installed; copy it to " + jar.toAbsolutePath());
    }
    jars.sort(null);
    return List.copyOf(jars);
  }

  /** Returns a text that changes with the jars of a plugin. */
  public String stamp(String name) {
    StringBuilder stamp = new StringBuilder();
    try {
      for (Path jar : jars(name)) {
        BasicFileAttributes attributes = Files.readAttributes(jar, BasicFileAttributes.class);
        stamp
            .append(jar)
            .append(' ')
            .append(attributes.lastModifiedTime())
            .append(' ')
            .append(attributes.size())
            .append(' ')
            .append(attributes.fileKey())
            .append('\n');
      }
      return stamp.toString();
    } catch (IOException e) {
      return ""; // A missing file is a state, too: its return is a change.
    }
  }
}
