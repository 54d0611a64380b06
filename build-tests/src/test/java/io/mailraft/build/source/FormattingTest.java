package io.mailraft.build.source;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.hash.Hashing;
import com.google.googlejavaformat.java.Formatter;
import com.google.googlejavaformat.java.FormatterException;
import com.google.googlejavaformat.java.ImportOrderer;
import com.google.googlejavaformat.java.JavaFormatterOptions.Style;
import com.google.googlejavaformat.java.RemoveUnusedImports;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** All Java files are formatted by google-java-format. */
@InTier(Tier.LINT)
final class FormattingTest {
  private static final Path ROOT = Path.of(System.getProperty("mailraft.root", ".."));

  private static final String VERSION = System.getProperty("mailraft.formatter.version");

  static Stream<Arguments> filesByModule() throws IOException {
    Map<Path, List<SourceFile>> modules =
        SourceTree.read(ROOT).stream()
            .filter(SourceFile::isJava)
            .collect(Collectors.groupingBy(file -> Path.of(file.path()).getName(0)));
    return modules.entrySet().stream().map(each -> Arguments.of(each.getKey(), each.getValue()));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("filesByModule")
  void all_java_files_are_formatted(Path module, List<SourceFile> files) throws IOException {
    // Hashes of the texts that this version of the formatter has accepted before.
    Path cache = Files.createDirectories(Path.of("target", "formatted-" + VERSION)).resolve(module);
    Set<String> known = Files.exists(cache) ? Set.copyOf(Files.readAllLines(cache)) : Set.of();
    List<String> accepted = new ArrayList<>();
    List<String> unformatted = new ArrayList<>();
    for (SourceFile file : files) {
      String hash = Hashing.sha256().hashString(file.text(), StandardCharsets.UTF_8).toString();
      String formatted = known.contains(hash) ? file.text() : format(file);
      if (formatted.equals(file.text())) {
        accepted.add(hash);
      } else if (Boolean.getBoolean("mailraft.formatter.apply")) {
        Files.writeString(ROOT.resolve(file.path()), formatted);
      } else {
        unformatted.add(file.path());
      }
    }
    Files.write(cache, accepted);

    assertThat(unformatted)
        .as("unformatted files; run \"mvn -Pformat -pl build-tests -am test\"")
        .isEmpty();
  }

  @Test
  void the_formatter_corrects_blanks_and_imports() {
    assertThat(
            format(new SourceFile("A.java", "import c.C;import b.B;import d.D;class A{B b;C c;}")))
        .isEqualTo("import b.B;\nimport c.C;\n\nclass A {\n  B b;\n  C c;\n}\n");
  }

  private static String format(SourceFile file) {
    try {
      // Formatter.formatSourceAndFixImports would also split long strings.
      String used = RemoveUnusedImports.removeUnusedImports(file.text());
      return new Formatter().formatSource(ImportOrderer.reorderImports(used, Style.GOOGLE));
    } catch (FormatterException e) {
      throw new AssertionError(file.path() + ":" + e.getMessage(), e);
    }
  }
}
