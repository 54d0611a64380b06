package io.mailraft.system.upgrade;

import com.google.protobuf.Message;
import io.mailraft.demo.cluster.NodeLauncher;
import io.mailraft.replication.raft.Formats;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import javax.tools.ToolProvider;

/**
 * A next release, made from the present sources and a {@linkplain #PATCH patch} that follows
 * docs/internals/format-changes.md. Only the changed files are compiled. Their classes precede
 * those of the present version on the class path.
 */
final class NextRelease {
  static final String VERSION = "9.9.9-next";

  /** Line of the cluster document with the new key. */
  static final String KEY = "nextRelease: 1\n";

  /** Log line for the new record kind. The number of rows in the new table follows it. */
  static final String COUNTED = "marked messages counted rows=";

  /**
   * Replacement of a text that occurs once in the only main source file with this name.
   *
   * @param replacement new text, in which {@code @} stands for the old text, and {@code #} for the
   *     format level of the next release
   */
  record Edit(String file, String text, String replacement) {}

  /**
   * The next release marks each message (a field), and stores the ids of marked messages (a table).
   * The leader of each shard tries to have them counted every second (a record kind). The cluster
   * document has one more key.
   */
  static final List<Edit> PATCH =
      List.of(
          new Edit("log.proto", "message Envelope {", "@ bool marked = 900 [(format.since) = #];"),
          new Edit("log.proto", "oneof kind {", "@ bool count_marked = 900 [(format.since) = #];"),
          new Edit("IncomingMessage.java", "Envelope.newBuilder()", "@.setMarked(true)"),
          new Edit(
              "FormatUpgrade.java",
              "void raise() {",
              """
              @
              groups.stream().skip(1).filter(RaftGroupHandle::leading).forEach(
                  shard -> shard.propose(Record.newBuilder().setCountMarked(true).build()));
              """),
          new Edit(
              "ShardStateMachine.java",
              "public List<Table> tables() {",
              """
              @
                return java.util.stream.Stream.concat(released().stream(), List.of(MARKED).stream()).toList();
              }
              private List<Table> released() {
              """),
          new Edit(
              "ShardStateMachine.java",
              "implements ReplicatedState {",
              "@ static final Table MARKED = new Table(\"marked\", Table.Removal.ANY, false);"),
          new Edit(
              "ShardStateMachine.java",
              "return switch (record.getKindCase()) {",
              """
              if (record.getStoreMessage().getEnvelope().getMarked()) {
                batch.put(MARKED, record.getStoreMessage().getId().toByteArray(), new byte[0]);
              }
              @
                case COUNT_MARKED -> {
                  List<byte[]> ids = new java.util.ArrayList<>();
                  batch.scan(MARKED, new byte[0], new byte[] {-1}, (id, _) -> ids.add(id));
                  org.slf4j.LoggerFactory.getLogger(getClass()).info("COUNTED{}", ids.size());
                  yield new ApplyResult.Accepted(at.index(), ids.size());
                }
              """
                  .replace("COUNTED", COUNTED)),
          new Edit(
              "ClusterDocumentReader.java",
              "ClusterDocumentSettings read(YamlSection root) {",
              "@ root.integer(\"nextRelease\", 0, 0, 1);"),
          new Edit("DocumentKeys.java", "Map.ofEntries(", "withNextRelease("),
          new Edit(
              "DocumentKeys.java",
              "class DocumentKeys {",
              """
              @
              private static Map<String, Integer> withNextRelease(Map.Entry<String, Integer>... released) {
                Map<String, Integer> since = new java.util.HashMap<>(Map.ofEntries(released));
                since.put("nextRelease", #);
                return since;
              }
              """));

  private static final Path ROOT = Path.of(System.getProperty("mailraft.root"));

  private NextRelease() {}

  /**
   * Returns the content of each file that a patch changes.
   *
   * @throws IllegalStateException if the patch does not apply to the present sources
   */
  static Map<Path, String> apply(List<Edit> patch) throws IOException {
    List<Path> sources = sources();
    Map<Path, String> patched = new LinkedHashMap<>();
    for (Edit edit : patch) {
      List<Path> files = sources.stream().filter(file -> file.endsWith(edit.file())).toList();
      if (files.size() != 1) {
        throw outdated(files.size() + " files have the name " + edit.file());
      }
      Path file = files.getFirst();
      String before = patched.containsKey(file) ? patched.get(file) : Files.readString(file);
      int at = before.indexOf(edit.text());
      if (at < 0 || at != before.lastIndexOf(edit.text())) {
        throw outdated(edit.file() + " must contain this text once: " + edit.text());
      }
      String replacement =
          edit.replacement()
              .replace("#", String.valueOf(Formats.LEVEL + 1))
              .replace("@", edit.text());
      patched.put(file, before.replace(edit.text(), replacement));
    }
    return patched;
  }

  private static IllegalStateException outdated(String problem) {
    return new IllegalStateException("adapt NextRelease.PATCH to the sources: " + problem);
  }

  /** Returns the files below {@code src/main} of all modules. */
  private static List<Path> sources() throws IOException {
    List<Path> sources = new ArrayList<>();
    try (Stream<Path> modules = Files.list(ROOT)) {
      for (Path main : modules.map(module -> module.resolve("src/main")).toList()) {
        if (Files.isDirectory(main)) {
          sources.addAll(files(main));
        }
      }
    }
    return sources;
  }

  private static List<Path> files(Path directory) throws IOException {
    try (Stream<Path> tree = Files.walk(directory)) {
      return tree.filter(Files::isRegularFile).toList();
    }
  }

  /**
   * Builds the release in an empty directory, and returns the directory of its changed classes.
   *
   * @throws IllegalStateException if the patch does not apply, or its result does not compile
   */
  static Path build(Path directory) throws IOException, InterruptedException {
    Path java = Files.createDirectories(directory.resolve("java"));
    Path protos = Files.createDirectories(directory.resolve("protobuf"));
    Path classes = Files.createDirectories(directory.resolve("classes"));
    List<String> changedProtos = new ArrayList<>();
    for (Map.Entry<Path, String> file : apply(PATCH).entrySet()) {
      String name = file.getKey().getFileName().toString();
      if (name.endsWith(".proto")) {
        changedProtos.add("mailraft/" + name);
        write(protos.resolve("mailraft").resolve(name), file.getValue());
      } else {
        write(java.resolve(name), file.getValue());
      }
    }
    generate(protos, changedProtos, java);
    compile(java, classes);
    for (Path file : sources()) {
      if (file.endsWith("version.properties")) {
        // The path is MODULE/src/main/resources/PACKAGE/FILE.
        Path path = ROOT.relativize(file);
        write(classes.resolve(path.subpath(4, path.getNameCount())), "version=" + VERSION);
      }
    }
    return classes;
  }

  private static void write(Path file, String text) throws IOException {
    Files.createDirectories(file.getParent());
    Files.writeString(file, text);
  }

  private static void generate(Path protos, List<String> changed, Path java)
      throws IOException, InterruptedException {
    String imported = "google/protobuf/descriptor.proto";
    try (InputStream in = Message.class.getResourceAsStream("/" + imported)) {
      write(
          protos.resolve(imported),
          new String(Objects.requireNonNull(in).readAllBytes(), StandardCharsets.UTF_8));
    }
    Path protoc = Files.copy(protoc(), protos.resolve("protoc"));
    Files.setPosixFilePermissions(protoc, PosixFilePermissions.fromString("rwx------"));
    List<String> command =
        new ArrayList<>(
            List.of(
                protoc.toString(),
                "-I" + protos,
                "-I" + ROOT.resolve("api-proto/src/main/protobuf"),
                "--java_out=" + java));
    command.addAll(changed);
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    if (process.waitFor() != 0) {
      throw outdated(output);
    }
  }

  /** Returns the compiler that the build of api-proto has put beside the library of protobuf. */
  private static Path protoc() throws IOException {
    Path library;
    try {
      library = Path.of(Message.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    } catch (URISyntaxException e) {
      throw new IOException("cannot find the library of protobuf", e);
    }
    Path version = library.getParent();
    Path directory = version.getParent().resolveSibling("protoc").resolve(version.getFileName());
    return files(directory).stream()
        .filter(file -> file.toString().endsWith(".exe"))
        .findFirst()
        .orElseThrow(() -> new IOException("no protoc in " + directory));
  }

  private static void compile(Path java, Path classes) throws IOException {
    List<String> arguments =
        new ArrayList<>(List.of("-proc:none", "-implicit:none", "-d", classes.toString()));
    arguments.addAll(List.of("-cp", System.getProperty("java.class.path")));
    files(java).forEach(file -> arguments.add(file.toString()));
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    if (ToolProvider.getSystemJavaCompiler()
            .run(null, output, output, arguments.toArray(String[]::new))
        != 0) {
      throw outdated(output.toString(StandardCharsets.UTF_8));
    }
  }

  /**
   * Returns a launcher of nodes of the next release.
   *
   * @param classes result of {@link #build}
   */
  static NodeLauncher launcher(Path classes) {
    NodeLauncher present = NodeLauncher.script();
    return (configFile, javaOptions) -> {
      ProcessBuilder builder = present.launch(configFile, javaOptions);
      Map<String, String> variables = builder.environment();
      variables.put(
          "MAILRAFT_CLASSPATH", classes + File.pathSeparator + variables.get("MAILRAFT_CLASSPATH"));
      // The ahead-of-time cache contains the classes of the present version.
      variables.put(
          "MAILRAFT_JAVA_OPTS",
          variables.get("MAILRAFT_JAVA_OPTS").replaceAll("-XX:AOTCache=\\S+", ""));
      return builder;
    };
  }
}
