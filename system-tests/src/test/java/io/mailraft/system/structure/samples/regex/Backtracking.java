package io.mailraft.system.structure.samples.regex;

import com.google.common.base.Splitter;
import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Scanner;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/** Sample with each way to run a backtracking expression. */
public final class Backtracking {
  @SuppressWarnings("StreamResourceLeak") // The sample never runs.
  List<Object> all(String text) throws IOException {
    Predicate<String> reference = text::matches;
    Supplier<String> lambda = () -> text.replaceFirst("a+", "");
    return List.of(
        reference,
        lambda,
        Pattern.compile(text),
        new Scanner(text),
        text.replaceAll("a+", ""),
        text.split("a+", -1),
        text.splitWithDelimiters("a+", -1),
        Splitter.onPattern("a+"),
        FileSystems.getDefault().getPathMatcher(text),
        Files.newDirectoryStream(Path.of("."), text));
  }
}
