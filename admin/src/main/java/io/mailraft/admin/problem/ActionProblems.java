package io.mailraft.admin.problem;

import io.mailraft.admin.call.ActionMessages;
import io.mailraft.api.actions.StoredSenderAction;
import io.mailraft.api.admin.AutomaticAction;
import io.mailraft.config.receiver.AutomationRule;
import io.mailraft.config.receiver.Outage;
import io.mailraft.config.receiver.ReceiverAction;
import io.mailraft.queue.QueueAdministration;
import io.mailraft.queue.selection.QueueTally.By;
import io.mailraft.runtime.flow.Sender;
import io.mailraft.runtime.health.Problem;
import io.mailraft.runtime.health.Problem.Field;
import io.mailraft.runtime.health.Problem.Kind;
import io.mailraft.runtime.health.Problem.Severity;
import io.mailraft.runtime.shell.ShellCommand;
import java.util.stream.Stream;

/** Lists the automatic actions for zones, receivers and harmful senders. */
final class ActionProblems {
  private ActionProblems() {}

  static void find(QueueAdministration queue, ProblemSearch search) {
    for (ReceiverAction action : queue.actions().active()) {
      Problem problem = action.rule().when() == Outage.UNSERVED ? ofZone(action) : ofSite(action);
      search.add(
          problem
              .withCause(action.reply())
              .withSince(action.sinceMillis())
              .with(Field.ZONE, action.zone()));
    }
    Stream<StoredSenderAction> senders = queue.senderActions().active().stream();
    search.addFirst("harmful senders", senders.map(action -> ofSender(action, search)));
  }

  private static Problem ofZone(ReceiverAction action) {
    String zone = action.zone();
    String text =
        "Mail of zone %s continues in zone %s".formatted(zone, action.rule().zone().orElseThrow());
    String suspend = ShellCommand.inQuotes("mailraft suspend --zone %s --reason TEXT", zone);
    return Problem.of(Kind.AUTOMATIC_ACTION, Severity.INFO, text)
        .withRemedy(
            "the action ends when a node serves the zone; " + suspend + " lets the mail wait");
  }

  private static Problem ofSite(ReceiverAction action) {
    AutomaticAction shown = ActionMessages.of(action);
    boolean paused = action.rule().action() == AutomationRule.Action.PAUSE_SOURCE;
    String target =
        (paused ? "source " + action.source() : "mail")
            + action.sender().map(sender -> " from " + sender.describe()).orElse("");
    String receiver = action.domain().map(domain -> domain + " at ").orElse("") + action.site();
    String mail = "The " + target + " to " + receiver;
    String text =
        switch (action.rule().action()) {
          case PAUSE_SOURCE ->
              "%s blocks the %s, which is paused for this %s"
                  .formatted(receiver, target, action.domain().isPresent() ? "domain" : "receiver");
          case SLOW_DOWN -> mail + " is sent more slowly";
          case CHANGE_ZONE -> mail + " continues in zone " + action.rule().zone().orElseThrow();
          case SUSPEND -> mail + " is paused";
          case ALERT, NOTHING -> receiver + " has refused mail repeatedly";
        };
    String end = howToEnd(shown) + (shown.getEndsByTest() ? "; so does the next test" : "");
    Kind kind = paused ? Kind.SOURCE_BLOCKED : Kind.AUTOMATIC_ACTION;
    return Problem.of(kind, paused ? Severity.WARNING : Severity.INFO, text)
        .withRemedy("solve the cause with the receiver; then " + end)
        .with(Field.ACTION, shown.getAction())
        .with(Field.ACTION_ID, shown.getId())
        .with(Field.RECEIVER, action.site())
        .with(Field.SOURCE, action.source())
        .with(Field.DOMAIN, action.domain().orElse(""))
        .with(Field.SENDER_DOMAIN, action.sender().map(Sender::domain).orElse(""));
  }

  private static Problem ofSender(StoredSenderAction action, ProblemSearch search) {
    AutomaticAction shown = ActionMessages.of(action);
    String account = shown.getAccount();
    String finding =
        switch (action.getTrigger()) {
          case "volume" -> " sends far more than usual";
          case "complaints" -> " causes too many complaints";
          default -> " causes too many bounces";
        };
    String consequence =
        switch (action.getAction()) {
          case "lower_priority" -> "; its mail has the priority low";
          case "change_zone" -> "; its mail continues in zone " + action.getZone();
          case "suspend" -> "; it was suspended";
          default -> "";
        };
    String stats = ShellCommand.inQuotes("mailraft stats --account %s --by receiver", account);
    boolean suspends = shown.getAction().equals("suspend");
    return Problem.warning(Kind.HARMFUL_SENDER, "Account " + account + finding + consequence)
        .withCause(action.getReason())
        .withRemedy("see " + stats + "; " + howToEnd(shown))
        .with(Field.ACTION, shown.getAction())
        .with(Field.ACTION_ID, shown.getId())
        .with(Field.ACCOUNT, account)
        .withSince(action.getSinceMillis())
        .withDeliveries(suspends ? search.count(By.ACCOUNT, "", account) : 0);
  }

  private static String howToEnd(AutomaticAction action) {
    boolean ofAccount = !action.getAccount().isEmpty();
    String target = ofAccount ? action.getAccount() : action.getReceiver();
    if (ofAccount && action.getAction().equals("suspend")) {
      return ShellCommand.inQuotes("mailraft resume --account %s --reason TEXT", target)
          + " lets the account send again";
    }
    String options = (ofAccount ? "--account" : "--receiver") + " %s --id %s --reason TEXT";
    return action.getAction().equals("alert")
        ? ShellCommand.inQuotes("mailraft action dismiss " + options, target, action.getId())
            + " dismisses the alert"
        : ShellCommand.inQuotes("mailraft action end " + options, target, action.getId())
            + " ends the action early";
  }
}
