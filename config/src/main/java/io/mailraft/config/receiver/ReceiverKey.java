package io.mailraft.config.receiver;

import io.mailraft.config.value.Durations;
import io.mailraft.config.value.EnumNames;
import io.mailraft.config.value.TlsLevel;
import io.mailraft.config.yaml.YamlSection;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Key of a setting that delivery uses for one receiver, such as {@code expireAfter}. Most keys have
 * the same name in the section {@code delivery} of {@code mailraft.yaml} and in {@code receivers}
 * of the cluster document.
 *
 * @param <T> type of the value
 */
public final class ReceiverKey<T> {
  private static final int RETRIES_MAX = 100;
  private static final Duration TIMEOUT_MIN = Duration.ofMillis(100);
  private static final Duration TIMEOUT_MAX = Duration.ofHours(1);
  private static final Duration RETRY_MIN = Duration.ofMillis(10);
  private static final Duration RETRY_MAX = Duration.ofDays(7);

  /** Waits between the attempts of a delivery. */
  public static final ReceiverKey<RetrySchedule> RETRY =
      new ReceiverKey<>(
          "retry",
          RetrySchedule.class,
          new RetrySchedule(
              List.of(
                  Duration.ofMinutes(5),
                  Duration.ofMinutes(7),
                  Duration.ofMinutes(8),
                  Duration.ofMinutes(25),
                  Duration.ofMinutes(75),
                  Duration.ofHours(2),
                  Duration.ofHours(4))),
          ReceiverKey::retry,
          schedule ->
              schedule.waits().stream()
                  .map(Durations::format)
                  .collect(Collectors.joining(", ", "[", "]")));

  /** Age at which a delivery expires if an attempt is deferred or none is possible. */
  public static final ReceiverKey<Duration> EXPIRE_AFTER =
      duration("expireAfter", Duration.ofDays(5), Duration.ofSeconds(1), Duration.ofDays(30));

  /** Timeout of one TCP connection attempt. */
  public static final ReceiverKey<Duration> CONNECT_TIMEOUT =
      timeout("connectTimeout", Duration.ofSeconds(30));

  /** Timeout of the banner (RFC 5321 4.5.3.2.1). */
  public static final ReceiverKey<Duration> GREETING_TIMEOUT =
      timeout("greetingTimeout", Duration.ofMinutes(5));

  /** Timeout of the reply to EHLO, MAIL, RCPT and RSET (RFC 5321 4.5.3.2.2 and .3). */
  public static final ReceiverKey<Duration> COMMAND_TIMEOUT =
      timeout("commandTimeout", Duration.ofMinutes(5));

  /** Timeout of the reply to DATA (RFC 5321 4.5.3.2.4). */
  public static final ReceiverKey<Duration> DATA_START_TIMEOUT =
      timeout("dataStartTimeout", Duration.ofMinutes(2));

  /** Timeout for sending one block of content (RFC 5321 4.5.3.2.5). */
  public static final ReceiverKey<Duration> DATA_BLOCK_TIMEOUT =
      timeout("dataBlockTimeout", Duration.ofMinutes(3));

  /** Timeout of the reply to the final dot (RFC 5321 4.5.3.2.6). */
  public static final ReceiverKey<Duration> DATA_END_TIMEOUT =
      timeout("dataEndTimeout", Duration.ofMinutes(10));

  /** Time for which an unused connection stays open. */
  public static final ReceiverKey<Duration> IDLE_TIMEOUT =
      timeout("idleTimeout", Duration.ofSeconds(5));

  /** Maximum number of messages over one connection. */
  public static final ReceiverKey<Integer> MAX_MESSAGES_PER_CONNECTION =
      number("maxMessagesPerConnection", 1000, 1_000_000);

  /** Maximum number of recipients of one transaction. */
  public static final ReceiverKey<Integer> MAX_RECIPIENTS_PER_TRANSACTION =
      number("maxRecipientsPerTransaction", 100, 10_000);

  /** Protection of the connections; DANE and MTA-STS can raise it. */
  public static final ReceiverKey<TlsLevel> TLS =
      new ReceiverKey<>(
          "tls",
          TlsLevel.class,
          TlsLevel.OPPORTUNISTIC,
          (section, key, fallback) -> section.word(key, fallback, TlsLevel.class),
          EnumNames::of);

  /** What follows if the receiver refuses mail repeatedly. */
  public static final ReceiverKey<Automation> AUTOMATION =
      new ReceiverKey<>(
          "automation",
          Automation.class,
          Automation.BUILT_IN,
          (section, key, fallback) ->
              new Automation(AutomationReader.read(section, key, fallback.rules())),
          Automation::toString);

  /** All keys, in the order in which they are printed. */
  public static final List<ReceiverKey<?>> ALL =
      List.of(
          RETRY,
          EXPIRE_AFTER,
          CONNECT_TIMEOUT,
          GREETING_TIMEOUT,
          COMMAND_TIMEOUT,
          DATA_START_TIMEOUT,
          DATA_BLOCK_TIMEOUT,
          DATA_END_TIMEOUT,
          IDLE_TIMEOUT,
          MAX_MESSAGES_PER_CONNECTION,
          MAX_RECIPIENTS_PER_TRANSACTION,
          TLS,
          AUTOMATION);

  /** Keys that the section {@code delivery} has, too. The others concern the whole cluster. */
  public static final List<ReceiverKey<?>> OF_NODE =
      ALL.stream().filter(key -> key != AUTOMATION).toList();

  private final String name;
  private final Class<T> type;
  private final T builtIn;
  private final Reader<T> reader;
  private final Function<T, String> format;

  /** Reader of a value. Returns the fallback, and notes a problem, if the value is invalid. */
  @FunctionalInterface
  private interface Reader<T> {
    T read(YamlSection section, String name, T fallback);
  }

  private ReceiverKey(
      String name, Class<T> type, T builtIn, Reader<T> reader, Function<T, String> format) {
    this.name = name;
    this.type = type;
    this.builtIn = builtIn;
    this.reader = reader;
    this.format = format;
  }

  private static ReceiverKey<Duration> timeout(String name, Duration builtIn) {
    return duration(name, builtIn, TIMEOUT_MIN, TIMEOUT_MAX);
  }

  private static ReceiverKey<Duration> duration(
      String name, Duration builtIn, Duration min, Duration max) {
    return new ReceiverKey<>(
        name,
        Duration.class,
        builtIn,
        (section, key, fallback) -> section.duration(key, fallback, min, max),
        Durations::format);
  }

  private static ReceiverKey<Integer> number(String name, int builtIn, int max) {
    return new ReceiverKey<>(
        name,
        Integer.class,
        builtIn,
        (section, key, fallback) -> section.integer(key, fallback, 1, max),
        String::valueOf);
  }

  private static RetrySchedule retry(YamlSection section, String key, RetrySchedule fallback) {
    List<Duration> waits =
        section.durations(key, fallback.waits(), RETRIES_MAX, RETRY_MIN, RETRY_MAX);
    if (waits.isEmpty()) {
      section.refuse(key, "is empty; give at least one wait, like [5m, 1h]");
      return fallback;
    }
    return new RetrySchedule(waits);
  }

  /** Returns the key as it is written. */
  public String name() {
    return name;
  }

  /** Returns the value if no setting gives one. */
  T builtIn() {
    return builtIn;
  }

  /** Returns the value of a section; empty if the section does not have the key. */
  Optional<T> read(YamlSection section) {
    T value = reader.read(section, name, builtIn);
    return section.has(name) ? Optional.of(value) : Optional.empty();
  }

  /** Returns a value of this key as YAML. */
  public String format(Object value) {
    return format.apply(type.cast(value));
  }

  T cast(Object value) {
    return type.cast(value);
  }

  @Override
  public String toString() {
    return name;
  }
}
