package io.mailraft.torture;

import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.torture.check.ExitCodes;
import io.mailraft.torture.plan.FaultInjection;
import io.mailraft.torture.plan.FileDamage;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Injectors that delete or damage the data of a node. They do not restore it; the node rejoins
 * during recovery.
 */
public final class DataFaults {
  private DataFaults() {}

  /** Returns the file with the settings that a node gets when it joins a cluster. */
  static Path receivedSettings(NodeProcess node) {
    return node.dataDirectory().resolve("cluster.yaml");
  }

  /** Deletes the content of a directory. */
  public static void empty(Path directory) throws IOException {
    List<Path> paths;
    try (Stream<Path> tree = Files.walk(directory)) {
      paths = tree.sorted(Comparator.reverseOrder()).toList();
    }
    for (Path path : paths) {
      if (!path.equals(directory)) {
        Files.delete(path);
      }
    }
  }

  /** Kills nodes and empties their data directories. */
  record Wipe() implements FaultInjector {
    @Override
    public void inject(FaultInjection fault, List<NodeProcess> nodes) throws Exception {
      for (NodeProcess node : nodes) {
        node.kill();
        Path settings = receivedSettings(node);
        Optional<byte[]> kept =
            Files.exists(settings) ? Optional.of(Files.readAllBytes(settings)) : Optional.empty();
        empty(node.dataDirectory());
        // An operator restores the settings of a node before its rejoin. A later power cut must
        // not undo that.
        if (kept.isPresent()) {
          Files.write(settings, kept.get(), StandardOpenOption.CREATE_NEW, StandardOpenOption.SYNC);
        }
      }
    }

    @Override
    public void heal(List<NodeProcess> nodes) {
      // The recovery restarts these nodes after all others.
    }

    @Override
    public Optional<DataLoss> dataLoss(NodeProcess node) {
      return Optional.of(DataLoss.EMPTIED);
    }

    @Override
    public Set<Integer> expectedExitCodes() {
      return Set.of(ExitCodes.SIGKILL);
    }
  }

  /** Copies the content of a directory to an empty one. A later power cut does not undo this. */
  public static void copy(Path from, Path to) throws IOException {
    Files.createDirectories(to);
    try (Stream<Path> entries = Files.list(from)) {
      for (Path entry : entries.toList()) {
        Path copy =
            Files.copy(entry, to.resolve(entry.getFileName()), StandardCopyOption.COPY_ATTRIBUTES);
        if (Files.isDirectory(entry)) {
          copy(entry, copy);
        } else {
          sync(copy);
        }
      }
    }
    sync(to);
  }

  private static void sync(Path path) throws IOException {
    try (FileChannel channel = FileChannel.open(path)) {
      channel.force(true);
    }
  }

  /** Sets nodes back to a copy of their data, like the snapshot of a virtual machine. */
  record OldDisk() implements FaultInjector {
    private static final Duration START_MAX = Duration.ofMinutes(2);

    private static Path snapshot(NodeProcess node) {
      return node.configFile().resolveSibling(node.id() + ".snapshot");
    }

    @Override
    public void inject(FaultInjection fault, List<NodeProcess> nodes) throws Exception {
      for (NodeProcess node : nodes) {
        node.kill();
        copy(node.dataDirectory(), snapshot(node));
        node.start();
        var _ = node.awaitReadyLine(START_MAX);
      }
    }

    @Override
    public void heal(List<NodeProcess> nodes) throws Exception {
      for (NodeProcess node : nodes) {
        node.kill();
        empty(node.dataDirectory());
        copy(snapshot(node), node.dataDirectory());
        empty(snapshot(node));
      }
    }

    @Override
    public Optional<DataLoss> dataLoss(NodeProcess node) {
      return Optional.of(DataLoss.OLD_COPY);
    }
  }

  /** Damages files of nodes that were stopped, or of running nodes. */
  static final class Corrupt implements FaultInjector {
    private final Consumer<String> log;
    private final Map<String, DataLoss> losses = new HashMap<>();

    /**
     * @param log receives the names of the damaged files
     */
    Corrupt(Consumer<String> log) {
      this.log = log;
    }

    @Override
    public synchronized void inject(FaultInjection fault, List<NodeProcess> nodes)
        throws Exception {
      FileDamage fileDamage = fault.fileDamage().orElseThrow();
      for (NodeProcess node : nodes) {
        if (!fileDamage.running()) {
          ProcessFaults.stop(List.of(node));
        }
        FileDamage.Result result = fileDamage.apply(node.dataDirectory());
        losses.put(node.id(), result.certain() ? DataLoss.CERTAIN : DataLoss.POSSIBLE);
        log.accept(
            "files damaged: node=%s files=%s%s"
                .formatted(
                    node.id(),
                    result.files().getFirst(),
                    result.files().size() == 1
                        ? ""
                        : " and " + (result.files().size() - 1) + " more"));
      }
    }

    @Override
    public void heal(List<NodeProcess> nodes) {
      // The recovery repairs these nodes.
    }

    @Override
    public synchronized Optional<DataLoss> dataLoss(NodeProcess node) {
      return Optional.ofNullable(losses.get(node.id()));
    }

    @Override
    public Set<Integer> expectedExitCodes() {
      return Set.of(ExitCodes.CLEAN_STOP, ExitCodes.DISK_ERROR);
    }
  }
}
