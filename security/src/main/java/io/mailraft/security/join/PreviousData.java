package io.mailraft.security.join;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Data that a node had before it joined a cluster: its own queue, accounts and settings of a
 * cluster of one node. The files are moved to another directory, not deleted.
 */
record PreviousData(Path dataDirectory) {
  /**
   * The settings from an earlier cluster are first. Without its data, they would start an empty
   * node of this cluster.
   */
  private static final List<String> FILES =
      List.of("cluster.yaml", "raft", "ids", "outcomes", "traffic", "secrets.key");

  /** Returns whether {@link #moveAside} moves a file. */
  boolean contains(Path file) {
    Path absolute = file.toAbsolutePath().normalize();
    return FILES.stream()
        .anyMatch(
            name -> dataDirectory.resolve(name).toAbsolutePath().normalize().equals(absolute));
  }

  /**
   * Moves the data.
   *
   * @return the new directory; empty if there was none
   */
  Optional<Path> moveAside() throws IOException {
    List<Path> files = FILES.stream().map(dataDirectory::resolve).filter(Files::exists).toList();
    if (files.isEmpty()) {
      return Optional.empty();
    }
    int number = 1;
    while (Files.exists(directory(number))) {
      number++;
    }
    Path previous = Files.createDirectory(directory(number));
    for (Path file : files) {
      Files.move(file, previous.resolve(file.getFileName()));
    }
    return Optional.of(previous);
  }

  private Path directory(int number) {
    return dataDirectory.resolve("before-join-" + number);
  }
}
