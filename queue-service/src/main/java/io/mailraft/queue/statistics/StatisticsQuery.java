package io.mailraft.queue.statistics;

import com.google.common.collect.Maps;
import io.mailraft.api.admin.GetStatisticsRequest;
import io.mailraft.api.admin.GetStatisticsResponse;
import io.mailraft.api.admin.StatisticsRow;
import io.mailraft.api.admin.StatisticsStep;
import io.mailraft.api.stored.StoredCountRow;
import io.mailraft.config.value.EnumNames;
import io.mailraft.queue.model.AccountDirectory;
import io.mailraft.queue.model.OwnerFilter;
import io.mailraft.queue.query.ReadMeter;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.queue.shard.row.Counts;
import io.mailraft.queue.shard.row.Counts.Counter;
import io.mailraft.runtime.flow.AccountIds;
import io.mailraft.runtime.text.AsciiCase;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.ObjLongConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** One read of the statistics, from the replica of this node. Its memory is bounded. */
public final class StatisticsQuery {
  private static final int LIMIT_DEFAULT = 50;
  private static final int LIMIT_MAX = 5_000;

  /** Enough for the default number of rows on all days that are kept. */
  private static final int STEPS_MAX = LIMIT_DEFAULT * (CountStore.DAYS_KEPT + 1);

  private static final Duration PERIOD_DEFAULT = Duration.ofDays(7);

  /** Number of names at which the smaller half is summed as "other". */
  private static final int NAMES_MAX = 4 * LIMIT_MAX;

  private final CountStore store;
  private final OwnerFilter owner;
  private final ReadMeter meter;
  private final AccountDirectory accounts;
  private final Optional<Property> by;
  private final Map<Property, Predicate<String>> filters = new EnumMap<>(Property.class);
  private final int limit;

  /** First name of the requested page; empty if the rows beyond the limit are summed. */
  private final Optional<String> page;

  /** Length of a step; 0 without steps. */
  private final int stepHours;

  private final long fromHour;
  private final long toHour;

  /** Sum and steps of a row. */
  private static final class Series {
    private final Counts sum = new Counts();
    private final SortedMap<Long, Counts> steps = new TreeMap<>();
  }

  /**
   * Checks a request.
   *
   * @param owner messages that the caller may read
   * @throws IllegalArgumentException if the request is invalid; the message names the field
   */
  public StatisticsQuery(
      KeyValueStore entries,
      AccountDirectory accounts,
      GetStatisticsRequest request,
      OwnerFilter owner,
      ReadMeter meter,
      Instant now) {
    this.owner = owner;
    this.meter = meter;
    this.accounts = accounts;
    this.store = new CountStore(entries);
    this.by =
        Optional.of(request.getBy()).filter(name -> !name.isEmpty()).map(StatisticsQuery::property);
    addFilter(Property.RECEIVER, request.getReceiver());
    addFilter(Property.SENDER_DOMAIN, request.getSenderDomain());
    addFilter(Property.TAG, request.getTag());
    addFilter(Property.ZONE, request.getZone());
    addFilter(Property.SOURCE, request.getSource());
    if (!request.getAccount().isEmpty()) {
      filters.put(
          Property.ACCOUNT,
          id ->
              AccountIds.exact(id).equals(request.getAccount())
                  || accounts.label(id).equals(request.getAccount()));
    }
    if (!owner.all()) {
      filters.merge(Property.ACCOUNT, owner.owner().orElse("")::equals, Predicate::and);
    }
    this.page = Optional.of(request.getCursor()).filter(_ -> request.getPaged());
    if (page.isEmpty() && !request.getCursor().isEmpty()) {
      throw new IllegalArgumentException("cursor: needs paged");
    }
    int limitDefault = page.isPresent() ? LIMIT_MAX : LIMIT_DEFAULT;
    this.limit = request.getLimit() == 0 ? limitDefault : request.getLimit();
    if (limit < 1 || limit > LIMIT_MAX) {
      throw new IllegalArgumentException("limit: must be 1 to " + LIMIT_MAX);
    }
    this.stepHours =
        switch (request.getStep()) {
          case "" -> 0;
          case "hour" -> 1;
          case "day" -> CountStore.DAY_HOURS;
          default -> throw new IllegalArgumentException("step: must be hour or day");
        };
    long to = request.getToMillis() == 0 ? now.toEpochMilli() + 1 : request.getToMillis();
    long from =
        request.getFromMillis() == 0 ? to - PERIOD_DEFAULT.toMillis() : request.getFromMillis();
    if (request.getFromMillis() < 0 || to < 0 || from >= to) {
      throw new IllegalArgumentException("the period must begin before its end");
    }
    long today = now.toEpochMilli() / CountStore.DAY_MILLIS;
    long first = (today - CountStore.DAYS_KEPT) * CountStore.DAY_MILLIS;
    long end = (today + 1) * CountStore.DAY_MILLIS;
    long firstKeptHour = (today - CountStore.HOURS_KEPT_DAYS) * CountStore.DAY_HOURS;
    long start = Math.clamp(from, first, end) / CountStore.HOUR_MILLIS;
    long stop = Math.ceilDiv(Math.clamp(to, first, end), CountStore.HOUR_MILLIS);
    if (stepHours == 1 && start < firstKeptHour) {
      throw new IllegalArgumentException(
          "step: hours are kept for "
              + CountStore.HOURS_KEPT_DAYS
              + " days; use day, or a later start");
    }
    this.fromHour =
        stepHours > 1 || start < firstKeptHour ? start - start % CountStore.DAY_HOURS : start;
    this.toHour =
        stepHours > 1 || stop < firstKeptHour
            ? Math.ceilDiv(stop, CountStore.DAY_HOURS) * CountStore.DAY_HOURS
            : stop;
  }

  private static Property property(String name) {
    try {
      return EnumNames.parse(Property.class, name);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("by: " + e.getMessage(), e);
    }
  }

  private void addFilter(Property property, String wanted) {
    if (!wanted.isEmpty()) {
      filters.put(property, value -> AsciiCase.equal(value, wanted));
    }
  }

  /**
   * Reads the counts.
   *
   * @throws IllegalArgumentException if no view has the properties, or there are too many steps
   */
  public GetStatisticsResponse read() {
    Set<Property> properties = new HashSet<>(filters.keySet());
    View totalView = View.of(properties);
    by.ifPresent(properties::add);
    View view = View.of(properties);
    Series total = new Series();
    scan(totalView, (row, hour) -> add(total, row, hour));
    GetStatisticsResponse.Builder response =
        GetStatisticsResponse.newBuilder()
            .setFromMillis(fromHour * CountStore.HOUR_MILLIS)
            .setToMillis(toHour * CountStore.HOUR_MILLIS)
            .setTotal(message("", total))
            .setSample(store.isSample());
    by.ifPresent(property ->
        page.ifPresentOrElse(
            first -> addPage(response, view, property, total, first),
            () -> addRows(response, view, property, total)));
    return response.build();
  }

  /** Adds the rows with the lowest names from one name on. The last page has the rare values. */
  private void addPage(
      GetStatisticsResponse.Builder response,
      View view,
      Property property,
      Series total,
      String first) {
    int size = Math.min(limit, STEPS_MAX / Math.max(1, total.steps.size()));
    NavigableMap<String, Series> rows = new TreeMap<>();
    Series named = new Series();
    Series rare = new Series();
    scan(
        view,
        (row, hour) -> {
          String name = name(view, property, row);
          boolean isRare = name.equals(CountTable.OTHER);
          add(isRare ? rare : named, row, hour);
          if (!isRare && name.compareTo(first) >= 0) {
            add(rows.computeIfAbsent(name, _ -> new Series()), row, hour);
            // One further row names the next page.
            if (rows.size() > size + 1) {
              rows.pollLastEntry();
            }
          }
        });
    if (rows.size() > size) {
      response.setNext(rows.lastKey());
      rows.pollLastEntry();
    }
    CountTable.largestFirst(Maps.transformValues(rows, series -> series.sum))
        .forEach(row ->
            response.addRows(
                message(row.getKey(), Objects.requireNonNull(rows.get(row.getKey())))));
    if (response.getNext().isEmpty()) {
      addOther(response, isFiltered(property) ? rest(total, List.of(named), view) : rare);
    }
  }

  /**
   * Returns whether the rest must be computed from the total, because the row of rare values
   * belongs to no filter. A message can have several tags, so their rows have no total.
   */
  private boolean isFiltered(Property property) {
    return !filters.isEmpty() && property != Property.TAG;
  }

  private static void addOther(GetStatisticsResponse.Builder response, Series other) {
    if (other.sum.events() > 0) {
      response.addRows(message("", other).setOther(true));
    }
  }

  private void addRows(
      GetStatisticsResponse.Builder response, View view, Property property, Series total) {
    Map<String, Counts> sums = sums(view, property);
    Series other = new Series();
    Optional.ofNullable(sums.remove(CountTable.OTHER)).ifPresent(other.sum::add);
    Map<String, Series> shown = new LinkedHashMap<>();
    for (Map.Entry<String, Counts> row : CountTable.largestFirst(sums)) {
      (shown.size() < limit ? shown.computeIfAbsent(row.getKey(), _ -> new Series()) : other)
          .sum.add(row.getValue());
    }
    if (stepHours > 0) {
      if ((long) shown.size() * total.steps.size() > STEPS_MAX) {
        throw new IllegalArgumentException(
            "%d rows with %d steps are more than %d steps; lower the limit, or shorten the period"
                .formatted(shown.size(), total.steps.size(), STEPS_MAX));
      }
      scan(
          view,
          (row, hour) ->
              step(shown.getOrDefault(name(view, property, row), other), hour)
                  .add(row.getCounts()));
    }
    shown.forEach((name, series) -> response.addRows(message(name, series)));
    addOther(response, isFiltered(property) ? rest(total, shown.values(), view) : other);
    response.setRowCount(sums.size());
  }

  private Map<String, Counts> sums(View view, Property property) {
    Map<String, Counts> sums = new HashMap<>();
    scan(
        view,
        (row, _) -> {
          sums.computeIfAbsent(name(view, property, row), _ -> new Counts()).add(row.getCounts());
          if (sums.size() > NAMES_MAX) {
            Counts other =
                Objects.requireNonNullElseGet(sums.remove(CountTable.OTHER), Counts::new);
            CountTable.largestFirst(sums).stream()
                .skip(NAMES_MAX / 2)
                .forEach(small -> {
                  other.add(small.getValue());
                  sums.remove(small.getKey());
                });
            sums.put(CountTable.OTHER, other);
          }
        });
    return sums;
  }

  /** Returns the part of a total that is in none of some rows. */
  private static Series rest(Series total, Collection<Series> rows, View view) {
    Series rest = new Series();
    rest.sum.add(rest(total.sum, rows.stream().map(row -> row.sum), view));
    total.steps.forEach((hour, counts) ->
        rest.steps.put(
            hour,
            rest(
                counts,
                rows.stream().map(row -> row.steps.getOrDefault(hour, new Counts())),
                view)));
    rest.steps.values().removeIf(counts -> counts.events() == 0);
    return rest;
  }

  private static Counts rest(Counts total, Stream<Counts> parts, View view) {
    Counts rest = new Counts().add(total);
    parts.forEach(rest::subtract);
    return view.countsAcceptance() ? rest : rest.add(Counter.ACCEPTED, -rest.get(Counter.ACCEPTED));
  }

  private String name(View view, Property property, StoredCountRow row) {
    String value = view.value(row.getName(), property);
    return property == Property.ACCOUNT ? accounts.label(value) : value;
  }

  /** Visits the rows that match the filters. */
  private void scan(View view, ObjLongConsumer<StoredCountRow> visitor) {
    store.scan(
        owner.all() ? view : view.partOf(owner.owner().orElse("")),
        fromHour,
        toHour,
        stepHours == 1,
        (row, hour) -> {
          if (meter.count(row.getCounts().size() + row.getName().length())) {
            meter.await();
          }
          if (filters.isEmpty() || matches(view, row.getName())) {
            visitor.accept(row, hour);
          }
        });
  }

  private boolean matches(View view, String name) {
    for (Map.Entry<Property, Predicate<String>> filter : filters.entrySet()) {
      if (!filter.getValue().test(view.value(name, filter.getKey()))) {
        return false;
      }
    }
    return !name.equals(CountTable.OTHER);
  }

  private void add(Series series, StoredCountRow row, long hour) {
    series.sum.add(row.getCounts());
    if (stepHours > 0) {
      step(series, hour).add(row.getCounts());
    }
  }

  private Counts step(Series series, long hour) {
    return series.steps.computeIfAbsent(hour - hour % stepHours, _ -> new Counts());
  }

  private static StatisticsRow.Builder message(String name, Series series) {
    StatisticsRow.Builder row =
        StatisticsRow.newBuilder().setName(name).setSum(CountMessages.of(series.sum));
    series.steps.forEach((hour, counts) ->
        row.addSteps(
            StatisticsStep.newBuilder()
                .setFromMillis(hour * CountStore.HOUR_MILLIS)
                .setSum(CountMessages.of(counts))));
    return row;
  }
}
