package io.mailraft.admin.problem;

import com.google.common.base.Ascii;
import io.mailraft.api.log.ReplyCategory;
import io.mailraft.queue.model.ReplyCategories;
import io.mailraft.queue.selection.QueueTally.Refusals;
import io.mailraft.runtime.flow.Sender;
import io.mailraft.runtime.health.Problem;
import io.mailraft.runtime.health.Problem.Field;
import io.mailraft.runtime.health.Problem.Kind;
import io.mailraft.runtime.shell.ShellCommand;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** The mail that refusals concern, so that their remedy leaves other mail alone. */
final class RefusalScope {
  /** Categories that concern all mail of a source or to a receiver. */
  private static final Set<ReplyCategory> OF_ALL_MAIL =
      Set.of(
          ReplyCategory.REPLY_CATEGORY_UNSPECIFIED,
          ReplyCategory.IP_BLOCKLISTED,
          ReplyCategory.SENDER_DNS,
          ReplyCategory.TEMPORARY_SYSTEM);

  /** Categories against which another source does not help. */
  private static final Set<ReplyCategory> OF_SENDERS =
      Set.of(
          ReplyCategory.DOMAIN_REPUTATION,
          ReplyCategory.AUTHENTICATION,
          ReplyCategory.SPAM_CONTENT);

  private final boolean isOfSender;
  private final String category;
  private final String account;
  private final String senderDomain;

  RefusalScope(Refusals refusals) {
    boolean isOfAll = OF_ALL_MAIL.contains(refusals.category());
    String domain = refusals.senderDomain();
    this.isOfSender =
        OF_SENDERS.contains(refusals.category())
            || (!isOfAll
                && !domain.isEmpty()
                && Ascii.toLowerCase(refusals.reply()).contains(domain));
    this.category = isOfAll ? "" : ReplyCategories.name(refusals.category());
    this.account = isOfSender ? refusals.account() : "";
    this.senderDomain = isOfSender ? domain : "";
  }

  /** Returns whether the receiver objects to senders, and not to the address of this cluster. */
  boolean isOfSender() {
    return isOfSender;
  }

  /** Returns words like "mail of shop.example in zone bulk". */
  String describe(String zone) {
    return senderDomain.isEmpty()
        ? "mail of " + (account.isEmpty() ? "" : "account " + account + " in ") + "zone " + zone
        : "mail of " + new Sender(account, senderDomain).describe() + " in zone " + zone;
  }

  /** Returns a problem with the fields that select the mail, except its receiver. */
  Problem problem(String text, String zone) {
    return Problem.warning(Kind.RECEIVER_REFUSES, text)
        .with(Field.ZONE, zone)
        .with(Field.CATEGORY, category)
        .with(Field.ACCOUNT, account)
        .with(Field.SENDER_DOMAIN, senderDomain);
  }

  /**
   * Returns a command for exactly the mail of a problem, in quotes.
   *
   * @param operation {@code hold}, {@code retry} or {@code move}, which moves the mail of one
   *     source
   */
  static String command(String operation, Problem problem) {
    boolean moves = operation.equals("move");
    Map<String, String> filters = new LinkedHashMap<>();
    filters.put("--zone", problem.get(Field.ZONE));
    filters.put("--receiver", problem.get(Field.RECEIVER));
    filters.put("--domain", problem.get(Field.DOMAIN));
    filters.put("--source", moves ? problem.get(Field.SOURCE) : "");
    filters.put("--category", problem.get(Field.CATEGORY));
    filters.put("--account", problem.get(Field.ACCOUNT));
    filters.put("--sender-domain", problem.get(Field.SENDER_DOMAIN));
    filters.values().removeIf(String::isEmpty);
    return ShellCommand.inQuotes(
        "mailraft message "
            + operation
            + filters.keySet().stream()
                .map(option -> " " + option + " %s")
                .collect(Collectors.joining())
            + (moves ? " --to ZONE" : "")
            + " --reason TEXT",
        filters.values().toArray());
  }
}
