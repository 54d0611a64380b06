package io.mailraft.admin.document;

import com.github.difflib.DiffUtils;
import com.github.difflib.UnifiedDiffUtils;
import com.github.difflib.algorithm.DiffAlgorithmListener;
import com.github.difflib.patch.ChangeDelta;
import com.github.difflib.patch.Chunk;
import com.github.difflib.patch.Patch;
import com.google.common.base.Splitter;
import io.mailraft.runtime.task.ComputePool;
import java.util.List;

/**
 * Unified diff of two texts.
 *
 * <p>The cost of a minimal diff grows with the square of the number of different lines. Above a
 * limit, everything between the common beginning and the common end is therefore treated as one
 * change.
 */
final class DocumentDiff {
  /** Limit of different lines for a minimal diff. */
  static final int STEPS_MAX = 1000;

  private static final int LINES_MAX = 400_000;
  private static final int CONTEXT = 3;

  private DocumentDiff() {}

  /** Aborts the search for a minimal diff. */
  private static final class StepLimitException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    StepLimitException() {
      super("more than " + STEPS_MAX + " lines differ", null, false, false);
    }
  }

  private static final class StepLimit implements DiffAlgorithmListener {
    @Override
    public void diffStart() {}

    @Override
    public void diffStep(int value, int max) {
      if (value > STEPS_MAX) {
        throw new StepLimitException();
      }
    }

    @Override
    public void diffEnd() {}
  }

  /**
   * Returns whether two texts have the same lines. A missing line end after the last line is
   * ignored.
   */
  static boolean same(String first, String other) {
    return lines(first).equals(lines(other));
  }

  /**
   * Returns the diff, with a line feed after each line; empty if the texts are equal.
   *
   * @param charsMax limit of the length; the number of omitted lines replaces the rest
   */
  static String between(String oldName, String old, String newName, String next, int charsMax) {
    List<String> from = lines(old);
    List<String> to = lines(next);
    Patch<String> patch = ComputePool.SHARED.run("diff", () -> patch(from, to));
    return truncate(
        UnifiedDiffUtils.generateUnifiedDiff(oldName, newName, from, patch, CONTEXT), charsMax);
  }

  private static List<String> lines(String text) {
    String body = text.endsWith("\n") ? text.substring(0, text.length() - 1) : text;
    return body.isEmpty() ? List.of() : Splitter.on('\n').splitToList(body);
  }

  private static Patch<String> patch(List<String> from, List<String> to) {
    if (from.size() + to.size() <= LINES_MAX) {
      try {
        return DiffUtils.diff(from, to, new StepLimit());
      } catch (StepLimitException e) {
        return singleChange(from, to);
      }
    }
    return singleChange(from, to);
  }

  /** Returns a patch with one change, from the first to the last different line. */
  private static Patch<String> singleChange(List<String> from, List<String> to) {
    int shorter = Math.min(from.size(), to.size());
    int head = 0;
    while (head < shorter && from.get(head).equals(to.get(head))) {
      head++;
    }
    int tail = 0;
    while (tail < shorter - head
        && from.get(from.size() - 1 - tail).equals(to.get(to.size() - 1 - tail))) {
      tail++;
    }
    Patch<String> patch = new Patch<>();
    if (head + tail < Math.max(from.size(), to.size())) {
      patch.addDelta(
          new ChangeDelta<>(
              new Chunk<>(head, from.subList(head, from.size() - tail)),
              new Chunk<>(head, to.subList(head, to.size() - tail))));
    }
    return patch;
  }

  /** Joins the lines. Omits lines that exceed the limit, and adds their number. */
  static String truncate(List<String> lines, int charsMax) {
    StringBuilder text = new StringBuilder();
    for (int i = 0; i < lines.size(); i++) {
      if (text.length() + lines.get(i).length() + 1 > charsMax) {
        return text.append("... and ").append(lines.size() - i).append(" more lines\n").toString();
      }
      text.append(lines.get(i)).append('\n');
    }
    return text.toString();
  }
}
