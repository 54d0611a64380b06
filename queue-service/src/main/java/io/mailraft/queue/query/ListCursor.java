package io.mailraft.queue.query;

import static java.util.Objects.requireNonNull;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import io.mailraft.queue.shard.ShardReader;
import io.mailraft.runtime.text.TextForm;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;

/**
 * Cursor of a list of deliveries. Clients pass its text form back to get the next page.
 *
 * @param range part of the list; empty at the start of the list
 * @param key first key in that part
 * @param skip number of rows to skip
 */
@SuppressWarnings("ArrayRecordComponent") // Cursors are never compared.
record ListCursor(Optional<Range> range, byte[] key, long skip) {
  private static final TextForm NUMBER = TextForm.digits(18);

  /**
   * Text form, which needs no escaping in a URL: {@code s}, the shard number, the first letter of
   * the kind, the key in Base64, and optionally {@code ~} and the number of rows to skip.
   */
  private static final Pattern CURSOR =
      Pattern.compile("s([0-9]{1,3})([cqd])([A-Za-z0-9_-]*)(?:~([0-9]{1,18}))?");

  private static final int KEY_CHARS_MAX = 1024;

  /** Kind of the rows in a part of a list. */
  enum Kind {
    CLAIMED,
    QUEUED,
    DEFERRED;

    private char letter() {
      return Character.toLowerCase(name().charAt(0));
    }

    private static Kind of(char letter) {
      for (Kind kind : values()) {
        if (kind.letter() == letter) {
          return kind;
        }
      }
      throw new IllegalArgumentException("start: unknown kind of rows '" + letter + "'");
    }
  }

  /** A part of a list: the rows of one kind in one shard. */
  record Range(Kind kind, int shard) {}

  /** Returns the parts of a list, in list order. */
  static List<Range> ranges(QueueBrowser.State state, int shards) {
    List<Kind> kinds =
        switch (state) {
          case ACTIVE -> List.of(Kind.CLAIMED, Kind.QUEUED);
          case DEFERRED -> List.of(Kind.DEFERRED);
        };
    List<Range> ranges = new ArrayList<>();
    for (Kind kind : kinds) {
      for (int shard = 0; shard < shards; shard++) {
        ranges.add(new Range(kind, shard));
      }
    }
    return ranges;
  }

  /**
   * Parses a number of rows to skip, or the result of {@link #format}.
   *
   * @throws IllegalArgumentException if the text is neither
   */
  static ListCursor parse(String text) {
    if (text.isEmpty()) {
      return new ListCursor(Optional.empty(), ShardReader.first(), 0);
    }
    if (NUMBER.matches(text)) {
      return new ListCursor(Optional.empty(), ShardReader.first(), skip(text));
    }
    Matcher matcher = CURSOR.matcher(text);
    if (!matcher.matches() || requireNonNull(matcher.group(3)).length() > KEY_CHARS_MAX) {
      throw new IllegalArgumentException(
          "start: '" + text + "' is neither a number of rows nor the 'next' value of a page");
    }
    Range range =
        new Range(
            Kind.of(requireNonNull(matcher.group(2)).charAt(0)),
            Integer.parseInt(matcher.group(1)));
    String skip = matcher.group(4);
    return new ListCursor(
        Optional.of(range),
        Base64.getUrlDecoder().decode(matcher.group(3)),
        skip == null ? 0 : skip(skip));
  }

  private static long skip(String digits) {
    long skip = Long.parseLong(digits);
    if (skip > QueueBrowser.SKIP_MAX) {
      throw new IllegalArgumentException(
          "start: cannot skip " + digits + " rows; the maximum is " + QueueBrowser.SKIP_MAX);
    }
    return skip;
  }

  /** Returns the text form, which {@link #parse} reads. */
  String format() {
    Range part = range.orElseThrow(() -> new IllegalStateException("cursor without a range"));
    return "s"
        + part.shard()
        + part.kind().letter()
        + Base64.getUrlEncoder().withoutPadding().encodeToString(key)
        + (skip == 0 ? "" : "~" + skip);
  }
}
