package io.mailraft.admin.call;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import io.mailraft.api.actions.StoredSenderAction;
import io.mailraft.api.admin.AutomaticAction;
import io.mailraft.config.receiver.ReceiverAction;
import io.mailraft.config.value.Rate;
import io.mailraft.queue.automation.SenderActions;
import io.mailraft.runtime.flow.AccountIds;
import io.mailraft.runtime.flow.Sender;

/** Conversions of automatic actions to their messages of the admin API. */
public final class ActionMessages {

  /** An id only has to differ among the actions of one account, site or source. */
  private static final int ID_CHARS = 8;

  private ActionMessages() {}

  /** Converts an automatic action for a receiver or an outage. */
  public static AutomaticAction of(ReceiverAction action) {
    return AutomaticAction.newBuilder()
        .setId(id(action.key()))
        .setAction(action.rule().action().id())
        .setZone(action.zone())
        .setReceiver(action.site())
        .setSource(action.source())
        .setSender(action.sender().map(Sender::describe).orElse(""))
        .setRecipientDomain(action.domain().orElse(""))
        .setEndsByTest(action.rule().endsByTest())
        .setCategory(action.rule().when().id())
        .setReply(action.reply())
        .setRate(action.rate().map(Rate::toString).orElse(""))
        .setNextZone(action.rule().zone().orElse(""))
        .setSinceMillis(action.sinceMillis())
        .setUntilMillis(action.untilMillis())
        .build();
  }

  /** Converts an automatic action for an account. */
  public static AutomaticAction of(StoredSenderAction action) {
    return AutomaticAction.newBuilder()
        .setId(id(SenderActions.key(action)))
        .setAction(action.getAction())
        .setAccount(AccountIds.name(action.getAccount()))
        .setCategory(action.getTrigger())
        .setReply(action.getReason())
        .setNextZone(action.getZone())
        .setSinceMillis(action.getSinceMillis())
        .setUntilMillis(action.getUntilMillis())
        .build();
  }

  private static String id(String key) {
    return Hashing.sha256().hashString(key, UTF_8).toString().substring(0, ID_CHARS);
  }
}
