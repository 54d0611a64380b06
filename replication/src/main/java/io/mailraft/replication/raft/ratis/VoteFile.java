package io.mailraft.replication.raft.ratis;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import io.mailraft.replication.store.CorruptStoreException;
import io.mailraft.runtime.file.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageImpl;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.server.storage.RaftStorageMetadataFile;
import org.jspecify.annotations.Nullable;

/**
 * Term and vote of one replica, in the file {@code current/raft-meta}. Replaces the class of Ratis.
 *
 * <p>Ratis 3.3.1 writes and syncs a temporary file and renames it, but does not sync the directory.
 * A power failure can undo the rename. The old vote is then back, and the node can vote for another
 * candidate in the same term. In addition, the file has no checksum, so a flipped bit in the term
 * is not detected.
 *
 * <p>Crash safety: {@link #persist} returns only after the directory is synced. Ratis sends a vote,
 * requests one, or answers in a new term only after that. A crash before the rename leaves the old
 * file. A crash between the rename and the sync of the directory leaves the old or the new file.
 * Both are complete, and no other node has received the new vote. After the sync, the new file is
 * there. If any step fails, this object rejects all further calls and the replica stops, because a
 * second sync can succeed although data of the first one is missing on disk.
 */
public final class VoteFile implements RaftStorageMetadataFile {
  public static final String NAME = "raft-meta";

  /** First line of a file that Ratis wrote. It does that for a new directory. */
  private static final String RATIS_FIRST_LINE = "#";

  private static final Pattern FORMAT =
      Pattern.compile("crc32c=([0-9a-f]{8})\n(term=(\\d{1,19})\nvotedFor=(.*)\n)");
  private static final Pattern RATIS_FORMAT =
      Pattern.compile(
          "#\n#.*\n(?:term=(\\d{1,19})\nvotedFor=(.*)\n|votedFor=(.*)\nterm=(\\d{1,19})\n)");

  private final Path file;
  private final Consumer<Throwable> onFailure;
  private RaftStorageMetadata current;
  private @Nullable IOException failure;

  private VoteFile(Path file, RaftStorageMetadata current, Consumer<Throwable> onFailure) {
    this.file = file;
    this.current = current;
    this.onFailure = onFailure;
  }

  /**
   * Replaces the metadata object of Ratis. Call this method when the state machine is initialized,
   * because Ratis reads the term after that.
   *
   * @param onFailure called if the vote cannot be written; the replica must stop
   * @throws IOException if the file cannot be read or written
   * @throws CorruptStoreException if the file is damaged
   */
  public static void install(RaftStorage storage, Consumer<Throwable> onFailure)
      throws IOException {
    Path root = storage.getStorageDir().getRoot().toPath().toAbsolutePath();
    Path current = root.resolve("current");
    VoteFile voteFile = open(current.resolve(NAME), onFailure);
    // This also syncs the directory itself, which Ratis may have created just now.
    voteFile.write(voteFile.current);
    DurableFiles.sync(root);
    DurableFiles.sync(parent(root));
    ((RaftStorageImpl) storage).setMetadataFile(voteFile);
  }

  /** Reads the file, or starts at term 0 if there is none. */
  public static VoteFile open(Path file, Consumer<Throwable> onFailure) throws IOException {
    RaftStorageMetadata read = Files.exists(file) ? read(file) : RaftStorageMetadata.getDefault();
    return new VoteFile(file, read, onFailure);
  }

  /**
   * Reads a term and a vote.
   *
   * @throws CorruptStoreException if the file is damaged
   */
  public static RaftStorageMetadata read(Path file) throws IOException {
    // readString would fail on invalid characters, before the checksum can report the damage.
    String text = new String(DurableFiles.read(file), UTF_8);
    if (text.lines().findFirst().equals(Optional.of(RATIS_FIRST_LINE))) {
      Matcher byRatis = RATIS_FORMAT.matcher(text);
      if (byRatis.matches()) {
        boolean termFirst = byRatis.group(1) != null;
        return metadata(
            requireNonNull(byRatis.group(termFirst ? 1 : 4)),
            requireNonNull(byRatis.group(termFirst ? 2 : 3)));
      }
    }
    Matcher form = FORMAT.matcher(text);
    if (!form.matches()
        || !requireNonNull(form.group(1)).equals(checksum(file, requireNonNull(form.group(2))))) {
      throw new CorruptStoreException(file, "wrong checksum, so its term and vote are unknown");
    }
    return metadata(requireNonNull(form.group(3)), requireNonNull(form.group(4)));
  }

  private static RaftStorageMetadata metadata(String term, String votedFor) {
    return RaftStorageMetadata.valueOf(Long.parseLong(term), RaftPeerId.valueOf(votedFor));
  }

  @Override
  public synchronized RaftStorageMetadata getMetadata() {
    return current;
  }

  @Override
  public synchronized void persist(RaftStorageMetadata next) throws IOException {
    IOException before = failure;
    if (before != null) {
      throw new IOException("an earlier write of the vote failed", before);
    }
    if (next.equals(current)) {
      return;
    }
    try {
      write(next);
    } catch (IOException e) {
      failure = new IOException("cannot write " + file + ": " + e.getMessage(), e);
      onFailure.accept(failure);
      throw failure;
    }
  }

  private void write(RaftStorageMetadata next) throws IOException {
    String text = "term=" + next.getTerm() + "\nvotedFor=" + next.getVotedFor() + "\n";
    DurableFiles.replace(file, UTF_8.encode("crc32c=" + checksum(file, text) + "\n" + text));
    current = next;
  }

  /**
   * Returns the checksum of the content and of the name of the group directory. It detects a file
   * that was copied from another group.
   */
  private static String checksum(Path file, String text) {
    CRC32C crc = new CRC32C();
    crc.update(String.valueOf(parent(parent(file)).getFileName()).getBytes(UTF_8));
    crc.update(text.getBytes(UTF_8));
    return "%08x".formatted(crc.getValue());
  }

  private static Path parent(Path of) {
    Path parent = of.toAbsolutePath().getParent();
    if (parent == null) {
      throw new IllegalArgumentException(of + " has no parent");
    }
    return parent;
  }
}
