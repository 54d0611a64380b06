package io.mailraft.ops;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.runtime.shell.ShellCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine.ParseResult;

/** The way of a value through a proposed command, a shell, and the parser of the arguments. */
class ProposedCommandsTest {
  private static final List<String> PIECES =
      Splitter.on('Z')
          .splitToList(
              "aZäZ😀Z Z'Z\"Z\\Z`Z$Z!Z;Z&Z|Z*Z?Z~Z#Z=Z%sZ@Z-Z{a,b}Z[Z(Z)Z\nZ\rZ\tZ\033Z\u00a0Z\u202eZ$HOME");

  @TempDir private Path directory;

  private static List<String> values() {
    List<String> values =
        new ArrayList<>(
            List.of("", "a`echo x`b", "$(echo x)", "\";echo x;\"", "--help", "--zone", "-h", "--"));
    values.addAll(PIECES);
    Random random = new Random(1);
    for (int i = 0; i < 200; i++) {
      values.add(
          random.ints(4, 0, PIECES.size()).mapToObj(PIECES::get).collect(Collectors.joining()));
    }
    return values;
  }

  /** Returns the arguments of each call of a stand-in for the program. */
  private List<List<String>> run(List<String> lines) throws IOException, InterruptedException {
    Path script =
        Files.writeString(
            directory.resolve("script"),
            "mailraft() { printf '%s\\0' \"$@\"; printf '\\1'; }\n" + String.join("\n", lines));
    Process shell =
        new ProcessBuilder("bash", script.toString())
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .start();
    String output = new String(shell.getInputStream().readAllBytes(), UTF_8);
    assertThat(shell.waitFor()).as(output).isZero();
    return Splitter.on("\0\1")
        .omitEmptyStrings()
        .splitToStream(output)
        .map(Splitter.on('\0')::splitToList)
        .toList();
  }

  /** The parser refuses the name of an option as a value, because the real value can be missing. */
  private static String zone(String value) {
    return List.of("--help", "--zone", "-h", "--").contains(value) ? "--other" : value;
  }

  private static ParseResult parse(List<String> words) {
    return Main.definition(words.getFirst())
        .parseArgs(words.toArray(String[]::new))
        .asCommandLineList()
        .getLast()
        .getParseResult();
  }

  @Test
  @Needs(Prerequisite.SHELL)
  void each_value_reaches_the_command_as_it_is() throws Exception {
    List<String> values = values();
    values.add("@" + Files.writeString(directory.resolve("arguments"), "other"));
    String template = "mailraft probe %s --zone %s --output json";
    List<String> lines = new ArrayList<>();
    for (String value : values) {
      String quoted = ShellCommand.inQuotes(template, value, zone(value));
      lines.add(ShellCommand.of(template, value, zone(value)));
      lines.add(quoted.substring(1, quoted.length() - 1));
    }
    assertThat(lines).allMatch(line -> line.chars().noneMatch(Character::isISOControl));

    List<List<String>> calls = run(lines);

    assertThat(calls).hasSameSizeAs(lines);
    for (int i = 0; i < calls.size(); i++) {
      ParseResult parsed = parse(calls.get(i));
      String value = values.get(i / 2);
      assertThat(parsed.matchedPositional(0).stringValues()).containsExactly(value);
      assertThat(parsed.matchedOption("--zone").stringValues()).containsExactly(zone(value));
    }
  }

  @Test
  @Needs(Prerequisite.SHELL)
  void nothing_runs_if_the_quotes_around_a_command_are_pasted_too() throws Exception {
    List<String> lines =
        values().stream().map(each -> "mailraft " + ShellCommand.inQuotes("a %s", each)).toList();

    assertThat(run(lines))
        .hasSameSizeAs(lines)
        .allSatisfy(words ->
            assertThat(words).singleElement().asString().doesNotContain("axb", "a x", "/"));
  }

  @Test
  void harmless_values_have_no_quotes() {
    assertThat(ShellCommand.inQuotes("mailraft why %s --zone %s", "jö+a@example.com", "bulk-2"))
        .isEqualTo("\"mailraft why jö+a@example.com --zone bulk-2\"");
    assertThat(ShellCommand.of("mailraft trace %s", "a`id`b.example.com"))
        .isEqualTo("mailraft trace 'a`id`b.example.com'");
  }
}
