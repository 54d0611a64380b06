package io.mailraft.replication.raft.group;

import io.mailraft.replication.raft.member.MemberList;
import io.mailraft.replication.raft.ratis.VoteFile;
import io.mailraft.replication.store.CorruptStoreException;
import io.mailraft.runtime.file.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.raftlog.LogProtoUtils;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Check of the files of a group that Ratis reads itself. It runs before Ratis, whose errors name
 * neither the file nor a remedy.
 */
public final class GroupFiles {
  private static final Logger LOG = LoggerFactory.getLogger(GroupFiles.class);

  private GroupFiles() {}

  /**
   * Checks that the group still has the nodes of the configuration. Call this method before other
   * nodes can register their storages.
   *
   * <p>Nodes with an empty log could otherwise form a majority, and elect a leader that lacks the
   * committed entries. Ratis stores the nodes without a checksum. So if the storages that the other
   * nodes have registered confirm the configuration, the file is damaged, and is replaced.
   *
   * @param nodes ids of the configured nodes
   * @param registered ids of this node and of the nodes whose storages are known
   * @throws IOException if the nodes were changed
   */
  public static void checkNodes(Path group, Set<String> nodes, Set<String> registered)
      throws IOException {
    Path file = group.resolve("current").resolve("raft-meta.conf");
    if (!Files.exists(file)) {
      return;
    }
    Optional<Set<String>> stored = nodes(file);
    if (stored.equals(Optional.of(nodes))) {
      return;
    }
    if (stored.isPresent() && !registered.equals(nodes)) {
      throw new IOException(
          "cluster.peers has the nodes "
              + String.join(", ", new TreeSet<>(nodes))
              + ", but "
              + group.getParent()
              + " belongs to a cluster of "
              + String.join(", ", new TreeSet<>(stored.get()))
              + ": restore cluster.peers; to change the nodes, use \"mailraft node join\" and"
              + " \"mailraft node remove\"");
    }
    LOG.warn("replacing damaged file file={}", file);
    DurableFiles.remove(file);
  }

  /**
   * Checks the members that Ratis has stored for a group, in a cluster whose members were changed.
   *
   * <p>A damaged file is removed, so Ratis uses the members of the cluster. That is correct only if
   * no change is in progress.
   *
   * @throws CorruptStoreException if the file is damaged and cannot be replaced
   */
  public static void checkMembers(Path group, MemberList members) throws IOException {
    Path file = group.resolve("current").resolve("raft-meta.conf");
    if (!Files.exists(file)
        || nodes(file).filter(members.all().keySet()::containsAll).isPresent()) {
      return;
    }
    if (members.isChanging()) {
      throw new CorruptStoreException(file, "it has no valid list of members");
    }
    LOG.warn("replacing damaged file file={}", file);
    DurableFiles.remove(file);
  }

  /** Returns the nodes in a file of Ratis; empty if the file is damaged. */
  private static Optional<Set<String>> nodes(Path file) throws IOException {
    if (Files.isDirectory(file)) {
      return Optional.empty();
    }
    try {
      LogEntryProto entry = LogEntryProto.parseFrom(Files.readAllBytes(file));
      var _ = LogProtoUtils.toRaftConfiguration(entry); // Ratis does this when it opens the group.
      return Optional.of(
              entry.getConfigurationEntry().getPeersList().stream()
                  .map(peer -> peer.getId().toStringUtf8())
                  .collect(Collectors.toSet()))
          .filter(found -> !found.isEmpty());
    } catch (InvalidProtocolBufferException | IllegalArgumentException | IllegalStateException e) {
      LOG.debug("cannot parse file={}", file, e);
      return Optional.empty();
    }
  }

  /**
   * Checks the directory of a group, if it exists.
   *
   * @throws CorruptStoreException if the file of the vote is damaged, or a directory has the name
   *     of a file
   */
  public static void check(Path group) throws IOException {
    Path current = group.resolve("current");
    List<Path> files = new ArrayList<>(DurableFiles.list(current));
    files.add(group.resolve("in_use.lock"));
    for (Path file : files) {
      if (Files.isDirectory(file, LinkOption.NOFOLLOW_LINKS)) {
        throw new CorruptStoreException(file, "it is a directory instead of a file");
      }
    }
    Path vote = current.resolve(VoteFile.NAME);
    if (Files.exists(vote)) {
      var _ = VoteFile.read(vote);
    }
  }
}
