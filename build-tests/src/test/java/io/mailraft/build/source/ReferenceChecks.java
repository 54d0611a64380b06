package io.mailraft.build.source;

import static java.util.Objects.requireNonNull;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Checks that references between files lead somewhere: links of pages, pages that other files name,
 * and the classes, packages and files in the pages for developers.
 */
final class ReferenceChecks {
  private static final String PACKAGE_ROOT = "/io/mailraft/";
  private static final String SETTINGS_PAGE = "docs/reference/configuration.md";

  private static final Pattern LINK = Pattern.compile("\\]\\(([^):\\s]+)\\)");
  private static final Pattern PAGE = Pattern.compile("(?<![\\w/])(docs/[\\w/-]+\\.md)");
  private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.*)");
  private static final Pattern WORD = Pattern.compile("\\b[A-Z]\\w+");
  private static final Pattern CLASS =
      Pattern.compile("`((?:[a-z0-9]+\\.)*[A-Z][a-z]\\w*)(?:[.#]\\w+)?`");
  private static final Pattern PACKAGE = Pattern.compile("`([a-z]+(?:\\.[a-z0-9]+)+)`");
  private static final Pattern PATH = Pattern.compile("`([a-z.-]+(?:/[\\w.-]+)+)`");

  private final Map<String, SourceFile> files = new HashMap<>();

  /** Files and directories. */
  private final Set<String> paths = new HashSet<>();

  /**
   * Names of files, and packages and classes below {@code io.mailraft}, like {@code queue.shard}.
   */
  private final Set<String> names = new HashSet<>();

  /** First parts of the packages below {@code io.mailraft}. */
  private final Set<String> modules = new HashSet<>();

  /** Capitalized words of the sources, so that classes of libraries and header fields are known. */
  private final Set<String> words = new HashSet<>();

  /** Creates the checks for all files of a repository. */
  ReferenceChecks(List<SourceFile> all) {
    for (SourceFile file : all) {
      files.put(file.path(), file);
      names.add(file.name());
      for (Path path = Path.of(file.path()); path != null; path = path.getParent()) {
        paths.add(path.toString());
      }
      if (file.isJava() || file.path().endsWith(".proto")) {
        WORD.matcher(file.text()).results().forEach(word -> words.add(word.group()));
      }
      if (file.isJava() && file.path().contains(PACKAGE_ROOT)) {
        addClass(file.path());
      }
    }
  }

  private void addClass(String path) {
    int start = path.indexOf(PACKAGE_ROOT) + PACKAGE_ROOT.length();
    String name = path.substring(start, path.length() - ".java".length()).replace('/', '.');
    while (name.contains(".")) {
      names.add(name);
      name = name.substring(0, name.lastIndexOf('.'));
    }
    modules.add(name);
  }

  /** Returns the references of a file that lead nowhere. */
  List<Finding> check(SourceFile file) {
    List<Finding> findings = new ArrayList<>(missing(file, PAGE, "page", files::containsKey));
    if (!file.path().endsWith(".md")) {
      return findings;
    }
    findings.addAll(missing(file, LINK, "target of a link", link -> isTarget(file, link)));
    if (file.path().startsWith("docs/internals/")
        || List.of("CONTRIBUTING.md", "RELEASING.md").contains(file.path())) {
      findings.addAll(missing(file, CLASS, "class", this::isClass));
      findings.addAll(missing(file, PACKAGE, "package or setting", this::isPackageOrOtherName));
      findings.addAll(missing(file, PATH, "file", this::isFileOrOtherPath));
    }
    return findings;
  }

  private static List<Finding> missing(
      SourceFile file, Pattern reference, String kind, Predicate<String> exists) {
    List<Finding> findings = new ArrayList<>();
    for (int i = 0; i < file.lines().size(); i++) {
      Matcher matcher = reference.matcher(file.lines().get(i));
      while (matcher.find()) {
        if (!exists.test(matcher.group(1))) {
          findings.add(
              new Finding(file.path(), i + 1, "no such " + kind + ": " + matcher.group(1)));
        }
      }
    }
    return findings;
  }

  private boolean isTarget(SourceFile page, String link) {
    String[] parts = link.split("#", 2);
    String path =
        parts[0].isEmpty()
            ? page.path()
            : Path.of(page.folder()).resolve(parts[0]).normalize().toString();
    if (parts.length == 1) {
      return paths.contains(path);
    }
    return files.containsKey(path)
        && HEADING
            .matcher(files.get(path).text())
            .results()
            .anyMatch(heading -> anchor(heading.group(1)).equals(parts[1]));
  }

  /** Returns the anchor that GitHub gives a heading. */
  private static String anchor(String heading) {
    return heading.toLowerCase(Locale.ROOT).replaceAll("[^\\w -]", "").replace(' ', '-');
  }

  private boolean isClass(String name) {
    return isInModule(name)
        ? names.contains(name)
        : words.contains(name.substring(name.lastIndexOf('.') + 1));
  }

  /** Some settings begin with the name of a module, like {@code node.user}. */
  private boolean isPackageOrOtherName(String name) {
    return !isInModule(name)
        || names.contains(name)
        || requireNonNull(files.get(SETTINGS_PAGE)).text().contains("`" + name);
  }

  private boolean isInModule(String name) {
    return name.contains(".") && modules.contains(name.substring(0, name.indexOf('.')));
  }

  /** Accepts paths that do not begin in the repository, and the output of builds. */
  private boolean isFileOrOtherPath(String path) {
    return paths.contains(path)
        || !paths.contains(path.substring(0, path.indexOf('/')))
        || path.contains("/target/");
  }
}
