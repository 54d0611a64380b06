package io.mailraft.replication.raft.member;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mailraft.api.Baseline;
import io.mailraft.api.member.Storage;
import io.mailraft.replication.store.CorruptStoreException;
import io.mailraft.runtime.file.DurableFiles;
import io.mailraft.runtime.file.PrivateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ThreadLocalRandom;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * File {@code member} in the storage directory: the state of this node's storage in the cluster,
 * the known storages of the other nodes, and the {@link Baseline} of all files.
 *
 * <p>A storage gets a random number when it is created. It takes part in elections only after
 * enough other nodes have that number on disk (see {@link StorageRegistration}). So an emptied
 * storage cannot return under the old node id without its votes. A storage that rejoins gets a
 * higher generation than each storage that it replaces. With it, nodes that were down meanwhile can
 * distinguish the new storage from the old one.
 *
 * <p>Each change replaces the whole file and syncs it (see {@link DurableFiles#replace}). A change
 * is on disk when its method returns.
 */
public final class StorageMembership {
  public static final String NAME = "member";

  private static final Logger LOG = LoggerFactory.getLogger(StorageMembership.class);
  private static final String BASELINE = "baseline";

  /** State of a storage. */
  public enum State {
    /** Not registered with enough nodes yet: must not vote. */
    NEW,
    /** Member: votes. */
    MEMBER,
    /** Replaces a lost storage and has not caught up yet: must not vote. */
    REJOINING
  }

  private final Path file;
  private final Map<String, Storage> peers = new TreeMap<>();
  private final Set<String> groups = new TreeSet<>();
  private Storage storage;
  private State state = State.NEW;
  private Optional<String> exclusion = Optional.empty();

  private StorageMembership(Path directory) {
    this.file = directory.resolve(NAME);
    this.storage = storage(ThreadLocalRandom.current().nextLong(), 0);
  }

  private static Storage storage(long number, long generation) {
    return Storage.newBuilder().setNumber(number).setGeneration(generation).build();
  }

  /**
   * Reads the file in a directory, or creates it in a directory without groups.
   *
   * @throws CorruptStoreException if the file is damaged or lost
   * @throws IOException if the directory has another {@link Baseline}
   */
  public static StorageMembership open(Path directory) throws IOException {
    StorageMembership membership = new StorageMembership(directory);
    if (Files.exists(membership.file)) {
      membership.read();
    } else if (hasGroups(directory)) {
      throw new CorruptStoreException(membership.file, "the file is missing");
    } else {
      membership.write();
    }
    return membership;
  }

  /**
   * Checks that this build can read a directory. Changes no file. A missing or damaged directory
   * passes, because the node can be new, or can rejoin.
   *
   * @throws IOException if the directory has another {@link Baseline}
   */
  public static void checkBaseline(Path directory) throws IOException {
    StorageMembership membership = new StorageMembership(directory);
    Map<String, List<String>> lines;
    try {
      lines = membership.readLines();
    } catch (IOException | CorruptStoreException e) {
      LOG.debug("baseline is unknown directory={}", directory, e);
      return;
    }
    membership.checkBaseline(lines);
  }

  private void checkBaseline(Map<String, List<String>> lines) throws IOException {
    List<String> marker = lines.get(BASELINE);
    int found = marker == null ? Baseline.UNMARKED : Integer.parseInt(marker.getFirst());
    if (found != Baseline.NUMBER) {
      throw new IOException(
          Baseline.mismatch(file.resolveSibling(""), found)
              + "; run that build until the queue is empty, then move the data directory of each"
              + " node away, and start a new cluster with this build");
    }
  }

  /**
   * Returns the names of the groups that were opened in a directory; empty if there are none.
   *
   * @throws IOException if the file is damaged or cannot be read
   */
  public static Set<String> groups(Path directory) throws IOException {
    try {
      return Files.exists(directory.resolve(NAME)) ? open(directory).groups() : Set.of();
    } catch (CorruptStoreException damaged) {
      throw new IOException(damaged.getMessage(), damaged);
    }
  }

  /** Returns whether a directory contains files of a group. */
  static boolean hasGroups(Path directory) throws IOException {
    return DurableFiles.list(directory).stream().anyMatch(StorageMembership::isGroup);
  }

  private static boolean isGroup(Path path) {
    return Files.isDirectory(path.resolve("current"));
  }

  /**
   * Creates an empty storage that will replace a lost one.
   *
   * @param directory new directory; must not exist
   */
  public static void createRejoining(Path directory) throws IOException {
    PrivateFiles.createDirectories(directory);
    DurableFiles.sync(directory);
    StorageMembership membership = new StorageMembership(directory);
    membership.state = State.REJOINING;
    membership.write();
  }

  /**
   * Creates a storage with the data of this one, for a cluster in which this node is the only
   * member. Its number differs, so that nodes that join later reject the old storage.
   *
   * @param directory directory of the new storage
   * @param names names of its groups
   */
  public synchronized void createSuccessor(Path directory, Set<String> names) throws IOException {
    StorageMembership successor = new StorageMembership(directory);
    successor.storage = storage(successor.storage.getNumber(), storage.getGeneration());
    successor.state = State.MEMBER;
    successor.groups.addAll(names);
    successor.write();
  }

  public synchronized State state() {
    return state;
  }

  public synchronized Storage storage() {
    return storage;
  }

  /** Returns the names of the groups that were opened in this storage. */
  public synchronized Set<String> groups() {
    return Set.copyOf(groups);
  }

  /** Returns the known storage of each other node. */
  public synchronized Map<String, Storage> peers() {
    return Map.copyOf(peers);
  }

  public synchronized void setState(State next) throws IOException {
    if (state != next) {
      state = next;
      write();
    }
  }

  /** Returns why this storage must never vote again; empty if it may. */
  public synchronized Optional<String> exclusion() {
    return exclusion;
  }

  /**
   * Sets the {@link #exclusion}, one line of text. A rejoin or a recovery creates another storage.
   */
  public synchronized void exclude(String reason) throws IOException {
    if (exclusion.isEmpty()) {
      exclusion = Optional.of(reason);
      write();
    }
  }

  /**
   * Checks that all groups that were opened before are configured, and that their votes exist.
   *
   * @param votes file of the vote of each configured group
   * @throws CorruptStoreException if the vote of a group is missing
   * @throws IOException if a group that was opened before is not configured
   */
  public synchronized void checkGroups(Map<String, Path> votes) throws IOException {
    for (String group : groups) {
      Path vote = votes.get(group);
      if (vote == null) {
        throw new IOException(
            file.getParent()
                + " contains group "
                + group
                + ", but the configured groups are "
                + String.join(", ", votes.keySet())
                + ": the number of shards cannot shrink; set cluster.shards to its old value");
      }
      if (!Files.exists(vote)) {
        throw new CorruptStoreException(vote, "the file is missing");
      }
    }
  }

  public synchronized void addGroups(Set<String> names) throws IOException {
    if (groups.addAll(names)) {
      write();
    }
  }

  public synchronized void removeGroup(String name) throws IOException {
    if (groups.remove(name)) {
      write();
    }
  }

  /** Raises the generation of this storage, if the given one is higher. */
  public synchronized void raiseGeneration(long generation) throws IOException {
    if (generation > storage.getGeneration()) {
      storage = storage(storage.getNumber(), generation);
      write();
    }
  }

  /**
   * Registers the storage of a node if none is known, or if the known one has a lower generation.
   * Other nodes then saw the replacement.
   *
   * @return false if another storage of the node is registered
   */
  public synchronized boolean register(String node, Storage peerStorage) throws IOException {
    Storage known = peers.get(node);
    if (known == null || peerStorage.getGeneration() > known.getGeneration()) {
      savePeer(node, peerStorage);
      return true;
    }
    return known.getNumber() == peerStorage.getNumber();
  }

  /**
   * Registers a storage that replaces the known one.
   *
   * @return the storage with its generation, which is higher than that of the replaced one
   */
  synchronized Storage replace(String node, Storage peerStorage) throws IOException {
    Storage known = peers.get(node);
    if (known != null && known.getNumber() == peerStorage.getNumber()) {
      return known; // Repeated request.
    }
    long generation = known == null ? 1 : known.getGeneration() + 1;
    savePeer(
        node, storage(peerStorage.getNumber(), Math.max(generation, peerStorage.getGeneration())));
    return peers.getOrDefault(node, peerStorage);
  }

  private void savePeer(String node, Storage peerStorage) throws IOException {
    if (!peerStorage.equals(peers.put(node, peerStorage))) {
      write();
    }
  }

  private void write() throws IOException {
    StringBuilder text = new StringBuilder();
    text.append(BASELINE).append('=').append(Baseline.NUMBER).append('\n');
    text.append("storage=").append(text(storage)).append('\n');
    text.append("state=").append(state).append('\n');
    exclusion.ifPresent(reason -> text.append("excluded=").append(reason).append('\n'));
    groups.forEach(group -> text.append("group=").append(group).append('\n'));
    peers.forEach((node, peerStorage) ->
        text.append("node=").append(text(peerStorage)).append(' ').append(node).append('\n'));
    DurableFiles.replace(file, UTF_8.encode("crc32c=" + checksum(text.toString()) + "\n" + text));
  }

  private static String text(Storage peerStorage) {
    return HexFormat.of().toHexDigits(peerStorage.getNumber()) + " " + peerStorage.getGeneration();
  }

  private static Storage storage(String text) {
    int blank = text.indexOf(' ');
    return storage(
        HexFormat.fromHexDigitsToLong(text, 0, blank), Long.parseLong(text.substring(blank + 1)));
  }

  private Map<String, List<String>> readLines() throws IOException {
    // readString would fail on invalid characters, before the checksum can report the damage.
    String all = new String(DurableFiles.read(file), UTF_8);
    int end = all.indexOf('\n') + 1;
    String text = all.substring(end);
    if (!all.substring(0, end).equals("crc32c=" + checksum(text) + "\n")) {
      throw new CorruptStoreException(file, "wrong checksum");
    }
    return lines(text);
  }

  private void read() throws IOException {
    Map<String, List<String>> lines = readLines();
    checkBaseline(lines);
    lines.remove(BASELINE);
    for (Map.Entry<String, List<String>> line : lines.entrySet()) {
      for (String value : line.getValue()) {
        switch (line.getKey()) {
          case "storage" -> storage = storage(value);
          case "state" -> state = State.valueOf(value);
          case "excluded" -> exclusion = Optional.of(value);
          case "group" -> groups.add(value);
          case "node" -> {
            int blank = value.indexOf(' ', value.indexOf(' ') + 1);
            peers.put(value.substring(blank + 1), storage(value.substring(0, blank)));
          }
          default ->
              throw new IOException(
                  file
                      + " has the unknown key "
                      + line.getKey()
                      + "; start the version that wrote it");
        }
      }
    }
  }

  private static Map<String, List<String>> lines(String text) {
    Map<String, List<String>> valuesByKey = new LinkedHashMap<>();
    text.lines()
        .forEach(line -> {
          int equals = Math.max(0, line.indexOf('='));
          valuesByKey
              .computeIfAbsent(line.substring(0, equals), _ -> new ArrayList<>())
              .add(line.substring(equals + 1));
        });
    return valuesByKey;
  }

  private static String checksum(String text) {
    CRC32C crc = new CRC32C();
    crc.update(text.getBytes(UTF_8));
    return "%08x".formatted(crc.getValue());
  }
}
