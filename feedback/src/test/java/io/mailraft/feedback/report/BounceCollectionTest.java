package io.mailraft.feedback.report;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Measurement with the public collection sisimai/set-of-emails, which is not part of the
 * repository. {@code MAILRAFT_BOUNCES} names its directory {@code maildir}.
 *
 * <p>The collection was known while the parser was written, so new bounces can be recognized less
 * often.
 */
@InTier(Tier.VOLUME)
final class BounceCollectionTest {
  /** A reply code or an enhanced code of the report itself; the parser invents none. */
  private static final Pattern STATUS =
      Pattern.compile("^([a-z]+: )?([245]\\d\\d\\b|[245]\\.\\d+\\.\\d+)|\\b[45]\\.\\d\\.\\d+\\b");

  @Test
  void most_real_bounces_are_recognized_and_have_a_status() throws IOException {
    String directory = System.getenv("MAILRAFT_BOUNCES");
    assumeTrue(directory != null, "needs the collection set-of-emails in MAILRAFT_BOUNCES");
    int notices = 0;
    int recognized = 0;
    int withStatus = 0;
    for (Path file : files(Path.of(directory, "bsd"))) {
      String name = file.getFileName().toString();
      Optional<ParsedReport> report = parse(file);
      if (name.startsWith("rfc3834")) {
        assertThat(report).as("absence notice " + name).isEmpty();
      } else if (!name.startsWith("arf")) {
        boolean hasStatus =
            report.filter(found -> STATUS.matcher(found.reply()).find()).isPresent();
        notices++;
        recognized += report.isPresent() ? 1 : 0;
        withStatus += hasStatus ? 1 : 0;
        System.out.println(
            name + " " + hasStatus + " " + report.map(Object::toString).orElse("not recognized"));
      }
    }
    for (Path file : files(Path.of(directory, "not"))) {
      assertThat(parse(file)).as("%s", file).isEmpty();
    }
    System.out.printf("notices=%d recognized=%d withStatus=%d%n", notices, recognized, withStatus);
    assertThat(notices).isGreaterThan(500);
    assertThat(100 * recognized).isGreaterThanOrEqualTo(90 * notices);
    assertThat(100 * withStatus).isGreaterThanOrEqualTo(80 * notices);
  }

  private static List<Path> files(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.filter(file -> file.toString().endsWith(".eml")).sorted().toList();
    }
  }

  private static Optional<ParsedReport> parse(Path file) throws IOException {
    return ReportParser.parse(
        Files.readString(file, ISO_8859_1).replaceAll("\r?\n", "\r\n").getBytes(ISO_8859_1));
  }
}
