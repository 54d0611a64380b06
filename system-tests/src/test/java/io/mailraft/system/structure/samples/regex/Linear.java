package io.mailraft.system.structure.samples.regex;

import com.google.common.base.Splitter;
import java.util.List;

/** Sample with methods that only have the same names as those with expressions. */
public final class Linear {
  Iterable<String> words(List<String> lines) {
    lines.replaceAll(line -> line.replace("a", "b"));
    return Splitter.on(' ').split(lines.getFirst());
  }
}
