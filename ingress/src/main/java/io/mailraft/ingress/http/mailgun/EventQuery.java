package io.mailraft.ingress.http.mailgun;

import static io.mailraft.ingress.http.v1.QueryParameters.invalid;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import io.mailraft.config.address.MailAddress;
import io.mailraft.config.value.Dates;
import io.mailraft.events.format.MailgunEvents;
import io.mailraft.ingress.http.v1.QueryParameters;
import io.mailraft.mail.InputException;
import io.mailraft.queue.model.MessageEvent;
import io.mailraft.runtime.text.AsciiCase;
import io.mailraft.runtime.text.TextForm;
import java.time.DateTimeException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * Parameters of a list of events.
 *
 * @param firstSecond second of the oldest events, Unix time
 * @param lastSecond second of the newest events, Unix time
 */
record EventQuery(long firstSecond, long lastSecond, boolean ascending, int limit, Filter filter) {
  static final List<String> PARAMETERS =
      List.of(
          "begin",
          "end",
          "ascending",
          "limit",
          "event",
          "severity",
          "tags",
          "recipient",
          "message-id",
          "pretty");

  private static final TextForm SECONDS = TextForm.digits(11);
  private static final TextForm FRACTION = TextForm.of("0-9", 0, 20);
  private static final long SECOND_MAX = 99_999_999_999L;

  /** Events of Mailgun that never occur here. Clients ask for them, and get none. */
  private static final Set<String> ABSENT_EVENTS =
      Set.of("opened", "clicked", "rejected", "stored");

  /**
   * Values of a filter; none if it selects all events.
   *
   * @param all whether an event needs all values, instead of one of them
   */
  record Terms(List<String> values, boolean all) {
    /** Reads values that are joined either by AND or by OR. */
    static Terms parse(String name, String text) throws InputException {
      boolean enclosed = text.startsWith("(") && text.endsWith(")");
      String list = enclosed ? text.substring(1, text.length() - 1) : text;
      boolean all = list.contains(" AND ");
      List<String> values =
          Splitter.on(all ? " AND " : " OR ")
              .trimResults()
              .splitToStream(list)
              .map(Terms::unquoted)
              .toList();
      for (String value : values) {
        if (value.isEmpty()
            || value.contains(" OR ")
            || value.startsWith("NOT ")
            || value.startsWith("(")) {
          throw invalid(
              name, "has an unsupported expression; join the values either by AND or by OR");
        }
      }
      return new Terms(values, all);
    }

    /** Removes quotes around a whole value. Those of a local part stay. */
    private static String unquoted(String value) {
      return value.startsWith("\"") && value.endsWith("\"")
          ? CharMatcher.anyOf(" \"").trimFrom(value)
          : value;
    }

    Terms map(UnaryOperator<String> change) {
      return new Terms(values.stream().map(change).toList(), all);
    }

    boolean matches(Predicate<String> has) {
      return values.isEmpty()
          || (all ? values.stream().allMatch(has) : values.stream().anyMatch(has));
    }
  }

  /** Selection of events. */
  record Filter(Terms event, Terms severity, Terms tags, Terms recipient, Terms messageId)
      implements Predicate<MessageEvent> {
    @Override
    public boolean test(MessageEvent found) {
      List<String> own = found.message().envelope().getTagsList();
      return MailgunEvents.includes(found)
          && event.matches(MailgunEvents.name(found)::equals)
          && severity.matches(MailgunEvents.severity(found).orElse("")::equals)
          && tags.matches(tag -> own.stream().anyMatch(each -> AsciiCase.equal(each, tag)))
          && recipient.matches(key -> key.equals(MailAddress.key(found.recipient())))
          && messageId.matches(
              id -> MailgunEvents.withoutBrackets(id).equals(MailgunEvents.messageId(found)));
    }

    /** Returns whether the filter asks only for events that never occur. */
    boolean selectsNothing() {
      return !event.matches(MailgunEvents::isOwnName);
    }
  }

  /** Reads the parameters. As at Mailgun, the list runs from {@code begin} towards {@code end}. */
  static EventQuery of(QueryParameters parameters) throws InputException {
    OptionalLong begin = second(parameters, "begin");
    OptionalLong end = second(parameters, "end");
    Optional<String> direction = parameters.filter("ascending").map(AsciiCase::lower);
    if (direction.isPresent() && !Set.of("yes", "no", "true", "false").contains(direction.get())) {
      throw invalid("ascending", "must be yes or no");
    }
    boolean ascending =
        direction
            .map(Set.of("yes", "true")::contains)
            .orElse(begin.isPresent() && end.isPresent() && begin.getAsLong() <= end.getAsLong());
    long first = (ascending ? begin : end).orElse(0);
    long last = (ascending ? end : begin).orElse(SECOND_MAX);
    if (first > last) {
      throw invalid("ascending", "contradicts begin and end; the list runs from begin to end");
    }
    Terms events = terms(parameters, "event");
    for (String name : events.values()) {
      if (!MailgunEvents.isOwnName(name) && !ABSENT_EVENTS.contains(name)) {
        throw invalid(
            "event",
            "has the unknown value "
                + InputException.quoted(name)
                + "; use accepted, delivered, failed, complained or unsubscribed");
      }
    }
    Terms severities = terms(parameters, "severity");
    if (!Set.of("temporary", "permanent").containsAll(severities.values())) {
      throw invalid("severity", "must be temporary or permanent");
    }
    return new EventQuery(
        first,
        last,
        ascending,
        parameters.limit(),
        new Filter(
            events,
            severities,
            terms(parameters, "tags"),
            terms(parameters, "recipient").map(MailAddress::key),
            terms(parameters, "message-id")));
  }

  private static Terms terms(QueryParameters parameters, String name) throws InputException {
    Optional<String> text = parameters.filter(name);
    return text.isEmpty() ? new Terms(List.of(), false) : Terms.parse(name, text.get().strip());
  }

  private static OptionalLong second(QueryParameters parameters, String name)
      throws InputException {
    String text = parameters.filter(name).orElse("");
    if (text.isEmpty()) {
      return OptionalLong.empty();
    }
    List<String> parts = Splitter.on('.').limit(2).splitToList(text);
    if (SECONDS.matches(parts.getFirst()) && FRACTION.matches(parts.getLast())) {
      return OptionalLong.of(Long.parseLong(parts.getFirst()));
    }
    try {
      return OptionalLong.of(Math.clamp(Dates.withZoneOrDay(text).toEpochSecond(), 0, SECOND_MAX));
    } catch (DateTimeException e) {
      throw invalid(name, "must be Unix seconds, or a date like Thu, 31 Jan 2030 10:00:00 GMT", e);
    }
  }
}
