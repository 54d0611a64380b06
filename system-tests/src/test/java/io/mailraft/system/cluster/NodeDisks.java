package io.mailraft.system.cluster;

import io.mailraft.demo.cluster.NodeEnvironment;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.torture.faults.LoopDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** One loop device for each node of a cluster. */
public final class NodeDisks implements AutoCloseable {
  private static final long BYTES = 400L << 20;

  private final Map<String, LoopDisk> disks = new LinkedHashMap<>();

  /** Creates the disks below a directory. */
  public static NodeDisks create(Path directory, int nodes) throws IOException {
    NodeDisks result = new NodeDisks();
    try {
      for (int n = 1; n <= nodes; n++) {
        result.disks.put("n" + n, LoopDisk.create(directory.resolve("disk" + n), BYTES));
      }
      return result;
    } catch (IOException e) {
      result.close();
      throw e;
    }
  }

  public Map<String, NodeEnvironment> environments() {
    Map<String, NodeEnvironment> environments = new HashMap<>();
    disks.forEach((node, disk) ->
        environments.put(node, NodeEnvironment.DEFAULT.withData(disk.directory().resolve("data"))));
    return environments;
  }

  public LoopDisk of(NodeProcess node) {
    LoopDisk disk = disks.get(node.id());
    if (disk == null) {
      throw new IllegalArgumentException(node.id() + " has no disk");
    }
    return disk;
  }

  /**
   * Simulates a power failure of nodes: freezes them, so that they do not notice the fault, cuts
   * off their disks, and kills them. Then mounts the disks again.
   */
  public void cutPower(List<NodeProcess> nodes) throws Exception {
    for (NodeProcess node : nodes) {
      node.pause();
    }
    for (NodeProcess node : nodes) {
      of(node).powerCut();
    }
    for (NodeProcess node : nodes) {
      node.kill();
    }
    for (NodeProcess node : nodes) {
      of(node).revive();
    }
  }

  @Override
  public void close() throws IOException {
    List<IOException> errors = new ArrayList<>();
    for (LoopDisk disk : disks.values()) {
      try {
        disk.close();
      } catch (IOException e) {
        errors.add(e);
      }
    }
    if (!errors.isEmpty()) {
      throw errors.getFirst();
    }
  }
}
