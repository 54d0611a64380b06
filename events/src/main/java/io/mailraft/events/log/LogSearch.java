package io.mailraft.events.log;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.io.JsonStringEncoder;
import com.fasterxml.jackson.databind.JsonNode;
import io.mailraft.api.link.LogAnswer;
import io.mailraft.api.link.LogQuestion;
import io.mailraft.config.address.MailAddress;
import io.mailraft.config.value.MessageIdField;
import io.mailraft.runtime.json.Json;
import io.mailraft.runtime.task.Turn;
import io.mailraft.runtime.text.AsciiCase;
import java.io.BufferedReader;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStreamReader;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import java.util.zip.ZipException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Search in the files of the delivery log on this node. One search runs at a time. Thread-safe. */
final class LogSearch {
  private static final Logger LOG = LoggerFactory.getLogger(LogSearch.class);

  /** Time after which a search continues with the next question. */
  private static final Duration TIME_MAX = Duration.ofSeconds(1);

  private static final Duration TURN_TIMEOUT = Duration.ofSeconds(3);

  /** Limit of the lines of an answer, in characters. */
  private static final int CHARS_MAX = 300_000;

  /** Tolerance for the clock of the machine, which gives files their times. */
  private static final Duration CLOCK_TOLERANCE = Duration.ofDays(1);

  private final LogFiles files;
  private final Supplier<Optional<AddressHashes>> hashes;
  private final LongSupplier nanos;
  private final Semaphore turn = new Semaphore(1, true);

  LogSearch(LogFiles files, Supplier<Optional<AddressHashes>> hashes, LongSupplier nanos) {
    this.files = files;
    this.hashes = hashes;
    this.nanos = nanos;
  }

  /** Newest matches so far, oldest first. */
  private static final class Matches {
    private final Deque<String> lines = new ArrayDeque<>();
    private int chars;
    private boolean truncated;
    private boolean damaged;
  }

  /**
   * Returns the newest lines whose recipient, sender, Message-ID or message id is a text.
   *
   * @throws IOException if a file cannot be read, or other searches take too long
   */
  LogAnswer find(LogQuestion question) throws IOException, InterruptedException {
    if (!turn.tryAcquire(TURN_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
      throw new IOException("other searches are in progress");
    }
    try {
      return search(question);
    } finally {
      turn.release();
    }
  }

  private LogAnswer search(LogQuestion question) throws IOException {
    long endNanos = nanos.getAsLong() + TIME_MAX.toNanos();
    String text = AsciiCase.lower(MessageIdField.bare(question.getText()));
    List<String> wanted =
        Stream.concat(Stream.of(text), MailAddress.spellings(question.getText()).stream())
            .distinct()
            .flatMap(one ->
                Stream.concat(Stream.of(one), hashes.get().map(hash -> hash.address(one)).stream()))
            .toList();
    Instant oldest = Instant.ofEpochMilli(question.getFromMillis()).minus(CLOCK_TOLERANCE);
    NavigableSet<String> names =
        question.getBefore().isEmpty()
            ? files.names()
            : files.names().headSet(question.getBefore(), false);
    Matches all = new Matches();
    String next = "";
    for (String name : names.reversed()) {
      if (files.modified(name).filter(oldest::isBefore).isPresent()) {
        Matches older =
            matches(
                name,
                wanted,
                question,
                question.getLimit() - all.lines.size(),
                CHARS_MAX - all.chars);
        older.lines.reversed().forEach(all.lines::addFirst);
        all.chars += older.chars;
        all.truncated = older.truncated;
        all.damaged |= older.damaged;
      }
      if (all.truncated || nanos.getAsLong() - endNanos > 0) {
        next = all.truncated || name.equals(names.first()) ? "" : name;
        break;
      }
    }
    return LogAnswer.newBuilder()
        .addAllLines(all.lines)
        .setNext(next)
        .setTruncated(all.truncated)
        .setDamaged(all.damaged)
        .build();
  }

  private Matches matches(
      String name, List<String> wanted, LogQuestion question, int linesMax, int charsMax)
      throws IOException {
    // Most lines are rejected without parsing them.
    List<String> escaped =
        wanted.stream()
            .map(text -> new String(JsonStringEncoder.getInstance().quoteAsString(text)))
            .toList();
    Matches matches = new Matches();
    try (BufferedReader lines =
        new BufferedReader(new InputStreamReader(files.read(name), UTF_8))) {
      Turn turn = new Turn();
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        if (escaped.stream().anyMatch(AsciiCase.lower(line)::contains)
            && isMatch(line, wanted, question)) {
          matches.lines.addLast(line);
          matches.chars += line.length();
          while (matches.lines.size() > linesMax || matches.chars > charsMax) {
            matches.chars -= matches.lines.removeFirst().length();
            matches.truncated = true;
          }
        }
        turn.spend(line.length());
      }
    } catch (ZipException | EOFException e) {
      LOG.warn("file of the delivery log is damaged file={} error=\"{}\"", name, e.getMessage());
      matches.damaged = true;
    }
    return matches;
  }

  private static boolean isMatch(String line, List<String> wanted, LogQuestion question) {
    JsonNode event;
    long millis;
    try {
      event = Json.parse(line.getBytes(UTF_8));
      millis = Instant.parse(event.path("time").asText()).toEpochMilli();
    } catch (IOException | DateTimeException _) {
      return false; // The line is being written, or was cut by a crash. Its event follows again.
    }
    return millis >= question.getFromMillis()
        && (question.getToMillis() == 0 || millis < question.getToMillis())
        && Stream.of("recipient", "from", "messageId", "message")
            .anyMatch(field ->
                wanted.contains(AsciiCase.lower(MessageIdField.bare(event.path(field).asText()))));
  }
}
