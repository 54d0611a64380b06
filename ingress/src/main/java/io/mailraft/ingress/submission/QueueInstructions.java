package io.mailraft.ingress.submission;

import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.KeptField;
import io.mailraft.config.value.ListNames;
import io.mailraft.ingress.submission.InvalidContentException.Fault;
import io.mailraft.mail.header.ParsedHeaders;
import io.mailraft.mail.header.UnsubscribePlaceholder;
import io.mailraft.policy.hook.HookDecision;
import io.mailraft.queue.automation.SenderActions;
import io.mailraft.queue.model.Flows;
import io.mailraft.queue.model.MessageOwner;
import io.mailraft.queue.shard.row.StoredTexts;
import io.mailraft.runtime.flow.Priority;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * Priority, list and kept header fields of a message, from its request, its header section, hooks
 * and its account.
 */
final class QueueInstructions {
  private static final int KEPT_CHARS_MAX = 500;

  private final SubmissionRules rules;
  private final ParsedHeaders headers;
  private final Priority priority;

  /** Whether a hook has set the priority, so that no quota applies. */
  private final boolean byHook;

  private final Optional<String> list;
  private final List<String> tagLists;
  private final boolean hasPlaceholders;

  /**
   * @param inBody placeholders in the body
   * @throws InvalidContentException if the priority or the list cannot be used
   */
  QueueInstructions(
      SubmissionRules rules,
      ProviderInstructions provider,
      ParsedHeaders headers,
      Set<UnsubscribePlaceholder> inBody,
      HookDecision decision,
      ClientInfo client)
      throws InvalidContentException {
    this.rules = rules;
    this.headers = headers;
    this.tagLists = provider.tagLists();
    this.hasPlaceholders = !inBody.isEmpty();
    SubmissionOptions options = provider.options();
    Optional<Priority> named = parsed(headers.priority(), Priority::find, Fault.INVALID_PRIORITY);
    this.priority =
        decision
            .priority()
            .or(options::priority)
            .or(() -> named)
            .orElse(client.rights().limits().policy().priority());
    this.byHook = decision.priority().isPresent();
    Optional<String> namedList =
        parsed(headers.unsubscribeList(), ListNames::find, Fault.INVALID_LIST);
    List<UnsubscribePlaceholder> placeholders = new ArrayList<>(inBody);
    placeholders.addAll(headers.unsubscribePlaceholders());
    this.list = options.unsubscribeList().or(() -> namedList).or(() -> listFor(placeholders));
    if (!placeholders.isEmpty() && !rules.offersUnsubscribe()) {
      throw new InvalidContentException(
          "the message has "
              + placeholders.getFirst().text()
              + ", but links to unsubscribe are not set up; the operator must set unsubscribe.url"
              + " in the cluster document, and unsubscribeListener on a node");
    }
    if (list.isPresent() && !hasOwnUnsubscribe() && !rules.offersUnsubscribe()) {
      throw new InvalidContentException(Fault.NO_UNSUBSCRIBE);
    }
  }

  /** Returns the list of a message that names none: that of its first tag, or else all lists. */
  private Optional<String> listFor(List<UnsubscribePlaceholder> placeholders) {
    if (placeholders.isEmpty()) {
      return Optional.empty();
    }
    boolean isForAll = placeholders.stream().allMatch(UnsubscribePlaceholder::isForAllLists);
    return Optional.of(isForAll || tagLists.isEmpty() ? ListNames.ANY : tagLists.getFirst());
  }

  private static <T> Optional<T> parsed(
      Optional<String> value, Function<String, Optional<T>> parser, Fault fault)
      throws InvalidContentException {
    Optional<T> result = value.flatMap(parser);
    if (value.isPresent() && result.isEmpty()) {
      throw new InvalidContentException(fault);
    }
    return result;
  }

  private boolean hasOwnUnsubscribe() {
    return !headers.values("list-unsubscribe").isEmpty();
  }

  /**
   * Returns the complete envelope. Charges the quota for the priority high, so it is called only
   * immediately before the commit.
   *
   * @param envelope has its user
   */
  Envelope complete(Envelope envelope, int recipients) {
    Envelope.Builder result = envelope.toBuilder();
    Optional<String> owner = MessageOwner.of(envelope);
    SenderActions.Restriction restriction = rules.restriction(envelope.getUser());
    restriction
        .zone()
        .ifPresent(zone ->
            result.addNotes("zone " + zone + " because of an automatic action for the account"));
    if (restriction.lowPriority()) {
      result.addNotes("priority low because of an automatic action for the account");
    }
    Priority wanted = restriction.lowPriority() ? Priority.LOW : priority;
    Optional<String> lowered =
        wanted == Priority.HIGH && !byHook
            ? owner.flatMap(id -> chargeHighPriority(id, envelope, recipients))
            : Optional.empty();
    lowered.ifPresent(reason -> result.addNotes("priority normal instead of high: " + reason));
    if (lowered.isEmpty() && wanted != Priority.NORMAL) {
      result.setPriority(Flows.stored(wanted));
    }
    list.ifPresent(name -> result.setUnsubscribeList(name).setOwnUnsubscribe(hasOwnUnsubscribe()));
    result.setUnsubscribePlaceholders(hasPlaceholders).addAllTagLists(tagLists);
    result.setListFields(hasOwnUnsubscribe() || !headers.values("list-id").isEmpty());
    Set<String> kept = rules.keptFields(owner);
    if (!kept.isEmpty()) {
      new TreeMap<>(headers.values(kept))
          .forEach((name, value) ->
              result.addKeptFields(
                  KeptField.newBuilder()
                      .setName(name)
                      .setValue(StoredTexts.shortened(value, KEPT_CHARS_MAX))));
    }
    return result.build();
  }

  private Optional<String> chargeHighPriority(String accountId, Envelope envelope, int recipients) {
    // Otherwise an account could save up the quota of many days for one moment.
    return envelope.getSendAtMillis() > 0
        ? Optional.of("the message is scheduled")
        : rules.chargeHighPriority(accountId, recipients);
  }
}
