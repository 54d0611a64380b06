package io.mailraft.queue.control;

import io.mailraft.replication.store.ReadView;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Reader of the stored versions of the cluster document. Reads them from the database one by one,
 * because their texts may not fit into memory together.
 */
public final class DocumentHistory {

  /**
   * Version of the document without its text.
   *
   * @param stampMillis time of the change in Unix milliseconds
   * @param yamlBytes size of the text in UTF-8
   */
  public record Version(
      long version, String author, long stampMillis, String comment, int yamlBytes) {}

  private final ReadView view;

  public DocumentHistory(ReadView view) {
    this.view = view;
  }

  /**
   * Returns the current or a previous version; empty if the version was removed or never existed.
   */
  public Optional<ClusterDocument> version(long version) {
    // Read the current version first. It can become a previous version between the two reads, but
    // never the reverse.
    return read(DocumentRow.PRESENT)
        .filter(current -> current.version() == version)
        .or(() -> read(DocumentRow.past(version)));
  }

  private Optional<ClusterDocument> read(byte[] key) {
    return view.get(DocumentRow.TABLE, key).map(row -> DocumentRow.of(row).document());
  }

  /** Returns all stored versions, newest first. */
  public List<Version> versions() {
    List<Version> versions = new ArrayList<>();
    // Read the current version first. If it becomes a previous version meanwhile, the scan leaves
    // it out.
    read(DocumentRow.PRESENT).ifPresent(current -> versions.add(version(current)));
    long newest = versions.isEmpty() ? 0 : versions.getFirst().version();
    view.scan(
        DocumentRow.TABLE,
        DocumentRow.FIRST_PAST,
        DocumentRow.past(newest),
        (key, value) -> {
          versions.add(Math.min(1, versions.size()), version(DocumentRow.of(value).document()));
          return true;
        });
    return versions;
  }

  /** Returns all stored versions with their texts, oldest first. */
  public List<ClusterDocument> all() {
    return versions().reversed().stream()
        .flatMap(each -> version(each.version()).stream())
        .toList();
  }

  private static Version version(ClusterDocument document) {
    return new Version(
        document.version(),
        document.author(),
        document.stampMillis(),
        document.comment(),
        document.yaml().getBytes(StandardCharsets.UTF_8).length);
  }
}
