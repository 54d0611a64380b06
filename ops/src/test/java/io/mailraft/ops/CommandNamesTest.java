package io.mailraft.ops;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.value.HostPort;
import io.mailraft.runtime.shell.ShellCommand;
import java.io.IOException;
import java.lang.reflect.Constructor;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/** The names of all commands and options, and the texts that quote them. */
class CommandNamesTest {
  private static final Path ROOT =
      Path.of(System.getProperty("mailraft.root", "..")).toAbsolutePath().normalize();
  private static final Path NAMES = ROOT.resolve("ops/src/test/resources/commands.txt");

  /** Commands that the script passes to the program of a node, with their classes. */
  private static final Map<String, String> LOCAL =
      Map.of(
          "start", "StartCommand",
          "config check", "ConfigCheckCommand",
          "node join", "JoinCommand",
          "node move", "MoveCommand",
          "node rejoin", "RejoinCommand",
          "node recover", "RecoverCommand");

  private static final Pattern TEXT_FILE =
      Pattern.compile("[^.]+|.*[.](md|java|js|json|proto|ya?ml|txt|tpl|py|sh)");

  /** Words up to the end of a quotation or of a command of the shell. */
  private static final String WORDS = "((?:'[^'\n]*'|[^\n`\"'#|&;<>()\\\\\\[])*)";

  private static final Pattern QUOTED =
      Pattern.compile(
          "(?:^ *|[`\"]|: |&& |[|] |[$] |[$][(]|sudo |-- |[.]/)mailraft (?=[a-z]|--)" + WORDS,
          Pattern.MULTILINE);
  private static final Pattern WORD = Pattern.compile("'([^']*)'|\\S+");
  private static final Pattern JOINED_LITERALS = Pattern.compile("\"\\s*\\+ \"");

  /** A value that the reader or the program fills in, like TIME, $name or %s. */
  private static final Pattern PLACEHOLDER = Pattern.compile("[A-Z:]+|.*[$%{].*|[.]{3}");

  /** Beginnings of texts that only look like commands: headers of files, log lines, sentences. */
  private static final Pattern NO_COMMAND =
      Pattern.compile(
          "encrypted backup|secrets key|join request|status did not|node (is|restarted)|resume queue|says how");

  /** Comments mention commands in sentences, without quotes. */
  private static final Pattern COMMENT = Pattern.compile("^ *(#|//|/?[*]).*", Pattern.MULTILINE);

  private static final Set<String> TEST_MODULES = Set.of("demo", "harness", "testkit", "torture");

  /** Other programs that pages quote with a long option. */
  private static final String OTHER_PROGRAMS = "curl|docker|git|helm|kubectl|rsync|swaks|systemctl";

  private static CommandLine commands;

  @BeforeAll
  static void readDefinitions() throws Exception {
    commands = Main.definition("");
    for (Map.Entry<String, String> local : LOCAL.entrySet()) {
      Constructor<?> constructor =
          Class.forName("io.mailraft.node." + local.getValue()).getDeclaredConstructors()[0];
      constructor.setAccessible(true);
      List<String> path = List.of(local.getKey().split(" "));
      CommandLine group =
          path.size() == 1
              ? commands
              : Objects.requireNonNull(commands.getSubcommands().get(path.getFirst()));
      group.getCommandSpec().removeSubcommand(path.getLast());
      group.addSubcommand(
          path.getLast(), constructor.newInstance(new Object[constructor.getParameterCount()]));
    }
    commands.registerConverter(HostPort.class, HostPort::parse).setExpandAtFiles(false);
    Objects.requireNonNull(commands.getSubcommands().get("help"))
        .setUnmatchedArgumentsAllowed(true);
  }

  /** Returns a line for each command with its arguments and options, and one for common options. */
  private static Stream<String> names(CommandLine command) {
    if (!command.getSubcommands().isEmpty()) {
      return command.getSubcommands().values().stream().flatMap(CommandNamesTest::names);
    }
    CommandSpec spec = command.getCommandSpec();
    List<OptionSpec> common = spec.mixins().getOrDefault("server", CommandSpec.create()).options();
    String arguments =
        spec.positionalParameters().stream()
            .map(each -> " " + each.paramLabel())
            .collect(Collectors.joining());
    String line =
        spec.qualifiedName()
            + arguments
            + text(spec.options().stream().filter(option -> !common.contains(option)));
    return common.isEmpty()
        ? Stream.of(line)
        : Stream.of(line + " COMMON", "COMMON:" + text(common.stream()));
  }

  private static String text(Stream<OptionSpec> options) {
    return options
        .filter(option -> !option.usageHelp())
        .map(option -> " " + String.join("|", option.names()) + value(option))
        .sorted()
        .collect(Collectors.joining());
  }

  private static String value(OptionSpec option) {
    return option.arity().max() == 0 ? "" : "=" + option.paramLabel();
  }

  @Test
  void commands_and_options_keep_their_names() throws IOException {
    List<String> names = names(commands).distinct().sorted().toList();
    Path present = Files.write(ROOT.resolve("ops/target/commands.txt"), names);
    assertThat(names)
        .as("Scripts of operators use these names. If you only add some: cp %s %s", present, NAMES)
        .containsExactlyElementsOf(Files.readAllLines(NAMES));
  }

  /** Returns why a command line does not parse. A text can omit required arguments. */
  private static Optional<String> problem(String line) {
    String[] words =
        WORD.matcher(line)
            .results()
            .map(word -> word.group(1) == null ? word.group() : word.group(1))
            .toArray(String[]::new);
    CommandLine selected = commands;
    for (int i = 0; i < words.length && selected.getSubcommands().containsKey(words[i]); i++) {
      selected = selected.getSubcommands().get(words[i]);
    }
    // Otherwise, a missing argument or a placeholder would hide the later errors.
    commands.getCommandSpec().parser().collectErrors(true);
    selected.getCommandSpec().parser().collectErrors(true);
    return commands.parseArgs(words).asCommandLineList().stream()
        .flatMap(command -> command.getParseResult().errors().stream())
        .filter(error -> !isExpected(error))
        .map(error -> line.strip() + ": " + error.getMessage())
        .findFirst();
  }

  /** Like {@link #problem}, but a text can omit the group of a command, like {@code node}. */
  private static Optional<String> problemInText(String line) {
    String first = line.split(" ", -1)[0];
    return problem(line)
        .filter(_ ->
            commands.getSubcommands().containsKey(first)
                || commands.getSubcommands().entrySet().stream()
                    .filter(group -> group.getValue().getSubcommands().containsKey(first))
                    .allMatch(group -> problem(group.getKey() + " " + line).isPresent()));
  }

  private static boolean isExpected(Exception error) {
    return switch (error) {
      case MissingParameterException _ -> true;
      case UnmatchedArgumentException e ->
          e.getUnmatched().stream().allMatch(PLACEHOLDER.asMatchPredicate());
      case ParameterException e ->
          e.getValue() != null && PLACEHOLDER.matcher(e.getValue()).matches();
      default -> false;
    };
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "shards",
        "account login",
        "stats --since TIME --from 1d",
        "message move --too bulk",
        "status --timeout 10",
        "node join --token x"
      })
  void a_wrong_command_line_is_noticed(String line) {
    assertThat(problem(line)).isPresent();
  }

  /**
   * Returns the pattern of commands without the name of the program. A command that does not exist
   * is recognized by its long option.
   */
  private static Pattern shortened() {
    return Pattern.compile(
        "`(?=(?:%s) [-a-z][^`\n]*`|(?!(?:mailraft|%s) )[a-z][-a-z]*(?: [-a-zA-Z]+)* --[a-z][^`\n]*`)%s"
            .formatted(
                String.join("|", commands.getSubcommands().keySet()), OTHER_PROGRAMS, WORDS));
  }

  @Test
  void an_unknown_command_without_the_name_of_the_program_is_noticed() {
    assertThat(shortened().matcher("with `export --shard`, or `curl --fail`").results())
        .singleElement()
        .satisfies(found -> assertThat(problemInText(found.group(1))).isPresent());
  }

  @Test
  void all_quoted_command_lines_parse() throws IOException {
    Pattern shortened = shortened();
    List<String> problems = new ArrayList<>();
    int checked = 0;
    for (Path file : textFiles()) {
      String text = JOINED_LITERALS.matcher(Files.readString(file)).replaceAll("");
      Stream<MatchResult> quotations =
          file.toString().endsWith(".md")
              ? Stream.concat(QUOTED.matcher(text).results(), shortened.matcher(text).results())
              : QUOTED.matcher(COMMENT.matcher(text).replaceAll("")).results();
      for (String line : quotations.map(each -> each.group(1)).toList()) {
        if (!NO_COMMAND.matcher(line).lookingAt()) {
          checked++;
          problemInText(line)
              .ifPresent(error -> problems.add(ROOT.relativize(file) + ": " + error));
        }
      }
    }
    assertThat(problems).as("Correct the text, or add it to NO_COMMAND").isEmpty();
    assertThat(checked).isGreaterThan(500);
  }

  /** Returns the commands in Java code that get a value without {@link ShellCommand}. */
  private static List<String> unquoted(String code) {
    String text = JOINED_LITERALS.matcher(COMMENT.matcher(code).replaceAll("")).replaceAll("");
    Matcher commandWithValue =
        Pattern.compile(
                "(ShellCommand[.]\\w+[(]\\s*\")?(?<![\\w/.-])(?:mailraft (?:%s)|%s)\\b%s"
                    .formatted(
                        String.join("|", commands.getSubcommands().keySet()),
                        "(?:chmod|chown|openssl|systemctl|journalctl|useradd|swaks|curl)(?= )",
                        "[^\"\\\\\n;:,]*?(?:%(?:\\d[$])?s|[{][}]|(?<![.])\"\\s*[+])"))
            .matcher(text);
    return commandWithValue
        .results()
        .filter(found -> found.group(1) == null)
        .map(MatchResult::group)
        .filter(found -> !NO_COMMAND.matcher(found.replace("mailraft ", "")).lookingAt())
        .toList();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "\"see \\\"mailraft trace \" + host + \"\\\"\"",
        "\"mailraft probe postmaster@\"\n + domain",
        "\"mailraft message\" + \" hold --zone %1$s\".formatted(zone)",
        "LOG.warn(\"run chmod 700 {}\", directory)"
      })
  void a_value_that_is_joined_to_a_command_is_noticed(String code) {
    assertThat(unquoted(code)).hasSize(1);
  }

  @Test
  void all_values_in_proposed_commands_are_quoted() throws IOException {
    List<String> problems = new ArrayList<>();
    for (Path file : textFiles()) {
      Path name = ROOT.relativize(file);
      if (name.toString().endsWith(".java") && !TEST_MODULES.contains(name.getName(0).toString())) {
        unquoted(Files.readString(file)).forEach(found -> problems.add(name + ": " + found));
      }
    }
    assertThat(problems).as("Use ShellCommand.of or ShellCommand.inQuotes").isEmpty();
  }

  /** Returns the pages, scripts and sources of the repository, without tests. */
  private static List<Path> textFiles() throws IOException {
    List<Path> files = new ArrayList<>();
    Files.walkFileTree(
        ROOT,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
            boolean isSkipped =
                Objects.equals(directory.getParent(), ROOT)
                    ? !Files.exists(directory.resolve("pom.xml"))
                        && !directory.endsWith("docs")
                        && !directory.endsWith("packaging")
                    : directory.endsWith("target") || directory.endsWith("src/test");
            return isSkipped ? FileVisitResult.SKIP_SUBTREE : FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            if (attributes.isRegularFile()
                && TEXT_FILE.matcher(file.getFileName().toString()).matches()) {
              files.add(file);
            }
            return FileVisitResult.CONTINUE;
          }
        });
    return files;
  }
}
