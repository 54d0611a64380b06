package io.mailraft.replication.raft.host;

import io.mailraft.replication.raft.GroupSpec;
import io.mailraft.replication.raft.RaftHostSettings;
import io.mailraft.replication.raft.auth.ClusterSecret;
import io.mailraft.replication.raft.auth.PeerCertificates;
import io.mailraft.replication.raft.auth.RaftPortFilter;
import io.mailraft.replication.raft.auth.SecretCredentials;
import io.mailraft.replication.raft.member.CurrentMembers;
import io.mailraft.replication.raft.member.StorageHistory;
import io.mailraft.replication.raft.member.StorageMembership;
import io.mailraft.replication.raft.member.StorageRegistration;
import io.mailraft.replication.raft.member.StorageReplacement;
import io.mailraft.replication.store.StoreException;
import io.mailraft.runtime.file.PrivateFiles;
import io.mailraft.runtime.task.PeriodicTasks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replacement of a lost or damaged storage by an empty one, which fetches all data from the other
 * nodes.
 */
public final class RaftRejoin {
  private static final Logger LOG = LoggerFactory.getLogger(RaftRejoin.class);

  private RaftRejoin() {}

  /**
   * Returns whether this node has lost its storage: the directory has none yet, and the other nodes
   * have registered an earlier one. Waits for the other nodes if only some of them say so. Also
   * returns true if a rejoin was interrupted.
   *
   * @param timeout longest time without an answer of any other node, after which this storage
   *     counts as the first one
   */
  public static boolean isNeeded(
      RaftHostSettings settings, CurrentMembers members, Duration timeout)
      throws IOException, InterruptedException {
    StorageReplacement.completeInterrupted(settings.directory());
    PrivateFiles.createDirectories(settings.directory());
    StorageMembership membership = StorageMembership.open(settings.directory());
    if (membership.state() != StorageMembership.State.NEW || members.addresses().size() == 1) {
      return membership.state() == StorageMembership.State.REJOINING;
    }
    if (settings.tls().isEmpty()) {
      SecretCredentials.use(ClusterSecret.open(settings.secretFile()), members.addresses());
    }
    Optional<SslContext> tls = RaftPortFilter.clientTls(settings.tls().map(PeerCertificates::open));
    // A new storage has no marks.
    StorageHistory history = new StorageHistory(settings.node(), settings.directory(), _ -> {});
    return new StorageRegistration(settings, members, tls, membership, history)
        .replacesAnother(timeout);
  }

  /**
   * Moves the directory of logs and databases aside, and creates an empty one in its place.
   *
   * <p>Crash safety: see {@link StorageReplacement}. If the new directory is in its place, the next
   * call continues the rejoin.
   *
   * @param directory as in {@link RaftHostSettings}
   * @return new path of the old directory; empty if there was none, or if an earlier call moved it
   */
  public static Optional<Path> moveAside(Path directory) throws IOException {
    StorageReplacement.completeInterrupted(directory);
    if (isRejoining(directory)) {
      return Optional.empty();
    }
    StorageReplacement replacement = StorageReplacement.begin(directory);
    StorageMembership.createRejoining(replacement.created());
    CurrentMembers.copy(directory, replacement.created());
    return replacement.complete();
  }

  private static boolean isRejoining(Path directory) {
    if (!Files.exists(directory.resolve(StorageMembership.NAME))) {
      return false;
    }
    try {
      return StorageMembership.open(directory).state() == StorageMembership.State.REJOINING;
    } catch (IOException | StoreException damaged) {
      // A damaged file is moved aside with the rest of the directory.
      LOG.warn(
          "cannot read the storage number file={}",
          directory.resolve(StorageMembership.NAME),
          damaged);
      return false;
    }
  }

  /**
   * Fetches all data from the other nodes. Blocks until this node may vote again.
   *
   * @param control the control group
   * @param others returns the other groups by their names
   * @param progress receives lines of text that describe the progress
   * @throws IOException if this node cannot use its disk or its address
   */
  public static void catchUp(
      RaftHostSettings settings,
      CurrentMembers members,
      GroupSpec control,
      Function<Set<String>, List<GroupSpec>> others,
      Consumer<String> progress)
      throws IOException, InterruptedException {
    if (members.addresses().size() == 1) {
      throw new IOException(
          "cannot rejoin: this is the only node of the cluster, so no other node has its data");
    }
    try (RaftHost host =
        new RaftHost(
            settings,
            members,
            List.of(control),
            UnaryOperator.identity(),
            new PeriodicTasks(),
            true)) {
      host.catchUp(others, progress);
    }
  }
}
