package io.mailraft.build.source;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Text file of the repository. All checks share its lines, because splitting takes longest. */
final class SourceFile {
  private final String path;
  private final String text;
  private final List<String> lines;
  private final JavaLayers layers;

  /**
   * Creates a file.
   *
   * @param path path relative to the root of the repository, with slashes
   * @param text its content
   */
  SourceFile(String path, String text) {
    this.path = path;
    this.text = text;
    this.lines = text.lines().toList();
    this.layers = path.endsWith(".java") ? JavaLayers.of(text) : new JavaLayers(lines, lines);
  }

  String path() {
    return path;
  }

  String text() {
    return text;
  }

  /** Returns the lines without line ends. */
  List<String> lines() {
    return lines;
  }

  /** Returns code and comments. In a file that is not Java, all lines count as both. */
  JavaLayers layers() {
    return layers;
  }

  boolean isJava() {
    return path.endsWith(".java");
  }

  boolean isTest() {
    return path.contains("/src/test/");
  }

  boolean isMainJava() {
    return isJava() && path.contains("/src/main/java/");
  }

  String name() {
    return path.substring(path.lastIndexOf('/') + 1);
  }

  String folder() {
    return path.substring(0, Math.max(0, path.lastIndexOf('/')));
  }

  /** Returns a finding for each of the given lines that matches the pattern. */
  List<Finding> linesWith(List<String> lines, Pattern pattern, String text) {
    List<Finding> findings = new ArrayList<>();
    Matcher matcher = pattern.matcher("");
    for (int i = 0; i < lines.size(); i++) {
      if (matcher.reset(lines.get(i)).find()) {
        findings.add(new Finding(path, i + 1, text));
      }
    }
    return findings;
  }
}
