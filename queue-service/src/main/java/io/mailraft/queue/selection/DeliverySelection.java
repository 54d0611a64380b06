package io.mailraft.queue.selection;

import com.google.common.base.Splitter;
import io.mailraft.api.admin.Selection;
import io.mailraft.api.log.ReplyCategory;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.api.stored.StoredMessage;
import io.mailraft.config.address.AddressFilter;
import io.mailraft.config.address.MailDomain;
import io.mailraft.config.value.Dates;
import io.mailraft.config.value.Durations;
import io.mailraft.config.value.MessageIdField;
import io.mailraft.config.value.SitePattern;
import io.mailraft.config.zone.PoolSource;
import io.mailraft.queue.model.ListedDelivery;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.MessageOwner;
import io.mailraft.queue.model.ReplyCategories;
import io.mailraft.queue.model.RestoreHold;
import io.mailraft.queue.query.DeliveryStatus;
import io.mailraft.queue.query.MessageQuery;
import io.mailraft.queue.query.MessageQuery.State;
import io.mailraft.queue.shard.OrderedDeliveryReader.Row;
import io.mailraft.queue.shard.TimelineReader;
import io.mailraft.queue.shard.TimelineReader.Source;
import io.mailraft.queue.shard.row.SubjectWords;
import io.mailraft.runtime.flow.AccountIds;
import java.net.InetAddress;
import java.time.DateTimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Checked form of a {@link Selection}. A delivery must match every condition; if a condition has
 * several values, one of them.
 */
public final class DeliverySelection {
  /** Value that matches deliveries without an account, a receiver or a source. */
  public static final String NONE = "(none)";

  /** Maximum number of values of a condition. */
  private static final int VALUES_MAX = 1_000;

  private static final int VALUE_CHARS_MAX = 1_000;
  private static final String NULL_SENDER = "<>";
  private static final String ALL_STATES = "all";

  private final Set<String> zones;
  private final Set<String> domains;
  private final Set<String> sites;
  private final Set<String> sources;
  private final Set<String> accounts;
  private final Set<String> apiKeys;
  private final Set<AddressFilter> senders;
  private final Set<String> senderDomains;
  private final Optional<String> messageId;
  private final Set<AddressFilter> recipients;
  private final Set<String> tags;
  private final Set<State> states;
  private final Set<ReplyCategory> categories;
  private final Set<MessageId> messages;
  private final List<String> subjectWords;
  private final long fromMillis;
  private final long toMillis;

  /** Range of the ids, which contain the time at which an upload began. The end is exclusive. */
  private final MessageId firstId;

  private final MessageId endId;

  private DeliverySelection(Selection selection, long nowMillis) {
    zones = Set.copyOf(values("zones", selection.getZonesList()));
    domains = checked("domains", selection.getDomainsList(), DeliverySelection::domain);
    sites = checked("receivers", selection.getReceiversList(), orNone(DeliverySelection::site));
    sources = checked("sources", selection.getSourcesList(), orNone(PoolSource::idOf));
    accounts = Set.copyOf(values("accounts", selection.getAccountsList()));
    apiKeys = Set.copyOf(values("apiKeys", selection.getApiKeysList()));
    senders =
        checked(
            "senders",
            selection.getSendersList(),
            sender ->
                sender.equals(NULL_SENDER) ? AddressFilter.of("") : AddressFilter.parse(sender));
    senderDomains =
        checked("senderDomains", selection.getSenderDomainsList(), DeliverySelection::domain);
    messageId =
        Optional.of(selection.getMessageId())
            .filter(value -> !value.isEmpty())
            .map(value -> MessageIdField.bare(values("messageId", List.of(value)).getFirst()));
    recipients = checked("recipients", selection.getRecipientsList(), AddressFilter::parse);
    tags = Set.copyOf(values("tags", selection.getTagsList()));
    List<String> stateNames = new ArrayList<>(selection.getStatesList());
    boolean hasAllStates = stateNames.removeIf(ALL_STATES::equals);
    Set<State> named = checked("states", stateNames, name -> named(State.class, name));
    states = hasAllStates ? EnumSet.allOf(State.class) : named;
    categories = checked("categories", selection.getCategoriesList(), DeliverySelection::category);
    messages = checked("messages", selection.getMessagesList(), MessageId::parse);
    if (selection.getSubject().length() > VALUE_CHARS_MAX) {
      throw new IllegalArgumentException(
          "subject: "
              + selection.getSubject().length()
              + " characters; the limit is "
              + VALUE_CHARS_MAX);
    }
    subjectWords = SubjectWords.words(selection.getSubject());
    if (subjectWords.isEmpty() && !selection.getSubject().isEmpty()) {
      throw new IllegalArgumentException(
          "subject: '" + selection.getSubject() + "' contains no word");
    }
    toMillis =
        selection.getOlderThan().isEmpty()
            ? Long.MAX_VALUE
            : nowMillis - duration("older_than", selection.getOlderThan()).toMillis();
    fromMillis =
        selection.getNewerThan().isEmpty()
            ? 0
            : nowMillis - duration("newer_than", selection.getNewerThan()).toMillis();
    firstId = idAt("after", selection.getAfter(), 0);
    endId = idAt("before", selection.getBefore(), MessageQuery.MILLIS_END);
    if (firstId.compareTo(endId) >= 0) {
      throw new IllegalArgumentException("before: must be later than after");
    }
  }

  private static MessageId idAt(String field, String time, long missingMillis) {
    try {
      long millis =
          time.isEmpty() ? missingMillis : Dates.withZoneOrDay(time).toInstant().toEpochMilli();
      return new MessageId(Math.clamp(millis, 0, MessageQuery.MILLIS_END) << 20, 0);
    } catch (DateTimeException e) {
      throw new IllegalArgumentException(field + ": expected a time like 2030-01-31T10:00:00Z", e);
    }
  }

  /** Returns the lowest id that can match. */
  MessageId firstId() {
    return firstId;
  }

  /** Returns the id from which no message matches. */
  MessageId endId() {
    return endId;
  }

  /**
   * Reads a selection.
   *
   * @param nowMillis time to which the ages in the selection refer, Unix milliseconds
   * @throws IllegalArgumentException if a value is invalid; the message names the condition
   */
  public static DeliverySelection of(Selection selection, long nowMillis) {
    return new DeliverySelection(selection, nowMillis);
  }

  private static List<String> values(String field, List<String> values) {
    if (values.size() > VALUES_MAX) {
      throw new IllegalArgumentException(
          field + ": " + values.size() + " values; the limit is " + VALUES_MAX);
    }
    for (String value : values) {
      if (value.isBlank() || value.length() > VALUE_CHARS_MAX) {
        throw new IllegalArgumentException(
            field + ": a value has " + value.length() + " characters; expected 1 to 1,000");
      }
    }
    return values;
  }

  private static <T> Set<T> checked(String field, List<String> values, Function<String, T> reader) {
    Set<T> read = new HashSet<>();
    for (String value : values(field, values)) {
      try {
        read.add(reader.apply(value));
      } catch (IllegalArgumentException e) {
        throw new IllegalArgumentException(field + ": " + e.getMessage(), e);
      }
    }
    return Collections.unmodifiableSet(read);
  }

  private static Function<String, String> orNone(Function<String, String> reader) {
    return value -> value.equals(NONE) ? "" : reader.apply(value);
  }

  private static String domain(String name) {
    return MailDomain.ofInput(name)
        .orElseThrow(
            () -> new IllegalArgumentException("'" + name + "' is not a domain, like example.com"));
  }

  private static String site(String name) {
    if (name.equals(ExpectedReceivers.UNKNOWN.name())) {
      return name;
    }
    String host = SitePattern.withoutPort(name);
    return host.startsWith("*.")
        ? "*." + domain(host.substring(2))
        : isAddress(host) || host.startsWith("[") ? host : domain(host);
  }

  private static boolean isAddress(String text) {
    try {
      var _ = InetAddress.ofLiteral(text);
      return true;
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  private static ReplyCategory category(String name) {
    return ReplyCategories.stored(named(io.mailraft.config.receiver.ReplyCategory.class, name));
  }

  private static <E extends Enum<E>> E named(Class<E> type, String name) {
    for (E value : EnumSet.allOf(type)) {
      if (value.name().equalsIgnoreCase(name)) {
        return value;
      }
    }
    throw new IllegalArgumentException(
        "unknown value '"
            + name
            + "'; expected "
            + EnumSet.allOf(type).stream()
                .map(value -> value.name().toLowerCase(Locale.ROOT))
                .collect(Collectors.joining(", ")));
  }

  private static Duration duration(String field, String text) {
    try {
      return Durations.parse(text);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(field + ": " + e.getMessage(), e);
    }
  }

  /** Returns whether ended deliveries can match. */
  public boolean includesEnded() {
    return states.stream().anyMatch(state -> state.compareTo(State.DELIVERED) >= 0);
  }

  /**
   * Returns the indexes that contain all matching deliveries; empty if only a scan of all open
   * messages finds them.
   */
  List<Source> indexes() {
    if (!messages.isEmpty()) {
      return messages.stream().<Source>map(Source.Message::new).toList();
    }
    if (messageId.isPresent()) {
      return List.of(new Source.WithMessageId(messageId.get()));
    }
    if (isIndexed(recipients)) {
      return spellings(recipients).<Source>map(Source.Recipient::new).toList();
    }
    if (!tags.isEmpty() && tags.stream().noneMatch(RestoreHold::isTag)) {
      return tags.stream().<Source>map(Source.Tag::new).toList();
    }
    if (!subjectWords.isEmpty()) {
      return List.of(Source.ofSubject(subjectWords));
    }
    if (isIndexed(senders)) {
      return spellings(senders).<Source>map(Source.Sender::new).toList();
    }
    return includesEnded() ? List.of(new Source.Open(), new Source.Ended()) : List.of();
  }

  private static boolean isIndexed(Collection<AddressFilter> addresses) {
    return !addresses.isEmpty() && addresses.stream().noneMatch(AddressFilter::isDomain);
  }

  private static Stream<String> spellings(Collection<AddressFilter> addresses) {
    return addresses.stream().flatMap(address -> address.spellings().stream()).distinct();
  }

  /** Returns whether a delivery matches. */
  public boolean matches(Row row) {
    return matchesState(row) && matchesExceptState(row);
  }

  /** Returns whether rows need {@link ExpectedReceivers} before they are compared. */
  boolean namesReceivers() {
    return !sites.isEmpty();
  }

  /** Returns whether a delivery matches all conditions except the one for its receiver. */
  boolean matchesExceptReceiver(Row row) {
    return matchesState(row) && matchesOthers(row);
  }

  private boolean matchesState(Row row) {
    State state = state(row);
    return states.isEmpty() ? state.compareTo(State.DELIVERED) < 0 : states.contains(state);
  }

  /** Returns whether a delivery matches all conditions except the one for its state. */
  boolean matchesExceptState(Row row) {
    return (sites.isEmpty() || matchesSite(row.delivery())) && matchesOthers(row);
  }

  private boolean matchesOthers(Row row) {
    StoredDelivery delivery = row.delivery();
    return includes(zones, delivery.getZone())
        && includes(domains, delivery.getDomain())
        && includes(sources, delivery.getSource())
        && (categories.isEmpty() || categories.contains(DeliveryStatus.lastRefusal(delivery)))
        && (recipients.isEmpty()
            || recipients.stream()
                .anyMatch(one -> one.matches(delivery.getAddress(), delivery.getDomain())))
        && (tags.isEmpty()
            || RestoreHold.tags(row.message().getEnvelope(), delivery).stream()
                .anyMatch(tag -> tags.stream().anyMatch(one -> TimelineReader.same(one, tag))))
        && matches(row.id().message(), row.message());
  }

  private boolean matches(MessageId id, StoredMessage message) {
    long accepted = RestoreHold.acceptedMillis(message);
    return includes(messages, id)
        && accepted >= fromMillis
        && accepted <= toMillis
        && id.compareTo(firstId) >= 0
        && id.compareTo(endId) < 0
        && (accounts.isEmpty()
            || (accounts.contains(NONE) && MessageOwner.of(message.getEnvelope()).isEmpty())
            || accounts.stream()
                .anyMatch(account -> MessageOwner.is(message.getEnvelope(), account)))
        && includes(senderDomains, message.getEnvelope().getSenderDomain())
        && messageId
            .map(wanted ->
                TimelineReader.same(
                    wanted, MessageIdField.bare(message.getEnvelope().getMessageId())))
            .orElse(true)
        && includes(apiKeys, message.getEnvelope().getApiKey())
        && (senders.isEmpty()
            || senders.stream().anyMatch(one -> one.matches(message.getEnvelope().getSender())))
        && SubjectWords.contains(message.getEnvelope(), subjectWords);
  }

  private static <T> boolean includes(Set<T> wanted, T value) {
    return wanted.isEmpty() || wanted.contains(value);
  }

  private boolean matchesSite(StoredDelivery delivery) {
    String host = host(delivery);
    return sites.contains(receiver(delivery))
        || (!host.isEmpty() && sites.stream().anyMatch(site -> SitePattern.matches(site, host)));
  }

  /** Returns the name of the receiver as the statistics have it, but without a port; or empty. */
  static String receiver(StoredDelivery delivery) {
    return delivery.getReceiver().isEmpty()
        ? host(delivery)
        : SitePattern.withoutPort(delivery.getReceiver());
  }

  /** Returns the name of the host that answered last; empty if none did. */
  public static String host(StoredDelivery delivery) {
    // The stored text is the name and the address in brackets.
    return Splitter.on(' ').limit(2).splitToList(delivery.getHost()).getFirst();
  }

  /** Returns the state of a delivery. */
  public static State state(Row row) {
    return State.of(listed(row));
  }

  /** Returns the status of a delivery. */
  public static DeliveryStatus status(Row row) {
    return DeliveryStatus.of(listed(row));
  }

  private static ListedDelivery listed(Row row) {
    return new ListedDelivery(row.id().message(), row.id().seq(), row.delivery(), row.claimed());
  }

  /** Returns the name of the account that sent a message; empty if none did. */
  public static Optional<String> account(StoredMessage message) {
    return MessageOwner.of(message.getEnvelope()).map(AccountIds::name);
  }
}
