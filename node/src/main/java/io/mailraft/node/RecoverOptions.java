package io.mailraft.node;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Options of {@code mailraft node recover}.
 *
 * @param without lost nodes; empty: only show what can be recovered
 * @param suspend whether to suspend the zones with open deliveries
 * @param node options that all commands on the data of a node have
 */
record RecoverOptions(Set<String> without, boolean suspend, NodeOptions node) {

  /**
   * Reads the options.
   *
   * @throws IllegalArgumentException if an option is unknown, invalid or given twice
   */
  static RecoverOptions parse(List<String> arguments) {
    List<String> rest = new ArrayList<>(arguments);
    Set<String> without = new TreeSet<>();
    JoinOptions.take("--without", rest)
        .ifPresent(
            names ->
                without.addAll(
                    Splitter.on(CharMatcher.anyOf(", "))
                        .omitEmptyStrings()
                        .splitToList(names.strip())));
    boolean suspend = rest.remove("--suspend");
    if (suspend && without.isEmpty()) {
      throw new IllegalArgumentException("--suspend needs --without");
    }
    NodeOptions node = NodeOptions.parse(rest);
    if (node.sink().isPresent()) {
      throw new IllegalArgumentException("--sink is an option of mailraft start");
    }
    return new RecoverOptions(without, suspend, node);
  }
}
