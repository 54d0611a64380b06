package io.mailraft.node.parsers;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/**
 * Looks for parsers that {@link ForeignParsers} lacks. It recognizes a parser by its name, by a
 * method {@code parse} or {@code decode} that other classes can call, or by its use of a JSON
 * parser. It cannot find a parser without these signs.
 */
class ParserListTest {
  private static final List<String> MODULES =
      List.of(
          "api-client",
          "runtime",
          "config",
          "router",
          "mail",
          "queue-raft",
          "queue-service",
          "replication",
          "delivery",
          "security",
          "policy",
          "ingress",
          "http",
          "feedback",
          "events",
          "admin",
          "node");
  private static final Pattern NAME = Pattern.compile("(Parser|Decoder|Scanner)$");
  private static final Pattern CODE =
      Pattern.compile(
          "(?m)^  (public )?static [^=(;]* (parse|decode)\\(|\\.(createParser|readTree)\\(");

  /** Classes that look like parsers but get no foreign input, by the source of their input. */
  private static final Map<String, String> TRUSTED =
      Map.of(
          "files of the operator",
          "ConfigLoader UserEntry PasswordHash ClientCertificate YamlPatch",
          "resources of the program",
          "Phrase ReplyRules AdminOpenApi",
          "rows that nodes have stored",
          "Rows ShardReader Namespace EndedRow EventRow NotificationTable TimelineTable flow.Flow flow.Sender flow.Priority",
          "records that StateMachineFuzzTest covers",
          "QuotaCounter MemberList",
          "stored messages, which they pass to HeaderSectionEnd and HeaderFields",
          "OriginalMessage StoredHeader",
          "values of a query, which QueryParameters limits to 1,000 characters",
          "SearchParameters CursorCipher EventQuery",
          "none; others parse for them",
          "Scanner RspamdScanner MessageOperationEndpoints");

  private static Map<String, String> sources;

  @BeforeAll
  static void readSources() throws IOException {
    sources = new TreeMap<>();
    for (String module : MODULES) {
      Path root = Path.of(System.getProperty("mailraft.root", ".."), module, "src/main/java");
      try (Stream<Path> files = Files.walk(root)) {
        for (Path file : files.filter(Files::isRegularFile).toList()) {
          String name = root.relativize(file).toString().replace(".java", "").replace('/', '.');
          sources.put(name, Files.readString(file));
        }
      }
    }
  }

  private static List<String> named() {
    return Stream.concat(
            ForeignParsers.ALL.stream().flatMap(parser -> parser.classes().stream()),
            TRUSTED.values().stream().flatMap(names -> Stream.of(names.split(" "))))
        .toList();
  }

  @Test
  void i13_each_class_that_looks_like_a_parser_is_in_the_list() {
    List<String> named = named();
    assertThat(
            sources.keySet().stream()
                .filter(name -> NAME.matcher(name).find() || CODE.matcher(sources.get(name)).find())
                .filter(name -> named.stream().noneMatch(end -> name.endsWith("." + end))))
        .as("parsers that need an entry in ForeignParsers, or in TRUSTED of this test")
        .isEmpty();
  }

  @Test
  void i13_each_name_in_the_list_is_exactly_one_class() {
    assertThat(
            named().stream()
                .filter(end ->
                    sources.keySet().stream().filter(name -> name.endsWith("." + end)).count()
                        != 1))
        .isEmpty();
    assertThat(ForeignParsers.ALL).extracting(ForeignParser::name).doesNotHaveDuplicates();
  }
}
