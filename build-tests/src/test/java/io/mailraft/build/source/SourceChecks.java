package io.mailraft.build.source;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Checks of source files for mistakes that reviews would otherwise have to find. Each check reads
 * one file and returns the lines with violations.
 */
final class SourceChecks {
  private static final List<String> HEADINGS =
      List.of("Purpose", "Invariants", "Threads", "Failure", "Security", "Known limits");

  /**
   * State machines, identified by their package. They must be deterministic
   * (docs/internals/design.md, I8). Classes with these name suffixes run on the leader only, and
   * can read clocks.
   */
  private static final Pattern APPLY_PATH =
      Pattern.compile(
          "io/mailraft/queue/(shard|shard/\\w+|control)/(?!\\w*(Leader|Expirer)\\.java$)\\w+\\.java$");

  /** State machines, identified by their supertype. */
  private static final Pattern APPLY_TYPE =
      Pattern.compile(
          "\\bimplements\\s[^{]*\\bReplicatedState\\b|\\bextends\\s+\\w*StateMachine\\b");

  private static final Pattern NON_DETERMINISTIC =
      Pattern.compile(
          "\\bcurrentTimeMillis\\s*\\(|\\bnanoTime\\s*\\(|\\b(Instant|LocalDateTime|ZonedDateTime|OffsetDateTime)"
              + "\\s*\\.\\s*now\\s*\\(|\\bClock\\s*\\.\\s*system|\\bThreadLocalRandom\\b|\\bSecureRandom\\b"
              + "|\\bnew\\s+Random\\b|\\bMath\\s*\\.\\s*random\\s*\\(|\\brandomUUID\\s*\\(");
  private static final Pattern WALL_CLOCK =
      Pattern.compile(
          "\\bcurrentTimeMillis\\s*\\(|\\b(Instant|LocalDate|LocalDateTime|ZonedDateTime|OffsetDateTime)"
              + "\\s*\\.\\s*now\\s*\\(|\\bClock\\s*\\.\\s*system");
  private static final Pattern SLEEP =
      Pattern.compile("\\b(Thread|TimeUnit(\\s*\\.\\s*[A-Z]+)?)\\s*\\.\\s*sleep\\s*\\(");
  private static final Pattern EXIT = Pattern.compile("\\bSystem\\s*\\.\\s*exit\\s*\\(");
  private static final Pattern STACK_TRACE =
      Pattern.compile("\\.\\s*printStackTrace\\s*\\(\\s*\\)");

  private static final Pattern NOTE_WITHOUT_OWNER =
      Pattern.compile("\\b(" + "TODO|" + "FIXME|" + "XXX)\\b(?!\\([a-z][a-z0-9._-]*\\))");

  private static final Pattern NON_ASCII = Pattern.compile("[^\\x00-\\x7F]");

  private static final Pattern REGISTRY =
      Pattern.compile(
          Stream.of(
                      "repo1?.maven",
                      "repo.maven.apache",
                      "central.sonatype",
                      "oss.sonatype",
                      "maven.google",
                      "plugins.gradle",
                      "jitpack",
                      "registry.npmjs",
                      "registry.yarnpkg",
                      "npmjs",
                      "pypi",
                      "pythonhosted",
                      "rubygems",
                      "proxy.golang",
                      "sum.golang",
                      "crates",
                      "index.docker",
                      "registry-1.docker",
                      "ghcr",
                      "quay",
                      "deb.debian",
                      "archive.ubuntu",
                      "security.debian")
                  .map(host -> host.replace(".", "\\.").replace("1?", "1?"))
                  .collect(Collectors.joining("|", "\\b(", ")\\.(org|com|io|net|dev)\\b"))
              + "|\\b(artifactory|nexus)[.-]");
  private static final Pattern MACHINE_PATH =
      Pattern.compile("(?<![\\w.~$}/*-])/(work|root|home|Users)/[\\w.*-]|\\b[A-Z]:\\\\Users\\b");

  /** Hexadecimal word that is not a part of a longer id, like a UUID or a Message-ID. */
  private static final Pattern HEX_WORD =
      Pattern.compile("(?<![\\w-])(?<!\\w\\.)[0-9a-f]{7,40}(?![\\w@-]|\\.\\w)");

  /** Usual lengths of a commit id, with both digits and letters. Ed25519 is an algorithm. */
  private static final Pattern COMMIT_FORM =
      Pattern.compile("(?!ed25519$)(?=.*\\d)(?=.*[a-f])(.{7,12}|.{40})");

  /** End of a text that introduces a commit id: the word itself, or a version with a plus. */
  private static final Pattern COMMIT_LABEL =
      Pattern.compile("(?i)(\\bcommits?( id| hash)?\\W{1,3}|\\d\\.\\d+(-SNAPSHOT)?\\+)$");

  /** End of a text that introduces another hexadecimal value. */
  private static final Pattern OTHER_LABEL =
      Pattern.compile("(?i)(\\bid|key|fingerprint|serial|hash|checksum|digest|sha-?\\d+)\\W{1,4}$");

  private static final Pattern GIT_COMMAND = Pattern.compile("\\bgit ");
  private static final String FORMAT_LEVELS_PAGE = "docs/internals/format-changes.md";
  private static final String FORMAT_LEVELS_HEADER = "| level |";

  private SourceChecks() {}

  /** Returns all checks of single files. */
  static List<Function<SourceFile, List<Finding>>> all() {
    return List.of(
        SourceChecks::deterministicApply,
        SourceChecks::wallClock,
        SourceChecks::sleeps,
        SourceChecks::exits,
        SourceChecks::stackTraces,
        SourceChecks::notesWithoutOwner,
        SourceChecks::nonAscii,
        SourceChecks::packagePage,
        SourceChecks::pageTitle,
        SourceChecks::commitIds,
        SourceChecks::registryHosts,
        SourceChecks::machinePaths);
  }

  static List<Finding> deterministicApply(SourceFile file) {
    if (!file.isMainJava()) {
      return List.of();
    }
    List<String> code = file.layers().code();
    boolean apply =
        APPLY_PATH.matcher(file.path()).find()
            || APPLY_TYPE.matcher(String.join("\n", code)).find();
    return apply
        ? file.linesWith(
            code,
            NON_DETERMINISTIC,
            "a state machine must not read a clock or a random source (I8)")
        : List.of();
  }

  static List<Finding> wallClock(SourceFile file) {
    return file.isMainJava()
        ? withoutComment(
            file,
            WALL_CLOCK,
            "the wall clock can jump: use nanoTime, or give the reason in a comment")
        : List.of();
  }

  static List<Finding> sleeps(SourceFile file) {
    return file.isJava()
        ? withoutComment(
            file,
            SLEEP,
            "sleep: wait for a condition with a timeout, or give the reason in a comment")
        : List.of();
  }

  /** Programs that tests start can also call exit, with a comment that gives the reason. */
  static List<Finding> exits(SourceFile file) {
    if (!file.isJava() || file.name().endsWith("Main.java")) {
      return List.of();
    }
    return file.isTest()
        ? withoutComment(
            file, EXIT, "only Main classes can call exit, or programs for tests with a comment")
        : file.linesWith(file.layers().code(), EXIT, "only Main classes can call exit");
  }

  static List<Finding> stackTraces(SourceFile file) {
    return file.isJava()
        ? file.linesWith(
            file.layers().code(), STACK_TRACE, "use the logger instead of printStackTrace")
        : List.of();
  }

  private static List<Finding> withoutComment(SourceFile file, Pattern pattern, String text) {
    JavaLayers layers = file.layers();
    return file.linesWith(layers.code(), pattern, text).stream()
        .filter(finding -> !layers.hasReason(finding.line() - 1))
        .toList();
  }

  static List<Finding> notesWithoutOwner(SourceFile file) {
    return file.linesWith(
        file.layers().comments(),
        NOTE_WITHOUT_OWNER,
        "note without an owner: write it as NOTE(name)");
  }

  /** Allows other characters in string literals and in tests. */
  static List<Finding> nonAscii(SourceFile file) {
    if (!file.isJava() || file.isTest()) {
      return List.of();
    }
    JavaLayers layers = file.layers();
    List<Finding> findings = new ArrayList<>();
    for (List<String> layer : List.of(layers.code(), layers.comments())) {
      for (int i = 0; i < layer.size(); i++) {
        Matcher matcher = NON_ASCII.matcher(layer.get(i));
        if (matcher.find()) {
          String character = "U+%04X".formatted(matcher.group().codePointAt(0));
          findings.add(new Finding(file.path(), i + 1, character + " is not ASCII"));
        }
      }
    }
    return List.copyOf(findings);
  }

  /** Checks that the headings of a package-info.java are in order and have text. */
  static List<Finding> packagePage(SourceFile file) {
    if (!file.isMainJava() || !file.name().equals("package-info.java")) {
      return List.of();
    }
    List<Finding> findings = new ArrayList<>();
    String text = file.text();
    int last = 0;
    for (String heading : HEADINGS) {
      int at = text.indexOf("<h2>" + heading + "</h2>");
      if (at < 0) {
        continue;
      }
      int line = (int) text.substring(0, at + 1).lines().count();
      if (at < last) {
        findings.add(new Finding(file.path(), line, heading + " is out of order"));
      }
      if (body(text, at).isEmpty()) {
        findings.add(new Finding(file.path(), line, "no text below " + heading));
      }
      last = Math.max(last, at);
    }
    if (!text.contains("@NullMarked")) {
      findings.add(new Finding(file.path(), file.lines().size(), "the package is not @NullMarked"));
    }
    return List.copyOf(findings);
  }

  private static String body(String text, int from) {
    int start = text.indexOf("</h2>", from) + "</h2>".length();
    int heading = text.indexOf("<h2>", start);
    int end = heading < 0 ? text.indexOf("*/", start) : heading;
    return text.substring(start, Math.max(start, end)).replaceAll("[*/\\s]|<p>", "");
  }

  /** Checks that each package of main code has a package-info.java. */
  static List<Finding> missingPages(List<SourceFile> files) {
    List<SourceFile> main = files.stream().filter(SourceFile::isMainJava).toList();
    return main.stream().collect(Collectors.groupingBy(SourceFile::folder)).values().stream()
        .filter(
            folder -> folder.stream().noneMatch(file -> file.name().equals("package-info.java")))
        .map(folder ->
            new Finding(folder.getFirst().path(), 1, "the package has no package-info.java"))
        .sorted((a, b) -> a.path().compareTo(b.path()))
        .toList();
  }

  /** Checks that a Markdown page has exactly one title. */
  static List<Finding> pageTitle(SourceFile file) {
    if (!file.path().endsWith(".md")) {
      return List.of();
    }
    List<Finding> findings = new ArrayList<>();
    Optional<Integer> first = Optional.empty();
    boolean fenced = false;
    for (int i = 0; i < file.lines().size(); i++) {
      String line = file.lines().get(i);
      fenced ^= line.stripLeading().startsWith("```");
      if (!fenced && line.startsWith("# ")) {
        if (first.isPresent()) {
          findings.add(
              new Finding(
                  file.path(), i + 1, "second title; the first one is in line " + first.get()));
        } else {
          first = Optional.of(i + 1);
        }
      }
    }
    if (first.isEmpty()) {
      findings.add(new Finding(file.path(), 1, "the page has no title"));
    }
    return List.copyOf(findings);
  }

  /**
   * Checks that a Markdown page names no commit. Only RELEASING.md and the table of format levels
   * need commit ids. The check goes by form and context, because a clone can lack the history.
   */
  static List<Finding> commitIds(SourceFile file) {
    if (!file.path().endsWith(".md") || file.path().equals("RELEASING.md")) {
      return List.of();
    }
    List<Finding> findings = new ArrayList<>();
    boolean fenced = false;
    boolean inLevels = false;
    for (int i = 0; i < file.lines().size(); i++) {
      String line = file.lines().get(i);
      fenced ^= line.stripLeading().startsWith("```");
      inLevels =
          file.path().equals(FORMAT_LEVELS_PAGE)
              && line.startsWith(inLevels ? "|" : FORMAT_LEVELS_HEADER);
      if (inLevels) {
        continue;
      }
      Matcher word = HEX_WORD.matcher(line);
      while (word.find()) {
        if (isCommitId(line.substring(0, word.start()), word.group(), fenced)) {
          String text = "commit id " + word.group() + ": describe the present, or name a release";
          findings.add(new Finding(file.path(), i + 1, text));
        }
      }
    }
    return List.copyOf(findings);
  }

  /** Blocks of code show output with other ids, so only the arguments of git count there. */
  private static boolean isCommitId(String before, String word, boolean fenced) {
    if (COMMIT_LABEL.matcher(before).find()) {
      return true;
    }
    return COMMIT_FORM.matcher(word).matches()
        && (fenced ? GIT_COMMAND.matcher(before).find() : !OTHER_LABEL.matcher(before).find());
  }

  static List<Finding> registryHosts(SourceFile file) {
    return file.linesWith(
        file.lines(), REGISTRY, "host of a package registry: use the defaults of the clients");
  }

  static List<Finding> machinePaths(SourceFile file) {
    return file.linesWith(file.lines(), MACHINE_PATH, "path that exists on a single machine only");
  }
}
