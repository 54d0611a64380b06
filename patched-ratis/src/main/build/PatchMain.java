import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/**
 * Build step that verifies the published sources of Ratis, and applies the patches to them. {@code
 * docs/internals/library-corrections.md} describes the format of a patch.
 */
final class PatchMain {
  private static final String SUFFIX = ".patch";
  private static final Pattern COMMAND =
      Pattern.compile("after (\\d{1,6})|(?:replace|delete) (\\d{1,6})(?:-(\\d{1,6}))?");

  /**
   * Replacement of a range of lines. The range of an insertion is empty.
   *
   * @param from index of the first line in the published file, from 0
   * @param to index after the last line
   */
  private record Edit(String patch, int from, int to, List<String> lines) {}

  private PatchMain() {}

  /**
   * Writes the patched sources. Exits with 1 if a checksum or a patch is wrong.
   *
   * @param arguments the directories of the source jars, of the patches and of the result; then the
   *     names of patches to omit
   */
  public static void main(String[] arguments) throws IOException, NoSuchAlgorithmException {
    try {
      require(arguments.length >= 3, "expected JARS PATCHES OUTPUT [OMITTED_PATCH...]");
      Path patches = Path.of(arguments[1]);
      Map<String, String> sources = read(Path.of(arguments[0]), patches.resolve("SHA256SUMS"));
      edits(patches, List.of(arguments).subList(3, arguments.length))
          .forEach((file, edits) -> {
            require(sources.containsKey(file), edits.getFirst().patch() + ": no file " + file);
            sources.put(file, apply(file, sources.get(file), edits));
          });
      write(sources, Path.of(arguments[2]));
    } catch (IllegalArgumentException e) {
      System.err.println("cannot patch Ratis: " + e.getMessage());
      System.exit(1);
    }
  }

  private static Map<String, String> read(Path jars, Path checksums)
      throws IOException, NoSuchAlgorithmException {
    Map<String, String> sources = new TreeMap<>();
    for (String line : Files.readAllLines(checksums)) {
      Path jar = jars.resolve(line.substring(line.lastIndexOf(' ') + 1));
      require(Files.exists(jar), jar + " is missing; the patches fit only this version");
      byte[] bytes = Files.readAllBytes(jar);
      String actual = HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes));
      require(
          line.startsWith(actual + " "),
          jar + " has a wrong checksum; delete it, and its copy in the local repository of Maven");
      try (ZipInputStream zip = new ZipInputStream(new ByteArrayInputStream(bytes))) {
        for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
          if (entry.getName().endsWith(".java")) {
            sources.put(entry.getName(), new String(zip.readAllBytes(), UTF_8));
          }
        }
      }
    }
    return sources;
  }

  /** Returns the edits of each file. */
  private static Map<String, List<Edit>> edits(Path patches, List<String> omitted)
      throws IOException {
    omitted.forEach(
        name -> require(Files.exists(patches.resolve(name + SUFFIX)), "no patch " + name));
    Map<String, List<Edit>> edits = new TreeMap<>();
    try (Stream<Path> files = Files.list(patches)) {
      for (Path file : files.filter(each -> each.toString().endsWith(SUFFIX)).sorted().toList()) {
        String name = file.getFileName().toString().replace(SUFFIX, "");
        if (!omitted.contains(name)) {
          parse(name, Files.readAllLines(file), edits);
        }
      }
    }
    return edits;
  }

  private static void parse(String patch, List<String> lines, Map<String, List<Edit>> edits) {
    String file = "";
    List<String> added = null;
    for (String line : lines) {
      Matcher command = COMMAND.matcher(line);
      if (line.startsWith("file ")) {
        file = "org/apache/ratis/" + line.substring("file ".length());
        added = null;
      } else if (command.matches()) {
        Edit edit = edit(patch, command);
        edits.computeIfAbsent(file, _ -> new ArrayList<>()).add(edit);
        added = edit.lines();
      } else if (line.startsWith("+") && added != null) {
        added.add(line.substring(1));
      } else {
        require(line.isEmpty() || line.startsWith("#"), patch + ": unexpected line: " + line);
      }
    }
  }

  private static Edit edit(String patch, Matcher command) {
    if (command.group(1) != null) {
      int line = Integer.parseInt(command.group(1));
      return new Edit(patch, line, line, new ArrayList<>());
    }
    int first = Integer.parseInt(command.group(2));
    int last = command.group(3) == null ? first : Integer.parseInt(command.group(3));
    require(1 <= first && first <= last, patch + ": invalid range: " + command.group());
    return new Edit(patch, first - 1, last, new ArrayList<>());
  }

  private static String apply(String file, String source, List<Edit> edits) {
    List<String> published = source.lines().toList();
    List<String> result = new ArrayList<>();
    // Apache License 2.0, section 4 b.
    result.add(
        "// Changed for Mailraft by the patches "
            + edits.stream().map(Edit::patch).distinct().toList());
    edits.sort(Comparator.comparingInt(Edit::from).thenComparingInt(Edit::to));
    int next = 0;
    for (Edit edit : edits) {
      String line = edit.patch() + ": line " + edit.to() + " of " + file;
      require(edit.from() >= next, line + " overlaps with another change");
      require(edit.to() <= published.size(), line + " does not exist");
      result.addAll(published.subList(next, edit.from()));
      result.addAll(edit.lines());
      next = edit.to();
    }
    result.addAll(published.subList(next, published.size()));
    return String.join("\n", result) + "\n";
  }

  /** Writes only changed files, so that Maven does not compile all later modules again. */
  private static void write(Map<String, String> sources, Path output) throws IOException {
    for (Map.Entry<String, String> source : sources.entrySet()) {
      Path file = output.resolve(source.getKey());
      if (!Files.exists(file) || !Files.readString(file).equals(source.getValue())) {
        Files.createDirectories(file.getParent());
        Files.writeString(file, source.getValue());
      }
    }
  }

  private static void require(boolean condition, String error) {
    if (!condition) {
      throw new IllegalArgumentException(error);
    }
  }
}
