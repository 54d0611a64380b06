package io.mailraft.replication.raft.host;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeModel;
import java.lang.classfile.MethodModel;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDescs;
import java.lang.constant.MethodTypeDesc;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.platform.engine.DiscoverySelector;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/** Build of Ratis for tests in another process: without some patches, and with more hooks. */
public final class RatisBuild {
  /** Point at the start of each method of {@link #HOOKED}. The argument is its name. */
  static final String METHOD_ENTRY = "methodEntry";

  static final Path ROOT = Path.of(System.getProperty("mailraft.root"));
  static final Path JARS = ROOT.resolve("patched-ratis/target/published");
  static final Path PATCHES = ROOT.resolve("patched-ratis/src/main/patches");

  /** Exit status after a failed test. The JVM uses 1 for its own errors. */
  static final int TEST_FAILED = 3;

  private static final Pattern HOOKED =
      Pattern.compile(
          "(LeaderElection|FollowerState|VoteContext|RaftServerImpl|ServerState|LeaderStateImpl|PendingRequests"
              + "|RaftLogBase|SegmentedRaftLog|GrpcLogAppender)(\\$.*)?\\.class");

  /** Methods that only read, or that the compiler has added. */
  private static final Pattern SKIPPED =
      Pattern.compile("(<|lambda|get|is|has|to|equals|values|log|assert).*");

  private static final String CLASS_PATH = System.getProperty("java.class.path");

  /** Exit status and output of a process. */
  record Result(int status, String output) {}

  private final Path directory;

  RatisBuild(Path directory, String... omittedPatches) throws Exception {
    this.directory = directory;
    Result patched = patch(JARS, PATCHES, directory, omittedPatches);
    assertThat(patched.status()).as(patched.output()).isZero();
    List<String> arguments = new ArrayList<>(List.of("-proc:none", "-nowarn", "-cp", CLASS_PATH));
    files(".java").forEach(file -> arguments.add(file.toString()));
    assertThat(
            ToolProvider.findFirst("javac")
                .orElseThrow()
                .run(System.out, System.err, arguments.toArray(String[]::new)))
        .as("status of javac")
        .isZero();
    for (Path file : files(".class")) {
      if (HOOKED.matcher(file.getFileName().toString()).matches()) {
        addHooks(file);
      }
    }
  }

  /** Runs the step of the build that writes the patched sources. */
  static Result patch(Path jars, Path patches, Path output, String... omitted) throws Exception {
    Path program = ROOT.resolve("patched-ratis/src/main/build/PatchMain.java");
    return java(
        output,
        Stream.concat(
                Stream.of(program, jars, patches, output).map(Path::toString), Stream.of(omitted))
            .toList());
  }

  private List<Path> files(String suffix) throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      return files.filter(file -> file.toString().endsWith(suffix)).toList();
    }
  }

  private static void addHooks(Path file) throws IOException {
    String type = file.getFileName().toString().replace(".class", ".");
    ClassTransform hooks =
        (builder, element) -> {
          if (element instanceof MethodModel method
              && !SKIPPED.matcher(method.methodName()).matches()) {
            builder.transformMethod(
                method,
                (hooked, part) -> {
                  if (part instanceof CodeModel body) {
                    hooked.withCode(
                        code -> body.forEach(callHook(code, type + method.methodName())));
                  } else {
                    hooked.with(part);
                  }
                });
          } else {
            builder.with(element);
          }
        };
    Files.write(file, ClassFile.of().transformClass(ClassFile.of().parse(file), hooks));
  }

  private static CodeBuilder callHook(CodeBuilder code, String method) {
    return code.ldc(method)
        .invokestatic(
            ClassDesc.of(RatisBuild.class.getName()),
            "onMethod",
            MethodTypeDesc.of(ConstantDescs.CD_void, ConstantDescs.CD_String));
  }

  /** Called by the classes of this build. */
  public static void onMethod(String method) {
    var _ = CodeInjectionForTesting.execute(METHOD_ENTRY, null, null, method);
  }

  /**
   * Runs tests with this build.
   *
   * @param test full name of a class, or {@code CLASS#METHOD}
   */
  Result run(String test) throws Exception {
    return java(
        directory,
        List.of(
            "--enable-native-access=ALL-UNNAMED",
            "-Xmx1g",
            // With the same root, the process would wait for the core that this test has reserved.
            "-Dmailraft.root=" + directory,
            "-Dmailraft.tiers=all",
            "-D" + Trials.ONLY + "=" + System.getProperty(Trials.ONLY, ""),
            "-cp",
            directory + File.pathSeparator + CLASS_PATH,
            RatisBuild.class.getName(),
            test));
  }

  private static Result java(Path directory, List<String> arguments) throws Exception {
    List<String> command =
        new ArrayList<>(
            List.of(System.getProperty("java.home") + "/bin/java", "-XX:TieredStopAtLevel=1"));
    command.addAll(arguments);
    Path output = Files.createTempFile(directory, "output", ".log");
    Process process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      return new Result(process.waitFor(), Files.readString(output));
    } finally {
      process.destroyForcibly();
    }
  }

  /** Selects a test of {@link #run}. A method is found by its name, whatever its parameters. */
  static DiscoverySelector select(String test) {
    String[] names = test.split("#", 2);
    Class<?> type = DiscoverySelectors.selectClass(names[0]).getJavaClass();
    if (names.length == 1) {
      return DiscoverySelectors.selectClass(type);
    }
    List<Method> methods =
        Stream.of(type.getDeclaredMethods())
            .filter(method -> method.getName().equals(names[1]))
            .toList();
    assertThat(methods).as(test).hasSize(1);
    return DiscoverySelectors.selectMethod(type, methods.getFirst());
  }

  /** Runs the test of {@link #run}. */
  public static void main(String[] arguments) {
    SummaryGeneratingListener listener = new SummaryGeneratingListener();
    LauncherFactory.create()
        .execute(
            LauncherDiscoveryRequestBuilder.request().selectors(select(arguments[0])).build(),
            listener);
    TestExecutionSummary summary = listener.getSummary();
    summary
        .getFailures()
        .forEach(failure -> System.out.println("test failed: " + failure.getException()));
    int status = summary.getTestsSucceededCount() > 0 ? 0 : 1;
    // Threads of Ratis can hang, so the process would not end by itself.
    System.exit(summary.getTestsFailedCount() > 0 ? TEST_FAILED : status);
  }
}
