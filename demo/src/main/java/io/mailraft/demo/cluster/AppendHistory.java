package io.mailraft.demo.cluster;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringTokenizer;

/**
 * Check of the append requests of a cluster: a term has one leader, and a term and index have one
 * content (Raft, figure 3: election safety and log matching). Thread-safe.
 */
public final class AppendHistory {
  private static final int VIOLATIONS_MAX = 20;

  private record Term(String group, String number) {}

  private final Map<Term, String> leaders = new HashMap<>();
  private final Map<Term, Map<Long, Long>> checksumsByIndex = new HashMap<>();
  private final Set<String> violations = new LinkedHashSet<>();
  private long readBytes;

  /** Checks a request in the format of {@code AppendTrace}. Ignores an incomplete line. */
  public synchronized void add(String line) {
    if (!line.endsWith(";")) {
      return;
    }
    StringTokenizer fields = new StringTokenizer(line, " ;");
    String group = fields.nextToken();
    String term = fields.nextToken();
    String leader = fields.nextToken();
    String first = leaders.computeIfAbsent(new Term(group, term), _ -> leader);
    if (!first.equals(leader)) {
      report("%s had two leaders in term %s: %s and %s".formatted(group, term, first, leader));
    }
    while (fields.hasMoreTokens()) {
      addEntry(
          new Term(group, fields.nextToken()),
          Long.parseLong(fields.nextToken()),
          Long.parseLong(fields.nextToken()));
    }
  }

  private void addEntry(Term term, long index, long checksum) {
    Map<Long, Long> checksums = checksumsByIndex.computeIfAbsent(term, _ -> new HashMap<>());
    if (checksums.computeIfAbsent(index, _ -> checksum) != checksum) {
      report(
          "%s had two contents for entry %d of term %s"
              .formatted(term.group(), index, term.number()));
    }
  }

  private void report(String violation) {
    if (violations.size() < VIOLATIONS_MAX) {
      violations.add(violation);
    }
  }

  /** Checks the lines that nodes have added to the trace since the last call. */
  synchronized void read(Path trace) throws IOException {
    try (InputStream in = Files.newInputStream(trace);
        BufferedReader lines =
            new BufferedReader(new InputStreamReader(in, StandardCharsets.ISO_8859_1))) {
      in.skipNBytes(readBytes);
      // A node may still be writing the last line, so the next call continues after the last
      // complete one.
      long position = readBytes;
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        add(line);
        if (line.endsWith(";")) {
          readBytes = position + line.length();
        }
        position += line.length() + 1;
      }
    }
  }

  /** Forgets all requests, because the terms of a new cluster begin at 1. */
  synchronized void onNewCluster() {
    leaders.clear();
    checksumsByIndex.clear();
  }

  /** Returns the number of different entries that were checked. */
  public synchronized long entries() {
    return checksumsByIndex.values().stream().mapToLong(Map::size).sum();
  }

  /** Returns the first 20 violations. */
  public synchronized List<String> violations() {
    return List.copyOf(violations);
  }
}
