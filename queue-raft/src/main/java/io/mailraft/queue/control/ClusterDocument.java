package io.mailraft.queue.control;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/**
 * Version of the settings that all nodes share.
 *
 * @param version number of the version, from 1; 0 if no document was set yet
 * @param yaml text of the document, without the version
 * @param author who set the document
 * @param stampMillis time of the change in Unix milliseconds
 * @param comment comment of the author; can be empty
 * @param reroutes removed zones, each with the zone that gets its mail
 */
public record ClusterDocument(
    long version,
    String yaml,
    String author,
    long stampMillis,
    String comment,
    Map<String, String> reroutes) {
  static final ClusterDocument NONE = new ClusterDocument(0, "", "", 0);

  public ClusterDocument {
    // Sorted, so that every replica writes the same bytes.
    reroutes = Collections.unmodifiableMap(new TreeMap<>(reroutes));
  }

  /** Creates a document without a comment and reroutes. */
  public ClusterDocument(long version, String yaml, String author, long stampMillis) {
    this(version, yaml, author, stampMillis, "", Map.of());
  }
}
